import { backoffMs, type PeerId, type PeerIdentity } from '@smalti/core';
import { holds, type Span } from './span.ts';

/**
 * The backoff policy for failing peers. Times are in milliseconds. A peer's backoff doubles with each
 * failure, until the peer sends a valid response.
 */
export interface PeerPolicy {
  /** The initial backoff for a peer that was slow or overloaded. */
  readonly slowRestMs: number;
  /** The initial backoff for a peer that sent an invalid response. */
  readonly wrongRestMs: number;
  /** The maximum backoff. */
  readonly maxRestMs: number;
  /** After this many invalid responses, a peer is used only if no other is available. */
  readonly wrongLimit: number;
  /** Requests to a slow peer shrink, down to this fraction of the normal batch size. Default: 0.25. */
  readonly leastShare?: number;
  /** The fraction of the normal batch size for a peer whose speed is not known yet. Default: 1. */
  readonly firstShare?: number;
}

/**
 * A peer's status: `good`, `resting` during the backoff after a failure, or `barred` after too many invalid
 * responses.
 */
export type PeerStatus = 'good' | 'resting' | 'barred';

interface PeerRecord {
  incarnation: string;
  boot: string;
  bonded: boolean;
  available: Span | null;
  reportedAt: number | null;
  askedAt: number | null;
  firstAskedAt: number | null;
  askAgain: boolean;
  failures: number;
  wrong: number;
  restsFrom: number;
  restsUntil: number;
  wrongRest: boolean;
  share: number;
}

/**
 * Tracks a session's peers: which are connected, which range each has, and how reliable each has been.
 * Records survive a disconnection, so a peer cannot clear its failures by reconnecting.
 */
export class KnownPeers {
  readonly #policy: PeerPolicy;
  readonly #records = new Map<PeerId, PeerRecord>();

  constructor(policy: PeerPolicy) {
    this.#policy = policy;
  }

