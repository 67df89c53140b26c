import type { Snapshot } from '@smalti/core';
import type { StoredCheckpoint } from '@smalti/raft/internal';
import { itemSource } from '@smalti/raft/internal';
import { SimRandom } from '@smalti/simulator';
import { check, same } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { AnyMachineFactory, MachineCase } from './case-list.ts';
import { randomHistory, type Step } from './history.ts';
import { CACHE_BYTES, formatItem, Replica, readAllItems } from './replica.ts';

const HISTORY_STEPS = 120;
/** Runs of steps are short, so that they leave some keys untouched even if the factory has few. */
const MAX_RUN_STEPS = 8;

type AnyReplica = Replica<unknown, unknown, unknown>;

/** A position in the history, with the checkpoint that a healthy peer would have there. */
interface HistoryPoint {
  readonly checkpoint: StoredCheckpoint;
  readonly at: number;
  readonly version: number;
}

/**
 * A replica with paging, and the correct behaviour at each point of its history. That comes from a replica
 * that reads no checkpoint.
 */
class PagingFixture {
  readonly replica: AnyReplica;
  readonly random: SimRandom;
  readonly #factory: AnyMachineFactory;
  readonly #seed: number;
  readonly #steps: readonly Step[];
  #model: AnyReplica;
  #position = 0;

  constructor(factory: AnyMachineFactory, seed: number, cacheBytes: number) {
    this.replica = new Replica(factory, cacheBytes);
    this.random = new SimRandom(`paging ${seed}`);
    this.#factory = factory;
    this.#seed = seed;
    this.#steps = randomHistory(factory, seed, HISTORY_STEPS);
    this.#model = new Replica(factory);
  }

  get isOver(): boolean {
    return this.#position === HISTORY_STEPS;
  }

  /** The correct items now. */
  get items(): string[] {
    return this.#model.items().map(formatItem);
  }

