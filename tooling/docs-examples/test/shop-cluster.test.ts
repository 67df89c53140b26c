import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { MachineContext } from 'smalti';
import { testCluster } from 'smalti/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { PagedTable } from '../src/sqlite/paged-table.ts';
import { shop } from '../src/sqlite/shop.ts';
import { countWrittenRows, createTempDir, TOTALS } from './shop.ts';

it('writes only the rows that differ in a restart and in a catch-up, and all if its file is lost', async () => {
  const home = createTempDir();
  const open = ({ id }: MachineContext) => {
    mkdirSync(join(home, id), { recursive: true });
    return shop.open({ id, directory: join(home, id) });
  };
  const written = countWrittenRows(join(home, 'n3'));
  const cluster = await testCluster({
    machine: { ...shop, open },
    paging: true,
    checkpoints: { keepBytes: 0 },
  });
  onTestFinished(() => cluster.close());
  const first = cluster.node('n1');
  const ids = Array.from({ length: 200 }, (_, id) => id);
  const sell = (offset: number) =>
    Promise.all(ids.slice(0, 10).map((i) => first.execute({ type: 'sell', id: 20 * i + offset, count: 1 })));
  const checkpoint = async () => {
    await cluster.run(first.group.checkpoints.take());
    await cluster.advance(1_000);
  };
  /** Returns the number of rows that the third node writes until it has this stock. */
  const restart = async (stock: number) => {
    const third = await cluster.restart('n3');
    expect(await third.query(TOTALS)).toEqual([{ products: 200, stock }]);
    return written.total;
  };
  await Promise.all(ids.map((id) => first.execute({ type: 'put', id, name: 'tea', stock: 5 })));
  await checkpoint();
  await sell(0);
  await cluster.node('n3').query(TOTALS);
  // Each of the ten rows is reset and written again, with its record in `written`. One more row is the root.
  expect(await restart(990)).toBe(41);

  await checkpoint();
  cluster.crash('n3');
  for (const offset of [1, 1, 1]) {
    await sell(offset);
    await checkpoint();
  }
  expect(await restart(960)).toBe(12);
  expect(cluster.node('n3').group.status().sync?.totals.done).toBe(1);
  const { last, totals } = cluster.node('n3').group.status().sync ?? {};
  expect(last?.strategy).toBe('snapshot-sync');
  // Only the totals include the chunks that the node already had.
  expect(last?.bytes).toBeGreaterThan(0);
  expect(last?.bytes).toBeLessThan(totals?.bytes ?? 0);

  await cluster.node('n3').close();
  writeFileSync(join(home, 'n3', 'shop.db'), 'no database');
  expect(await restart(960)).toBeGreaterThan(200);
});

it('keeps its table in a restart after a burst of writes, which only private checkpoints hold', async () => {
  const directory = createTempDir();
  const cluster = await testCluster({
    nodes: 1,
    machine: { ...shop, open: ({ id }: MachineContext) => shop.open({ id, directory }) },
    paging: { overlayBytes: 4_096 },
  });
  onTestFinished(() => cluster.close());
  const node = cluster.node('n1');
  await cluster.run(node.group.checkpoints.take());
  await Promise.all(
    Array.from({ length: 120 }, (_, id) => node.execute({ type: 'put', id, name: 'tea', stock: 5 })),
  );
  const rebuild = vi.spyOn(PagedTable.prototype, 'emptySnapshot');
  onTestFinished(() => rebuild.mockRestore());
  for (let restarts = 0; restarts < 2; restarts++)
    expect(await (await cluster.restart('n1')).query(TOTALS)).toEqual([{ products: 120, stock: 600 }]);
  expect(rebuild).not.toHaveBeenCalled();
});
