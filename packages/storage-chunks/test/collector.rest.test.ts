import { THOROUGH } from '@smalti/config/thorough';
import type { ChunkName, SmaltiError, SnapshotStore } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { type Checkpoint, checkpoint, SMALL, World, withOneChange } from './world.ts';

const FOREVER = Number.POSITIVE_INFINITY;
/** At this rate, a collection round takes seconds. */
const SLOW = { ...SMALL, collectBytesPerSecond: 4096 };

function absent(store: SnapshotStore, { chunks }: Checkpoint): ChunkName[] {
  return [...chunks.keys()].filter((name) => !store.has(name));
}

/** Returns false if the store refuses the checkpoint as incomplete. */
function tryCommit(world: World, store: SnapshotStore, { manifest }: Checkpoint): boolean {
  try {
    world.call((done) => store.commit(manifest, done));
    return true;
  } catch (error) {
    expect((error as SmaltiError).code).toBe('STORAGE_RANGE');
    return false;
  }
}

function drop(world: World, store: SnapshotStore, { manifest }: Checkpoint): void {
  world.call((done) => store.drop(manifest.anchor, done));
}

describe('a collection round that is slower than checkpoints', () => {
  const [kept, garbage] = [checkpoint(1, 200), checkpoint(2, 200)];

  /**
   * Returns a store whose collector is still marking `kept`. The chunks of `garbage`, except for `without`,
   * are stored.
   */
  function duringRound(without?: ChunkName) {
    const world = new World();
    const store = world.open(SLOW);
    const lease = store.lease(null, FOREVER);
    world.keep(store, kept);
    world.call((done) => store.put(new Map([...garbage.chunks].filter(([name]) => name !== without)), done));
    world.collect();
    lease.release();
    world.collect(50);
    return { world, store };
  }

  it.each(['commits', 'leases'])('finishes although %s keep arriving', (what) => {
    const { world, store } = duringRound();
    for (let i = 0; i < 200; i++) {
      if (what === 'commits') tryCommit(world, store, kept);
      else store.lease(kept.manifest.root, FOREVER).release();
      world.collect(100);
    }
    expect(absent(store, garbage)).toEqual(
      [...garbage.chunks.keys()].filter((name) => !kept.chunks.has(name)),
    );
    expect(world.missing(store, kept)).toEqual([]);
  });

  it.each(['commit', 'lease'])('keeps garbage that a %s makes live again', (what) => {
    const { world, store } = duringRound();
    if (what === 'commit') expect(tryCommit(world, store, garbage)).toBe(true);
    else store.lease(garbage.manifest.root, FOREVER);
    world.collect();
    expect(world.missing(store, garbage)).toEqual([]);
  });

  it('keeps chunks that pass from a lease without a root to a leased root', () => {
    const world = new World();
    const store = world.open(SLOW);
    world.keep(store, kept);
    world.collect();
    const { root } = garbage.manifest;
    const rootless = store.lease(null, FOREVER);
    store.lease(root, FOREVER);
    // The collector marks the leased trees in order, so this one delays the sweep.
    const other = checkpoint(11, 200);
    store.lease(other.manifest.root, FOREVER);
    world.call((done) => store.put(other.chunks, done));
    world.call((done) => store.put(new Map([...garbage.chunks].filter(([name]) => name !== root)), done));
    world.collect(600);
    world.call((done) => store.put(new Map([[root, garbage.chunks.get(root) as Uint8Array]]), done));
    rootless.release();
    world.collect();
    expect(absent(store, garbage)).toEqual([]);
  });

  it('keeps a download that was leased while incomplete, and then completed and committed', () => {
    for (const [name, bytes] of [...garbage.chunks].filter(([name]) => !kept.chunks.has(name)).slice(-8)) {
      const { world, store } = duringRound(name);
      const lease = store.lease(garbage.manifest.root, FOREVER);
      world.call((done) => store.put(new Map([[name, bytes]]), done));
      expect(tryCommit(world, store, garbage)).toBe(true);
      lease.release();
      world.collect();
      expect(absent(store, garbage)).toEqual([]);
    }
  });
});

