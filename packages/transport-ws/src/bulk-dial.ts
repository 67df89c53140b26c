import { backoffMs, type Clock, type Logger, type Random, type Timer, withJitter } from '@smalti/core';
import type { Connection } from './connection.ts';
import type { Dialler, Scheme } from './dialler.ts';
import type { WsLimits } from './options.ts';

/** The dependencies for dialling bulk connections. */
export interface BulkDialDeps {
  readonly dialler: Dialler;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly limits: WsLimits;
}

/**
 * Dials a link's bulk connection, and retries until it succeeds. A failing bulk connection must not disturb
 * consensus on the control lane, so the link stays up and bulk messages wait.
 */
export class BulkDial {
  readonly #deps: BulkDialDeps;
  readonly #address: string;
  readonly #scheme: Scheme;
  readonly #onConnected: (connection: Connection) => void;
  #failureCount = 0;
  #timer: Timer | null = null;
  #stopAttempt: (() => void) | null = null;

  /** @param scheme that of the link's control connection. There is no fallback to the other. */
  constructor(
    deps: BulkDialDeps,
    address: string,
    scheme: Scheme,
    connected: (connection: Connection) => void,
  ) {
    this.#deps = deps;
    this.#address = address;
    this.#scheme = scheme;
    this.#onConnected = connected;
    this.#dialOnce();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#stopAttempt?.();
  }

  #dialOnce(): void {
    const { dialler, clock, limits } = this.#deps;
    const stop = dialler.begin(this.#address, 'bulk', [this.#scheme], {
      connected: (connection) => {
        this.#timer?.cancel();
        this.#onConnected(connection);
      },
      failed: (code, detail) => this.#onFailed(code, detail),
    });
    this.#stopAttempt = stop;
    this.#timer = clock.setTimer(limits.handshakeMs, () => {
      stop();
      this.#onFailed('HANDSHAKE_TIMEOUT', `timed out after ${limits.handshakeMs} ms`);
    });
  }

  #onFailed(code: string, detail: string): void {
    const { clock, random, logger, limits } = this.#deps;
    const fields = { code, detail, address: this.#address };
    // Warn only once, because retries continue for the lifetime of the link.
    if (this.#failureCount === 0)
      logger.warn('the bulk connection failed; continuing on the control connection', fields);
    else logger.debug('still no bulk connection', fields);
    const longest = backoffMs(limits.redialMinMs, this.#failureCount++, limits.redialMaxMs);
    this.#timer?.cancel();
    this.#timer = clock.setTimer(withJitter(longest, random), () => this.#dialOnce());
  }
}
