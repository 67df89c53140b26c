import type { OptionNames } from '@smalti/core';
import type { KvResult } from '@smalti/keyspace/wire';
import { CALL_OPTIONS, type CallOptions, callOf, type ReadOptions } from './keyspace-client.ts';
import { badOption, readOptions, toNumber, wholeNumber } from './options.ts';
import { integerOf } from './results.ts';
import type { Backend } from './state-view.ts';
import { StoredKey } from './stored-key.ts';
import type { Name } from './texts.ts';

/** A rate: at most `limit` units in `windowMs` milliseconds. */
export interface RateLimit {
  readonly limit: number;
  readonly windowMs: number;
}

/** The options of `consume`. */
export interface ConsumeOptions extends CallOptions {
  /** The number of units. Default 1. */
  readonly cost?: number;
}

/** The options of `refund`. */
export interface RefundOptions extends ConsumeOptions {
  /** The `window` that `consume` has returned. If that window has ended, the refund changes nothing. Default: the window that is open. */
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
  /** The milliseconds until the same request can be allowed; 0 if it was allowed. */
  readonly retryAfterMs: number;
  /** Identifies the key's window, for `refund`. */
  readonly window: number;
}

const RATE_LIMIT_OPTIONS: OptionNames<RateLimit> = { limit: true, windowMs: true };
const CONSUME_OPTIONS: OptionNames<ConsumeOptions> = { ...CALL_OPTIONS, cost: true };
const REFUND_OPTIONS: OptionNames<RefundOptions> = { ...CONSUME_OPTIONS, window: true };
const MAX_UNITS = 2 ** 32 - 1;

/** Checks a rate. @throws SmaltiError `BAD_OPTION` */
export function rateLimitOf(where: string, given: RateLimit): RateLimit {
  const read = readOptions(where, given, RATE_LIMIT_OPTIONS);
  const limit = wholeNumber(where, 'limit', toNumber(where, 'limit', read.limit), 1);
  if (limit > MAX_UNITS) throw badOption(where, 'limit', limit, `at most ${MAX_UNITS}`);
  const windowMs = Math.ceil(toNumber(where, 'windowMs', read.windowMs));
  return { limit, windowMs: wholeNumber(where, 'windowMs', windowMs, 1) };
}

/**
 * A rate limiter that all processes share. Each key has a fixed window, which opens with its first request. So up to twice the limit can
 * pass in a short time around the end of a window.
 */
export class RateLimiter {
  readonly #at: StoredKey;
  readonly #rate: RateLimit;

  /** Instances are created by `Collections.rateLimiter`. */
  constructor(client: Backend, name: Name, rate: RateLimit) {
    this.#at = new StoredKey(client, 'rate limiter', name);
    this.#rate = rateLimitOf(this.#at.where, rate);
  }

  /**
   * Decides on one request, in one log entry. A denied request uses no units.
   *
   * @throws SmaltiError if the group cannot decide, for example without a quorum or when its memory is full.
   */
  async consume(key: Name = '', options: ConsumeOptions = {}): Promise<RateLimitDecision> {
    const { isApplied, state, window } = await this.#change(
      'consume',
      key,
      this.#at.options(options, CONSUME_OPTIONS),
    );
    return { allowed: isApplied, ...state, retryAfterMs: isApplied ? 0 : state.resetAfterMs, window };
  }

  /** Gives units back to the key's window. Pass the `window` of the decision, so that a late refund is not taken off the next window. */
  async refund(key: Name = '', options: RefundOptions = {}): Promise<RateLimitState> {
    return (await this.#change('refund', key, this.#at.options(options, REFUND_OPTIONS))).state;
  }

  /** Ends the key's window, so that the key's whole limit is available again. */
  async reset(key: Name = '', options: CallOptions = {}): Promise<void> {
    await this.#change('refund', key, { ...this.#at.callOf(options, CALL_OPTIONS), cost: MAX_UNITS });
  }

  /** Returns the state of a key without using a unit. */
  async get(key: Name = '', options: ReadOptions = {}): Promise<RateLimitState> {
    const query = { op: 'limitstate', name: this.#at.key, key: this.#at.member(key) } as const;
    return this.#read((await this.#at.query(query, options)).result).state;
  }

  async #change(how: 'consume' | 'refund', key: Name, read: RefundOptions) {
    const at = this.#at;
    const cost = at.whole('cost', toNumber(at.where, 'cost', read.cost ?? 1), 1);
    const maxCost = how === 'consume' ? this.#rate.limit : MAX_UNITS;
    if (cost > maxCost) throw badOption(at.where, 'cost', cost, `at most ${maxCost}`);
    const window = read.window === undefined ? null : at.whole('window', read.window, 0);
    const command = {
      op: 'limit',
      name: at.key,
      key: at.member(key),
      how,
      cost,
      window,
      ...this.#rate,
    } as const;
    return this.#read((await at.execute(command, callOf(read))).result);
  }

  #read(result: KvResult): {
    readonly isApplied: boolean;
    readonly state: RateLimitState;
    readonly window: number;
  } {
    const [applied, used = 0, resetAfterMs = 0, window = 0] =
      result.kind === 'results' ? result.results.map(integerOf) : [];
    const remaining = Math.max(0, this.#rate.limit - used);
    return { isApplied: applied === 1, state: { used, remaining, resetAfterMs }, window };
  }
}
