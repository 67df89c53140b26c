import { ownBytes } from '@smalti/core';
import { encodeBatch, encodeSingle, type Frame, MessageKind, maxBatchBytes, writeFrame } from './messages.ts';

/** The initial size of the buffer for waiting frames. It doubles as it fills. */
const INITIAL_BUFFER_BYTES = 4 * 1024;

/** A complete message, and the total size of the frames in it. */
export interface Batch {
  readonly message: Uint8Array;
  readonly bytes: number;
}

function isFrame(frame: Frame | null): frame is Frame {
  return frame !== null;
}

/**
 * Collects small frames into one message. Within an event loop turn, frames are held by reference. Frames
 * that wait longer are copied into one buffer, because even a tiny frame would keep its whole slab of the
 * Node.js buffer pool alive.
 *
 * A frame with a topic replaces any waiting frame with the same topic, and is sent after the frames that have
 * been copied.
 */
export class FrameBatch {
  readonly #maxBytes: number;
  /** The frames in arrival order, with null in place of a replaced frame. */
  #frames: (Frame | null)[] = [];
  #count = 0;
  #bytes = 0;
  /** The position in `#frames` of each topic's frame. */
  readonly #indexByTopic = new Map<string, number>();
  /** The buffer of the message being built, and the number of bytes written to it. */
  #buffer: Buffer | null = null;
  #bufferOffset = 0;
  /** The total size of the frames copied into `#buffer`. */
  #copiedBytes = 0;

  /** @param maxBytes the maximum size in bytes of a message that holds more than one frame. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get isEmpty(): boolean {
    return this.#count === 0 && this.#buffer === null;
  }

  /** Returns true if a frame of `bytes` bytes fits into this batch. */
  hasCapacity(bytes: number): boolean {
    return (
      this.isEmpty ||
      this.#bufferOffset + maxBatchBytes(this.#count + 1, this.#bytes + bytes) <= this.#maxBytes
    );
  }

  /** Adds a frame. Returns the size of the frame that it replaces, or 0. */
  add(head: Uint8Array, body: Uint8Array, topic?: string): number {
    let replaced = 0;
    if (topic !== undefined) {
      const at = this.#indexByTopic.get(topic);
      if (at !== undefined) replaced = this.#remove(at);
      this.#indexByTopic.set(topic, this.#frames.length);
    }
    this.#frames.push({ head, body });
    this.#count += 1;
    this.#bytes += head.length + body.length;
    return replaced;
  }

  /** Copies the frames that must wait, so that they no longer keep larger buffers alive. */
  copyFrames(): void {
    const topics = new Map([...this.#indexByTopic].map(([topic, at]) => [at, topic]));
    const frames = this.#frames;
    this.#forgetFrames();
    frames.forEach((frame, at) => {
      if (frame === null) return;
      const topic = topics.get(at);
      if (topic === undefined) this.#copyToBuffer(frame);
      // A frame with a topic may still be replaced, so it is not copied into the message buffer yet.
      else this.add(frame.head, ownBytes(frame.body), topic);
    });
  }

  /** Returns a message of the frames without a topic. Frames that may still be replaced stay in the batch. */
  takeSettled(): Batch | null {
    this.copyFrames();
    return this.#takeBuffer();
  }

  /** Returns a message of all frames, and empties the batch. */
  take(): Batch | null {
    if (this.#count === 0) return this.#takeBuffer();
    const frames = this.#frames.every(isFrame) ? this.#frames : this.#frames.filter(isFrame);
    const bytes = this.#bytes;
    this.#forgetFrames();
    if (this.#buffer !== null) {
      for (const frame of frames) this.#copyToBuffer(frame);
      return this.#takeBuffer();
    }
    const first = frames[0] as Frame;
    return { message: frames.length === 1 ? encodeSingle(first) : encodeBatch(frames, bytes), bytes };
  }

  #remove(at: number): number {
    const { head, body } = this.#frames[at] as Frame;
    const bytes = head.length + body.length;
    this.#frames[at] = null;
    this.#count -= 1;
    this.#bytes -= bytes;
    return bytes;
  }

  #forgetFrames(): void {
    this.#frames = [];
    if (this.#indexByTopic.size > 0) this.#indexByTopic.clear();
    this.#count = 0;
    this.#bytes = 0;
  }

  #copyToBuffer(frame: Frame): void {
    const bytes = frame.head.length + frame.body.length;
    const need = this.#bufferOffset + maxBatchBytes(1, bytes);
    let memory = this.#buffer;
    if (memory === null || memory.length < need) {
      // Allocate outside Node's buffer pool: the frames are copied precisely so that they keep no slab of the
      // pool alive.
      const twice = Math.min(this.#maxBytes, 2 * (memory?.length ?? 0));
      const grown = Buffer.allocUnsafeSlow(Math.max(need, INITIAL_BUFFER_BYTES, twice));
      if (memory === null) this.#bufferOffset = grown.writeUInt8(MessageKind.batch, 0);
      else grown.set(memory.subarray(0, this.#bufferOffset));
      memory = this.#buffer = grown;
    }
    this.#bufferOffset = writeFrame(memory, this.#bufferOffset, frame);
    this.#copiedBytes += bytes;
  }

  #takeBuffer(): Batch | null {
    if (this.#buffer === null) return null;
    const batch = { message: this.#buffer.subarray(0, this.#bufferOffset), bytes: this.#copiedBytes };
    this.#buffer = null;
    this.#bufferOffset = this.#copiedBytes = 0;
    return batch;
  }
}
