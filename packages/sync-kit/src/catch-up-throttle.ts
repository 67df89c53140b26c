import type { SyncTiming } from '@smalti/core';
import { Pace } from './pace.ts';

/** The settings that {@link CatchUpThrottle} reads. */
export interface ThrottleSettings {
  /** The maximum bytes per response. */
  readonly batchBytes: number;
  /** The maximum number of requests in flight per peer. At least 1. */
  readonly requestsPerPeer: number;
  /** The fetch rate limit while the group is committing, in bytes per second, or 0 for no limit. */
  readonly busyBytesPerSecond: number;
}

/**
 * The fetch rate for entries is at least this multiple of the group's commit rate, so that the node
 * eventually catches up.
 */
const COMMIT_RATE_FACTOR = 4;
/** Up to this many commits do not count as load. Adding a member takes one or two. */
const JOIN_ENTRIES = 2;

/**
 * Throttles catch-up to the optional `busyBytesPerSecond`, which limits the fetch rate while the group is
 * committing. Set that limit if catch-up must not saturate the network. There is no limit by default, because
 * the serving peers protect their own clients with their `Pacer`.
 */
export class CatchUpThrottle {
  readonly #settings: ThrottleSettings;
  readonly #timing: SyncTiming;
  readonly #fetchKind: 'entries' | 'parts';
  readonly #pace = new Pace();
  readonly #firstCeiling: number;
  #ceiling: number;
  /**
   * The group counts as busy until this time. At first it is assumed to be busy, because this node learns of
   * commits only from the next heartbeats.
   */
  #busyUntil: number;
  /** The group's last measured commit rate, and the start of the current measurement interval. */
  #entriesPerSecond = 0;
  #measurementStart: { readonly ceiling: number; readonly at: number };

  /**
   * @param fetches the kind of data requested. The rate limit rises with the group's commit rate only when
   * entries are fetched.
   */
  constructor(
    settings: ThrottleSettings,
    ceiling: number,
    timing: SyncTiming,
    now: number,
    fetches: 'entries' | 'parts' = 'entries',
  ) {
    this.#settings = settings;
    this.#timing = timing;
    this.#fetchKind = fetches;
    this.#firstCeiling = ceiling;
    this.#ceiling = ceiling;
    this.#busyUntil = now + 2 * timing.heartbeatMs;
    this.#measurementStart = { ceiling, at: now };
  }

  /**
   * Updates the commit rate from `ceiling`, the commit index that the leader announced. Call it on each poll.
   */
  notice(ceiling: number, now: number): void {
    if (ceiling > Math.max(this.#ceiling, this.#firstCeiling + JOIN_ENTRIES)) {
      this.#busyUntil = now + this.#timing.electionMs;
    }
    this.#ceiling = Math.max(this.#ceiling, ceiling);
    const passedMs = now - this.#measurementStart.at;
    if (passedMs < 2 * this.#timing.heartbeatMs) return;
    this.#entriesPerSecond = ((this.#ceiling - this.#measurementStart.ceiling) * 1000) / passedMs;
    this.#measurementStart = { ceiling: this.#ceiling, at: now };
  }

  /** Charges a response against the rate limit. */
  received(entries: number, bytes: number, now: number): void {
    if (!this.isBusy(now) || entries === 0) return;
    const growth = this.#fetchKind === 'entries' ? (this.#entriesPerSecond * bytes) / entries : 0;
    this.#pace.spend(bytes, Math.max(this.#settings.busyBytesPerSecond, COMMIT_RATE_FACTOR * growth), now);
  }

  /**
   * Returns true if the rate limit applies now: `busyBytesPerSecond` is above 0, and the group counts as
   * committing.
   */
  isBusy(now: number): boolean {
    return this.#settings.busyBytesPerSecond > 0 && now < this.#busyUntil;
  }

  /** Returns the milliseconds until the next request is allowed, if nothing more is committed. */
  waitMs(now: number): number {
    return this.isBusy(now) ? Math.min(this.#pace.waitMs(now), this.#busyUntil - now) : 0;
  }

  /**
   * Returns the number of requests that a peer may have in flight. While the rate limit applies, the number
   * is 1, which limits bursts.
   */
  requestsPerPeer(now: number): number {
    return this.isBusy(now) ? 1 : this.#settings.requestsPerPeer;
  }

  /**
   * Returns the maximum size of a response. While the rate limit applies, the size is at most the bytes that
   * the limit allows in one heartbeat interval.
   */
  batchBytes(now: number): number {
    const { batchBytes, busyBytesPerSecond } = this.#settings;
    const capped = Math.ceil((busyBytesPerSecond * this.#timing.heartbeatMs) / 1000);
    return this.isBusy(now) ? Math.min(batchBytes, capped) : batchBytes;
  }
}
