import type { PeerId, SyncTiming } from '@smalti/core';
import { Pace } from '../pace.ts';
import type { Request } from '../request-table.ts';
import type { EntrySettings } from './entry-settings.ts';

/** The fetch rate for entries is at least this multiple of the group's commit rate. */
const COMMIT_RATE_FACTOR = 4;
/** The interval between requests is at least this multiple of the last response's delay. */
const PAUSE_FOR_DELAY = 4;
/** Delays cannot lower the rate below this share of the limit, nor below this multiple of the commit rate, or catch-up might never end. */
const MIN_RATE_SHARE = 1 / 8;
const MIN_COMMIT_RATE_FACTOR = 2;
/** The maximum number of times that `hurry` doubles the rate. */
const MAX_RATE_DOUBLINGS = 10;
const LEADER_EVERY = 8;
/** After this many commits, the group counts as under sustained load. */
const BUSY_ENTRIES = 8;
/** Up to this many commits do not count as load. Adding a member takes one or two, which is no reason to throttle that member. */
const JOIN_ENTRIES = 2;
/** The maximum response size while the group is busy, small enough not to stall the serving peer. */
const BUSY_BATCH_BYTES = 64 * 1024;
const MIN_BATCH_BYTES = 8 * 1024;
/** One response carries this many milliseconds' worth of bytes, so that data arrives evenly. */
const BATCH_MS = 16;
/** Slow start: the rate begins at a small share of the limit, and doubles until it reaches the limit. */
const FIRST_SHARE = 1 / 16;
const MAX_FIRST_BYTES_PER_SECOND = 64 * 1024;
const DOUBLED_EVERY_MS = 100;
/** The doubling interval for parts is longer: a node that needs parts has usually just started, and its JIT is still warming up. */
const PARTS_DOUBLED_EVERY_MS = 250;
/** The longest pause that slow start imposes, however many responses arrive at once. */
const FIRST_PAUSE_MS = 400;
/** The assumed size of an entry until one has been received. */
const TYPICAL_BYTES = 256;

/**
 * Throttles catch-up to protect the latency of writes, which the same peers serve. While the group is committing, data is requested in
 * small batches at a bounded rate. An idle group is not throttled.
 *
 * The rate starts low, because a returning node is busy and runs cold code at first, and a slow link must not be flooded before its speed
 * is known. The rate also drops while responses are delayed: a delay shows that CPUs, disks or links are saturated, which slows writes too.
 */
export class Courtesy {
  readonly #settings: EntrySettings;
  readonly #timing: SyncTiming;
  readonly #fetches: 'entries' | 'parts';
  readonly #countMs: number;
  /** The time without commits after which the group counts as idle. */
  #quietMs: number;
  readonly #pace = new Pace();
  readonly #delays = new Delays();
  /** Requests are paused until this time, because responses were delayed. */
  #pauseEnd = Number.NEGATIVE_INFINITY;
  /** The number of calls to `hurry`. */
  #hurried = 0;
  #ceiling: number;
  /** The number of entries committed since the session began. */
  #seen = 0;
  /** When the group was last seen committing. */
  #busyAt = Number.NEGATIVE_INFINITY;
  /** The group is assumed to be busy until this time. A busy group shows itself by the next heartbeat. */
  readonly #knownAt: number;
  /** When the first data arrived, or null. */
  #beganAt: number | null = null;
  /** The group's estimated commit rate, in entries per second. */
  #perSecond = 0;
  #countedAt: number;
  #counted = 0;
  /** The bytes requested from all peers, and from the leader. */
  #asked = 0;
  #askedOfLeader = 0;
  #bytes = 0;
  #entries = 0;

  /** @param fetches the kind of data requested. The rate for parts does not follow the commit rate: see `hurry`. */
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

