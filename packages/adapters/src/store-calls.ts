import { type Duration, millisecondsOf } from './durations.ts';
import type { CallOptions } from './smalti.ts';

/** The option that all stores share. */
export interface TimeoutOption {
  /**
   * How long a call may wait for Smalti, in milliseconds. Once this process has been without a leader for
   * that long, calls fail at once. By default a call fails after ten seconds without progress. Calls work
   * again when the process has a leader. A write that has timed out may still be applied.
   */
  readonly timeoutMs?: Duration;
}

/** The members through which a client, or a member of the group, reports whether it can reach a leader. */
interface ConnectionStatusSource {
  readonly connection?: { readonly state: string };
  onConnectionChange?(listener: () => void): unknown;
  readonly group?: { readonly when: { onlineChanges(): AsyncIterable<boolean> } };
}

/**
 * The default timeout of Smalti's calls. It is repeated here, because the adapters import no package of
 * Smalti.
 */
const DEFAULT_CALL_TIMEOUT_MS = 10_000;
/** A call is still made during an outage, so that its error comes from Smalti and names the cause. */
const OUTAGE_TIMEOUT_MS = 1;
const MAX_READ_ATTEMPTS = 3;
/**
 * A client fails a read with these codes if it has moved to another node, and expects the caller to read
 * again.
 */
const INTERRUPTED_READ_CODES: readonly unknown[] = ['OVERTAKEN', 'LINK_LOST'];

/** Measures for how long a client or a member has been without a leader. */
class OutageTracker {
  #startedAt: number | null = null;

  constructor(smalti: ConnectionStatusSource) {
    if (smalti.onConnectionChange !== undefined) {
      const update = () => this.#setOnline(smalti.connection?.state === 'connected');
      smalti.onConnectionChange(update);
      update();
    } else {
      // The stream fails only when the member has ended, and then its calls fail at once anyway.
      this.#followOnlineChanges(smalti).catch(() => {});
    }
  }

  get durationMs(): number {
    return this.#startedAt === null ? 0 : performance.now() - this.#startedAt;
  }

  async #followOnlineChanges({ group }: ConnectionStatusSource): Promise<void> {
    for await (const isOnline of group?.when.onlineChanges() ?? []) this.#setOnline(isOnline);
  }

  #setOnline(isOnline: boolean): void {
    this.#startedAt = isOnline ? null : (this.#startedAt ?? performance.now());
  }
}

/** Stores have no `close`, so all stores of one client or member share one listener. */
const outageTrackers = new WeakMap<object, OutageTracker>();

/**
 * Bounds the waits of one store, so that a request with several calls does not wait for each of them during
 * an outage.
 */
export class StoreCalls {
  readonly #outageTracker: OutageTracker;
  readonly #timeoutMs: number | undefined;

  constructor(smalti: object, { timeoutMs }: TimeoutOption) {
    this.#outageTracker = outageTrackers.get(smalti) ?? new OutageTracker(smalti);
    outageTrackers.set(smalti, this.#outageTracker);
    this.#timeoutMs = timeoutMs === undefined ? undefined : millisecondsOf(timeoutMs);
  }

  /** The options for a call that starts now. */
  get options(): CallOptions {
    const timeoutMs = this.#timeoutMs;
    if (this.#outageTracker.durationMs >= (timeoutMs ?? DEFAULT_CALL_TIMEOUT_MS))
      return { timeoutMs: OUTAGE_TIMEOUT_MS };
    return timeoutMs === undefined ? {} : { timeoutMs };
  }

  /** Runs a read, and repeats it if a failover has interrupted it. */
  async read<T>(read: (options: CallOptions) => Promise<T>): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await read(this.options);
      } catch (error) {
        if (
          attempt === MAX_READ_ATTEMPTS ||
          !INTERRUPTED_READ_CODES.includes((error as { code?: unknown }).code)
        )
          throw error;
      }
    }
  }
}
