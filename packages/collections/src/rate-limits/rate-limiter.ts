import type { OptionNames } from '@smalti/core-internal';
import {
  findWindow,
  type KvResult,
  MAX_OPEN_WINDOWS,
  type Rate,
  type RateWindow,
  TOO_MANY_WINDOWS,
} from '@smalti/keyspace/internal/wire';
import type { Backend } from '../backend/state-view.ts';
import { CALL_OPTIONS, type CallOptions, pickCallOptions, type ReadOptions } from '../calls/call-options.ts';
import { badOption, type Checked } from '../calls/option-checks.ts';
import { integerOf, throwIfError } from '../calls/results.ts';
import { isWellFormed, type Name, textToStored } from '../calls/stored-text.ts';
import { warnOfAccidentalKey, warnOnce } from '../calls/warnings.ts';
import { StoredKey } from '../keys/stored-key.ts';
import { RateConflicts } from './rate-conflicts.ts';
import { MAX_UNITS, parseRateLimit, type RateLimit } from './rate-limit.ts';

/** The options of `consume`. */
export interface ConsumeOptions extends CallOptions {
  /**
   * The number of units, by default 1. A fraction is rounded up. A cost of 0 is always allowed and changes
   * nothing. A cost above the limit is always denied. A negative cost or `NaN` throws `BAD_OPTION`.
   */
  readonly cost?: number;
}

/** The options of `refund`. */
export interface RefundOptions extends ConsumeOptions {
  /**
   * The `window` that `consume` has returned. If that window has ended, the refund changes nothing. Default:
   * the window that is open.
   */
  readonly window?: number;
}

/** The state of one key of a rate limiter. */
export interface RateLimitState {
  /** The units that the key has used in its current window. */
  readonly used: number;
  /** The units that the key has left in its current window. */
  readonly remaining: number;
  /** The milliseconds until the window ends; 0 if none is open. */
  readonly resetAfterMs: number;
}

/** The result of `consume`. */
export interface RateLimitDecision extends RateLimitState {
  readonly allowed: boolean;
  /**
   * The milliseconds until the same request can be allowed; 0 if it was allowed. A cost above the limit is
   * never allowed, and this field is then `windowMs`.
   */
  readonly retryAfterMs: number;
  /** Identifies the key's window, for `refund`. */
  readonly window: number;
}

const CONSUME_OPTIONS: OptionNames<ConsumeOptions> = { ...CALL_OPTIONS, cost: true };
const REFUND_OPTIONS: OptionNames<RefundOptions> = { ...CONSUME_OPTIONS, window: true };
/** The longest key that the group stores. */
const MAX_KEY_BYTES = 1_024;

/** A key's window, and what a request has done to it. */
interface Answer {
  readonly isApplied: boolean;
  readonly state: RateLimitState;
  readonly window: number;
}

/**
 * A rate limiter that all processes share. Each key has a fixed window, which opens with its first request.
 * So up to twice the limit can pass in a short time around the end of a window.
 *
 * Limiters with the same name and the same `windowMs` share their counters, whatever their `limit`. Another
 * `windowMs` has counters of its own, so a changed window starts at 0. A key can have eight windows open at
 * once, and a ninth fails with `BAD_OPTION`, so do not compute `windowMs` for each request.
 */
export class RateLimiter {
  readonly #storedKey: StoredKey;
  readonly #rate: Rate;
  readonly #rateCheck: RateConflicts;

  /** Instances are created by `Collections.rateLimiter`. */
  constructor(client: Backend, name: Name, rate: RateLimit) {
    this.#storedKey = new StoredKey(client, 'rate limiter', name);
    this.#rate = parseRateLimit(this.#storedKey.where, rate);
    this.#rateCheck = new RateConflicts(this.#storedKey, this.#rate);
  }