  /**
   * Advances the history by a few steps that the replica does not apply, and returns them with their
   * outcomes.
   */
  skip(): { readonly steps: readonly Step[]; readonly outcomes: readonly string[] } {
    const steps = this.#steps.slice(this.#position, this.#position + 1 + this.random.below(MAX_RUN_STEPS));
    this.#position += steps.length;
    return { steps, outcomes: this.#model.run(steps) };
  }

  /** Applies a few steps. */
  run(): void {
    const { steps, outcomes } = this.skip();
    same(
      this.replica.run(steps),
      outcomes,
      `with paging, the outcomes of the entries up to ${this.#position}`,
    );
  }

  /** Puts the correct checkpoint of this position into the replica's store. */
  storeCheckpoint(): HistoryPoint {
    const checkpoint = this.replica.checkpoints.write(itemSource(this.#model.items()));
    return { checkpoint, at: this.#position, version: this.#model.version };
  }

  /** Installs a checkpoint, and continues the history from there. */
  install({ checkpoint, at, version }: HistoryPoint, isRepair = false): void {
    this.replica.open(checkpoint, version, isRepair);
    if (at !== this.#position) {
      this.#model = new Replica(this.#factory);
      this.#model.run(this.#steps.slice(0, at));
      this.#position = at;
    }
    this.compare(`an install of the checkpoint at ${at}`);
  }

  compare(after: string): void {
    same(this.replica.render(this.#seed), this.#model.render(this.#seed), `the state after ${after}`);
  }
}

/**
 * Returns a case that is skipped for a state machine without `openSnapshot`. It declares no ability, so that
 * older factories stay valid.
 */
function pagingCase(
  id: string,
  title: string,
  run: (fixture: PagingFixture) => void,
  caches = [CACHE_BYTES],
): MachineCase {
  return {
    id: `paging-${id}`,
    title: `${title}, if it has openSnapshot`,
    requires: ['snapshot'],
    seeded: true,
    run(factory, seed) {
      if (new Replica(factory).snapshotMachine.openSnapshot === undefined)
        skip('the state machine has no openSnapshot');
      for (const cacheBytes of caches) run(new PagingFixture(factory, seed, cacheBytes));
    },
  };
}

/** Cases for state machines that read their checkpoint through a view. */
export const pagingCases: readonly MachineCase[] = [
  pagingCase('open', 'changes nothing in openSnapshot, and equals the view after the install', (fixture) => {
    const { replica } = fixture;
    for (let round = 0; round < 4; round++) {
      fixture.run();
      const before = replica.render(0);
      fixture.skip();
      const point = fixture.storeCheckpoint();
      // The runtime may refuse an install after it has opened the view.
      const view = replica.checkpoints.open(point.checkpoint);
      replica.snapshotMachine.openSnapshot?.(view, point.version)?.release();
      view.release();
      same(replica.render(0), before, 'the state after openSnapshot without an install');
      fixture.install(point);
    }
  }),
  pagingCase(
    'spans',
    'gives the root of a full cut through its spans, with and without a cache',
    (fixture) => {
      while (!fixture.isOver) {
        fixture.run();
        same(
          fixture.replica.store().name,
          fixture.storeCheckpoint().checkpoint.name,
          'the root of a cut through the spans',
        );
      }
    },
    [CACHE_BYTES, 0],
  ),
  pagingCase('stored', 'keeps the changes after a snapshot when that snapshot is stored', (fixture) => {
    for (let round = 0; round < 6; round++) {
      fixture.run();
      const snapshot = fixture.replica.takeSnapshot();
      fixture.run();
      fixture.replica.store(snapshot, round % 2 === 1);
      fixture.compare('stored');
    }
  }),
  pagingCase('held', 'keeps its other snapshots readable after stored and after an install', (fixture) => {
    const { replica } = fixture;
    const held: { readonly snapshot: Snapshot; readonly items: readonly string[] }[] = [];
    const hold = (): void => {
      fixture.run();
      held.push({ snapshot: replica.takeSnapshot(), items: fixture.items });
      fixture.run();
    };
    for (let round = 0; round < 3; round++) {
      hold();
      const stored = replica.takeSnapshot();
      hold();
      replica.store(stored);
    }
    fixture.install(fixture.storeCheckpoint());
    for (const [i, { snapshot, items }] of held.entries()) {
      same(readAllItems(snapshot).map(formatItem), items, `snapshot ${i + 1}, after later ones were stored`);
      snapshot.release();
    }
  }),
  pagingCase('overlay', 'counts its changes in overlayBytes until they are stored', (fixture) => {
    const { replica } = fixture;
    const overlayBytes = (): number => replica.snapshotMachine.overlayBytes ?? 0;
    let max = 0;
    for (let round = 0; round < 8; round++) {
      fixture.run();
      max = Math.max(max, overlayBytes());
      replica.store(replica.takeSnapshot(), round % 2 === 1);
      same(overlayBytes(), 0, 'overlayBytes after all changes were stored');
    }
    check(max > 0, 'overlayBytes stays 0, so no checkpoint would ever be written to free its changes');
  }),
  pagingCase('release', 'releases each view that neither its state nor a snapshot reads', (fixture) => {
    const { replica } = fixture;
    const after = (what: string): void => {
      const { openViews } = replica.checkpoints;
      check(openViews <= 1, `after ${what} it holds ${openViews} views, whose chunks can never be deleted`);
    };
    for (const isRepair of [false, true, false]) {
      fixture.run();
      const abandoned = replica.takeSnapshot();
      fixture.run();
      replica.store();
      abandoned.release();
      after('stored');
      fixture.skip();
      fixture.install(fixture.storeCheckpoint(), isRepair);
      after('an install');
    }
  }),
  pagingCase('changes', 'undoes its later commands when it installs an earlier checkpoint', (fixture) => {
    const { replica } = fixture;
    for (let round = 0; round < 4; round++) {
      fixture.run();
      const earlier = fixture.storeCheckpoint();
      fixture.run();
      const [stored, snapshot] = [fixture.storeCheckpoint(), replica.takeSnapshot()];
      fixture.run();
      replica.store(snapshot, round >= 2);
      fixture.install(round % 2 === 0 ? stored : earlier);
    }
  }),
  pagingCase(
    'rebuild',
    'replaces its whole state if changesSince returns null, and goes on from there',
    (fixture) => {
      for (let round = 0; round < 3; round++) {
        fixture.run();
        fixture.skip();
        fixture.install(fixture.storeCheckpoint(), true);
        fixture.run();
        same(
          fixture.replica.store().name,
          fixture.storeCheckpoint().checkpoint.name,
          'the root of the next checkpoint',
        );
      }
    },
  ),
  pagingCase(
    'failed-read',
    'is right again after a failed read and the install that repairs it',
    (fixture) => {
      const { replica } = fixture;
      const { checkpoints } = replica;
      for (let round = 0; round < 6; round++) {
        fixture.run();
        replica.store();
        const { steps } = fixture.skip();
        const point = fixture.storeCheckpoint();
        checkpoints.isUnreadable = true;
        try {
          if (round % 2 === 0) replica.run(steps);
          else replica.open(point.checkpoint, point.version);
        } catch (error) {
          if (checkpoints.views.damage === null) throw error;
        }
        checkpoints.isUnreadable = false;
        fixture.install(point);
      }
    },
    [0],
  ),
];
