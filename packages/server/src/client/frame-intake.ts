import type { Clock, Timer } from '@smalti/core';
import type { ReplyAccount } from '../shares/reply-budget.ts';

/** A frame needs room in the budget once more than this has arrived. Each such part counts as progress. */
export const FREE_FRAME_BYTES = 64 * 1024;
/** A paused client gets a frame at this interval, because its ping is stuck behind its own frame. */
export const PAUSED_FRAME_EVERY_MS = 250;

export interface FrameIntakeDeps {
  /** The connection's account in the budget for incoming frames. */
  readonly account: ReplyAccount;
  readonly clock: Pick<Clock, 'setTimer'>;
  /** The size of a frame is unknown until its end, so each large one takes this much room. */
  readonly maxFrameBytes: number;
  /** Must call `socket.pause` or `socket.resume`, after a change of {@link FrameIntake.isPaused}. */
  pauseChanged(): void;
  sendFrame(): void;
}

/** The calls of a connection that have arrived, and not settled. */
export interface ArrivedCalls {
  readonly waitingBytes: number;
  readonly startedBytes: number;
  /** True if the client has replies to read. Otherwise its calls wait only for the node. */
  readonly hasUnsentReplies: boolean;
}

/**
 * Lets the large frames of all clients take turns. `ws` buffers a whole frame, so many clients that write at
 * once would otherwise fill the memory, be disconnected, and send the same frames again.
 */
export class FrameIntake {
  readonly #deps: FrameIntakeDeps;
  /** The part of the next frame that has arrived. */
  #partialBytes = 0;
  #progressAt = 0;
  #waitingBytes = 0;
  /** The bytes of the calls that wait for the client to read. Only these can make a connection stall. */
  #blockedBytes = 0;
  /** The bytes of the calls that wait for the node. */
  #reservedBytes = 0;
  #hasRoom = false;
  /** Null unless the socket is paused. */
  #pauseTimer: Timer | null = null;

  constructor(deps: FrameIntakeDeps) {
    this.#deps = deps;
  }

  get isPaused(): boolean {
    return this.#pauseTimer !== null;
  }

  /** The part of the next frame that the budget does not cover. */
  get unbudgetedBytes(): number {
    return this.#hasRoom ? 0 : this.#partialBytes;
  }

  /** @param bytes is negative for bytes that have turned out to belong to a ping or a pong. */
  received(bytes: number): void {
    this.#partialBytes = Math.max(0, this.#partialBytes + bytes);
    if (this.#partialBytes - this.#progressAt <= FREE_FRAME_BYTES) return;
    this.#progressAt = this.#partialBytes;
    if (this.#hasRoom) this.#deps.account.recordProgress();
    else if (this.#deps.account.hasRoom(this.#onRoom)) this.#takeRoom();
    else if (!this.isPaused) {
      this.#keepClientWaiting();
      this.#deps.pauseChanged();
    }
  }

  /** Must be called when a frame is complete, and when the socket has closed. */
  endFrame(): void {
    this.#partialBytes = 0;
    this.#progressAt = 0;
    this.#hasRoom = false;
    this.#resume();
  }

  /** Records the size of the calls that have arrived. They keep their room until they have settled. */
  update({ waitingBytes, startedBytes, hasUnsentReplies }: ArrivedCalls): void {
    if (waitingBytes < this.#waitingBytes) this.#deps.account.recordProgress();
    this.#waitingBytes = waitingBytes;
    this.#blockedBytes = hasUnsentReplies ? waitingBytes : 0;
    this.#reservedBytes =
      waitingBytes - this.#blockedBytes + (startedBytes > FREE_FRAME_BYTES ? startedBytes : 0);
    this.#charge();
  }

  #charge(): void {
    const { account, maxFrameBytes } = this.#deps;
    account.update(this.#blockedBytes + (this.#hasRoom ? maxFrameBytes : 0), this.#reservedBytes);
  }

  readonly #onRoom = (): void => {
    if (this.isPaused) this.#takeRoom();
  };

  #takeRoom(): void {
    this.#hasRoom = true;
    this.#deps.account.recordProgress();
    this.#charge();
    this.#resume();
  }

  #keepClientWaiting(): void {
    this.#pauseTimer = this.#deps.clock.setTimer(PAUSED_FRAME_EVERY_MS, () => {
      this.#keepClientWaiting();
      this.#deps.sendFrame();
    });
  }

  #resume(): void {
    if (this.#pauseTimer === null) return;
    this.#pauseTimer.cancel();
    this.#pauseTimer = null;
    this.#deps.pauseChanged();
  }
}
