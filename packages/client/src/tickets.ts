import type { Timer } from '@smalti/core';
import type { ClientPlatform } from './platform.ts';

/** A ticket, or a function that fetches a new one. */
export type TicketSource = string | (() => string | Promise<string>);

/** A ticket from a function is replaced when this share of its remaining life has passed. A failed attempt is repeated by the same rule. */
const RENEW_SHARE = 2 / 3;
const MIN_RENEW_MS = 100;
/** Timers cannot wait much longer than this. */
const MAX_RENEW_MS = 20 * 86_400_000;

/** The ticket of a client. A ticket that a node has accepted is reused after a failover, which therefore does not depend on the issuer. */
export class Tickets {
  readonly #platform: ClientPlatform;
  readonly #fetch: Exclude<TicketSource, string> | null;
  /** The ticket for the next connection; null if one must be fetched. */
  #current: string | null;
  #timer: Timer | null = null;

  constructor(platform: ClientPlatform, source: TicketSource = '') {
    this.#platform = platform;
    this.#fetch = typeof source === 'function' ? source : null;
    this.#current = typeof source === 'function' ? null : source;
  }

  /** Passes the ticket for a hello to `use`, at once unless it must be fetched. It is empty if the client has none. */
  get(use: (ticket: string) => void, failed: (error: unknown) => void): void {
    if (this.#current === null) this.#fetched().then(use, failed);
    else use(this.#current);
  }

  accepted(ticket: string): void {
    this.#current = ticket;
  }

  /** Handles a node's denial. Returns true if the next connection will present another ticket, so that the denial is not final. */
  discard(): boolean {
    if (this.#fetch === null || this.#current === null) return false;
    this.#current = null;
    return true;
  }

  /** Schedules the renewal of a ticket that expires in `lifeMs`. */
  planRenewal(lifeMs: number, renew: (ticket: string) => Promise<void>): void {
    const { clock, logger } = this.#platform;
    const delayMs = Math.min(lifeMs * RENEW_SHARE, MAX_RENEW_MS);
    this.cancelRenewal();
    if (this.#fetch === null || delayMs < MIN_RENEW_MS) return;
    const timer = clock.setTimer(delayMs, () => {
      this.#fetched()
        .then(renew)
        .catch((error: unknown) => {
          if (timer !== this.#timer) return;
          logger.warn(`the ticket could not be renewed: ${error}`, {});
          this.planRenewal(lifeMs - delayMs, renew);
        });
    });
    this.#timer = timer;
  }

  cancelRenewal(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }

  async #fetched(): Promise<string> {
    const ticket: unknown = await this.#fetch?.();
    if (typeof ticket === 'string' && ticket !== '') return ticket;
    throw new TypeError(`the ticket function returned ${ticket === '' ? 'an empty string' : typeof ticket}`);
  }
}
