import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { DatabaseSync } from 'node:sqlite';
import { promisify } from 'node:util';
import { freeAddresses } from '@smalti/config/free-port';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { PagedTable } from '../src/sqlite/paged-table.ts';
import {
  countWrittenRows,
  createTempDir,
  type Member,
  onCommit,
  openShop,
  productsOf,
  putProducts,
  TOTALS,
} from './shop.ts';

const STATE = 'machine-state';

const [PRODUCTS, NAME_BYTES, CHANGES] = [100_000, 2_000, 1_000];

it('with 200 MB, writes fewer than 5,000 rows in a restart and in a catch-up on 1,000 changes, and rebuilds in slices', async () => {
  const home = createTempDir();
  const peers = await freeAddresses(3);
  const written = countWrittenRows(join(home, 'n2'));
  const open = (at: number) =>
    openShop(join(home, `n${at}`), {
      key: 'the key of the shop in this test',
      listen: peers[at] as string,
      peers,
      checkpoints: { keepBytes: 0 },
    });
  const members = await Promise.all([0, 1, 2].map(open));
  onTestFinished(async () => void (await Promise.all(members.map((each) => each.close()))));
  const [first, second] = members as [Member, Member];
  let stock = 100 * PRODUCTS;
  const sell = async (offset: number) => {
    const ids = Array.from({ length: CHANGES }, (_, i) => (i * PRODUCTS) / CHANGES + offset);
    await Promise.all(ids.map((id) => first.execute({ type: 'sell', id, count: 1 })));
    stock -= CHANGES;
  };
  const expectCurrent = async () =>
    expect(await members[2]?.query(TOTALS, { timeoutMs: 120_000 })).toEqual([{ products: PRODUCTS, stock }]);
  /** Returns the root of the third node's newest checkpoint. */
  const checkpoint = async () => (await members[2]?.group.checkpoints.take())?.root;
  await putProducts(first, 0, PRODUCTS, 'x'.repeat(NAME_BYTES));
  await expectCurrent();
  await checkpoint();

  await sell(0);
  await expectCurrent();
  await members[2]?.close();
  members[2] = await open(2);
  await expectCurrent();
  const inRestart = written.total;

  await checkpoint();
  await members[2].close();
  await sell(1);
  // After three checkpoints, the log no longer has these sales.
  for (let round = 0; round < 3; round++) {
    await first.execute({ type: 'sell', id: 0, count: 0 });
    await Promise.all([first, second].map(({ group }) => group.checkpoints.take()));
  }
  const soldBy = first.group.checkpoints.list().at(-2)?.anchor.index ?? Number.NaN;
  await vi.waitFor(() => {
    for (const { group } of [first, second]) expect(group.status().log.first).toBeGreaterThan(soldBy);
  }, 30_000);
  members[2] = await open(2);
  await expectCurrent();
  const inCatchUp = written.total;
  expect(members[2].group.status().sync?.totals.done).toBe(1);
  for (const rows of [inRestart, inCatchUp]) {
    expect(rows).toBeGreaterThanOrEqual(CHANGES);
    expect(rows).toBeLessThan(5 * CHANGES);
  }

  await members[2].close();
  const db = new DatabaseSync(join(home, 'n2', STATE, 'shop.db'));
  db.exec("UPDATE base SET root = 'deleted long ago'");
  db.close();
  members[2] = await open(2);
  await expectCurrent();
  expect(written.total).toBeGreaterThanOrEqual(PRODUCTS);
  expect(written.most).toBeLessThan(CHANGES);
}, 900_000);

