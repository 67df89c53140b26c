import type { ChunkName } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { checkDescriptor } from '@smalti/core-internal';
import { simHasher } from '@smalti/simulator';
import { blame, check, failsWith, same } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { checkpoint, randomCheckpoint, SMALL_FORMAT } from './checkpoints.ts';

const unknownChunk = '00'.repeat(32) as ChunkName;

/** Cases for storing and retaining chunks and manifests. */
export const basicCases: readonly SnapshotStoreCase[] = [
  {
    id: 'put-get',
    title: 'returns the chunks that were put, and null for others',
    async run(fixture) {
      const store = await fixture.openForPuts();
      checkDescriptor(store.descriptor, 'snapshot-store');
      const { chunks } = checkpoint(1);
      await fixture.put(store, new Map());
      await fixture.put(store, chunks);
      await blame(
        'the store does not return the bytes that were put: keep each value as binary data, under its whole key',
        () => fixture.expectChunks(store, chunks),
      );
      same(
        [store.has(unknownChunk), await fixture.get(store, unknownChunk)],
        [false, null],
        'a chunk that was never put',
      );
    },
  },
  {
    id: 'put-misnamed',
    title: 'rejects chunks whose name is not the hash of their bytes, and stores nothing',
    async run(fixture) {
      const store = await fixture.open();
      const [good] = checkpoint(1).chunks;
      const chunks = new Map([good as [ChunkName, Uint8Array], [unknownChunk, new Uint8Array(20)]]);
      await failsWith(fixture.put(store, chunks), 'STORAGE_CORRUPT', 'a put under a wrong name');
      for (const name of chunks.keys())
        same(store.has(name), false, 'a chunk that was put under a wrong name');
    },
  },
  {
    id: 'put-reused',
    title: 'keeps the bytes that were put, even if the caller reuses its buffer afterwards',
    async run(fixture) {
      const store = await fixture.openForPuts();
      const { chunks } = checkpoint(1);
      const memory = new Uint8Array(Math.max(...[...chunks.values()].map(({ length }) => length)));
      for (const [name, bytes] of chunks) {
        memory.set(bytes);
        await fixture.put(store, new Map([[name, memory.subarray(0, bytes.length)]]));
      }
      await blame(
        "the store keeps the caller's buffer, or writes all of the buffer behind a view: copy exactly the given bytes before the put completes",
        () => fixture.expectChunks(store, chunks),
      );
    },
  },
  {
    id: 'get-stable',
    title: 'does not change the bytes that it has returned when it reads another chunk',
    async run(fixture) {
      const store = await fixture.openForPuts();
      const { chunks } = checkpoint(1);
      await fixture.put(store, chunks);
      const found = await Promise.all([...chunks.keys()].map((name) => fixture.get(store, name)));
      for (const [i, [name, bytes]] of [...chunks].entries()) {
        const got = found[i];
        check(got != null, `chunk ${name} cannot be read`);
        check(
          Buffer.from(got).equals(bytes),
          `the store reuses the buffer of a read: return a copy. Chunk ${name} changed during later reads`,
        );
      }
    },
  },
  {
    id: 'put-overlapping',
    title: 'accepts the same chunks from concurrent callers, and again later',
    async run(fixture) {
      const store = await fixture.openForPuts();
      const { manifest, chunks } = checkpoint(1);
      const all = [...chunks];
      const puts = [all, all.slice(10), all.slice(0, 20), all].map((some) =>
        fixture.put(store, new Map(some)),
      );
      await Promise.all(puts);
      await fixture.put(store, chunks);
      await fixture.commit(store, manifest);
      await fixture.expectComplete(store, { manifest, chunks });
    },
  },
  {
    id: 'commit',
    title: 'lists committed checkpoints, oldest first, with the latest manifest of each',
    async run(fixture) {
      const store = await fixture.open();
      const [first, second] = [checkpoint(10), checkpoint(20)];
      fixture.expectManifests(store, []);
      await fixture.save(store, second);
      await fixture.save(store, first);
      fixture.expectManifests(store, [first.manifest, second.manifest]);
      const agreed = { ...first.manifest, agreed: true };
      await fixture.commit(store, agreed);
      fixture.expectManifests(store, [agreed, second.manifest]);
      const { manifest } = checkpoint(20, 99);
      await fixture.save(store, checkpoint(20, 99));
      fixture.expectManifests(store, [agreed, manifest]);
    },
  },
  {
    id: 'commit-whole',
    title: 'rejects a checkpoint with a missing chunk, and accepts it once the chunk is put',
    async run(fixture) {
      const { manifest, chunks } = checkpoint(1);
      const store = await fixture.open();
      for (const missing of chunks.keys()) {
        const lease = store.lease(null, Number.POSITIVE_INFINITY);
        await fixture.put(store, new Map([...chunks].filter(([name]) => name !== missing)));
        const error = await failsWith(
          fixture.commit(store, manifest),
          'STORAGE_RANGE',
          'a commit that lacks a chunk',
        );
        same(error.details.part, missing, 'the chunk that is missing');
        fixture.expectManifests(store, []);
        await fixture.put(store, chunks);
        await fixture.commit(store, manifest);
        await fixture.expectComplete(store, { manifest, chunks });
        lease.release();
        await fixture.drop(store, { manifest, chunks });
        await fixture.expectCollected(store, { manifest, chunks }, 'the drop of its checkpoint');
      }
    },
  },
  {
    id: 'drop',
    title: 'forgets a dropped checkpoint, and later collects its unreferenced chunks',
    async run(fixture) {
      const store = await fixture.open();
      const [first, second] = [checkpoint(10), checkpoint(20)];
      await fixture.save(store, first);
      await fixture.save(store, second);
      await fixture.drop(store, checkpoint(15));
      await fixture.drop(store, first);
      fixture.expectManifests(store, [second.manifest]);
      await fixture.expectCollected(store, first, 'the drop of its checkpoint', second);
      await fixture.expectComplete(store, second);
    },
  },
  {
    id: 'lease',
    title: 'keeps the chunks under a leased root until the lease is released or expires',
    async run(fixture) {
      const store = await fixture.open();
      for (const how of ['release', 'end'] as const) {
        const kept = checkpoint(10, how === 'end' ? 5 : 6);
        await fixture.save(store, kept);
        const lease = store.lease(kept.manifest.root, fixture.harness.now() + 60_000);
        same(lease.root, kept.manifest.root, 'the root of a lease');
        lease.renew(fixture.harness.now() + 400_000);
        await fixture.drop(store, kept);
        const garbage = randomCheckpoint(20, 1);
        await fixture.save(store, garbage);
        await fixture.drop(store, garbage);
        await fixture.waitForGcOf(store, garbage);
        for (const name of kept.chunks.keys())
          check(store.has(name), `chunk ${name} was collected despite a lease`);
        if (how === 'release') lease.release();
        else await fixture.harness.wait(400_000);
        lease.renew(fixture.harness.now() + 400_000);
        await fixture.expectCollected(store, kept, `the ${how} of its lease`);
        lease.release();
      }
    },
  },
  {
    id: 'lease-of-puts',
    title:
      'keeps chunks that are put during a lease without a root, including existing chunks that are put again',
    async run(fixture) {
      const store = await fixture.open();
      const { manifest, chunks } = checkpoint(10);
      await fixture.save(store, { manifest, chunks });
      const lease = store.lease(null, fixture.harness.now() + 600_000);
      await fixture.drop(store, { manifest, chunks });
      const { manifest: next, chunks: all } = checkpoint(20);
      for (const chunk of all) {
        await fixture.put(store, new Map([chunk]));
        await fixture.harness.wait(1000);
      }
      await fixture.waitForGcOf(store, { manifest, chunks });
      await fixture.commit(store, next);
      lease.release();
      await fixture.waitForGc();
      await fixture.expectComplete(store, { manifest: next, chunks: all });
    },
  },
  {
    id: 'closed',
    title: 'fails with STORAGE_CLOSED after close, and completes operations in flight',
    async run(fixture) {
      const store = await fixture.openForPuts();
      const { manifest, chunks } = checkpoint(1);
      const inFlight = Promise.all([fixture.put(store, chunks), fixture.commit(store, manifest)]);
      await Promise.all([inFlight, fixture.close(store)]);
      const [name] = chunks.keys();
      await failsWith(fixture.get(store, name as ChunkName), 'STORAGE_CLOSED', 'a get after close');
      await failsWith(fixture.put(store, chunks), 'STORAGE_CLOSED', 'a put after close');
      await failsWith(fixture.commit(store, manifest), 'STORAGE_CLOSED', 'a commit after close');
      store.lease(null, 1).release();
      store.has(name as ChunkName);
      store.manifests();
    },
  },
  {
    id: 'format-2',
    title: 'if its checkpointVersion is 2, keeps partly and fully converted checkpoints',
    async run(fixture) {
      const store = await fixture.open();
      if ((store.checkpointVersion ?? 1) < 2) skip('the store does not support checkpoint format 2');
      const converted = { ...SMALL_FORMAT, version: 2, targetBytes: 320 };
      const { minBytes, targetBytes } = SMALL_FORMAT;
      const unconverted = { fromKey: Buffer.from('key 000070').toString('hex'), minBytes, targetBytes };
      let previous = checkpoint(1);
      await fixture.save(store, previous);
      for (const [i, format] of [{ ...converted, unconverted }, converted].entries()) {
        const next = checkpoint(i + 2, 1, 150, 1, format);
        await fixture.save(store, next);
        await fixture.drop(store, previous);
        await fixture.waitForGcOf(store, previous);
        fixture.expectManifests(store, [next.manifest]);
        await fixture.expectComplete(store, next);
        previous = next;
      }
    },
  },
  {
    id: 'own-copies',
    title: 'copies the bytes that it receives and returns',
    async run(fixture) {
      const store = await fixture.open();
      const bytes = Uint8Array.of(3, 1, 2, 3);
      const name = nameOfChunk(bytes, simHasher);
      const chunks = new Map([[name, bytes]]);
      const lease = store.lease(null, Number.POSITIVE_INFINITY);
      const put = fixture.put(store, chunks);
      chunks.clear();
      await put;
      bytes.fill(9);
      (await fixture.get(store, name))?.fill(7);
      same(
        [...((await fixture.get(store, name)) ?? [])],
        [3, 1, 2, 3],
        'a chunk whose bytes were changed elsewhere',
      );
      lease.release();
    },
  },
];
