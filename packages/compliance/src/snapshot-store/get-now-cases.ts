import type { ChunkName, SnapshotStore } from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import { check, same } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { type Checkpoint, checkpoint } from './checkpoints.ts';

const unknownChunk = '00'.repeat(32) as ChunkName;

/** Asserts that `getNow` returns every chunk of a checkpoint. */
function expectReadable(store: SnapshotStore, { chunks }: Checkpoint, when: string): void {
  for (const [name, bytes] of chunks) {
    const got = store.getNow?.(name);
    check(isBytes(got), `getNow returned no bytes for chunk ${name} ${when}`);
    check(Buffer.compare(got, bytes) === 0, `getNow returned wrong bytes for chunk ${name} ${when}`);
  }
}

/** Cases for the optional method `getNow`. They are skipped for a store without the method. */
export const getNowCases: readonly SnapshotStoreCase[] = [
  {
    id: 'get-now',
    title: 'if it has getNow, returns chunks synchronously, and null for others and after close',
    async run(fixture) {
      const store = await fixture.open();
      if (store.getNow === undefined) skip('the store has no getNow');
      const kept = checkpoint(1);
      await fixture.save(store, kept);
      expectReadable(store, kept, 'after its commit');
      check(store.getNow(unknownChunk) === null, 'getNow must return null for a chunk that was never put');
      await fixture.close(store);
      check(store.getNow(kept.manifest.root) === null, 'getNow must return null after close');
    },
  },
  {
    id: 'get-now-stable',
    title: 'if it has getNow, never changes the bytes that it has returned',
    async run(fixture) {
      const store = await fixture.open();
      if (store.getNow === undefined) skip('the store has no getNow');
      const first = checkpoint(1);
      await fixture.save(store, first);
      const held = [...first.chunks].map(([name, bytes]) => ({ name, bytes, got: store.getNow?.(name) }));
      await fixture.save(store, checkpoint(2));
      await fixture.drop(store, first);
      await fixture.waitForGc();
      for (const { name, bytes, got } of held)
        same([...(got ?? [])], [...bytes], `the bytes that getNow returned earlier for chunk ${name}`);
    },
  },
  {
    id: 'get-now-collection',
    title: 'if it has getNow, finds the chunks of a checkpoint during writes and garbage collection',
    async run(fixture) {
      const store = await fixture.open();
      if (store.getNow === undefined) skip('the store has no getNow');
      const [dropped, kept] = [checkpoint(1, 400), checkpoint(2)];
      for (const each of [dropped, kept]) await fixture.save(store, each);
      const dropping = new Promise((resolve) => store.drop(dropped.manifest.anchor, resolve));
      for (let step = 0; step < 100; step++) {
        expectReadable(store, kept, 'while another checkpoint was removed');
        await fixture.harness.pass(1);
      }
      same(await fixture.harness.drive(dropping), null, 'the error of the drop');
      await fixture.waitForGc();
      expectReadable(store, kept, 'after garbage collection');
    },
  },
  {
    id: 'get-now-damage',
    title: 'if it has getNow, returns null for a damaged chunk, which can then be put again',
    requires: ['damage'],
    async run(fixture) {
      const store = await fixture.open();
      if (store.getNow === undefined) skip('the store has no getNow');
      const kept = checkpoint(10);
      await fixture.save(store, kept);
      for (const [name, bytes] of kept.chunks) {
        await fixture.harness.damage(bytes);
        check(store.getNow(name) === null, `getNow must return null for chunk ${name}, which is damaged`);
        same(store.has(name), false, '`has` of a chunk that getNow found damaged');
        await fixture.put(store, new Map([[name, bytes]]));
      }
      expectReadable(store, kept, 'after it was put again');
    },
  },
];
