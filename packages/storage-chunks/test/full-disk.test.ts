import { often } from '@smalti/config/thorough';
import type { SmaltiError, SnapshotStore, StoreCallback } from '@smalti/core';
import type { DiskOperationKind } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { packPath } from '../src/files/pack.ts';
import { type Checkpoint, checkpoint, World } from './world.ts';

/** Retries every operation that fails with a full disk, as a group does. */
class Retrier {
  readonly world = new World();
  readonly faults: string[] = [];
  store: SnapshotStore;
  refused = 0;

  constructor() {
    this.store = this.#open();
  }

  #open(): SnapshotStore {
    const store = this.world.open();
    store.onFault?.(({ code }) => this.faults.push(code));
    return store;
  }

  change(submit: (store: SnapshotStore, done: StoreCallback) => void): void {
    for (let tries = 0; tries < 10; tries++) {
      try {
        this.world.call((done) => submit(this.store, done));
        return;
      } catch (error) {
        expect(error as SmaltiError).toMatchObject({ code: 'STORAGE_FULL', retryable: true });
        this.refused += 1;
        this.world.collect(20);
      }
    }
    throw new Error('there is never any room');
  }

  keep({ manifest, chunks }: Checkpoint): void {
    const lease = this.store.lease(null, Number.POSITIVE_INFINITY);
    this.change((store, done) => store.put(chunks, done));
    this.change((store, done) => store.commit(manifest, done));
    lease.release();
  }

  reopen(how: 'kill' | 'crash'): void {
    const { node } = this.world;
    if (how === 'kill') node.kill();
    else node.crash({ keep: 'nothing' });
    node.disk.clearFaults();
    node.restart();
    this.store = this.#open();
  }
}

const KINDS: readonly DiskOperationKind[] = [
  'write',
  'sync',
  'truncate',
  'create',
  'rename',
  'unlink',
  'syncDirectory',
];

describe('a full disk', () => {
  it.each(KINDS)('at any %s is retried, and loses nothing', (kind) => {
    let refused = 0;
    for (let after = 0; after < 12; after += often(3, 1)) {
      for (const how of ['kill', 'crash'] as const) {
        const retrier = new Retrier();
        const { world } = retrier;
        const [first, second, third] = [checkpoint(1, 200), checkpoint(2, 200), checkpoint(3, 200)];
        retrier.keep(first);
        // Truncation happens only after a write has run out of space, so fail a write first.
        if (kind === 'truncate') world.node.disk.fail({ kind: 'write', code: 'full', after });
        world.node.disk.fail({ kind, code: 'full', after: kind === 'truncate' ? 0 : after, times: 2 });
        retrier.keep(second);
        retrier.change((store, done) => store.drop(first.manifest.anchor, done));
        world.collect();
        retrier.keep(third);
        refused += retrier.refused;
        for (let starts = 0; starts < 2; starts++) {
          expect(retrier.store.manifests()).toEqual([second.manifest, third.manifest]);
          expect(world.missing(retrier.store, second)).toEqual([]);
          expect(world.missing(retrier.store, third)).toEqual([]);
          retrier.reopen(how);
        }
        expect(retrier.faults).toEqual([]);
      }
    }
    expect(refused).toBeGreaterThan(0);
  });

  it('during a compaction makes the collector try again by itself', () => {
    const retrier = new Retrier();
    const { world, store } = retrier;
    const [large, small] = [checkpoint(1, 200), checkpoint(2, 10)];
    retrier.keep(large);
    retrier.keep(small);
    retrier.change((store, done) => store.drop(large.manifest.anchor, done));
    world.node.disk.fail({ kind: 'create', code: 'full' });
    world.collect(1_000);
    expect([world.node.disk.plannedFaults, store.has(large.manifest.root)]).toEqual([0, true]);
    world.collect();
    expect([store.has(large.manifest.root), world.missing(store, small)]).toEqual([false, []]);
  });

  it('at the last step of a commit keeps its chunks until the outcome is known', () => {
    const retrier = new Retrier();
    const { world } = retrier;
    const next = checkpoint(1, 200);
    const lease = retrier.store.lease(null, Number.POSITIVE_INFINITY);
    retrier.change((store, done) => store.put(next.chunks, done));
    world.node.disk.fail({ kind: 'syncDirectory', code: 'full' });
    expect(() => world.call((done) => retrier.store.commit(next.manifest, done))).toThrow('no space');
    expect(retrier.store.manifests()).toEqual([]);
    // The caller gives up and does not retry.
    lease.release();
    world.collect();
    retrier.reopen('kill');
    expect(retrier.store.manifests()).toEqual([next.manifest]);
    expect(world.missing(retrier.store, next)).toEqual([]);
  });
});

describe('a start on a full disk', () => {
  const kept = checkpoint(1);

  /** Kills the store's process, and leaves no space for the manifests. */
  function restartOnFullDisk({ node }: World): void {
    node.kill();
    node.disk.capacity = node.disk.used;
    node.restart();
  }

  /** Kills the store's process, and leaves no space to overwrite the newest batch. */
  function restartOnFullCopyOnWriteDisk({ node }: World): void {
    node.kill();
    node.disk.fail({ kind: 'write', code: 'full', path: packPath(1) });
    node.restart();
  }

  const RESTARTS = [
    ['the manifests', restartOnFullDisk],
    ['a rewrite', restartOnFullCopyOnWriteDisk],
  ] as const;

  /** Opens a store that writes each put as one batch, which is too large for preallocation. */
  const open = (world: World) => world.open({ packBytes: 1 << 24, batchBytes: 1 << 22 });
  const large = checkpoint(2, 10_000);

  it.each(RESTARTS)(
    'deletes the newest batch to make room for %s, if no checkpoint needs it',
    (_, restart) => {
      const world = new World();
      const first = open(world);
      world.keep(first, kept);
      world.call((done) => first.put(large.chunks, done));
      restart(world);
      const store = open(world);
      expect([store.manifests(), world.missing(store, kept)]).toEqual([[kept.manifest], []]);
      expect(store.has(large.manifest.root)).toBe(false);
      world.keep(store, checkpoint(3));
      world.node.crash({ keep: 'nothing' });
      world.node.restart();
      world.node.disk.capacity = Number.POSITIVE_INFINITY;
      expect(world.missing(open(world), checkpoint(3))).toEqual([]);
    },
  );

  it('needs no space for the newest batch if the disk overwrites it in its place', () => {
    const world = new World();
    world.keep(open(world), large);
    restartOnFullDisk(world);
    world.node.disk.capacity += 8_192;
    expect(world.missing(open(world), large)).toEqual([]);
  });

  it.each(RESTARTS)('is refused without room for %s, if a checkpoint needs that batch', (_, restart) => {
    const world = new World();
    world.keep(open(world), large);
    restart(world);
    expect(() => open(world)).toThrow('no space');
    world.node.disk.capacity = Number.POSITIVE_INFINITY;
    expect(world.missing(open(world), large)).toEqual([]);
  });
});
