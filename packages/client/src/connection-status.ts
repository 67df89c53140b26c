import type { SmaltiError } from '@smalti/core';
import type { Link } from './link.ts';
import { Listeners } from './listeners.ts';
import type { ClientPlatform } from './platform.ts';

/**
 * The state of a client's connection. The object is replaced at each change, and never modified. So React can
 * read it with `useSyncExternalStore(smalti.onConnectionChange, () => smalti.connection)`.
 *
 * A client notices that its node has stopped responding within 2 s while it has calls in flight, within 5 s
 * while it has a subscription or a listener, and otherwise within 25 s. After 10 s in `no-leader` or
 * `reconnecting` it logs a warning, and repeats it every minute.
 */
export interface ConnectionStatus {
  /**
   * - `connected`: the client's node leads or follows a leader.
   * - `no-leader`: the client's node has no leader, is catching up or is stalled, so writes wait, and watches
   *   and mirrors may be stale.
   * - `reconnecting`: the client has no node, and keeps trying.
   * - `failed`: the client has given up, and `closed`: `close()` was called. These two are final.
   */
  readonly state: 'connected' | 'no-leader' | 'reconnecting' | 'failed' | 'closed';
  /**
   * Why the client has failed, or the last error of each address while it is reconnecting; null in the other
   * states.
   */
  readonly reason: string | null;
}

export type ConnectionListener = (status: ConnectionStatus) => void;

/**
 * A running client logs a warning when it has not been `connected` for this long. An election or a failover
 * takes less.
 */
const OUTAGE_WARNING_MS = 10_000;
/**
 * The warning is repeated at this interval, because the reason may change, and the client may never give up.
 */
const REPEAT_WARNING_MS = 60_000;

/** Derives the status from a link, and reports its changes to the listeners and the log. */
export class StatusReporter {
  current: ConnectionStatus = { state: 'reconnecting', reason: null };
  readonly #link: Link;
  readonly #platform: ClientPlatform;
  readonly #listeners: Listeners<[ConnectionStatus]>;
  /** When the current outage began, and when it is due to be logged; null if there is no outage. */
  #outage: { readonly since: number; warnAt: number } | null = null;

  constructor(link: Link, platform: ClientPlatform) {
    this.#link = link;
    this.#platform = platform;
    this.#listeners = new Listeners('onConnectionChange', platform.logger);
  }

  get hasListeners(): boolean {
    return this.#listeners.size > 0;
  }

  listen(listener: ConnectionListener): () => void {
    const remove = this.#listeners.add(listener);
    return () => void remove();
  }

  /** Must be called whenever the link may have changed, and at each tick. */
  update(): void {
    const { clock, logger } = this.#platform;
    // `connectSmalti` itself reports the errors of the first connection.
    if (this.#link.cluster === '') return;
    const status = deriveStatus(this.#link);
    const { state, reason } = status;
    if (state !== this.current.state || reason !== this.current.reason) {
      this.current = Object.freeze(status);
      if (state === 'failed') logger.warn(`the client has given up: ${reason}`, {});
      this.#listeners.notify(status);
    }
    if (state !== 'no-leader' && state !== 'reconnecting') {
      this.#outage = null;
      return;
    }
    const now = clock.now();
    this.#outage ??= { since: now, warnAt: now + OUTAGE_WARNING_MS };
    if (now < this.#outage.warnAt) return;
    this.#outage.warnAt = now + REPEAT_WARNING_MS;
    const why =
      state === 'no-leader'
        ? `${this.#link.url}: the node has no leader or is stalled`
        : this.#link.downReason;
    logger.warn(
      `the client has been cut off from the cluster for ${Math.round(now - this.#outage.since)} ms, and keeps trying; its watches and mirrors may be stale (${why})`,
      {},
    );
  }
}

function deriveStatus(link: Link): ConnectionStatus {
  if (link.ended.aborted) {
    const { code, message } = link.ended.reason as SmaltiError;
    return code === 'GROUP_CLOSED' ? { state: 'closed', reason: null } : { state: 'failed', reason: message };
  }
  if (!link.isUp) return { state: 'reconnecting', reason: link.downReason };
  return { state: link.isServed ? 'connected' : 'no-leader', reason: null };
}