describe('a node has the state of its log', () => {
  it('with its database from after any transaction, earlier or later, and with a torn last one', async () => {
    const home = createTempDir();
    const data = join(home, 'original');
    const databases: string[] = [];
    const nodes: { readonly data: string; readonly products: unknown }[] = [];
    onCommit((_, file) => {
      if (!file.includes(join('original', STATE))) return;
      const copy = join(home, `database ${databases.length}`);
      cpSync(join(data, STATE), copy, { recursive: true });
      databases.push(copy);
    });
    const phases: ((member: Member) => Promise<unknown>)[] = [
      (member) => putProducts(member, 0, 40, 'x'.repeat(100)),
      (member) => member.group.checkpoints.take(),
      (member) => member.execute({ type: 'sell', id: 1, count: 1 }),
      // The second sale is applied while the checkpoint is being written.
      async (member) => {
        await member.execute({ type: 'delete', id: 2 });
        await Promise.all([
          member.group.checkpoints.take(),
          member.execute({ type: 'sell', id: 3, count: 1 }),
        ]);
      },
      (member) => putProducts(member, 39, 42),
    ];
    for (const [i, phase] of phases.entries()) {
      if (i === 3) rmSync(join(data, STATE), { recursive: true });
      const member = await openShop(data);
      await phase(member);
      nodes.push({ data: join(home, `node ${i}`), products: await productsOf(member) });
      await member.close();
      cpSync(data, join(home, `node ${i}`), { recursive: true });
    }
    const trials = nodes.flatMap((node) =>
      databases.flatMap((database) => [0, 100].map((torn) => ({ node, database, torn }))),
    );
    expect(databases.length).toBeGreaterThan(15);
    for (const { node, database, torn } of trials) {
      const trial = join(home, 'trial');
      cpSync(node.data, trial, { recursive: true, filter: (path) => !path.endsWith(STATE) });
      cpSync(database, join(trial, STATE), { recursive: true });
      const wal = join(trial, STATE, 'shop.db-wal');
      truncateSync(wal, statSync(wal).size - torn);
      const member = await openShop(trial);
      const products = await productsOf(member).finally(() => member.close());
      expect(products, `${node.data}, ${database}, ${torn}`).toEqual(node.products);
      rmSync(trial, { recursive: true });
    }
  }, 600_000);

  const replacements: Record<string, (file: string) => unknown> = {
    'is no database': (file) => writeFileSync(file, 'x'.repeat(9_000)),
    'is missing': (file) => rmSync(file),
    'is cut short': (file) => truncateSync(file, 5_000),
    'belongs to another program'(file) {
      rmSync(file);
      const db = new DatabaseSync(file);
      db.exec('CREATE TABLE products (title)');
      db.close();
    },
    async 'belongs to another cluster'(file) {
      const other = createTempDir();
      const member = await openShop(other);
      await putProducts(member, 2, 9, 'coffee');
      await member.group.checkpoints.take();
      await member.close();
      cpSync(join(other, STATE, 'shop.db'), file);
    },
  };
  it.each(Object.keys(replacements))('if its file %s', async (name) => {
    const data = createTempDir();
    const member = await openShop(data);
    await putProducts(member, 0, 5);
    await member.group.checkpoints.take();
    await member.execute({ type: 'sell', id: 1, count: 1 });
    const products = await productsOf(member);
    await member.close();
    await replacements[name]?.(join(data, STATE, 'shop.db'));
    await using again = await openShop(data);
    expect(await productsOf(again)).toEqual(products);
  });

  it('if more rows differ than one install may write', async () => {
    const data = createTempDir();
    const emptySnapshot = vi.spyOn(PagedTable.prototype, 'emptySnapshot');
    onTestFinished(() => emptySnapshot.mockRestore());
    const member = await openShop(data);
    await member.group.checkpoints.take();
    const early = createTempDir();
    cpSync(join(data, STATE), early, { recursive: true });
    await putProducts(member, 0, 5_001);
    await member.close();
    // First the keys in `written` are too many, and then the changes between two checkpoints.
    for (let round = 0; round < 2; round++) {
      const again = await openShop(data);
      expect(await again.query(TOTALS)).toEqual([{ products: 5_001, stock: 500_100 }]);
      await again.group.checkpoints.take();
      await again.close();
      expect(emptySnapshot).toHaveBeenCalledTimes(round + 2);
      cpSync(early, join(data, STATE), { recursive: true });
    }
  });

  it('after a restore into a new cluster, beside the database of the old one', async () => {
    const home = createTempDir();
    const [old, restored, backup] = [join(home, 'old'), join(home, 'restored'), join(home, 'backup')];
    const adminToken = 'the-admin-token-of-this-test';
    const member = await openShop(old, { http: '127.0.0.1:0', adminToken });
    await putProducts(member, 0, 5);
    const products = await productsOf(member);
    const response = await fetch(`http://${member.servers.http}/admin/backup`, {
      headers: { authorization: `Bearer ${adminToken}` },
    });
    writeFileSync(backup, Buffer.from(await response.arrayBuffer()));
    await putProducts(member, 4, 7, 'coffee');
    await member.close();
    const command = join(import.meta.dirname, '../../../packages/smalti/bin/smalti.js');
    const config = join(import.meta.dirname, 'shop.config.ts');
    await promisify(execFile)(process.execPath, [
      command,
      'restore',
      backup,
      '--data',
      restored,
      '--config',
      config,
    ]);
    cpSync(join(old, STATE), join(restored, STATE), { recursive: true });
    await using again = await openShop(restored);
    expect(await productsOf(again)).toEqual(products);
  });

  it('after each kill -9 during sales and checkpoints', async () => {
    const data = createTempDir();
    const filled = await openShop(data);
    await putProducts(filled, 0, 500);
    await filled.close();
    for (let round = 1; round <= 12; round++) {
      const child = spawn(process.execPath, [join(import.meta.dirname, 'shop-process.ts'), data], {
        env: { PATH: process.env.PATH },
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      const exit = once(child, 'exit');
      onTestFinished(() => void child.kill('SIGKILL'));
      let [lines, acknowledged] = [0, 0];
      for await (const line of createInterface(child.stdout)) {
        acknowledged = Number(line);
        if (++lines === 17 * round) child.kill('SIGKILL');
      }
      expect(await exit).toEqual([null, 'SIGKILL']);
      // Check a copy, so that the next process starts from what the kill has left.
      const copy = createTempDir();
      cpSync(data, copy, { recursive: true });
      await using member = await openShop(copy);
      const stocks = (await productsOf(member)).map(({ stock }) => Number(stock));
      const sold = stocks.reduce((sum, stock) => sum + 100 - stock, 0);
      expect([acknowledged, acknowledged + 1]).toContain(sold);
      expect(stocks).toEqual(stocks.map((_, id) => 100 - Math.ceil((sold - id) / 500)));
    }
  }, 300_000);
});