  /**
   * Decides on one request, in one log entry. A denied request resolves with `allowed: false`, and uses no
   * units.
   *
   * A key is text or bytes of any length, or a number, which counts as its text. Requests whose key is
   * `undefined` or `null` share one counter. Passing such a key logs a warning.
   *
   * @throws SmaltiError if the group cannot decide, for example without a quorum or when its memory reserve
   * is used up.
   */
  async consume(key?: Name | number, options: ConsumeOptions = {}): Promise<RateLimitDecision> {
    const at = this.#storedKey;
    const read = at.options(options, CONSUME_OPTIONS);
    const [member, cost] = [this.#encodeKey(key), this.#parseCost(read)];
    // biome-ignore lint/complexity/noArguments: a key that is undefined by accident differs from no key
    if (key == null && arguments.length > 0)
      warnOnce(
        at,
        'key',
        () => `a key is ${key}, and all such requests share one counter; pass '' if that is intended`,
      );
    warnOfAccidentalKey(at, 'key', member, 'unrelated requests may share one counter');
    if (cost === 0 || cost > this.#rate.limit) {
      const { state, window } = await this.#query(member, pickCallOptions(read));
      return { allowed: cost === 0, ...state, retryAfterMs: cost === 0 ? 0 : this.#rate.windowMs, window };
    }
    const { isApplied, state, window } = await this.#change('consume', member, cost, read);
    this.#rateCheck.check({ key: member, used: state.used, time: window - state.resetAfterMs, end: window });
    return { allowed: isApplied, ...state, retryAfterMs: isApplied ? 0 : state.resetAfterMs, window };
  }

  /**
   * Gives units back to the key's window. Pass the `window` of the decision, so that a late refund does not
   * lower the count of the next window.
   */
  async refund(key: Name | number = '', options: RefundOptions = {}): Promise<RateLimitState> {
    const read = this.#storedKey.options(options, REFUND_OPTIONS);
    const [member, cost] = [this.#encodeKey(key), Math.min(this.#parseCost(read), MAX_UNITS)];
    return (
      await (cost === 0
        ? this.#query(member, pickCallOptions(read))
        : this.#change('refund', member, cost, read))
    ).state;
  }

  /** Ends the key's window of this `windowMs`, so that the key's whole limit is available again. */
  async reset(key: Name | number = '', options: CallOptions = {}): Promise<void> {
    await this.#change(
      'refund',
      this.#encodeKey(key),
      MAX_UNITS,
      this.#storedKey.callOf(options, CALL_OPTIONS),
    );
  }

  /** Returns the state of a key without using a unit. */
  async get(key: Name | number = '', options: ReadOptions = {}): Promise<RateLimitState> {
    return (await this.#query(this.#encodeKey(key), options)).state;
  }

  /**
   * Keys come from requests, and a server may let a request pass if the limiter throws. So no text, number or
   * missing key is refused.
   */
  #encodeKey(key: Name | number | undefined): string {
    const isNumber = typeof key === 'number' || typeof key === 'bigint';
    // JSON escapes a lone surrogate, and no UTF-8 text starts with this byte.
    const member =
      typeof key === 'string' && !isWellFormed(key)
        ? `\xff${textToStored(JSON.stringify(key))}`
        : this.#storedKey.member(isNumber ? String(key) : (key ?? ''));
    return member.length <= MAX_KEY_BYTES ? member : shortenKey(member);
  }

  /**
   * Returns a whole number or Infinity.
   * @throws SmaltiError `BAD_OPTION`
   */
  #parseCost({ cost = 1 }: ConsumeOptions): number {
    if (cost >= 0) return Math.ceil(cost);
    throw badOption(this.#storedKey.where, 'cost', cost, 'a number of at least 0');
  }

  async #change(
    how: 'consume' | 'refund',
    key: string,
    cost: number,
    read: Checked<RefundOptions>,
  ): Promise<Answer> {
    const at = this.#storedKey;
    const window = read.window === undefined ? null : at.whole('window', read.window, 0);
    const command = { op: 'limit', name: at.key, key, how, cost, window, ...this.#rate } as const;
    const { result } = await at.client.execute(command, pickCallOptions(read));
    if (result.kind === 'error' && result.message === TOO_MANY_WINDOWS.message) {
      const expected = `one of the ${MAX_OPEN_WINDOWS} lengths of this key's open windows: use a fixed length, and for a quota that ends at midnight, put the date into the key`;
      throw badOption(at.where, 'windowMs', this.#rate.windowMs, expected);
    }
    const [applied, used = 0, leftMs = 0, end = 0] = integersOf(throwIfError(result, at.where));
    return { isApplied: applied === 1, state: this.#toState(used, leftMs), window: end };
  }

  /**
   * A query answers as of the last log entry, which is old in an idle group. So this process counts the time
   * that has passed since.
   */
  async #query(key: string, options: ReadOptions): Promise<Answer> {
    const { result } = await this.#storedKey.query(
      { op: 'limitstate', name: this.#storedKey.key, key },
      options,
    );
    const [, used = 0, leftMs = 0, end = 0, ...apart] = integersOf(result);
    const now = Math.max(end - leftMs, this.#storedKey.client.time() ?? 0);
    const own = apart.length === 0 ? { used, end } : findWindow(toWindows(apart), this.#rate.windowMs, now);
    const window = own?.end ?? end - leftMs;
    return { isApplied: false, state: this.#toState(own?.used ?? 0, Math.ceil(window - now)), window };
  }

  #toState(stored: number, leftMs: number): RateLimitState {
    const used = leftMs > 0 ? stored : 0;
    return { used, remaining: Math.max(0, this.#rate.limit - used), resetAfterMs: Math.max(0, leftMs) };
  }
}

function integersOf(result: KvResult): number[] {
  return result.kind === 'results' ? result.results.map(integerOf) : [];
}

/** Groups the integers that the query appends for each open window. */
function toWindows(integers: readonly number[]): RateWindow[] {
  return Array.from({ length: integers.length / 3 }, (_, place) => {
    const [windowMs = 0, end = 0, used = 0] = integers.slice(3 * place);
    return { windowMs, end, used };
  });
}

/**
 * Replaces the end of a long key with a 64-bit hash of the whole key. The hash need not resist attacks: a
 * collision takes the first kilobyte of the other key, and only makes the two share a counter.
 */
function shortenKey(key: string): string {
  let [high, low] = [0x811c9dc5, key.length];
  for (let i = 0; i < key.length; i++) {
    high = Math.imul(high ^ key.charCodeAt(i), 0x01000193);
    low = Math.imul(low ^ (low >>> 15) ^ high, 0x5bd1e995);
  }
  const hash = `#${(high >>> 0).toString(16)}-${(low >>> 0).toString(16)}`;
  return key.slice(0, MAX_KEY_BYTES - hash.length) + hash;
}
