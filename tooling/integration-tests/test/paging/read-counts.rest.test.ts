import type { Snapshot, SnapshotItem } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { type DefinedMachine, defineMachine, mapOf } from '@smalti/machine';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import { expect, it, vi } from 'vitest';
import { SimCluster } from '../../src/sim-cluster.ts';

const ITEMS = 1_000_000;
const DIGITS = 7;
const keyOf = (i: number) => String(i).padStart(DIGITS, '0');
const VALUE = 'v'.repeat(106);

const texts = defineMachine({
  name: 'example.com/texts',
  state: { rows: mapOf<string>() },
  commands: { set: ({ rows }, key: string) => void rows.set(key, VALUE) },
  queries: { get: ({ rows }, key: string) => rows.get(key) },
});

/**
 * Returns a snapshot with a million copies of a snapshot's only item, numbered in the end of their keys. That
 * is faster than commands.
 */
function repeatItem(snapshot: Snapshot): Snapshot {
  const { key, value } = snapshot.items(0, 1)[0] as SnapshotItem;
  expect(key.length + value.length).toBe(120);
  snapshot.release();
  const itemAt = (i: number) => {
    const numbered = key.slice();
    for (let at = 1, rest = i; at <= DIGITS; at++, rest = Math.floor(rest / 10))
      numbered[key.length - at] = 0x30 + (rest % 10);
    return { key: numbered, value };
  };
  return {
    length: ITEMS,
    items: (from, to) => Array.from({ length: to - from }, (_, i) => itemAt(from + i)),
    append: () => expect.unreachable(),
    release: () => {},
  };
}

it('a paged node opens a million items and answers a read with at most 50 chunk reads, and appends nothing', async () => {
  const emptySnapshot = vi.fn();
  let isPaged = false;
  const machine = (): DefinedMachine => {
    const plain = texts();
    const capture = plain.createSnapshot.bind(plain);
    const createSnapshot = (version: number) => repeatItem(capture(version));
    return Object.assign(plain, isPaged ? { emptySnapshot } : { createSnapshot });
  };
  // The unpaged node writes the format of paged groups, so that no conversion follows the restart.
  const checkpoints = () =>
    isPaged ? { paging: {} } : { format: { ...DEFAULT_CHECKPOINT_FORMAT, version: 2 } };
  const cluster = await new SimCluster({ size: 1, machine, checkpoints }).ready();
  const { sim } = cluster;
  const { group } = await cluster.untilLeader();
  await sim.complete(group.execute(texts.command('set', keyOf(0))));
  await sim.complete(group.checkpoints.take());
  expect(group.checkpoints.list()).toMatchObject([{ format: 2 }]);

  isPaged = true;
  using get = vi.spyOn(MemorySnapshotStore.prototype, 'get');
  using getNow = vi.spyOn(MemorySnapshotStore.prototype, 'getNow');
  await cluster.restart('n1');
  const read = (await cluster.untilLeader()).group.query(texts.query('get', keyOf(654_321)), 'strong');
  expect((await sim.complete(read)).result).toBe(VALUE);
  expect(getNow).toHaveBeenCalled();
  expect(get.mock.calls.length + getNow.mock.calls.length).toBeLessThanOrEqual(50);
  expect(emptySnapshot).not.toHaveBeenCalled();
});
