import type { Clock, LogFields, Logger } from '@smalti/core';

/** The minimum interval between warnings with the same key, in milliseconds. */
const MIN_WARNING_INTERVAL_MS = 10_000;
/**
 * The maximum number of tracked keys. Beyond this limit the oldest key is dropped, and its warning may repeat
 * sooner.
 */
const MAX_KEYS = 256;

/** Rate-limits warnings, so that an error in every message cannot flood the log. */
export class LimitedWarnings {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #lastLogged = new Map<string, { at: number; silent: number }>();

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /**
   * Returns a logger that limits each text of its warnings for each `peer` field, and passes all lines to
   * `logger`.
   */
  limit(owner: string, logger: Logger, peer?: unknown): Logger {
    return {
      debug: (text, fields) => logger.debug(text, fields),
      info: (text, fields) => logger.info(text, fields),
      warn: (text, fields) =>
        this.warn(`${owner} logs ${text} ${String(fields?.peer ?? peer)}`, text, fields, logger),
      error: (text, fields) => logger.error(text, fields),
      with: (fields) => this.limit(owner, logger.with(fields), fields.peer ?? peer),
    };
  }

  /** Warnings with the same `key` are limited together. */
  warn(key: string, text: string, fields: LogFields | undefined, logger = this.#logger): void {
    const now = this.#clock.now();
    const last = this.#lastLogged.get(key);
    if (last !== undefined && now - last.at < MIN_WARNING_INTERVAL_MS) {
      last.silent += 1;
      return;
    }
    const more =
      last !== undefined && last.silent > 0 ? ` (repeated ${last.silent} times since the last warning)` : '';
    this.#lastLogged.delete(key);
    this.#lastLogged.set(key, { at: now, silent: 0 });
    if (this.#lastLogged.size > MAX_KEYS) {
      const [oldest] = this.#lastLogged.keys();
      if (oldest !== undefined) this.#lastLogged.delete(oldest);
    }
    logger.warn(text + more, fields);
  }
}
