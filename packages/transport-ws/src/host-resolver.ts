import { type LookupAddress, type LookupOptions, promises } from 'node:dns';
import type { LookupFunction } from 'node:net';
import type { Clock } from '@smalti/core';

/** How long a dial waits for a fresh DNS answer before it uses the cached one. */
const MAX_REFRESH_WAIT_MS = 250;
/**
 * The maximum number of cached host names. Peers come and go, so the least recently resolved names are
 * evicted.
 */
const MAX_KNOWN_HOSTS = 1024;

/** Resolves a host name to all of its addresses. */
export type Resolve = (host: string, options: LookupOptions) => Promise<LookupAddress[]>;

type Answer = LookupAddress[] | NodeJS.ErrnoException;

const resolveBySystem: Resolve = (host, options) => promises.lookup(host, { ...options, all: true });

/**
 * Resolves the names of peers so that a slow name server delays only the first connection.
 *
 * A lookup cannot be cancelled, and occupies a thread of the pool that the application also uses. So each
 * name has at most one lookup in flight, and its answer is kept even if the dial that asked has timed out.
 * Every dial resolves the name again, because the peer may have moved.
 */
export class HostResolver {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #resolve: Resolve;
  readonly #cache = new Map<string, LookupAddress[]>();
  /** The dials that wait for each lookup in flight. */
  readonly #waitersByHost = new Map<string, Set<(answer: Answer) => void>>();

  /** @param timeoutMs how long a dial waits for a name that was never resolved. */
  constructor(clock: Clock, timeoutMs: number, resolve = resolveBySystem) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#resolve = resolve;
  }

  /** The `lookup` option of `net.connect`. */
  readonly lookup: LookupFunction = (host, options, done) => {
    const waiting = this.#waitersByHost.get(host) ?? this.#startLookup(host, options);
    const finish = (answer: Answer): void => {
      timer.cancel();
      waiting.delete(finish);
      const result = Array.isArray(answer) ? answer : (this.#cache.get(host) ?? answer);
      if (!Array.isArray(result)) done(result, []);
      else if (options.all) done(null, result);
      else done(null, result[0]?.address ?? '', result[0]?.family);
    };
    const timer = this.#clock.setTimer(this.#cache.has(host) ? MAX_REFRESH_WAIT_MS : this.#timeoutMs, () => {
      finish(Object.assign(new Error(`the lookup of ${host} timed out`), { code: 'EAI_AGAIN' }));
    });
    waiting.add(finish);
  };

  #startLookup(host: string, options: LookupOptions): Set<(answer: Answer) => void> {
    const waiting = new Set<(answer: Answer) => void>();
    this.#waitersByHost.set(host, waiting);
    const settle = (answer: Answer): void => {
      this.#waitersByHost.delete(host);
      this.#updateCache(host, answer);
      for (const finish of waiting) finish(answer);
    };
    this.#resolve(host, options).then(settle, settle);
    return waiting;
  }

  #updateCache(host: string, answer: Answer): void {
    // Keep the cached addresses if the name server failed. Only `ENOTFOUND` shows that the name no longer
    // exists.
    if (!Array.isArray(answer) && answer.code !== 'ENOTFOUND') return;
    this.#cache.delete(host);
    if (Array.isArray(answer)) this.#cache.set(host, answer);
    const [oldest] = this.#cache.keys();
    if (this.#cache.size > MAX_KNOWN_HOSTS && oldest !== undefined) this.#cache.delete(oldest);
  }
}
