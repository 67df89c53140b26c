import { seeds } from '@smalti/config/thorough';
import type { ChunkName, SnapshotLease } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { type Checkpoint, checkpoint, SMALL, World, withOneChange } from './world.ts';

const FOREVER = Number.POSITIVE_INFINITY;
/**
 * If only a small tree is live, a round copies it, and other events can fall between its marking and its
 * sweep.
 */
const TREES = [checkpoint(1, 8), withOneChange(2, 50), checkpoint(3, 8), withOneChange(4, 50)] as const;
const ALL_CHUNKS = new Map(TREES.flatMap(({ chunks }) => [...chunks]));
const isLeaf = (name: ChunkName): boolean => ALL_CHUNKS.get(name)?.[0] === 1;

/** A store whose calls are not awaited, so that they and the faults overlap with its collection rounds. */
class FaultyStore {
  readonly world = new World();
  readonly store = this.world.open(SMALL);
  /** Each lease, with the chunks that it must keep. */
  readonly #leases: { readonly lease: SnapshotLease; readonly names: readonly ChunkName[] }[] = [];
  readonly #damaged = new Set<ChunkName>();
  #plannedFaults = 0;
  /** True if a read has failed. It is set by `expectRecovery`. */
  hasFailedRead = false;

  get #committed(): Checkpoint[] {
    return TREES.filter(({ manifest }) => this.store.manifests().some(({ root }) => root === manifest.root));
  }

  /** The live chunks that the store has lost, although they were never damaged. */
  get lost(): ChunkName[] {
    // A lease does not keep the children of a damaged inner node, because its tree looks like an unfinished
    // download.
    const leased = this.#leases.flatMap(({ names }) =>
      names.some((name) => this.#damaged.has(name) && !isLeaf(name)) ? [] : names,
    );
    const live = [...leased, ...this.#committed.flatMap(({ chunks }) => [...chunks.keys()])];
    return live.filter((name) => !this.store.has(name) && !this.#damaged.has(name));
  }

  lease({ manifest, chunks }: Checkpoint): void {
    const names = [...chunks.keys()];
    const isWhole = names.every((name) => this.store.has(name));
    this.#leases.push({ lease: this.store.lease(manifest.root, FOREVER), names: isWhole ? names : [] });
  }

  release(): void {
    this.#leases.shift()?.lease.release();
  }

  commit({ manifest }: Checkpoint): void {
    this.store.commit(manifest, (error) => expect(error?.code).toBeOneOf([undefined, 'STORAGE_RANGE']));
  }

  drop({ manifest }: Checkpoint): void {
    this.store.drop(manifest.anchor, (error) => expect(error).toBeNull());
  }

  failReads(after: number, times: number): void {
    // The disk shows only whether a fault is used up, so the first failure is a fault of its own.
    for (const count of times > 1 ? [1, times - 1] : [1]) {
      this.world.node.disk.fail({ kind: 'read', after, times: count });
      this.#plannedFaults++;
    }
  }

  /** Flips a bit in the newest copy of a chunk in each pack. */
  damage(name: ChunkName): void {
    const { disk } = this.world.node;
    this.#damaged.add(name);
    for (const path of disk.paths().filter((each) => /^pack-\d+$/.test(each))) {
      const offset = Buffer.from(disk.contents(path)).lastIndexOf(ALL_CHUNKS.get(name) as Uint8Array);
      if (offset >= 0) disk.corrupt(path, offset);
    }
  }

  /**
   * Ends the faults, and puts the damaged chunks again. The store must then have exactly the chunks of its
   * checkpoints.
   */
  expectRecovery(where: string): void {
    const { world, store } = this;
    world.collect(1_000);
    this.hasFailedRead = world.node.disk.plannedFaults < this.#plannedFaults;
    world.node.disk.clearFaults();
    expect(this.lost, where).toEqual([]);
    const missing = this.#committed.flatMap((tree) => world.missing(store, tree));
    expect(
      missing.filter((name) => !this.#damaged.has(name)),
      where,
    ).toEqual([]);
    const lease = store.lease(null, FOREVER);
    world.call((done) =>
      store.put(new Map([...ALL_CHUNKS].filter(([name]) => missing.includes(name))), done),
    );
    lease.release();
    while (this.#leases.length > 0) this.release();
    world.collect(600_000);
    const names = [...ALL_CHUNKS.keys()];
    const live = names.filter((name) => this.#committed.some(({ chunks }) => chunks.has(name)));
    expect(
      names.filter((name) => store.has(name)),
      where,
    ).toEqual(live);
  }
}

describe.each(['lease', 'commit'] as const)('a %s of garbage at each step of a round', (revive) => {
  const [kept, garbage] = TREES;

  it.each<[string, (faulty: FaultyStore) => void]>([
    ['the next read fails', (faulty) => faulty.failReads(0, 1)],
    ['the read after it fails', (faulty) => faulty.failReads(1, 1)],
    ['all reads fail', (faulty) => faulty.failReads(0, FOREVER)],
    ['its root is damaged', (faulty) => faulty.damage(garbage.manifest.root)],
    ['another root is damaged', (faulty) => faulty.damage(kept.manifest.root)],
  ])('loses no intact chunk if %s', (fault, inject) => {
    let hasFailedRead = false;
    for (let steps = 0, isSwept = false; !isSwept; steps++) {
      const faulty = new FaultyStore();
      const { world, store } = faulty;
      for (const tree of [kept, garbage]) world.keep(store, tree);
      world.call((done) => store.drop(garbage.manifest.anchor, done));
      for (let i = 0; i < steps; i++) world.sim.step();
      isSwept = !store.has(garbage.manifest.root);
      faulty[revive](garbage);
      inject(faulty);
      faulty.expectRecovery(`after ${steps} steps`);
      hasFailedRead ||= faulty.hasFailedRead;
    }
    expect(hasFailedRead).toBe(fault.includes('read'));
  });
});

it('loses no intact chunk in random histories in which calls, read errors and damage interrupt rounds', () => {
  const hadFailedRead: boolean[] = [];
  for (const seed of seeds(
    Array.from({ length: 20 }, (_, i) => i + 1),
    1_000,
  )) {
    const random = new SimRandom(`collector faults ${seed}`);
    const faulty = new FaultyStore();
    const { world, store } = faulty;
    const pickChunk = ({ chunks }: Checkpoint) => random.pick([...chunks.keys()]);
    const actions: ((tree: Checkpoint) => void)[] = [
      (tree) => store.put(tree.chunks, () => faulty.commit(tree)),
      (tree) => store.put(tree.chunks, () => {}),
      (tree) => store.get(pickChunk(tree), () => {}),
      (tree) => faulty.commit(tree),
      (tree) => faulty.drop(tree),
      (tree) => faulty.drop(tree),
      (tree) => faulty.lease(tree),
      () => faulty.release(),
      () => faulty.release(),
    ];
    const [errorShare, damageShare] = [random.pick([0.05, 0.3]), random.pick([0, 0.05])];
    for (let step = 0; step < 100; step++) {
      const tree = random.pick(TREES);
      random.pick(actions)(tree);
      if (random.chance(errorShare)) faulty.failReads(random.below(3), random.pick([1, 1, 2, 5]));
      if (random.chance(damageShare)) faulty.damage(pickChunk(tree));
      // Most steps of a round take no time, so a pause in milliseconds would skip them.
      for (let events = random.below(25); events > 0; events--) world.sim.step();
      expect(faulty.lost, `seed ${seed}, step ${step}`).toEqual([]);
    }
    faulty.expectRecovery(`seed ${seed}`);
    hadFailedRead.push(faulty.hasFailedRead);
  }
  expect(hadFailedRead.filter(Boolean).length).toBeGreaterThan(0.8 * hadFailedRead.length);
});
