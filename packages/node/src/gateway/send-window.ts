import type { Clock } from '@smalti/core';
import type { GroupHandle } from '@smalti/raft';
import type { Admitted, Gateway, Refusal } from './gateway.ts';

/**
 * Bounds the total size of the commands that were sent and have not settled. So at most this many bytes of a
 * sender enter the log ahead of a lease renewal.
 */
const MAX_IN_FLIGHT_BYTES = 4 * 1024 * 1024;
/**
 * The number of commands in flight is bounded by a window, which grows while commands commit within this time
 * and shrinks while they do not. A lease renewal therefore waits about this long behind a burst, however slow
 * the nodes are.
 */
const TARGET_LATENCY_MS = 1_000;
const MIN_WINDOW = 256;

/** A command that is first in its sender's queue. */
export interface OfferedCommand<Command> {
  readonly command: Command;
  readonly bytes: number;
  /** The time that the command has left. Default: the group's default timeout. */
  readonly timeoutMs?: number;
  /** False once the command has waited long enough for a newer machine version. */
  readonly mayAwaitVersion: boolean;
  /** False once the command has no time left to wait for the memory that a checkpoint keeps. Default true. */
  readonly mayAwaitCheckpoint?: boolean;
  /** See {@link Gateway.admit}. */
  readonly isLimited?: boolean;
}

/**
 * Decides whether the next command of one handle is sent, waits or is refused. Members and the connections of
 * clients share these rules.
 */
export class SendWindow<Command> {
  readonly #gateway: Gateway<Command>;
  readonly #handle: Pick<GroupHandle<Command, unknown, unknown>, 'hasRoom'>;
  readonly #clock: Pick<Clock, 'now'>;
  #inFlightBytes = 0;
  #inFlightCount = 0;
  #size = MIN_WINDOW;

  constructor(
    gateway: Gateway<Command>,
    handle: Pick<GroupHandle<Command, unknown, unknown>, 'hasRoom'>,
    clock: Pick<Clock, 'now'>,
  ) {
    this.#gateway = gateway;
    this.#handle = handle;
    this.#clock = clock;
  }

  /** The number of admitted commands that have not settled. */
  get inFlight(): number {
    return this.#inFlightCount;
  }

  /**
   * Returns null if the command has to wait. The caller must send an admitted command, and then call
   * {@link settled}.
   */
  admit({
    command,
    bytes,
    timeoutMs,
    mayAwaitVersion,
    mayAwaitCheckpoint = true,
    isLimited,
  }: OfferedCommand<Command>): Admitted<Command> | Refusal | null {
    if (this.#inFlightCount >= this.#size) return null;
    if (this.#inFlightCount > 0 && this.#inFlightBytes + bytes > MAX_IN_FLIGHT_BYTES) return null;
    if (this.#handle.hasRoom?.(bytes, timeoutMs) === false) return null;
    if (mayAwaitCheckpoint && this.#gateway.awaitsCheckpoint(command, isLimited)) return null;
    const verdict = this.#gateway.adaptAndAdmit(command, isLimited);
    if (verdict.refused === 'version' && mayAwaitVersion) return null;
    // The writes in flight may need less memory than is reserved for them.
    if (verdict.refused === 'memory' && this.#inFlightCount > 0) return null;
    if (verdict.refused !== null) return verdict;
    this.#inFlightBytes += bytes;
    this.#inFlightCount++;
    return verdict;
  }

  /** @param hasWaiting is true if further calls wait in the sender's queue. */
  settled(admitted: Admitted<Command>, bytes: number, sentAt: number, hasWaiting: boolean): void {
    this.#inFlightBytes -= bytes;
    this.#inFlightCount--;
    this.#gateway.release(admitted);
    if (!hasWaiting) {
      if (this.#inFlightCount === 0) this.#size = MIN_WINDOW;
    } else if (this.#clock.now() - sentAt > TARGET_LATENCY_MS) {
      this.#size = Math.max(MIN_WINDOW, this.#size - 1);
    } else {
      // If another limit keeps the window from filling up, the window must not keep growing.
      this.#size = Math.min(this.#size + 1, Math.max(this.#size, 2 * this.#inFlightCount + 2));
    }
  }
}
