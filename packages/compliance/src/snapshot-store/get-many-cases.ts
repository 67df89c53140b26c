import { BufferPool, type ChunkName, type SnapshotStore } from '@smalti/core';
import { supportsGetMany } from '@smalti/raft/internal';
import { same } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { checkpoint } from './checkpoints.ts';

type Fixture = Parameters<SnapshotStoreCase['run']>[0];

const unknownChunk = '00'.repeat(32) as ChunkName;
const toNumbers = (bytes: Uint8Array | null) => bytes && [...bytes];

/**
 * Returns the contents of the chunks, or the error. The buffers are overwritten as soon as `done` is called.
 */
function getMany({ harness }: Fixture, store: SnapshotStore, names: readonly ChunkName[]): Promise<unknown> {
  const loan = new BufferPool().startLoan();
  return harness.drive(
    new Promise((resolve) =>
      store.getMany?.(names, loan.allocate, (error, chunks) => {
        resolve(error ?? chunks.map(toNumbers));
        loan.release();
      }),
    ),
  );
}

/** Cases for the optional method `getMany`. They are skipped for a store without the method. */
export const getManyCases: readonly SnapshotStoreCase[] = [
  {
    id: 'get-many',
    title: "if it has getMany, gives a result for each name, and does not keep the caller's buffers",
    async run(fixture) {
      const store = await fixture.open();
      if (!supportsGetMany(store)) skip('the store has no getMany');
      const kept = checkpoint(1);
      await fixture.save(store, kept);
      const names = [kept.manifest.root, unknownChunk, ...kept.chunks.keys()];
      const expected = names.map((name) => toNumbers(kept.chunks.get(name) ?? null));
      same(await getMany(fixture, store, names), expected, 'the result of getMany');
      same(
        await getMany(fixture, store, names),
        expected,
        'the result of getMany after its first buffers were overwritten',
      );
    },
  },
  {
    id: 'get-many-damage',
    title: 'if it has getMany, gives null for a chunk that was damaged after an earlier read',
    requires: ['damage'],
    async run(fixture) {
      const store = await fixture.open();
      if (!supportsGetMany(store)) skip('the store has no getMany');
      const kept = checkpoint(10);
      await fixture.save(store, kept);
      await getMany(fixture, store, [...kept.chunks.keys()]);
      for (const [name, bytes] of kept.chunks) {
        await fixture.harness.damage(bytes);
        same(
          await getMany(fixture, store, [name]),
          [null],
          `the result of getMany for the damaged chunk ${name}`,
        );
        same(store.has(name), false, '`has` of a chunk that getMany found damaged');
        await fixture.put(store, new Map([[name, bytes]]));
        same(await getMany(fixture, store, [name]), [[...bytes]], `chunk ${name} after it was put again`);
      }
    },
  },
];
