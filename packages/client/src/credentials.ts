import { continuous } from '@smalti/collections/internal/backend';
import type { Clock } from '@smalti/core';
import type { ClientPlatform } from './platform.ts';
import { TicketFetcher } from './ticket-fetcher.ts';

/** A ticket, or a function that fetches a new one. */
export type TicketSource = string | (() => string | Promise<string>);

/** Matches HTML, JSON and sentences, which a proxy or a route sends in place of a ticket. */
const ERROR_TEXT_PATTERN = /^[<{]|\s/;

/**
 * Chooses the ticket for each hello message. A client without a ticket presents the empty string. The ticket
 * that a node has accepted is reused until a node denies it, so that a failover does not depend on the
 * issuer.
 */
export class Credentials {
  /** Null if the client has no ticket function. */
  readonly fetcher: TicketFetcher | null;
  readonly #clock: Clock;
  /**
   * The ticket that a node has accepted last, or the fixed ticket; null until the first connection of a
   * ticket function.
   */
  #currentTicket: string | null;
  /** The local time at which `#currentTicket` expires. */
  #expiresAt = Number.POSITIVE_INFINITY;
  /** True if a node has denied the client since the last acceptance. */
  #isDenied = false;
  /**
   * The ticket of a renewal that no node has confirmed. It is presented only after a denial, because it may
   * have another subject, which ends the client's calls.
   */
  #unconfirmedTicket: string | null = null;
  /** A ticket that the next hello message presents instead of the usual choice. */
  #nextTicket: string | null = null;
  /** The ticket that was sent in the last hello message, or that a node has accepted since. */
  #presentedTicket = '';
  /** Sends the hello message of the socket that waits for the ticket function. */
  #sendPendingHello: ((ticket: string) => void) | null = null;
  /** Counts the accepted tickets, so that a ticket that was requested before the last of them is ignored. */
  #acceptedCount = 0;

  constructor(platform: ClientPlatform, source: TicketSource = '') {
    this.#clock = continuous(platform.clock);
    this.fetcher = typeof source === 'function' ? new TicketFetcher(platform, source) : null;
    this.#currentTicket = typeof source === 'function' ? null : source.trim();
  }

  /** The ticket of the open connection. */
  get current(): string {
    return this.#currentTicket ?? '';
  }

  /** The ticket that will expire last. Its installation may still wait behind an upload. */
  get newest(): string {
    return this.#unconfirmedTicket ?? this.current;
  }

  get hasTicket(): boolean {
    return this.fetcher !== null || this.current !== '';
  }

  get isWaiting(): boolean {
    return this.#sendPendingHello !== null;
  }

  /**
   * How long the socket should wait for the ticket function. It is 0 if there is no wait, or if an earlier
   * ticket can be tried instead.
   */
  get waitMs(): number {
    const hasEarlier = this.#currentTicket !== null && !this.#hasExpired;
    return this.isWaiting && !hasEarlier ? (this.fetcher?.waitMs ?? 0) : 0;
  }

  /** True if the ticket has expired, and the client has no way to get another. */
  get isExhausted(): boolean {
    return this.fetcher === null && this.#unconfirmedTicket === null && this.#hasExpired;
  }

  /** True if the ticket function seems to have returned an error message for the last hello message. */
  get isErrorText(): boolean {
    return this.fetcher !== null && ERROR_TEXT_PATTERN.test(this.#presentedTicket);
  }

  get #hasExpired(): boolean {
    return this.#clock.now() >= this.#expiresAt;
  }

  /**
   * Calls `use` with a ticket, synchronously unless it must be fetched. A ticket that arrives after its
   * socket has closed serves the next one.
   */
  present(use: (ticket: string) => void, failed: (error: unknown) => void): void {
    const acceptances = this.#acceptedCount;
    this.#sendPendingHello = use;
    const arrived = (ticket: string): void => {
      // Successive sockets can wait for the same call. Its ticket must not be presented again if a node
      // denies it.
      if (
        acceptances !== this.#acceptedCount ||
        (this.#sendPendingHello === null && ticket === this.#presentedTicket)
      )
        return;
      const waiting = this.#sendPendingHello;
      this.#sendPendingHello = null;
      this.#nextTicket = waiting === null ? ticket : null;
      if (waiting === null) return;
      this.#presentedTicket = ticket;
      waiting(ticket);
    };
    const afterDenial = this.#unconfirmedTicket ?? (this.fetcher === null ? this.#currentTicket : null);
    const ready = this.#nextTicket ?? (this.#isDenied ? afterDenial : this.#currentTicket);
    if (ready !== null) arrived(ready);
    else this.fetcher?.fetch().then(arrived, (error) => this.#sendPendingHello === use && failed(error));
  }

  /** Must be called when a socket is given up. */
  stopWaiting(): void {
    // The ticket function has failed. Other nodes may still accept the old ticket, if only one node has lost
    // its key.
    if (this.isWaiting && !this.#hasExpired) this.#nextTicket ??= this.#currentTicket;
    this.#sendPendingHello = null;
  }

  /** Records that a node has accepted a ticket; by default the one of the last hello message. */
  accepted(ticket = this.#presentedTicket): void {
    this.#acceptedCount++;
    if (ticket !== this.#currentTicket) this.fetcher?.abandon();
    this.#currentTicket = ticket;
    this.#presentedTicket = ticket;
    this.#isDenied = false;
    this.#nextTicket = null;
    this.withdraw(ticket);
  }

  /** Records the remaining life of the accepted ticket; 0 stands for no ticket. */
  expiresIn(ms: number): void {
    this.#expiresAt = ms > 0 ? this.#clock.now() + ms : Number.POSITIVE_INFINITY;
  }

  /** Keeps a ticket that a node could not check yet, so that the issuer is not asked for each attempt. */
  postponed(): void {
    this.#nextTicket ??= this.#presentedTicket;
  }

  /** Makes the next hello message present another ticket, if there is one. */
  denied(): void {
    this.#isDenied = true;
    if (this.#presentedTicket !== this.#unconfirmedTicket) return;
    // Without a ticket function, two valid tickets take turns, because the denial may come from one node that
    // lacks a new key.
    if (this.fetcher !== null) this.#unconfirmedTicket = null;
    else if (!this.#hasExpired) this.#nextTicket = this.#currentTicket;
  }

  /** Must be called when a renewal begins. */
  offer(ticket: string): void {
    if (this.#currentTicket === '' || ticket === '') return;
    this.#unconfirmedTicket = ticket;
    this.#nextTicket = null;
  }

  withdraw(ticket: string): void {
    if (this.#unconfirmedTicket === ticket) this.#unconfirmedTicket = null;
  }
}
