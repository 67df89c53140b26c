import { createHash } from 'node:crypto';
import { badArgument, checkOptions, checkSmalti, MILLISECONDS_RULE, NAME_RULE } from './arguments.ts';
import { storedTtl } from './durations.ts';
import type { RateLimitState, SmaltiRateLimiter, SmaltiRateLimiters } from './smalti.ts';
import { StoreCalls, type TimeoutOption } from './store-calls.ts';

/** The options of {@link SmaltiRateLimitStore}. */
export interface RateLimitStoreOptions extends TimeoutOption {
  /**
   * The name of the rate limiter. Stores with the same name and window share their counts, so each middleware
   * needs its own name.
   */
  readonly name: string;
}

/** The hits of one client in its current window. */
export interface Hits {
  totalHits: number;
  resetTime: Date;
}

/**
 * The Smalti rate limiter only counts hits and enforces no limit, because express-rate-limit applies its own
 * limit, which can differ for each request.
 */
const MAX_HITS = 2 ** 32 - 1;
/** The longest key that a rate limiter accepts. */
const MAX_KEY_BYTES = 1_024;

/**
 * A store for express-rate-limit:
 * `rateLimit({ store: new SmaltiRateLimitStore(smalti, { name: 'api' }), ... })`. A client's window is fixed,
 * and opens with its first request. The middleware's `limit` may be a function. The store has no `resetAll`.
 */
export class SmaltiRateLimitStore {
  /** express-rate-limit uses this prefix to detect a request that is counted twice. */
  readonly prefix: string;
  /** This is false, because all stores with the same name share their counts. */
  readonly localKeys = false;
  readonly #smalti: SmaltiRateLimiters;
  readonly #name: string;
  readonly #calls: StoreCalls;
  #windowMs: number | undefined;
  #cachedLimiter: SmaltiRateLimiter | undefined;

  /** @throws TypeError for an invalid argument. */
  constructor(smalti: SmaltiRateLimiters, options: RateLimitStoreOptions) {
    checkSmalti('SmaltiRateLimitStore', smalti, 'rateLimiter');
    if (options?.name === undefined)
      throw badArgument(
        "SmaltiRateLimitStore: name is missing; give each middleware a unique name, such as { name: 'api' }",
      );
    checkOptions('SmaltiRateLimitStore', options, { name: NAME_RULE, timeoutMs: MILLISECONDS_RULE });
    this.#calls = new StoreCalls(smalti, options);
    this.#smalti = smalti;
    this.#name = options.name;
    this.prefix = `${options.name}:`;
  }

  /**
   * express-rate-limit calls this with its options.
   *
   * @throws TypeError if another middleware with a different window uses this store. express-rate-limit may
   * only log the error, so the store keeps the longer window, which weakens neither limit.
   */
  init(options: {
    /** Each client's window lasts this many milliseconds. */
    readonly windowMs: number;
  }): void {
    // A window from an environment variable is a string.
    const windowMs = Number(options.windowMs);
    const earlierMs = this.#windowMs ?? windowMs;
    const longerMs = Math.max(earlierMs, windowMs);
    // The longer window is counted under a name of its own, in every release that may share the group.
    const name = longerMs === earlierMs ? this.#name : `${this.#name}:${longerMs}`;
    if (this.#cachedLimiter === undefined || longerMs > earlierMs)
      this.#cachedLimiter = this.#smalti.rateLimiter(name, {
        limit: MAX_HITS,
        windowMs: storedTtl(longerMs),
      });
    this.#windowMs = longerMs;
    if (earlierMs === windowMs) return;
    throw new TypeError(
      `SmaltiRateLimitStore ${this.#name} is used with windows of ${earlierMs} and ${windowMs} ms; give each middleware a store with its own name`,
    );
  }

  /** Counts one request in one write, and returns the client's hits, including this one. */
  async increment(key: string): Promise<Hits> {
    return toHits(await this.#limiter.consume(limiterKey(key), this.#calls.options));
  }

  /** Takes one hit off the client's current window. */
  async decrement(key: string): Promise<void> {
    await this.#limiter.refund(limiterKey(key), this.#calls.options);
  }

  /** Ends the client's window, so that its count starts again at 0. */
  async resetKey(key: string): Promise<void> {
    await this.#limiter.reset(limiterKey(key), this.#calls.options);
  }

  /**
   * Returns the client's hits without counting one, or undefined if it has none. The middleware's `getKey`
   * calls this method.
   */
  async get(key: string): Promise<Hits | undefined> {
    const state = await this.#calls.read((options) => this.#limiter.get(limiterKey(key), options));
    return state.used === 0 ? undefined : toHits(state);
  }

  get #limiter(): SmaltiRateLimiter {
    if (this.#cachedLimiter !== undefined) return this.#cachedLimiter;
    throw new Error(
      `SmaltiRateLimitStore ${this.#name} has no window: pass it to rateLimit() with a valid windowMs`,
    );
  }
}

function toHits({ used, resetAfterMs }: RateLimitState): Hits {
  return { totalHits: used, resetTime: new Date(Date.now() + resetAfterMs) };
}

/**
 * Converts a key to a form that the limiter accepts. A `keyGenerator` may return a numeric id, or a header of
 * any length. If the limiter rejected the key, `passOnStoreError` would let the request bypass the rate
 * limit.
 */
function limiterKey(key: string): string {
  const bytes = Buffer.from(String(key));
  return bytes.length <= MAX_KEY_BYTES
    ? bytes.toString()
    : `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}
