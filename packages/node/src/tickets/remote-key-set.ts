import type { Clock, Logger, Timer } from '@smalti/core';
import { KeysUnavailable } from './ticket.ts';
import { MAX_KEYS, publishedKeysIn, type TicketKey } from './ticket-keys.ts';

/**
 * A key that the provider has withdrawn is accepted for at most this long, provided that the provider is
 * reachable.
 */
const REFRESH_MS = 5 * 60_000;
const RETRY_MS = 10_000;
/**
 * Anyone can present a ticket with an unknown key id, so such tickets cause at most one request in this time.
 */
const COOLDOWN_MS = 5_000;
/** While the provider is unreachable, its last keys stay in use for this long. */
const MAX_STALE_MS = 24 * 3_600_000;
/** The time limit of a request, including its body. */
const TIMEOUT_MS = 5_000;
const MAX_BODY_BYTES = 256 * 1024;
const MAX_KEY_SET_SIZE = 100;

export interface RemoteKeySetDeps {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly fetch: typeof fetch;
  readonly logger: Logger;
}

/**
 * Caches the JWK set that an identity provider publishes at a URL. The cache of `jose` is not used, because
 * it reads the system clock, limits no size, and drops its keys while the provider is down.
 */
export class RemoteKeySet {
  readonly #url: string;
  readonly #deps: RemoteKeySetDeps;
  #keys: readonly TicketKey[] = [];
  #fetchedAt = Number.NEGATIVE_INFINITY;
  #isFailing = false;
  /** The request in flight. Its promise resolves with true if it has replaced the keys. */
  #pendingRequest: { readonly done: Promise<boolean>; readonly abort: AbortController } | null = null;
  /** The last request that an unknown key id has caused. */
  #lastOnDemandFetch: { readonly id: unknown; readonly at: number; readonly done: Promise<boolean> } | null =
    null;
  #timer: Timer | null = null;
  #isClosed = false;

  /** Starts to fetch the keys in the background, so that a node can start while the provider is down. */
  constructor(url: string, deps: RemoteKeySetDeps) {
    this.#url = url;
    this.#deps = deps;
    void this.#refresh();
  }

