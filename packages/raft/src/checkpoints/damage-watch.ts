import { type Anchor, backoffMs, type ChunkName, type SnapshotStore } from '@smalti/core';
import { run } from '@smalti/core/steps';
import type { GroupContext } from '../context/context.ts';
import { findLostChunks } from './chunk-check.ts';

/**
 * The first and the longest pause between two checks, in milliseconds. They bound the work that a failing
 * disk causes.
 */
const FIRST_PAUSE_MS = 5_000;
const MAX_PAUSE_MS = 300_000;

/** The dependencies of {@link DamageWatch}. */
export interface DamageWatchDeps {
  readonly context: Pick<GroupContext, 'platform' | 'wake'>;
  readonly store: SnapshotStore;
  /**
   * True if every check reads the leaves too. A store replaces only the chunks that it knows to be damaged.
   * The replacement of a damaged checkpoint is always read in full.
   */
  readonly readsLeaves: boolean;
  newest(): Anchor | null;
  /** Called after each check that finds the newest agreed checkpoint incomplete. */
  onIncomplete(checkpoint: Anchor, chunk: ChunkName): void;
}

/**
 * Checks the newest agreed checkpoint after any reader has found damage in the store, and again until that
 * checkpoint is whole.
 */
export class DamageWatch {
  readonly #deps: DamageWatchDeps;
  #isCheckDue = false;
  /** The last checkpoint that lacked a chunk, until a check finds the newest one whole. */
  #damagedRoot: ChunkName | null = null;
  #runningCheck: object | null = null;
  #nextCheckAt = 0;
  #failures = 0;

  constructor(deps: DamageWatchDeps) {
    this.#deps = deps;
    deps.store.onDamage?.(() => {
      this.#isCheckDue = true;
      deps.context.wake();
    });
  }

  /**
   * True from the loss of a chunk until a replacement is verified, which may have reused other damaged chunks
   * unread.
   */
  get isUnverified(): boolean {
    return this.#damagedRoot !== null;
  }

  /** Forgets the damage that was reported so far, and ends a running check. */
  cancel(): void {
    this.#isCheckDue = false;
    this.#damagedRoot = null;
    this.#runningCheck = null;
  }

  /**
   * Starts a check if one is due.
   * @returns the milliseconds until the next call is needed, unless an event comes first.
   */
  poll(now: number): number {
    if (!this.#isCheckDue || this.#runningCheck !== null) return Number.POSITIVE_INFINITY;
    if (now < this.#nextCheckAt) return this.#nextCheckAt - now;
    this.#isCheckDue = false;
    const checkpoint = this.#deps.newest();
    if (checkpoint !== null) this.#startCheck(checkpoint);
    return Number.POSITIVE_INFINITY;
  }

  #startCheck(checkpoint: Anchor): void {
    const { context, store, readsLeaves, newest, onIncomplete } = this.#deps;
    const isReplacement = this.#damagedRoot !== null && this.#damagedRoot !== checkpoint.root;
    const check = {
      mustRead: () => readsLeaves || isReplacement,
      isCancelled: (): boolean => this.#runningCheck !== check,
    };
    const lease = store.lease(checkpoint.root, Number.MAX_SAFE_INTEGER);
    this.#runningCheck = check;
    // The store reports its own failure to the group.
    run(findLostChunks({ ...context.platform, store }, checkpoint.root, check), (_, lost) => {
      lease.release();
      if (check.isCancelled()) return;
      this.#runningCheck = null;
      const isWhole = lost?.length === 0;
      this.#isCheckDue ||= !isWhole;
      this.#failures = isWhole ? 0 : this.#failures + 1;
      const pauseMs = backoffMs(FIRST_PAUSE_MS, Math.max(1, this.#failures), MAX_PAUSE_MS);
      this.#nextCheckAt = context.platform.clock.now() + pauseMs;
      // The store still has a chunk whose read has failed with an I/O error.
      const missing = lost?.find((name) => !store.has(name));
      if (isWhole) this.#damagedRoot = null;
      else if (missing !== undefined) this.#damagedRoot = checkpoint.root;
      if (missing !== undefined && newest()?.root === checkpoint.root) onIncomplete(checkpoint, missing);
      context.wake();
    });
  }
}
