import type { Clock, Entry, Index } from '@smalti/core';
import { DEFAULT_TIMEOUT_MS, type GroupLimits } from '../api/defaults.ts';
import { Overloaded, retryAfter } from '../api/errors.ts';
import { bytesOf } from '../engine/entry-window.ts';
import { DrainRate } from './drain-rate.ts';

/** What is proposed is to be committed within this time, in milliseconds: later its callers may have given up. */
const AHEAD_MS = DEFAULT_TIMEOUT_MS / 2;
/** So many entries may be ahead however slowly they are committed: they may be written and sent as one. */
const ALWAYS = 256;

/** As fast as in this time, in milliseconds: a disk or a leader may stand still for a while, and then take much. */
const RATE_MS = 2_000;
/** Nothing is refused before commands have waited for so long, one after the other: until then it is a burst. */
const BURST_MS = 1_000;
/** What has its place has to be committed yet, and places may come slower than lately. */
const SHARE_OF_DEADLINE = 3 / 4;

/** How much may be proposed now. None if either is 0 or less. */
export interface Room {
  readonly entries: number;
  readonly bytes: number;
}

/**
 * What a leader's log is ahead of what is committed. Where the disks of a majority, or the lines to it, are slower than the
 * clients, it would grow for as long as they ask, and what is committed in the end would be of callers who gave up long ago.
 *
 * What waits for room in it, on the leader or on a follower, bounds what is taken of callers there.
 */
export class Backlog {
  readonly #clock: Clock;
  readonly #limits: Pick<GroupLimits, 'maxUncommitted' | 'maxUncommittedBytes'>;
  /** Of what is committed, and of calls of this node that get their places in a leader's log. */
  readonly #commits: DrainRate;
  readonly #places: DrainRate;
  /** Since when there are always calls of this node that wait for room in the log; null if there are none. */
  #fullSince: number | null = null;
  #batches: { readonly last: Index; readonly bytes: number }[] = [];
  #bytes = 0;
  #last = 0;
  /** Null while this node does not lead. */
  #commit: Index | null = null;

  constructor(clock: Clock, limits: Pick<GroupLimits, 'maxUncommitted' | 'maxUncommittedBytes'>) {
    this.#clock = clock;
    this.#limits = limits;
    this.#commits = new DrainRate(clock, RATE_MS);
    this.#places = new DrainRate(clock, RATE_MS);
  }

  get #entries(): number {
    return this.#commit === null ? 0 : this.#last - this.#commit;
  }

  /** Called once a turn as long as this node leads. */
  look(last: Index, commit: Index): void {
    if (this.#entries === 0) this.#commits.began();
    else if (this.#commit !== null && commit > this.#commit) this.#commits.drained(commit - this.#commit);
    this.#last = last;
    this.#commit = commit;
    let settled = 0;
    for (const batch of this.#batches) {
      if (batch.last > commit) break;
      this.#bytes -= batch.bytes;
      settled += 1;
    }
    if (settled > 0) this.#batches.splice(0, settled);
  }

  /** This node does not lead. */
  forget(): void {
    if (this.#commit === null) return;
    this.#commit = null;
    this.setFull(false);
    this.#batches = [];
    this.#bytes = 0;
  }

  /** These were proposed. */
  proposed(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    let bytes = 0;
    for (const entry of entries) bytes += bytesOf(entry);
    this.#batches.push({ last: last.index, bytes });
    this.#bytes += bytes;
    this.#last = last.index;
  }

  /** Whether commands of this node wait that were not proposed, or that their leader has refused for want of room. */
  setFull(isFull: boolean): void {
    if (!isFull) this.#fullSince = null;
    else if (this.#fullSince === null) {
      this.#fullSince = this.#clock.now();
      this.#places.began();
    }
  }

  /** So many calls of this node have their places in the log. */
  placed(calls: number): void {
    this.#places.drained(calls);
  }

  /** True while calls of this node wait for room in the log, be it for a moment: only then any is refused. */
  get isFull(): boolean {
    return this.#fullSince !== null;
  }

  get room(): Room {
    return { entries: this.#most - this.#entries, bytes: this.#limits.maxUncommittedBytes - this.#bytes };
  }

  /**
   * Why another call is not taken, or null: others have waited for a while before they are proposed, and those that wait already
   * are more than will be committed until its deadline.
   *
   * @param waiting calls that have not settled.
   */
  refusal(waiting: number, timeoutMs: number): Overloaded | null {
    const isBurst = this.#fullSince === null || this.#clock.now() - this.#fullSince < BURST_MS;
    return isBurst || waiting <= this.#placedIn(timeoutMs) ? null : this.#overloaded(waiting, timeoutMs);
  }

  /** Why a call has found no room until its deadline; null if that is not why it was not proposed. */
  late(waiting: number): Overloaded | null {
    return this.isFull ? this.#overloaded(waiting, DEFAULT_TIMEOUT_MS) : null;
  }

  /** Calls that will be committed in so many milliseconds, if places come as lately; infinity if that is not known. */
  #placedIn(timeoutMs: number): number {
    return this.#places.within(timeoutMs * SHARE_OF_DEADLINE);
  }

  #overloaded(waiting: number, timeoutMs: number): Overloaded {
    const retryAfterMs = retryAfter(this.#places.wait(waiting / 2));
    if (this.#commit === null) {
      // What the leader has yet to commit is not known here, but how much of what waits it takes.
      const taken = this.#placedIn(timeoutMs);
      const limit = Number.isFinite(taken) ? Math.floor(taken) : 0;
      const facts = { bound: 'maxUncommitted', limit, inUse: waiting, retryAfterMs };
      return new Overloaded('what waits for the leader', facts);
    }
    const byBytes = this.room.bytes <= 0;
    const facts = byBytes
      ? { bound: 'maxUncommittedBytes', limit: this.#limits.maxUncommittedBytes, inUse: this.#bytes }
      : { bound: 'maxUncommitted', limit: this.#most, inUse: this.#entries };
    return new Overloaded('what a majority has yet to store', { ...facts, retryAfterMs });
  }

  /** Entries that may be ahead, as fast as they are committed. */
  get #most(): number {
    return Math.min(
      this.#limits.maxUncommitted,
      Math.max(ALWAYS, Math.floor(this.#commits.within(AHEAD_MS))),
    );
  }
}
