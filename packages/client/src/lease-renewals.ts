import type { Call } from '@smalti/collections/internal/backend';
import { onAbort, SmaltiError, silentLogger, type Timer } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import type { Answered, CallSpec } from './calls.ts';
import { Connection } from './connection.ts';

/** A renewal is repeated on the second connection if it has no answer after this fraction of its timeout. */
const HEDGE_TIMEOUT_SHARE = 1 / 10;
/** It waits at most this long, besides the round trip. */
const MAX_HEDGE_DELAY_MS = 250;
/** The second connection is closed when it has had no renewal for this long. */
const MAX_IDLE_MS = 30_000;

/**
 * Sends the renewals of locks and jobs. A renewal that waits on the client's main connection, behind uploads
 * or replies, is repeated on a second connection that carries nothing else.
 *
 * Copies are safe in any order, also after a release: a renewal has no sequence number in the client session,
 * and extends only a lease that its holder still has. Either connection can answer a renewal, but only the
 * main one can fail it, so a limit on connections causes no error.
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
    const { signal, timeoutMs = DEFAULT_CALL_TIMEOUT_MS } = options;
    const delayMs = Math.min(1 + timeoutMs * HEDGE_TIMEOUT_SHARE, MAX_HEDGE_DELAY_MS + link.roundTripMs);
    const { promise, resolve, reject } = Promise.withResolvers<Answered>();
    const ended = new AbortController();
    const unlisten = onAbort([signal], () => ended.abort());
    const limits = { ...options, signal: ended.signal };
    let timer: Timer | undefined;
    const hedgeLater = (): void => {
      if (ended.signal.aborted) return;
      timer = platform.clock.setTimer(delayMs, () => {
        // A second connection cannot shorten an election or an outage.
        if (!link.isServed && this.#second === null) hedgeLater();
        else this.#useSecond().call(spec, limits).then(resolve, hedgeLater);
      });
    };
    this.#main.call(spec, limits).then(resolve, reject);
    hedgeLater();
    try {
      return await promise;
    } finally {
      timer?.cancel();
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
