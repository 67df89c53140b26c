import type { SyncTiming } from '@smalti/core';
import { Pace } from '../pace.ts';
import type { Request } from '../request-table.ts';
import { Delays } from './delays.ts';
import type { EntrySettings } from './entry-settings.ts';

/** Entries are fetched so many times as fast as the group commits them, if that is more than the rate. */
const AHEAD = 4;
/** From a request to the next there is at least so many times the delay of its answer. */
const PAUSE_FOR_DELAY = 4;
/** Such pauses leave so much of the rate, and of entries so many times what is committed, or the end would never come. */
const LEAST_SHARE = 1 / 8;
const LEAST_AHEAD = 2;
/** So often the rate is doubled for what gets outdated, at most. */
const MOST_HURRIED = 10;
const LEADER_EVERY = 8;
/** So many commits make a group one at work. */
const AT_WORK_ENTRIES = 8;
/** So many are no work at all: that a member comes takes one or two, and is no reason to let it wait. */
const COMING_ENTRIES = 2;
/** Bytes of one answer at a time while the group is at work: short enough to be no stall for whoever serves it. */
const BUSY_BATCH_BYTES = 64 * 1024;
const LEAST_BATCH_BYTES = 8 * 1024;
/** So much of a second's bytes is one answer, so that they come evenly. */
const BATCH_MS = 16;
/** It begins with a small part of the rate, and doubles it until the rate is reached. */
const FIRST_SHARE = 1 / 16;
const MOST_FIRST_BYTES_PER_SECOND = 64 * 1024;
const DOUBLED_EVERY_MS = 100;
/** The time of a doubling for parts: a node that needs them has just been started as a rule, and still compiles its code. */
const PARTS_DOUBLED_EVERY_MS = 250;
/** The longest pause that the slow beginning makes, however many answers come at once. */
const FIRST_PAUSE_MS = 400;
/** Of an entry, before any was seen. */
const TYPICAL_BYTES = 256;

/**
 * Whoever serves entries also serves writes. While the group commits, entries are asked for at a bounded rate, a little
 * at a time; in a quiet group as fast as they come. It begins slowly: who comes back after a while has much else to do in
 * its first moments, with code that has not run for long, and a line that is slow must not be flooded before it is known.
 * The rate is lower while answers are delayed: then cores, disks or lines are full, and writes wait for them as well.
 */
export class Courtesy {
  readonly #settings: EntrySettings;
  readonly #timing: SyncTiming;
  readonly #fetches: 'entries' | 'parts';
  readonly #countMs: number;
  /** For so long nothing is committed before the group counts as quiet. */
  #quietMs: number;
  readonly #pace = new Pace();
  readonly #delays = new Delays();
  /** Until then nothing is asked for, since answers were delayed. */
  #pauseEnd = Number.NEGATIVE_INFINITY;
  /** How often it was told to hurry. */
  #hurried = 0;
  #ceiling: number;
  /** Entries that were committed since it began. */
  #seen = 0;
  /** When the group was last seen at work. */
  #busyAt = Number.NEGATIVE_INFINITY;
  /** Until then it counts as one at work: one that is has said so by its next heartbeat. */
  readonly #knownAt: number;
  /** When the first entries came, or null. */
  #beganAt: number | null = null;
  /** Entries a second that the group commits, about. */
  #perSecond = 0;
  #countedAt: number;
  #counted = 0;
  /** Bytes, of all and of the leader. */
  #asked = 0;
  #askedOfLeader = 0;
  #bytes = 0;
  #entries = 0;

  /** @param fetches what is asked for. The rate of parts does not go by what the group commits: see `hurry`. */
  constructor(
    settings: EntrySettings,
    ceiling: number,
    timing: SyncTiming,
    now: number,
    fetches: 'entries' | 'parts' = 'entries',
  ) {
    this.#fetches = fetches;
    this.#settings = settings;
    this.#timing = timing;
    this.#countMs = 2 * timing.heartbeatMs;
    this.#quietMs = this.#countMs;
    this.#ceiling = ceiling;
    this.#knownAt = now + timing.heartbeatMs;
    this.#countedAt = now;
  }

