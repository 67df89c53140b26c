import { type Call, continuous } from '@smalti/collections/internal/backend';
import { onAbort, SmaltiError, silentLogger, type Timer } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import type { Answered, CallSpec } from './calls.ts';
import { Connection } from './connection.ts';

/** A renewal is repeated on the other connection if it has no answer after this fraction of its timeout. */
const HEDGE_TIMEOUT_SHARE = 1 / 10;
/** It waits at most this long, besides the round trip. */
const MAX_HEDGE_DELAY_MS = 250;
/** The second connection is closed when it has had no renewal for this long. */
const MAX_IDLE_MS = 30_000;

/**
 * Sends the renewals of locks and jobs. A renewal that waits on the client's main connection, behind uploads
 * or replies, is repeated on a second connection that carries nothing else. While the main
 * connection stays congested, later renewals start there.
 *
 * Copies are safe in any order, also after a release: a renewal has no sequence number in the client session,
 * and extends only a lease that its holder still has. Either connection can answer a renewal, but only the
 * main one can refuse it, so a limit on connections costs no lease.
 */
export class LeaseRenewals {
  readonly #main: Connection;
  #second: Connection | null = null;
  #idleTimer: Timer | null = null;

  constructor(main: Connection) {
    this.#main = main;
  }

  async send(spec: CallSpec, options: Call = {}): Promise<Answered> {
    const { link, platform } = this.#main;
    const { subjectEnded } = link;
    const clock = continuous(platform.clock);
    const { signal, timeoutMs = DEFAULT_CALL_TIMEOUT_MS } = options;
    const deadline = clock.now() + timeoutMs;
    const delayMs = Math.min(1 + timeoutMs * HEDGE_TIMEOUT_SHARE, MAX_HEDGE_DELAY_MS + link.roundTripMs);
    const { promise, resolve, reject } = Promise.withResolvers<Answered>();
    const ended = new AbortController();
    const unlisten = onAbort([signal], () => ended.abort());
    const rest = (): Call => ({ signal: ended.signal, timeoutMs: Math.max(0, deadline - clock.now()) });
    let [isOnMain, isOnSecond] = [false, false];
    const sendOnMain = (limits: Call): void => {
      if (!isOnMain) this.#main.call(spec, limits).then(resolve, reject);
      isOnMain = true;
    };
    const sendOnSecond = (): void => {
      isOnSecond = true;
      this.#useSecond()
        .call(spec, rest())
        .then(resolve, (error: unknown) => {
          isOnSecond = false;
          if (!ended.signal.aborted && !subjectEnded.aborted && clock.now() < deadline) sendOnMain(rest());
          else if (!isOnMain) reject(error);
        });
    };
    const hedge = (): void => {
      timer = clock.setTimer(delayMs, hedge);
      sendOnMain(rest());
      // A second connection cannot shorten an election or an outage.
      if (!isOnSecond && (link.isServed || this.#second !== null)) sendOnSecond();
    };
    let timer = clock.setTimer(delayMs, hedge);
    if (this.#second?.link.isServed && this.#main.longestWaitMs > delayMs) sendOnSecond();
    else sendOnMain({ ...options, signal: ended.signal });
    try {
      return await promise;
    } finally {
      timer.cancel();
      unlisten();
      // A copy that stayed pending would make its connection leave a healthy node.
      ended.abort();
    }
  }

  #useSecond(): Connection {
    const second = this.#second ?? this.#openSecond();
    this.#idleTimer?.cancel();
    if (!second.link.ended.aborted)
      this.#idleTimer = second.platform.clock.setTimer(MAX_IDLE_MS, () =>
        second.link.close(new SmaltiError('LINK_LOST', 'the connection for lease renewals was idle')),
      );
    return second;
  }

  #openSecond(): Connection {
    const { link, platform } = this.#main;
    const { credentials } = link;
    // The main connection fetches the tickets, and reports outages.
    const ticket = credentials.hasTicket ? () => credentials.newest : undefined;
    const second = new Connection(
      { ...platform, logger: silentLogger },
      { ...link.options, ticket, main: link },
    );
    this.#second = second;
    second.link.start();
    const unlisten = onAbort([link.subjectEnded], (reason) => second.link.close(reason as SmaltiError));
    onAbort([second.link.ended], () => {
      unlisten();
      this.#idleTimer?.cancel();
      this.#second = null;
    });
    return second;
  }
}