  /** Updates the load estimate from the ceiling that the leader announced. Call it on each poll. */
  notice(ceiling: number, now: number): void {
    if (ceiling > this.#ceiling) {
      this.#seen += ceiling - this.#ceiling;
      if (this.#seen > JOIN_ENTRIES) this.#busyAt = now;
      // A short pause in a busy group usually means a slow disk, and fetching at full speed would make that worse. Only after an election
      // timeout without commits is the group idle or leaderless.
      if (this.#seen >= BUSY_ENTRIES) this.#quietMs = Math.max(this.#countMs, this.#timing.electionMs);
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
   * Returns true if the leader may be asked although other peers could serve. While the group is busy, the leader gets an eighth of the
   * requested bytes: enough to know that it can serve if the others fail.
   */
  mayAskLeader(now: number): boolean {
    const { batchBytes, batchEntries } = this.#settings;
    const batch = Math.min(BUSY_BATCH_BYTES, batchBytes, batchEntries * this.#entryBytes);
    return !this.isBusy(now) || LEADER_EVERY * (this.#askedOfLeader + batch) <= this.#asked;
  }

  /** Records a request for `entries` entries and at most `most` bytes. `leader` is true if it went to the leader. */
  asked(entries: number, most: number, leader: boolean): void {
    const bytes = Math.min(most, entries * this.#entryBytes);
    this.#asked += bytes;
    if (leader) this.#askedOfLeader += bytes;
  }

  /** Charges received data against the rate limit. */
  received(entries: number, bytes: number, now: number): void {
    this.#entries += entries;
    this.#bytes += bytes;
    this.#beganAt ??= now;
    if (!this.isBusy(now) || bytes === 0) return;
    const slow = bytes / this.#bytesPerSecond(now);
    // During slow start one entry can exceed a second's budget, which must not cause a long pause.
    const pauseMs = Math.max(0, FIRST_PAUSE_MS - this.#pace.waitMs(now));
    const most = bytes / this.#fullBytesPerSecond + pauseMs / 1000;
    this.#pace.spend(bytes, bytes / Math.min(slow, most), now);
  }

  /** Records a response of `bytes`. If it was delayed, the next request is postponed. */
  answered({ peer, sentAt }: Pick<Request, 'peer' | 'sentAt'>, bytes: number, now: number): void {
    if (bytes === 0) return;
    const delayMs = this.#delays.note(peer, bytes, now - sentAt);
    if (!this.isBusy(now) || this.#hurried > 0) return;
    const pauseMs = Math.min(PAUSE_FOR_DELAY * delayMs, (bytes * 1000) / this.#minBytesPerSecond);
    // Measure the pause from the request, or a high-latency link would push the rate below its minimum.
    const end = Math.max(this.#pauseEnd, sentAt) + pauseMs;
    this.#pauseEnd = Math.min(end, now + this.#timing.heartbeatMs);
  }

  /** Doubles the rate and disables the pauses after delayed responses. Call it when the checkpoint being fetched is about to expire. */
  hurry(): void {
    this.#hurried = Math.min(this.#hurried + 1, MAX_RATE_DOUBLINGS);
  }

  isBusy(now: number): boolean {
    return this.#settings.busyBytesPerSecond > 0 && now < this.#quietAt;
  }

  /** Returns the milliseconds until the next request is allowed. */
  waitMs(now: number): number {
    return this.isBusy(now) ? Math.max(this.#pace.waitMs(now), this.#pauseEnd - now) : 0;
  }

  /** Like `waitMs`, but assumes that nothing more is committed, so the pause ends when the group becomes idle. */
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

  /** Returns the number of entries to request, estimated to fill `batchBytes`. */
  batchEntries(now: number): number {
    const { batchEntries } = this.#settings;
    return this.isBusy(now)
      ? Math.min(batchEntries, Math.ceil(this.#busyBatchBytes(now) / this.#entryBytes))
      : batchEntries;
  }

  /** The time at which the group counts as idle, unless it commits again. */
  get #quietAt(): number {
    return Math.max(this.#knownAt, this.#busyAt + this.#quietMs);
  }

  /** The average size of an entry, in bytes. */
  get #entryBytes(): number {
    return this.#entries === 0 ? TYPICAL_BYTES : Math.max(1, this.#bytes / this.#entries);
  }

  #busyBatchBytes(now: number): number {
    const bytes = Math.round((this.#bytesPerSecond(now) * BATCH_MS) / 1000);
    return Math.min(BUSY_BATCH_BYTES, Math.max(MIN_BATCH_BYTES, bytes));
  }

  #bytesPerSecond(now: number): number {
    const passed = this.#beganAt === null ? 0 : now - this.#beganAt;
    const full = this.#fullBytesPerSecond;
    const everyMs = this.#fetches === 'parts' ? PARTS_DOUBLED_EVERY_MS : DOUBLED_EVERY_MS;
    const first = Math.min(FIRST_SHARE * full, MAX_FIRST_BYTES_PER_SECOND);
    return Math.min(full, first * 2 ** (passed / everyMs));
  }

  get #fullBytesPerSecond(): number {
    return Math.max(
      this.#settings.busyBytesPerSecond * 2 ** this.#hurried,
      COMMIT_RATE_FACTOR * this.#growth,
    );
  }

  get #minBytesPerSecond(): number {
    return Math.max(
      MIN_RATE_SHARE * this.#settings.busyBytesPerSecond,
      MIN_COMMIT_RATE_FACTOR * this.#growth,
    );
  }

  /** The estimated bytes per second by which the backlog of entries grows. */
  get #growth(): number {
    return this.#fetches === 'entries' ? this.#perSecond * this.#entryBytes : 0;
  }
}

/** Measures the delay of responses: how much longer each took than the fastest one of similar size from the same peer. */
class Delays {
  /** The fastest response times in milliseconds, by peer and by the base-2 logarithm of the size. */
  readonly #quickest = new Map<PeerId, Map<number, number>>();

  /** Records a response, and returns its delay in milliseconds. */
  note(peer: PeerId, bytes: number, tookMs: number): number {
    const byLength = this.#quickest.get(peer) ?? new Map<number, number>();
    const length = Math.ceil(Math.log2(bytes));
    const quickest = Math.min(tookMs, byLength.get(length) ?? tookMs);
    this.#quickest.set(peer, byLength.set(length, quickest));
    return tookMs - quickest;
  }
}