  /** Looks at what the leader has announced. Called at each poll. */
  notice(ceiling: number, now: number): void {
    if (ceiling > this.#ceiling) {
      this.#seen += ceiling - this.#ceiling;
      if (this.#seen > COMING_ENTRIES) this.#busyAt = now;
      // A group at work that stands still for a moment has a slow disk more often than a rest: fetching at full speed
      // is the last thing that it needs then. What stands for an election timeout has nothing to do, or no leader.
      if (this.#seen >= AT_WORK_ENTRIES) this.#quietMs = Math.max(this.#countMs, this.#timing.electionMs);
      this.#counted += ceiling - this.#ceiling;
      this.#ceiling = ceiling;
    }
    const passed = now - this.#countedAt;
    if (passed < this.#countMs) return;
    this.#perSecond = (this.#counted * 1000) / passed;
    this.#counted = 0;
    this.#countedAt = now;
  }

  /**
   * Whether the leader may be asked, where others could be. It serves the writes: while there are any, it gets every
   * eighth batch, by its length, so that it is known to serve if the others fail.
   */
  mayAskLeader(now: number): boolean {
    const { batchBytes, batchEntries } = this.#settings;
    const batch = Math.min(BUSY_BATCH_BYTES, batchBytes, batchEntries * this.#each);
    return !this.isBusy(now) || LEADER_EVERY * (this.#askedOfLeader + batch) <= this.#asked;
  }

  /** So many entries were asked for, and so many bytes at most, of the leader or of another. */
  asked(entries: number, most: number, leader: boolean): void {
    const bytes = Math.min(most, entries * this.#each);
    this.#asked += bytes;
    if (leader) this.#askedOfLeader += bytes;
  }

  /** Entries have come. */
  received(entries: number, bytes: number, now: number): void {
    this.#entries += entries;
    this.#bytes += bytes;
    this.#beganAt ??= now;
    if (!this.isBusy(now) || bytes === 0) return;
    const slow = bytes / this.#bytesPerSecond(now);
    // A single entry can be longer than a second's bytes at the beginning: it is no reason to wait for long.
    const pauseMs = Math.max(0, FIRST_PAUSE_MS - this.#pace.waitMs(now));
    const most = bytes / this.#fullBytesPerSecond + pauseMs / 1000;
    this.#pace.spend(bytes, bytes / Math.min(slow, most), now);
  }

  /** A request was answered with so many bytes. If the answer was delayed, the next request waits. */
  answered({ peer, sentAt }: Pick<Request, 'peer' | 'sentAt'>, bytes: number, now: number): void {
    if (bytes === 0) return;
    const delayMs = this.#delays.note(peer, bytes, now - sentAt);
    if (!this.isBusy(now) || this.#hurried > 0) return;
    const pauseMs = Math.min(PAUSE_FOR_DELAY * delayMs, (bytes * 1000) / this.#leastBytesPerSecond);
    // The pause counts from the request, or a long line would leave less than the least rate.
    const end = Math.max(this.#pauseEnd, sentAt) + pauseMs;
    this.#pauseEnd = Math.min(end, now + this.#timing.heartbeatMs);
  }

  /** Doubles the rate, and ends the pauses after delayed answers: for a checkpoint that is about to be outdated. */
  hurry(): void {
    this.#hurried = Math.min(this.#hurried + 1, MOST_HURRIED);
  }

  isBusy(now: number): boolean {
    return this.#settings.busyBytesPerSecond > 0 && now < this.#quietAt;
  }

  /** Milliseconds until more may be asked for. */
  waitMs(now: number): number {
    return this.isBusy(now) ? Math.max(this.#pace.waitMs(now), this.#pauseEnd - now) : 0;
  }

  /** Milliseconds until more may be asked for if nothing more is committed: a quiet group ends a pause. */
  leastWaitMs(now: number): number {
    return Math.min(this.waitMs(now), Math.max(0, this.#quietAt - now));
  }

  requestsPerPeer(now: number): number {
    return this.isBusy(now) ? 1 : this.#settings.requestsPerPeer;
  }

  batchBytes(now: number): number {
    const { batchBytes } = this.#settings;
    return this.isBusy(now) ? Math.min(batchBytes, this.#busyBatchBytes(now)) : batchBytes;
  }

  /** As many entries as an answer of those bytes is likely to have. */
  batchEntries(now: number): number {
    const { batchEntries } = this.#settings;
    return this.isBusy(now)
      ? Math.min(batchEntries, Math.ceil(this.#busyBatchBytes(now) / this.#each))
      : batchEntries;
  }

  /** From then on the group counts as quiet, unless it commits. */
  get #quietAt(): number {
    return Math.max(this.#knownAt, this.#busyAt + this.#quietMs);
  }

  /** Bytes of an entry, about. */
  get #each(): number {
    return this.#entries === 0 ? TYPICAL_BYTES : Math.max(1, this.#bytes / this.#entries);
  }

  #busyBatchBytes(now: number): number {
    const bytes = Math.round((this.#bytesPerSecond(now) * BATCH_MS) / 1000);
    return Math.min(BUSY_BATCH_BYTES, Math.max(LEAST_BATCH_BYTES, bytes));
  }

  #bytesPerSecond(now: number): number {
    const passed = this.#beganAt === null ? 0 : now - this.#beganAt;
    const full = this.#fullBytesPerSecond;
    const everyMs = this.#fetches === 'parts' ? PARTS_DOUBLED_EVERY_MS : DOUBLED_EVERY_MS;
    const first = Math.min(FIRST_SHARE * full, MOST_FIRST_BYTES_PER_SECOND);
    return Math.min(full, first * 2 ** (passed / everyMs));
  }

  get #fullBytesPerSecond(): number {
    return Math.max(this.#settings.busyBytesPerSecond * 2 ** this.#hurried, AHEAD * this.#growth);
  }

  get #leastBytesPerSecond(): number {
    return Math.max(LEAST_SHARE * this.#settings.busyBytesPerSecond, LEAST_AHEAD * this.#growth);
  }

  /** Bytes a second by which the entries that are to be fetched become more, about. */
  get #growth(): number {
    return this.#fetches === 'entries' ? this.#perSecond * this.#each : 0;
  }
}
