import type { Clock, LogFields, Logger } from '@smalti/core';

/** The minimum interval between warnings with the same key, in milliseconds. */
const QUIET_MS = 10_000;
/** The maximum number of tracked keys. Beyond this limit the oldest key is dropped, and its warning may repeat sooner. */
const MAX_KEYS = 256;

/** Rate-limits warnings, so that an error in every message cannot flood the log. */
export class LimitedWarnings {
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #told = new Map<string, { at: number; silent: number }>();

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Warnings with the same `key` are limited together. */
  warn(key: string, text: string, fields: LogFields): void {
    const now = this.#clock.now();
    const told = this.#told.get(key);
    if (told !== undefined && now - told.at < QUIET_MS) {
      told.silent += 1;
      return;
    }
    const more =
      told !== undefined && told.silent > 0 ? ` (repeated ${told.silent} times since the last warning)` : '';
    this.#told.delete(key);
    this.#told.set(key, { at: now, silent: 0 });
    if (this.#told.size > MAX_KEYS) {
      const [oldest] = this.#told.keys();
      if (oldest !== undefined) this.#told.delete(oldest);
    }
    this.#logger.warn(text + more, fields);
  }
}
