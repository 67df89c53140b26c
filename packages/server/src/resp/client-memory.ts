import type { Logger } from '@smalti/core';
import { performance } from '@smalti/platform-node/internal';

/** A connection that holds memory for its client. */
export interface MemoryHolder {
  /** The address of the client. */
  readonly client: string;
  /** The approximate number of bytes held. */
  readonly held: number;
  destroy(): void;
}

/** The minimum interval between warnings about closed connections, in milliseconds. */
const WARNING_INTERVAL_MS = 60_000;

/**
 * Limits the total memory of all connections: incomplete and unanswered requests, transactions, and unread
 * replies. Each connection has its own limits, but thousands of them could still fill the heap. Over the
 * limit, the largest connection is closed, as in Redis. It gets no error reply, which would wrongly suggest
 * that its commands in flight were not applied.
 */
export class ClientMemory {
  readonly #limit: number;
  readonly #holders: Iterable<MemoryHolder>;
  readonly #logger: Logger;
  readonly #now: () => number;
  #totalBytes = 0;
  #closedCount = 0;
  #warnedAt = Number.NEGATIVE_INFINITY;

  /** @param limit in bytes. */
  constructor(
    limit: number,
    holders: Iterable<MemoryHolder>,
    logger: Logger,
    now = (): number => performance.now(),
  ) {
    this.#limit = limit;
    this.#holders = holders;
    this.#logger = logger;
    this.#now = now;
  }

  /** Records that a connection's memory has changed by `by` bytes, and enforces the limit. */
  changed(by: number): void {
    this.#totalBytes += by;
    if (by > 0) while (this.#totalBytes > this.#limit && this.#endLargest());
  }

  /** Closes the largest connection. Returns false if none holds any memory. */
  #endLargest(): boolean {
    let largest: MemoryHolder | null = null;
    for (const each of this.#holders) if (each.held > (largest?.held ?? 0)) largest = each;
    if (largest === null) return false;
    const { client, held } = largest;
    largest.destroy();
    this.#closedCount++;
    this.#warn(client, held);
    return true;
  }

  #warn(client: string, held: number): void {
    if (this.#now() - this.#warnedAt < WARNING_INTERVAL_MS) return;
    this.#warnedAt = this.#now();
    this.#logger.warn(
      'closing client connections: their pending requests, transactions and unread replies together exceed maxClientBytes',
      { limit: this.#limit, client, held, ended: this.#closedCount },
    );
  }
}
