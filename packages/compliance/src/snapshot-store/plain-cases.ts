import type { ChunkName } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { checkDescriptor } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import { check, refused, same } from '../suite/expect.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { checkpoint } from './checkpoints.ts';

const unknown = '00'.repeat(32) as ChunkName;

/** Cases for storing and retaining chunks and manifests. */
export const plainCases: readonly SnapshotStoreCase[] = [
  {
    id: 'put-get',
    title: 'returns the chunks that were put, and null for others',
    async run(bench) {
      const store = await bench.open();
      checkDescriptor(store.descriptor, 'snapshot-store');
      const { chunks } = checkpoint(1);
      await bench.put(store, new Map());
      await bench.put(store, chunks);
      for (const [name, bytes] of chunks) {
        check(store.has(name), `chunk ${name} was put, but \`has\` is false`);
        same([...((await bench.get(store, name)) ?? [])], [...bytes], `chunk ${name}`);
      }
      same(
        [store.has(unknown), await bench.get(store, unknown)],
        [false, null],
        'a chunk that was never put',
      );
    },
  },
  {
    id: 'put-misnamed',
    title: 'rejects chunks whose name is not the hash of their bytes, and stores nothing',
    async run(bench) {
      const store = await bench.open();
      const [good] = checkpoint(1).chunks;
      const chunks = new Map([good as [ChunkName, Uint8Array], [unknown, new Uint8Array(20)]]);
      await refused(bench.put(store, chunks), 'STORAGE_CORRUPT', 'a put under a wrong name');
      for (const name of chunks.keys())
        same(store.has(name), false, 'a chunk that was put under a wrong name');
    },
  },
  {
    id: 'put-reused',
    title: 'keeps the bytes that were put, even if the caller reuses its buffer afterwards',
    async run(bench) {
      const store = await bench.open();
      const { chunks } = checkpoint(1);
      const memory = new Uint8Array(Math.max(...[...chunks.values()].map(({ length }) => length)));
      for (const [name, bytes] of chunks) {
        memory.set(bytes);
        await bench.put(store, new Map([[name, memory.subarray(0, bytes.length)]]));
      }
      for (const [name, bytes] of chunks) {
        same([...((await bench.get(store, name)) ?? [])], [...bytes], `chunk ${name}`);
      }
    },
  },
  {
    id: 'put-overlapping',
    title: 'accepts the same chunks from concurrent callers, and again later',
    async run(bench) {
      const store = await bench.open();
      const { manifest, chunks } = checkpoint(1);
      const all = [...chunks];
      const puts = [all, all.slice(10), all.slice(0, 20), all].map((some) => bench.put(store, new Map(some)));
      await Promise.all(puts);
      await bench.put(store, chunks);
      await bench.commit(store, manifest);
      await bench.expectWhole(store, { manifest, chunks });
    },
  },
  {
    id: 'commit',
    title: 'lists committed checkpoints, oldest first, with the latest manifest of each',
    async run(bench) {
      const store = await bench.open();
      const [first, second] = [checkpoint(10), checkpoint(20)];
      bench.expectManifests(store, []);
      await bench.keep(store, second);
      await bench.keep(store, first);
      bench.expectManifests(store, [first.manifest, second.manifest]);
      const agreed = { ...first.manifest, agreed: true };
      await bench.commit(store, agreed);
      bench.expectManifests(store, [agreed, second.manifest]);
      const { manifest } = checkpoint(20, 99);
      await bench.keep(store, checkpoint(20, 99));
      bench.expectManifests(store, [agreed, manifest]);
    },
  },
  {
    id: 'commit-whole',
    title: 'rejects a checkpoint with a missing chunk, and accepts it once the chunk is put',
    async run(bench) {
      const { manifest, chunks } = checkpoint(1);
      for (const missing of chunks.keys()) {
        const store = await bench.open();
        const lease = store.lease(null, Number.POSITIVE_INFINITY);
        if (!store.has(missing)) {
          await bench.put(store, new Map([...chunks].filter(([name]) => name !== missing)));
          const error = await refused(
            bench.commit(store, manifest),
            'STORAGE_RANGE',
            'a commit that lacks a chunk',
          );
          same(error.details.part, missing, 'the chunk that is missing');
          bench.expectManifests(store, []);
          await bench.put(store, chunks);
          await bench.commit(store, manifest);
          await bench.expectWhole(store, { manifest, chunks });
        }
        lease.release();
        await bench.drop(store, { manifest, chunks });
        await bench.collected();
        check(!store.has(missing), `chunk ${missing} was not collected`);
        await bench.close(store);
      }
    },
  },
  {
    id: 'drop',
    title: 'forgets a dropped checkpoint, and later collects its unreferenced chunks',
    async run(bench) {
      const store = await bench.open();
      const [first, second] = [checkpoint(10), checkpoint(20)];
      await bench.keep(store, first);
      await bench.keep(store, second);
      await bench.drop(store, checkpoint(15));
      await bench.drop(store, first);
      bench.expectManifests(store, [second.manifest]);
      await bench.collected();
      for (const name of first.chunks.keys()) {
        same(
          store.has(name),
          second.chunks.has(name),
          `\`has\` of ${name}, which only a dropped checkpoint has`,
        );
      }
      await bench.expectWhole(store, second);
    },
  },
  {
    id: 'lease',
    title: 'keeps the chunks under a leased root until the lease is released or expires',
    async run(bench) {
      const store = await bench.open();
      for (const how of ['release', 'end'] as const) {
        const kept = checkpoint(10, how === 'end' ? 5 : 6);
        await bench.keep(store, kept);
        const lease = store.lease(kept.manifest.root, bench.harness.now() + 1000);
        same(lease.root, kept.manifest.root, 'the root of a lease');
        lease.renew(bench.harness.now() + 400_000);
        await bench.drop(store, kept);
        await bench.collected();
        for (const name of kept.chunks.keys())
          check(store.has(name), `chunk ${name} was collected despite a lease`);
        if (how === 'release') lease.release();
        else await bench.harness.wait(400_000);
        lease.renew(bench.harness.now() + 400_000);
        await bench.collected();
        for (const name of kept.chunks.keys())
          check(!store.has(name), `chunk ${name} was not collected after its lease ended`);
        lease.release();
      }
    },
  },
  {
    id: 'lease-of-puts',
    title:
      'keeps chunks that are put during a lease without a root, including existing chunks that are put again',
    async run(bench) {
      const store = await bench.open();
      const { manifest, chunks } = checkpoint(10);
      await bench.keep(store, { manifest, chunks });
      const lease = store.lease(null, bench.harness.now() + 600_000);
      await bench.drop(store, { manifest, chunks });
      const { manifest: next, chunks: all } = checkpoint(20);
      for (const chunk of all) {
        await bench.put(store, new Map([chunk]));
        await bench.harness.wait(1000);
      }
      await bench.collected();
      await bench.commit(store, next);
      lease.release();
      await bench.collected();
      await bench.expectWhole(store, { manifest: next, chunks: all });
    },
  },
  {
    id: 'closed',
    title: 'fails with STORAGE_CLOSED after close, and completes operations in flight',
    async run(bench) {
      const store = await bench.open();
      const { manifest, chunks } = checkpoint(1);
      const underWay = Promise.all([bench.put(store, chunks), bench.commit(store, manifest)]);
      await Promise.all([underWay, bench.close(store)]);
      const [name] = chunks.keys();
      await refused(bench.get(store, name as ChunkName), 'STORAGE_CLOSED', 'a get after close');
      await refused(bench.put(store, chunks), 'STORAGE_CLOSED', 'a put after close');
      await refused(bench.commit(store, manifest), 'STORAGE_CLOSED', 'a commit after close');
      store.lease(null, 1).release();
      store.has(name as ChunkName);
      store.manifests();
    },
  },
  {
    id: 'own-copies',
    title: 'copies the bytes that it receives and returns',
    async run(bench) {
      const store = await bench.open();
      const bytes = Uint8Array.of(3, 1, 2, 3);
      const name = nameOfChunk(bytes, simHasher);
      const chunks = new Map([[name, bytes]]);
      const lease = store.lease(null, Number.POSITIVE_INFINITY);
      const put = bench.put(store, chunks);
      chunks.clear();
      await put;
      bytes.fill(9);
      (await bench.get(store, name))?.fill(7);
      same(
        [...((await bench.get(store, name)) ?? [])],
        [3, 1, 2, 3],
        'a chunk whose bytes were changed elsewhere',
      );
      lease.release();
    },
  },
];
