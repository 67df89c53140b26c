import type { Timer } from '@smalti/core';
import { captureContext } from '@smalti/core-internal';
import type { ClientPlatform } from './platform.ts';
import { MAX_HELLO_BYTES } from './protocol/limits.ts';

/**
 * A ticket that was fetched by a function is renewed when this fraction of its remaining lifetime has passed.
 * If the renewal fails or hangs, it is retried after the same fraction of the lifetime that is then left.
 */
const RENEW_AT_LIFE_SHARE = 2 / 3;
const MIN_RENEW_MS = 100;
/** Timers cannot wait much longer than this. */
const MAX_RENEW_MS = 20 * 86_400_000;
/**
 * A call that has taken this long counts as hung. That leaves time for a second call within the default
 * timeout of a connection.
 */
const MAX_CALL_MS = 8_000;

/** Calls a client's ticket function, and renews the ticket before it expires. */
export class TicketFetcher {
  readonly #platform: ClientPlatform;
  readonly #source: () => string | Promise<string>;
  #timer: Timer | null = null;
  /** Counts the scheduled renewals, so that the failure of an obsolete attempt is ignored. */
  #renewalEpoch = 0;
  /** The last call of the ticket function, until it settles. */
  #pendingFetch: { readonly ticket: Promise<string>; readonly hungAt: number } | null = null;

  constructor(platform: ClientPlatform, source: () => string | Promise<string>) {
    this.#platform = platform;
    // The function may read its user from the async context, so each call gets that of the request that has
    // connected.
    const runInContext = captureContext();
    this.#source = () => runInContext(source);
  }

  /** Schedules the renewal of a ticket that expires in `lifeMs`. */
  planRenewal(lifeMs: number, renew: (ticket: string) => Promise<void>): void {
    const { clock, logger } = this.#platform;
    const delayMs = Math.min(lifeMs * RENEW_AT_LIFE_SHARE, MAX_RENEW_MS);
    this.cancelRenewal();
    if (delayMs < MIN_RENEW_MS) return;
    this.#timer = clock.setTimer(delayMs, () => {
      if (this.#pendingFetch !== null)
        logger.warn('the ticket function has not returned, so it is called again', {});
      // Schedule the next renewal attempt first, because the current attempt may never settle. A successful
      // renewal replaces the scheduled attempt.
      this.planRenewal(lifeMs - delayMs, renew);
      const plan = this.#renewalEpoch;
      this.#callSource()
        .then(renew)
        .catch((error: unknown) => {
          if (plan === this.#renewalEpoch) logger.warn(`the ticket could not be renewed: ${error}`, {});
        });
    });
  }

  cancelRenewal(): void {
    this.#renewalEpoch++;
    this.#timer?.cancel();
    this.#timer = null;
  }

  /** The time until the pending call counts as hung; 0 if it does, or if there is none. */
  get waitMs(): number {
    return this.#pendingFetch === null
      ? 0
      : Math.max(0, this.#pendingFetch.hungAt - this.#platform.clock.now());
  }

  /** Returns the result of the pending call, or calls the function if there is none or it hangs. */
  fetch(): Promise<string> {
    return this.#pendingFetch !== null && this.waitMs > 0 ? this.#pendingFetch.ticket : this.#callSource();
  }

  /** Keeps {@link fetch} from returning the result of the pending call. */
  abandon(): void {
    this.#pendingFetch = null;
  }

  #callSource(): Promise<string> {
    const hungAt = this.#platform.clock.now() + MAX_CALL_MS;
    const ticket: Promise<string> = fetchTicket(this.#source).finally(() => {
      if (this.#pendingFetch?.ticket === ticket) this.#pendingFetch = null;
    });
    this.#pendingFetch = { ticket, hungAt };
    return ticket;
  }
}

async function fetchTicket(source: () => string | Promise<string>): Promise<string> {
  const ticket: unknown = await source();
  if (typeof ticket !== 'string') throw new TypeError(`the ticket function returned ${typeof ticket}`);
  if (ticket.trim() === '') throw new TypeError('the ticket function returned an empty string');
  // A node would close the socket without giving a reason.
  if (ticket.length > MAX_HELLO_BYTES)
    throw new RangeError(`the ticket function returned ${ticket.length} characters, too many for a ticket`);
  return ticket.trim();
}
