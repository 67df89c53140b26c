import type { Index, MemberKey } from '@smalti/core';
import { hasQuorum, votersOf } from '../engine/quorum.ts';
import type { OpenMarker } from './checkpoints-in-log.ts';
import type { Reports } from './reports.ts';

/** The longest time that a leader waits for its followers' reports, as a share of `abandonMs`. */
const MAX_WAIT_SHARE = 1 / 4;
/** The share that applies if agreement needs the leader's own report. The remaining time must suffice to chunk its state. */
const MAX_WAIT_SHARE_IF_NEEDED = 1 / 8;
/** After the first report, the wait is limited to `WAIT_FACTOR` times as long as that report took, but at least `MIN_WAIT_MS`. */
const WAIT_FACTOR = 2;
const MIN_WAIT_MS = 5_000;

/** Makes the leader chunk its state after its connected followers, because it is the busiest node. */
export class LastToCut {
  readonly #abandonMs: number;
  readonly #reports: Pick<Reports, 'get' | 'of'>;
  readonly #self: MemberKey;
  readonly #isBonded: (member: MemberKey) => boolean;
  /** How long the first follower took to report this marker. */
  #first: { readonly marker: Index; readonly tookMs: number } | null = null;

  constructor(
    abandonMs: number,
    reports: Pick<Reports, 'get' | 'of'>,
    self: MemberKey,
    isBonded: (member: MemberKey) => boolean,
  ) {
    this.#abandonMs = abandonMs;
    this.#reports = reports;
    this.#self = self;
    this.#isBonded = isBonded;
  }

  /** Returns the remaining milliseconds for which the leader delays a state captured at `since`, unless a report arrives. */
  waitMs({ at, configuration }: OpenMarker, since: number, now: number): number {
    const self = this.#self;
    const reported = this.#reports.of(at.index);
    const hasReported = (key: MemberKey): boolean => key !== self && reported.has(key);
    if (this.#first?.marker !== at.index) this.#first = null;
    if (this.#first === null && votersOf(configuration).some(hasReported)) {
      this.#first = { marker: at.index, tookMs: now - since };
    }
    const isWaitedFor = (key: MemberKey): boolean => {
      const report = this.#reports.get(key);
      // A voter that keeps no checkpoints, or whose state machine has failed, will not report.
      const cannot = report !== null && (report.format === 0 || report.failed !== null);
      return key !== self && !reported.has(key) && this.#isBonded(key) && !cannot;
    };
    if (hasQuorum(configuration, hasReported) || !votersOf(configuration).some(isWaitedFor)) return 0;
    const isNeeded = !hasQuorum(configuration, (key) => hasReported(key) || isWaitedFor(key));
    const most = this.#abandonMs * (isNeeded ? MAX_WAIT_SHARE_IF_NEEDED : MAX_WAIT_SHARE);
    const graceMs =
      this.#first === null ? most : Math.min(most, Math.max(MIN_WAIT_MS, this.#first.tookMs * WAIT_FACTOR));
    return Math.max(0, since + graceMs - now);
  }
}
