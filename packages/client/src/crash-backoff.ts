import { backoffMs, withJitter } from '@smalti/core';
import type { ClientPlatform } from './platform.ts';

/** One lost node is an ordinary failover. */
const MIN_LOSSES = 2;
const MIN_WITHHOLD_MS = 2_000;
/** This far exceeds a restart and an election. */
const MAX_WITHHOLD_MS = 120_000;
/** A node that still serves this long after a result has survived the query. */
const SURVIVAL_MS = 2_000;

/** Describes how a connection has ended. */
export interface Disconnection {
  /** True if the socket closed without a reason from the node, or the node fell silent. */
  readonly isAbrupt: boolean;
  /** The time of the last frame from a node that could serve. */
  readonly confirmedAt: number;
}

/**
 * Decides when a query may be sent again. A client cannot tell whether its query has ended a node's process. Resending it at once would
 * end each node as soon as it has restarted.
 */
export class CrashBackoff {
  readonly #platform: Pick<ClientPlatform, 'clock' | 'random'>;
  #lossCount = 0;
  #withheldUntil = Number.NEGATIVE_INFINITY;
  /** The time of the first result on the current connection. */
  #answeredAt: number | null = null;

  constructor(platform: Pick<ClientPlatform, 'clock' | 'random'>) {
    this.#platform = platform;
  }

  get isWithheld(): boolean {
    return this.#platform.clock.now() < this.#withheldUntil;
  }

  recordResult(): void {
    this.#answeredAt ??= this.#platform.clock.now();
  }

  /** Must be called when a connection has ended on which the query was sent. */
  disconnected({ isAbrupt, confirmedAt }: Disconnection): void {
    const { clock, random } = this.#platform;
    if (this.#answeredAt !== null && confirmedAt - this.#answeredAt >= SURVIVAL_MS) this.#lossCount = 0;
    this.#answeredAt = null;
    if (!isAbrupt || ++this.#lossCount < MIN_LOSSES) return;
    const pauseMs = backoffMs(MIN_WITHHOLD_MS, this.#lossCount - MIN_LOSSES, MAX_WITHHOLD_MS);
    // The jitter separates the harmless queries of a connection from a fatal one.
    this.#withheldUntil = clock.now() + withJitter(pauseMs, random);
  }
}