  /** The ids of the connected peers, in the order in which `meet` first saw them. */
  get bonded(): readonly PeerId[] {
    return [...this.#records].filter(([, { bonded }]) => bonded).map(([id]) => id);
  }

  /**
   * Updates the set of connected peers. A peer that restarted since the last call is reported as both left
   * and joined.
   */
  meet(bonds: readonly PeerIdentity[]): {
    readonly joined: readonly PeerId[];
    readonly left: readonly PeerId[];
  } {
    const now = new Map(bonds.map((peer) => [peer.id, peer]));
    const left: PeerId[] = [];
    for (const [id, record] of this.#records) {
      const peer = now.get(id);
      if (!record.bonded || (peer?.incarnation === record.incarnation && peer.boot === record.boot)) continue;
      Object.assign(record, {
        bonded: false,
        available: null,
        reportedAt: null,
        askedAt: null,
        firstAskedAt: null,
      });
      left.push(id);
    }
    const joined = bonds.filter(({ id }) => this.#records.get(id)?.bonded !== true);
    for (const { id, incarnation, boot } of joined) {
      const record = this.#records.get(id) ?? newRecord(this.#policy.firstShare);
      this.#records.set(id, Object.assign(record, { bonded: true, incarnation, boot }));
    }
    return { joined: joined.map(({ id }) => id), left };
  }

  /** Records that the peer was asked for its available range. */
  asked(id: PeerId, now: number): void {
    const firstAskedAt = this.#records.get(id)?.firstAskedAt ?? now;
    this.#update(id, { askedAt: now, firstAskedAt, askAgain: false });
  }

  /** Records the range that the peer reported. Null means that it has nothing. */
  says(id: PeerId, available: Span | null, now: number): void {
    this.#update(id, { available, reportedAt: now });
  }

  /**
   * Records the range that the peer reported when it declined a request, and schedules the peer to be asked
   * for its range again.
   */
  corrects(id: PeerId, available: Span | null): void {
    this.#update(id, { available, askAgain: true });
  }

  /** Records a valid response. If it was in time, the peer's batch size grows. */
  good(id: PeerId, inTime: boolean): void {
    const record = this.#records.get(id);
    if (record === undefined) return;
    record.failures = 0;
    if (!record.wrongRest) record.restsUntil = record.restsFrom;
    if (inTime) record.share = Math.min(1, record.share * 2);
  }

  /** Records a timeout or an overloaded peer. Further failures during the backoff do not count again. */
  slow(id: PeerId, now: number): void {
    const record = this.#records.get(id);
    if (record === undefined || now < record.restsUntil) return;
    record.share = Math.max(this.#policy.leastShare ?? 1 / 4, record.share / 2);
    this.#backOff(record, now, this.#policy.slowRestMs, false);
  }

  /**
   * Records an invalid response. Returns true if the peer is now barred, which means that it is used only if
   * no other peer is available.
   */
  wrong(id: PeerId, now: number): boolean {
    const record = this.#records.get(id);
    if (record === undefined) return false;
    record.wrong++;
    this.#backOff(record, now, this.#policy.wrongRestMs, true);
    return record.wrong >= this.#policy.wrongLimit;
  }

  /**
   * Returns `barred` for a peer that is unknown or has sent wrong data too often, `resting` during its
   * backoff, and otherwise `good`.
   */
  standing(id: PeerId, now: number): PeerStatus {
    const record = this.#records.get(id);
    if (record === undefined || record.wrong >= this.#policy.wrongLimit) return 'barred';
    return now < record.restsUntil ? 'resting' : 'good';
  }

  /** Returns the fraction of the normal batch size to request from the peer, at most 1. */
  share(id: PeerId): number {
    return this.#records.get(id)?.share ?? 1;
  }

  /** Returns the range that the peer last reported, or null if it has nothing or no range is known. */
  available(id: PeerId): Span | null {
    return this.#records.get(id)?.available ?? null;
  }

  /** Returns when the peer last reported its range, or null if no report is recorded. */
  saidAt(id: PeerId): number | null {
    return this.#records.get(id)?.reportedAt ?? null;
  }

  /** Returns true if some peer was first asked less than `withinMs` ago and has not responded. */
  awaits(now: number, withinMs: number): boolean {
    return [...this.#records.values()].some(
      ({ bonded, reportedAt, firstAskedAt }) =>
        bonded && reportedAt === null && firstAskedAt !== null && now - firstAskedAt < withinMs,
    );
  }

  /**
   * Returns the connected peers to ask for `position`: those that have it and whose status is `good`. If
   * there are none, it returns the slow peers that have reported their range since their backoff began. If
   * there are none of those either, it returns the barred peers whose backoff has ended.
   */
  servers(position: number, now: number): readonly PeerId[] {
    const having = [...this.#records].filter(
      ([, { bonded, available }]) => bonded && available !== null && holds(available, position),
    );
    const standing = (wanted: PeerStatus) => having.filter(([id]) => this.standing(id, now) === wanted);
    const good = standing('good');
    if (good.length > 0) return good.map(([id]) => id);
    const back = standing('resting').filter(
      ([, { wrongRest, reportedAt, restsFrom }]) =>
        !wrongRest && reportedAt !== null && reportedAt > restsFrom,
    );
    if (back.length > 0) return back.map(([id]) => id);
    return standing('barred')
      .filter(([, { restsUntil }]) => now >= restsUntil)
      .map(([id]) => id);
  }

  /**
   * Returns the peers that are due to be asked for their range. A new peer is due at once, and the others
   * every `everyMs`. The interval is `minMs` for peers that have failed since they were last asked, and for
   * all peers if `urgent` is set.
   */
  toAsk(now: number, everyMs: number, minMs: number, urgent: boolean): readonly PeerId[] {
    return this.bonded.filter((id) => {
      const { askedAt, askAgain } = this.#records.get(id) as PeerRecord;
      if (askedAt === null) return true;
      return now - askedAt >= (urgent || askAgain ? minMs : everyMs);
    });
  }

  /** Returns when the next backoff of a connected peer ends, or null if no connected peer is in a backoff. */
  nextRestEnd(now: number): number | null {
    const ends = [...this.#records.values()]
      .filter(({ bonded }) => bonded)
      .map(({ restsUntil }) => restsUntil);
    return ends.reduce<number | null>(
      (min, end) => (end > now && (min === null || end < min) ? end : min),
      null,
    );
  }

  #backOff(record: PeerRecord, now: number, firstMs: number, wrong: boolean): void {
    const ms = backoffMs(firstMs, record.failures++, this.#policy.maxRestMs);
    record.restsFrom = now;
    record.restsUntil = Math.max(record.restsUntil, now + ms);
    record.wrongRest = wrong;
    record.askAgain = true;
  }

  #update(id: PeerId, change: Partial<PeerRecord>): void {
    const record = this.#records.get(id);
    if (record?.bonded) Object.assign(record, change);
  }
}

function newRecord(share = 1): PeerRecord {
  return {
    incarnation: '',
    boot: '',
    bonded: false,
    available: null,
    reportedAt: null,
    askedAt: null,
    firstAskedAt: null,
    askAgain: false,
    failures: 0,
    wrong: 0,
    restsFrom: Number.NEGATIVE_INFINITY,
    restsUntil: Number.NEGATIVE_INFINITY,
    wrongRest: false,
    share,
  };
}