  /**
   * Returns true if `verify` accepts one of the keys that a ticket with the key id `id` can mean. A failure
   * causes a new request.
   * @throws KeysUnavailable if the provider may have a key that this node could not fetch yet.
   */
  async verifies(id: unknown, verify: (keys: readonly TicketKey[]) => Promise<boolean>): Promise<boolean> {
    for (let isConfirmed = false; ;) {
      const fetchedAt = this.#fetchedAt;
      const keys = this.#deps.clock.now() - fetchedAt < MAX_STALE_MS ? this.#keys : [];
      const named = keys.filter((key) => key.id !== undefined && key.id === id);
      const unnamed = keys.filter((key) => key.id === undefined || id === undefined);
      if (await verify((named.length > 0 ? named : unnamed).slice(0, MAX_KEYS))) return true;
      if (isConfirmed) return false;
      if (fetchedAt !== this.#fetchedAt) continue;
      const lookup = this.#awaitKeys(id);
      // A provider may replace a key under the same id. That is rare, so a wrong signature is final if no
      // newer keys can be fetched.
      isConfirmed = await (named.length > 0 ? lookup.catch(() => true) : lookup);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#pendingRequest?.abort.abort();
  }

  /**
   * Waits for newer keys. Returns false if they come from a request that was sent for another reason, which
   * may precede the key `id`.
   * @throws KeysUnavailable
   */
  async #awaitKeys(id: unknown): Promise<boolean> {
    const now = this.#deps.clock.now();
    if (this.#lastOnDemandFetch !== null && now - this.#lastOnDemandFetch.at >= COOLDOWN_MS)
      this.#lastOnDemandFetch = null;
    if (this.#pendingRequest === null) this.#lastOnDemandFetch ??= { id, at: now, done: this.#refresh() };
    const isForId = this.#lastOnDemandFetch !== null && this.#lastOnDemandFetch.id === id;
    if (!(await (isForId ? this.#lastOnDemandFetch : this.#pendingRequest)?.done))
      throw new KeysUnavailable();
    return isForId;
  }

  #refresh(): Promise<boolean> {
    if (this.#isClosed) return Promise.resolve(false);
    const { clock } = this.#deps;
    const abort = new AbortController();
    this.#timer?.cancel();
    this.#timer = clock.setTimer(TIMEOUT_MS, () =>
      abort.abort(new Error(`timed out after ${TIMEOUT_MS} ms`)),
    );
    const done = this.#download(abort.signal)
      .then(
        (keys) => this.#replaceKeys(keys),
        (error: Error) => this.#reportFailure(error),
      )
      .then(() => {
        // Aborting releases the connection of a response whose body was not read.
        abort.abort();
        this.#pendingRequest = null;
        this.#timer?.cancel();
        if (this.#isClosed) return false;
        this.#timer = clock.setTimer(this.#isFailing ? RETRY_MS : REFRESH_MS, () => void this.#refresh());
        return !this.#isFailing;
      });
    this.#pendingRequest = { done, abort };
    return done;
  }

  async #download(signal: AbortSignal): Promise<readonly TicketKey[]> {
    const { fetch } = this.#deps;
    // A redirect could lead to a host or a scheme that the operator has not chosen.
    const headers = { accept: 'application/jwk-set+json, application/json' };
    const response = await fetch(this.#url, { signal, headers, redirect: 'manual' });
    if (response.status !== 200) throw new Error(`the response has the status ${response.status}`);
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    for await (const chunk of response.body ?? []) {
      bytes += chunk.length;
      if (bytes > MAX_BODY_BYTES) throw new Error(`the response is larger than ${MAX_BODY_BYTES} bytes`);
      chunks.push(chunk);
    }
    const { keys } = Object(JSON.parse(new TextDecoder().decode(Buffer.concat(chunks)))) as {
      keys?: unknown;
    };
    if (!Array.isArray(keys))
      throw new Error(
        "the response is not a JWK set: use the jwks_uri of the provider's OpenID configuration",
      );
    if (keys.length > MAX_KEY_SET_SIZE) throw new Error(`the set has more than ${MAX_KEY_SET_SIZE} keys`);
    return publishedKeysIn(keys);
  }

  #replaceKeys(keys: readonly TicketKey[]): void {
    const { clock, logger } = this.#deps;
    const isNews = this.#isFailing || this.#fetchedAt === Number.NEGATIVE_INFINITY;
    const fields = { url: this.#shownUrl, keys: keys.length };
    if (keys.length === 0 && (isNews || this.#keys.length > 0))
      logger.warn('the JWK set has no public key that can verify tickets', fields);
    else if (isNews) logger.info('fetched the ticket keys', fields);
    this.#keys = keys;
    this.#fetchedAt = clock.now();
    this.#isFailing = false;
  }

  /** Logs only the first failure of an outage. */
  #reportFailure({ message, cause }: Error): void {
    if (!this.#isFailing && !this.#isClosed) {
      const because = cause instanceof Error ? `${message}: ${cause.message}` : message;
      const { logger } = this.#deps;
      const fields = { url: this.#shownUrl, because };
      // The Fetch standard blocks the ports of some other protocols, such as 6000 and 10080.
      if (because.endsWith(': bad port'))
        logger.error(
          'cannot fetch the ticket keys, because fetch blocks the port; serve them on another port',
          fields,
        );
      else
        logger.warn(
          'could not fetch the ticket keys; retrying, and keeping the previous keys for up to a day',
          fields,
        );
    }
    this.#isFailing = true;
  }

  /** The query may hold an API key. */
  get #shownUrl(): string {
    return this.#url.replace(/\?.*/s, '');
  }
}
