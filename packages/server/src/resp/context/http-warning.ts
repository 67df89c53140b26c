import type { Logger } from '@smalti/core';
import { performance } from '@smalti/platform-node/internal';

/** The minimum interval between warnings, so that an attacker cannot flood the log. */
const WARNING_INTERVAL_MS = 60_000;

/** Logs a warning about HTTP requests on the Redis port, at most once a minute. */
export class HttpWarning {
  readonly #logger: Logger;
  #quietUntil = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** @param client is the address that sent the request. */
  report(client: string): void {
    const now = performance.now();
    if (now < this.#quietUntil) return;
    this.#quietUntil = now + WARNING_INTERVAL_MS;
    this.#logger.warn(
      'closed a connection that sent an HTTP request to the Redis port: a web page may be trying to send commands to this node',
      { client },
    );
  }
}
