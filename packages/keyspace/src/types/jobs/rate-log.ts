import { decodeExpiry, encodeExpiry } from '../../storage/entries/number-text.ts';
import { encodeScored } from '../sorted-sets/member.ts';
import { PackedReader, packedText } from './packed-text.ts';
import type { QueueSettings } from './queue-settings.ts';
import type { StoredPart } from './stored-part.ts';

/**
 * The maximum number of outdated rate log items that one charge against the rate limit removes. A charge adds
 * at most one item, so removing more than one lets the log shrink.
 */
const MAX_REMOVED_BY_CHARGE = 16;

/**
 * Enforces a queue's rate limit over a sliding window. The sorted set has one member for each millisecond in
 * which jobs were taken. A member's score is the running total of jobs after that millisecond, and its value
 * is the total before that millisecond.
 */
export class RateLog {
  readonly #log: StoredPart;
  readonly #time: number;
  readonly #limit: number;
  readonly #windowMs: number;

  constructor(part: StoredPart, time: number, { rateLimit, rateWindowMs }: QueueSettings) {
    this.#log = part;
    this.#time = time;
    this.#limit = rateLimit;
    this.#windowMs = rateWindowMs;
  }

  /** The number of jobs that may start now. */
  get allowance(): number {
    if (this.#limit === 0) return Number.POSITIVE_INFINITY;
    const first = this.#itemAt(this.#outdatedCount);
    return Math.max(0, this.#limit - (first === null ? 0 : this.#totalCharged - first.before));
  }

  /** The time at which the next job may start; null if one may start now. */
  get blockedUntil(): number | null {
    if (this.allowance > 0) return null;
    const item = this.#itemAt(this.#log.countBelow(this.#totalCharged - this.#limit + 1));
    return item === null ? null : item.time + this.#windowMs;
  }

  charge(jobs: number): void {
    if (this.#limit === 0 || jobs === 0) return;
    const last = this.#itemAt(this.#log.size - 1);
    const total = last?.after ?? 0;
    const outdated = Math.min(this.#outdatedCount, MAX_REMOVED_BY_CHARGE);
    this.#log.change((log) => {
      for (let left = outdated; left > 0; left--) log.delete(log.at(0)?.[0] ?? '');
      const before = last?.time === this.#time ? last.before : total;
      log.set(encodeExpiry(this.#time), encodeScored(total + jobs, packedText(before)));
    });
  }

  get #totalCharged(): number {
    return this.#itemAt(this.#log.size - 1)?.after ?? 0;
  }

  /** The number of rate log items that are older than the sliding window. */
  get #outdatedCount(): number {
    return this.#log.content?.rank(encodeExpiry(Math.max(0, this.#time - this.#windowMs + 1))) ?? 0;
  }

  #itemAt(rank: number): { readonly time: number; readonly before: number; readonly after: number } | null {
    const found = this.#log.scoredAt(rank);
    if (found === undefined) return null;
    const before = new PackedReader(found.value ?? '').number();
    return { time: Number(decodeExpiry(found.member, 0)), before, after: found.score };
  }
}