describe('a checkpoint that shares subtrees with a dropped one', () => {
  const [kept, dropped, next] = [checkpoint(1), withOneChange(2, 100), withOneChange(3, 100)];
  const { root } = next.manifest;
  const fresh = [...next.chunks].filter(([name]) => !dropped.chunks.has(name));

  it.each(['without a lease', 'after a lease on its bare root'])(
    'is refused or stays complete if it is committed at any step of a round, %s',
    (how) => {
      const outcomes = new Set<boolean>();
      for (let steps = 0, isSwept = false; !isSwept; steps++) {
        const world = new World();
        const store = world.open(SLOW);
        for (const each of [kept, dropped]) world.keep(store, each);
        world.collect();
        if (how !== 'without a lease') {
          store.lease(root, FOREVER);
          store.put(new Map(fresh.filter(([name]) => name === root)), () => {});
        }
        drop(world, store, dropped);
        for (let i = 0; i < steps; i++) world.sim.step();
        isSwept = !store.has(dropped.manifest.root);
        store.put(new Map(fresh), () => {});
        const isCommitted = tryCommit(world, store, next);
        outcomes.add(isCommitted);
        // At this rate, the sweep comes more than a minute after the first copy.
        world.collect(600_000);
        if (isCommitted) expect(absent(store, next), `after ${steps} steps`).toEqual([]);
      }
      expect([...outcomes]).toEqual([true, false]);
    },
  );
});

it('refuses to commit a root that a lease kept while its children were collected', () => {
  const world = new World();
  const store = world.open();
  const old = checkpoint(1, 200);
  const { root } = old.manifest;
  world.keep(store, old);
  store.lease(null, FOREVER);
  world.call((done) => store.put(new Map([[root, old.chunks.get(root) as Uint8Array]]), done));
  expect(tryCommit(world, store, old)).toBe(true);
  drop(world, store, old);
  world.collect();
  expect(tryCommit(world, store, old)).toBe(false);
});

it('never collects a live chunk in random histories of commits, drops, leases and crashes', {
  timeout: 600_000,
}, () => {
  const all = [1, 2, 3, 4, 11, 12].map((index) => checkpoint(index, 150));
  for (let seed = 1; seed <= (THOROUGH ? 1_000 : 25); seed++) {
    const random = new SimRandom(`collector ${seed}`);
    const world = new World();
    const options = { ...SMALL, collectBytesPerSecond: random.pick([4096, 100_000, 1e9]) };
    let store = world.open(options);
    let leased: { readonly tree: Checkpoint; readonly isWhole: boolean; release(): void }[] = [];
    const committed = (): Checkpoint[] =>
      all.filter(({ manifest }) => store.manifests().some(({ root }) => root === manifest.root));
    const actions: ((tree: Checkpoint) => void)[] = [
      (tree) => world.keep(store, tree),
      (tree) => tryCommit(world, store, tree),
      (tree) => drop(world, store, tree),
      (tree) => drop(world, store, tree),
      (tree) => {
        const some = new Map([...tree.chunks].filter(([name]) => !store.has(name) && random.below(8) > 0));
        world.call((done) => store.put(some, done));
      },
      (tree) => {
        const { release } = store.lease(tree.manifest.root, FOREVER);
        leased.push({ tree, isWhole: absent(store, tree).length === 0, release });
      },
      () => leased.shift()?.release(),
      () => {
        if (random.below(4) > 0) return;
        world.node.crash({ random, tornSectors: true });
        world.node.restart();
        store = world.open(options);
        leased = [];
      },
    ];
    for (let step = 0; step < 80; step++) {
      random.pick(actions)(random.pick(all));
      world.collect(random.pick([0, 1, 5, 12, 30, 300, 3_000]));
      const live = [...committed(), ...leased.filter(({ isWhole }) => isWhole).map(({ tree }) => tree)];
      const whole = all.filter(({ manifest }) => store.hasTree?.(manifest.root));
      expect(
        [...live, ...whole].flatMap((tree) => absent(store, tree)),
        `seed ${seed}, step ${step}`,
      ).toEqual([]);
    }
    // A put alone schedules no collection round, but the end of a lease does.
    for (const lease of [...leased, store.lease(null, FOREVER)]) lease.release();
    world.collect(600_000);
    const live = new Set(committed().flatMap(({ chunks }) => [...chunks.keys()]));
    const stored = all.flatMap(({ chunks }) => [...chunks.keys()]).filter((name) => store.has(name));
    expect(new Set(stored), `seed ${seed}`).toEqual(live);
    for (const tree of committed()) expect(world.missing(store, tree)).toEqual([]);
  }
});
