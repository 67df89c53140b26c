import type { SnapshotStore } from '@smalti/core';
import { blame, check } from '../suite/expect.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { type Checkpoint, manyChunks, randomCheckpoint, wideChunks } from './checkpoints.ts';
import type { SnapshotStoreFixture } from './fixture.ts';

/** A state of 10 MB has this many chunks in the default format. */
const MANY_CHUNKS = 5000;
/** A restore puts this many bytes at once. */
const MAX_PUT_BYTES = 16 * 1024 * 1024;

/** Cases of the sizes that a real node reaches, at which the limits of a database or a service show. */
export const sizeCases: readonly SnapshotStoreCase[] = [
  {
    id: 'many-chunks',
    title: 'stores a checkpoint of 5,000 chunks from one put, and frees them all after its drop',
    async run(fixture) {
      const store = await fixture.open();
      const [large, kept] = [manyChunks(10, MANY_CHUNKS), randomCheckpoint(20, 100)];
      await saveAtOnce(fixture, store, large);
      await fixture.save(store, kept);
      await collect(fixture, store, large, kept);
    },
  },
  {
    id: 'reopen-many-chunks',
    title: 'finds all 5,000 chunks of a checkpoint when it is reopened, and none after their removal',
    requires: ['reopen'],
    async run(fixture) {
      let store = await fixture.open();
      const reopen = async (): Promise<void> => {
        await fixture.close(store);
        store = await fixture.open();
      };
      const [large, kept] = [manyChunks(10, MANY_CHUNKS), randomCheckpoint(20, 100)];
      await saveAtOnce(fixture, store, large);
      await fixture.save(store, kept);
      await blame(
        'the store does not find all its keys when it opens: list every key, and follow each page of a listing to its end. After a restart',
        async () => {
          await reopen();
          checkHasAll(store, large);
          fixture.expectManifests(store, [large.manifest, kept.manifest]);
        },
      );
      // A store may find garbage again after a restart. But if each collection removes the same number of
      // chunks, it has a limit.
      const removed: number[] = [];
      for (let before = countStored(store, large); before > 0 && removed.length < 2;) {
        await collect(fixture, store, large, kept);
        await reopen();
        const after = countStored(store, large);
        removed.push(before - after);
        before = after;
      }
      check(
        removed[0] === 0 || removed[0] !== removed[1] || countStored(store, large) === 0,
        `the store removes only ${removed[0]} chunks at once, and the others return at a restart: remove every key of a call, in several requests if need be`,
      );
    },
  },
  {
    id: 'large-put',
    title: 'stores chunks of 128 KiB, and a put of 16 MiB',
    async run(fixture) {
      const store = await fixture.openForPuts();
      const large = wideChunks(10, MAX_PUT_BYTES);
      const [name, bytes] = [...large.chunks].reduce((a, b) => (b[1].length > a[1].length ? b : a));
      await blame(
        `the store cannot hold a chunk of ${bytes.length} bytes: use a type of value without a lower limit, or split the value`,
        async () => {
          await fixture.put(store, new Map([[name, bytes]]));
          await fixture.expectChunks(store, new Map([[name, bytes]]));
        },
      );
      await saveAtOnce(fixture, store, large);
    },
  },
];

/** Saves a checkpoint with a single put, and reads it back. */
async function saveAtOnce(
  fixture: SnapshotStoreFixture,
  store: SnapshotStore,
  { manifest, chunks }: Checkpoint,
): Promise<void> {
  const lease = store.lease(null, Number.POSITIVE_INFINITY);
  await blame(
    `the store cannot take ${chunks.size} chunks of ${manifest.bytes} bytes in one put: write a whole batch, in several requests if your storage limits their size`,
    async () => {
      await fixture.put(store, chunks);
      await fixture.expectChunks(store, chunks);
    },
  );
  await fixture.commit(store, manifest);
  lease.release();
}

/** Drops `garbage`, and asserts that the store frees its chunks and still works. */
function collect(
  fixture: SnapshotStoreFixture,
  store: SnapshotStore,
  garbage: Checkpoint,
  kept: Checkpoint,
): Promise<void> {
  return blame(
    `the store cannot remove ${garbage.chunks.size} chunks at once: remove every key of a call, in several requests if your storage limits their size`,
    async () => {
      await fixture.drop(store, garbage);
      await fixture.expectCollected(store, garbage, 'the drop of its checkpoint', kept);
      // A failed collection shows in the next change.
      await fixture.commit(store, kept.manifest);
      await fixture.expectComplete(store, kept);
    },
  );
}

function countStored(store: SnapshotStore, { chunks }: Checkpoint): number {
  return [...chunks.keys()].filter((name) => store.has(name)).length;
}

function checkHasAll(store: SnapshotStore, checkpoint: Checkpoint): void {
  const count = countStored(store, checkpoint);
  check(count === checkpoint.chunks.size, `it has ${count} of ${checkpoint.chunks.size} chunks`);
}
