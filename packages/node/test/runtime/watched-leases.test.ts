import { callbackify } from 'node:util';
import type { SnapshotStore } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { nodePlatform } from '@smalti/platform-node';
import { checkedSnapshotStore } from '@smalti/raft/internal';
import { MemorySnapshotStore } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import { WatchedLeases } from '../../src/runtime/watched-leases.ts';

const ROOT = 'ab'.repeat(32) as never;

describe('checkpoint leases', () => {
  it('are reported for as long as they last', () => {
    let time = 1_000;
    const store = new MemorySnapshotStore(nodePlatform());
    const watched = new WatchedLeases(store, { now: () => time });
    const [cut, read] = [store.lease(null, 1_500), store.lease(ROOT, 2_000)];
    expect(watched.leases).toEqual([
      { root: null, leftMs: 500 },
      { root: ROOT, leftMs: 1_000 },
    ]);
    cut.renew(1_700);
    // Renewing never shortens the lease.
    read.renew(1_010);
    time += 600;
    expect(watched.leases).toEqual([
      { root: null, leftMs: 100 },
      { root: ROOT, leftMs: 400 },
    ]);
    read.release();
    expect(watched.leases).toEqual([{ root: null, leftMs: 100 }]);
    time += 100;
    cut.renew(10_000);
    expect(watched.leases).toEqual([]);
  });
});

describe('the checks of a store', () => {
  const wrap = (store: SnapshotStore) => checkedSnapshotStore(store, nodePlatform());

  it('passes on checkpointVersion, hasTree, collectNow and the progress of a commit', async () => {
    const store = new MemorySnapshotStore(nodePlatform());
    expect('hasTree' in wrap(store)).toBe(false);
    const [collectNow, onProgress] = [vi.fn(), vi.fn()];
    const commit: SnapshotStore['commit'] = (_manifest, done, progressed) => {
      progressed?.();
      done(null);
    };
    const wrapped = wrap(
      Object.assign(store, { hasTree: (name: string) => name === ROOT, collectNow, commit }),
    );
    wrapped.collectNow?.();
    await new Promise((done) => wrapped.commit({} as never, done, onProgress));
    expect(wrapped.checkpointVersion).toBe(2);
    expect(wrapped.hasTree?.(ROOT)).toBe(true);
    expect(collectNow).toHaveBeenCalledOnce();
    expect(onProgress).toHaveBeenCalledOnce();
  });

  it('has getNow only if the store has it', () => {
    const store = new MemorySnapshotStore(nodePlatform());
    const bytes = Uint8Array.of(1, 2, 3);
    const name = nameOfChunk(bytes, nodePlatform().hasher);
    store.data.parts.set(name, bytes);
    expect([wrap(store).getNow?.(name), wrap(store).getNow?.(ROOT)]).toEqual([bytes, null]);
    expect('getNow' in wrap(Object.assign(store, { getNow: undefined }))).toBe(false);
  });
});

it.each([undefined, 'text', Promise.resolve(null)])('names getNow if it returns %o', (result) => {
  const store = Object.assign(new MemorySnapshotStore(nodePlatform()), { getNow: () => result });
  const checked = checkedSnapshotStore(store, nodePlatform());
  expect(() => checked.getNow?.(ROOT)).toThrow('getNow of @smalti/storage-memory');
});

it('passes no progress callback to a commit that takes its last argument for done', async () => {
  const commit = callbackify(async (_manifest: unknown) => {});
  const store = Object.assign(new MemorySnapshotStore(nodePlatform()), { commit });
  const checked = checkedSnapshotStore(store, nodePlatform());
  const called = new Promise((resolve) =>
    checked.commit(
      {} as never,
      () => resolve('done'),
      () => resolve('onProgress'),
    ),
  );
  expect(await called).toBe('done');
});
