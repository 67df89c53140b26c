import { Socket } from 'node:net';
import type { Scheduler } from '@smalti/core';
import type { WebSocket } from 'ws';
import { type Batch, FrameBatch } from './frame-batch.ts';
import { encodeSingleHead } from './messages.ts';

/**
 * Frames of at least this many bytes get their own message and are not copied, because batching them costs
 * more than it saves.
 */
const MIN_UNBATCHED_FRAME_BYTES = 16 * 1024;
/** The maximum size of a batch in bytes, unless `maxMessageBytes` is lower. */
const MAX_BATCH_BYTES = 256 * 1024;

/**
 * A message ready to send: either one buffer, or a header and an uncopied body. `bytes` counts towards the
 * lane's queue limit.
 */
type ReadyMessage =
  | Batch
  | {
      readonly head: Uint8Array;
      readonly body: Uint8Array;
      readonly bytes: number;
      readonly release: (() => void) | null;
    };

/**
 * The sending side of one lane. It batches the frames of one event loop turn and counts the unsent bytes.
 * While earlier writes to the socket are incomplete, it writes nothing more, and collects new frames in a few
 * large buffers.
 */
export class LaneWriter {
  readonly #scheduler: Scheduler;
  readonly #maxQueuedBytes: number;
  readonly #isDialler: boolean;
  readonly #onDrained: () => void;
  #socket: { readonly ws: WebSocket; readonly socket: Socket } | null = null;
  #readyMessages: ReadyMessage[] = [];
  readonly #batch: FrameBatch;
  #queuedBytes = 0;
  /** The number of messages whose socket write has not completed. */
  #writesInFlight = 0;
  #isFull = false;
  #isScheduled = false;
  #isClosed = false;

  /**
   * @param bound the lane's queue limit in bytes. A full lane counts as drained once its queue has shrunk to
   * half the limit.
   * @param maxMessageBytes the peer's message size limit, which also applies to a batch.
   * @param dialled true if this side dialled the connection.
   */
  constructor(
    scheduler: Scheduler,
    bound: number,
    maxMessageBytes: number,
    dialled: boolean,
    drained: () => void,
  ) {
    this.#scheduler = scheduler;
    this.#isDialler = dialled;
    this.#maxQueuedBytes = bound;
    this.#batch = new FrameBatch(Math.min(MAX_BATCH_BYTES, maxMessageBytes));
    this.#onDrained = drained;
  }

  /** The bytes that have been accepted but have not left this process. */
  get queued(): number {
    return this.#queuedBytes;
  }

  get attached(): boolean {
    return this.#socket !== null;
  }

  /** Sets the connection to write to, and sends any frames that were pushed earlier. */
  attach(ws: WebSocket, socket: Socket): void {
    this.#socket = { ws, socket };
    if (this.#queuedBytes > 0) this.#schedule();
  }

  /**
   * @param topic if given, this frame supersedes any waiting frame with the same topic.
   * @param release is given for a pooled body. It is called once the body is no longer needed, but not after
   * a failure.
   */
  push(head: Uint8Array, body: Uint8Array, topic?: string, release: (() => void) | null = null): void {
    if (this.#isClosed) return;
    const bytes = head.length + body.length;
    // A batch keeps its frames by reference, and another kind of stream may still use the bytes after its
    // write has completed.
    if (
      release !== null &&
      (bytes < MIN_UNBATCHED_FRAME_BYTES || !(this.#socket?.socket instanceof Socket))
    ) {
      this.push(head, body.slice(), topic);
      release();
      return;
    }
    this.#queuedBytes += bytes;
    if (this.#queuedBytes * 2 > this.#maxQueuedBytes) this.#isFull = true;
    if (bytes >= MIN_UNBATCHED_FRAME_BYTES) {
      this.#endBatch();
      this.#readyMessages.push({
        head: encodeSingleHead(head, body.length, this.#isDialler),
        body,
        bytes,
        release,
      });
    } else {
      if (!this.#batch.hasCapacity(bytes)) this.#endBatch();
      if (!this.#batch.hasCapacity(bytes)) this.#queueBatch(this.#batch.take());
      this.#queuedBytes -= this.#batch.add(head, body, topic);
    }
    this.#schedule();
  }

  /** Queues a link-level message after all pushed frames. It does not count towards the lane's limit. */
  sendControl(message: Uint8Array): void {
    if (this.#isClosed) return;
    this.#endBatch();
    this.#readyMessages.push({ message, bytes: 0 });
    if (this.#socket) this.#schedule();
  }

  /** Writes everything that is waiting, immediately. */
  flush(): void {
    if (!this.#socket || this.#isClosed) return;
    const { ws, socket } = this.#socket;
    this.#queueBatch(this.#batch.take());
    const ready = this.#readyMessages;
    if (ready.length === 0 || ws.readyState !== ws.OPEN) return;
    this.#readyMessages = [];
    this.#writesInFlight += ready.length;
    socket.cork();
    for (const one of ready) {
      const left = (): void => this.#onWritten(one.bytes);
      if ('message' in one) {
        ws.send(one.message, { binary: true }, left);
      } else {
        // Write directly, because `ws` accepts a message only as one buffer. Order is kept: without
        // compression, `ws` queues nothing.
        socket.write(one.head);
        socket.write(one.body, (error) => {
          if (!error && !socket.destroyed) one.release?.();
          left();
        });
      }
    }
    socket.uncork();
  }

  /** Discards everything that is waiting, and ignores later frames. */
  stop(): void {
    this.#isClosed = true;
    this.#readyMessages = [];
    this.#batch.take();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#scheduler.endOfTurn(() => {
      this.#isScheduled = false;
      if (this.#socket && this.#writesInFlight === 0) this.flush();
      else this.#batch.copyFrames();
    });
  }

  /**
   * Ends the current message. While writes are in flight, frames that a newer frame with the same topic may
   * still supersede are held back.
   */
  #endBatch(): void {
    this.#queueBatch(this.#writesInFlight === 0 ? this.#batch.take() : this.#batch.takeSettled());
  }

  #queueBatch(batch: Batch | null): void {
    if (batch !== null) this.#readyMessages.push(batch);
  }

  #onWritten(bytes: number): void {
    this.#queuedBytes -= bytes;
    this.#writesInFlight -= 1;
    if (this.#isClosed) return;
    if (this.#writesInFlight === 0 && (this.#readyMessages.length > 0 || !this.#batch.isEmpty))
      this.#schedule();
    const low = this.#isFull && this.#queuedBytes * 2 <= this.#maxQueuedBytes;
    if (!low && this.#queuedBytes > 0) return;
    this.#isFull = false;
    this.#onDrained();
  }
}
