import type { Timer } from '@smalti/core';
import type { ClientPlatform } from './platform.ts';

/** A ticket, or a function that fetches a new one. */
export type TicketSource = string | (() => string | Promise<string>);

/**
 * A ticket that was fetched by a function is renewed when this fraction of its remaining lifetime has passed. If the renewal fails or
 * hangs, it is retried after the same fraction of the lifetime that is then left.
 */
const RENEW_SHARE = 2 / 3;
const MIN_RENEW_MS = 100;
/** Timers cannot wait much longer than this. */
const MAX_RENEW_MS = 20 * 86_400_000;

/**
 * The ticket of a client. A ticket that a node has accepted is reused after a failover, so a failover does not depend on the ticket
 * issuer.
 */
export class Tickets {
  readonly #platform: ClientPlatform;
  readonly #fetch: Exclude<TicketSource, string> | null;
  /** The ticket for the next connection; null if one must be fetched. */
  #current: string | null;
  #timer: Timer | null = null;
  /** Counts the scheduled renewals, so that the failure of an obsolete attempt is ignored. */
  #plans = 0;
  /** The last call of the ticket function, until it settles. */
  #pending: object | null = null;

  constructor(platform: ClientPlatform, source: TicketSource = '') {
    this.#platform = platform;
    this.#fetch = typeof source === 'function' ? source : null;
    this.#current = typeof source === 'function' ? null : source.trim();
  }

  get isFetching(): boolean {
    return this.#pending !== null;
  }

  /**
   * Calls `use` with the ticket for a hello message, synchronously unless the ticket must be fetched first. The ticket is an empty
   * string if the client has none.
   */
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
    this.#timer = clock.setTimer(delayMs, () => {
      if (this.isFetching) logger.warn('the ticket function has not returned, so it is called again', {});
      // Schedule the next renewal attempt first, because the current attempt may never settle. A successful renewal replaces the
      // scheduled attempt.
      this.planRenewal(lifeMs - delayMs, renew);
      const plan = this.#plans;
      this.#fetched()
        .then(renew)
        .catch((error: unknown) => {
          if (plan === this.#plans) logger.warn(`the ticket could not be renewed: ${error}`, {});
        });
    });
  }

  cancelRenewal(): void {
    this.#plans++;
    this.#timer?.cancel();
    this.#timer = null;
  }

  async #fetched(): Promise<string> {
    const call = {};
    this.#pending = call;
    try {
      const ticket: unknown = await this.#fetch?.();
      if (typeof ticket !== 'string') throw new TypeError(`the ticket function returned ${typeof ticket}`);
      if (ticket.trim() === '') throw new TypeError('the ticket function returned an empty string');
      return ticket.trim();
    } finally {
      if (this.#pending === call) this.#pending = null;
    }
  }
}
