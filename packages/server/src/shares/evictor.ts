import type { Clock, Logger } from '@smalti/core';
import { largestOf } from './shares.ts';

/** A connection that holds memory for its client. */
export interface MemoryHolder {
  /** The address of the client. */
  readonly client: string;
  /** The ticket's subject if the client has a limited ticket, and null otherwise. */
  readonly subject: string | null;
  /** The approximate number of bytes held. */
  readonly held: number;
  /** Closes the connection, and releases its memory at once. */
  destroy(): void;
}

/** The minimum interval between warnings about closed connections, in milliseconds. */
const WARNING_INTERVAL_MS = 60_000;
/** Ticket holders are closed first, unless the other clients hold more than this fraction of the memory. */
const MAX_UNLIMITED_FRACTION = 3 / 4;

/**
 * Closes connections that hold too much memory, and logs that. A connection gets no error reply, which would
 * wrongly suggest that its commands in flight were not applied.
 */
export class Evictor {
  readonly #warning: string;
  readonly #logger: Logger;
  readonly #clock: Pick<Clock, 'now'>;
  #closedCount = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(warning: string, logger: Logger, clock: Pick<Clock, 'now'>) {
    this.#warning = warning;
    this.#logger = logger;
    this.#clock = clock;
  }

  /**
   * Closes the largest connection of the subject that holds the most, or the largest other connection if
   * ticket holders hold little. Returns false if no connection holds any memory.
   */
  closeLargest(holders: Iterable<MemoryHolder>, limit: number): boolean {
    const candidates = [...holders].filter(({ held }) => held > 0);
    const bySubject = Map.groupBy(candidates, ({ subject }) => subject);
    const others = bySubject.get(null) ?? [];
    bySubject.delete(null);
    const isOthersTurn = totalHeld(others) > totalHeld(candidates) * MAX_UNLIMITED_FRACTION;
    const group = isOthersTurn ? others : largestOf(bySubject.values(), totalHeld);
    const largest = largestOf(group ?? [], ({ held }) => held);
    if (largest === undefined) return false;
    const { client, held } = largest;
    largest.destroy();
    this.#closedCount++;
    if (this.#clock.now() - this.#warnedAt < WARNING_INTERVAL_MS) return true;
    this.#warnedAt = this.#clock.now();
    this.#logger.warn(this.#warning, { limit, client, held, ended: this.#closedCount });
    return true;
  }
}

export function totalHeld(holders: readonly MemoryHolder[]): number {
  return holders.reduce((sum, { held }) => sum + held, 0);
}
