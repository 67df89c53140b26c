import type { Socket } from 'node:net';
import { sleep } from '@smalti/platform-node/internal';

/**
 * The bytes that are sent one at a time. The first makes a closed client reset the connection, so that a
 * later write fails. Behind a TCP proxy, that takes two more. The reply to a pop has no data in these bytes,
 * so a client that fails the probe has got no element.
 */
const PROBE_BYTES = 4;
/** The pause between those bytes, in milliseconds. The pauses together must cover a round trip. */
const PROBE_PAUSE_MS = 30;

/**
 * Finds out whether a client that has ended its input still reads. TCP shows that only by resetting the
 * connection when data arrives.
 */
export class ReaderProbe {
  /** True while the probe sends. Nothing else may be written to the socket then. */
  isRunning = false;
  readonly #socket: Socket;
  #hasPassed = false;
  #undoCallbacks: (() => void)[] = [];

  constructor(socket: Socket) {
    this.#socket = socket;
    socket.once('close', () => {
      for (const undo of this.#undoCallbacks.splice(0).reverse()) undo();
    });
  }

  /** True if the next reply must be sent with {@link run}. */
  get isNeeded(): boolean {
    return this.#undoCallbacks.length > 0;
  }

  /**
   * Calls `undo` if the connection closes before the client has passed the probe. The function that was added
   * last is called first.
   */
  unlessReading(undo: () => void): void {
    if (!this.#hasPassed) this.#undoCallbacks.push(undo);
  }

  /** Sends the first bytes of `text`, and passes the rest to `proceed` if the client still reads. */
  async run(text: string, proceed: (rest: string) => void): Promise<void> {
    this.isRunning = true;
    for (const [at, byte] of [...text.slice(0, PROBE_BYTES)].entries()) {
      if (at > 0) await sleep(PROBE_PAUSE_MS);
      const error = await new Promise((resolve) => this.#socket.write(byte, 'latin1', resolve));
      if (error != null || this.#socket.destroyed) return;
    }
    [this.isRunning, this.#hasPassed, this.#undoCallbacks] = [false, true, []];
    proceed(text.slice(PROBE_BYTES));
  }
}
