/**
 * A queue of frames in slabs of memory that are reused, so that it produces no garbage. Views of a slab must
 * therefore never escape, and reads return copies.
 */
export class FrameQueue {
  readonly #slabBytes: number;
  readonly #slabs: Uint8Array[] = [];
  #spareSlabs: Uint8Array[] = [];
  /** The offset of each frame, followed by the end offset. Offsets count all bytes ever pushed. */
  readonly #offsets = [0];
  /** The offset of the first slab. */
  #firstSlabOffset = 0;

  constructor(slabBytes: number) {
    this.#slabBytes = slabBytes;
  }

  /** The number of frames. */
  get length(): number {
    return this.#offsets.length - 1;
  }

  /** The allocated memory, in bytes. */
  get capacityBytes(): number {
    return (this.#slabs.length + this.#spareSlabs.length) * this.#slabBytes;
  }

  bytesAt(position: number): number {
    return this.#offsetAt(position + 1) - this.#offsetAt(position);
  }

  push(frame: Uint8Array): void {
    const from = this.#offsetAt(this.length);
    for (let done = 0; done < frame.length;) {
      const at = (from + done) % this.#slabBytes;
      if (at === 0) this.#slabs.push(this.#spareSlabs.pop() ?? new Uint8Array(this.#slabBytes));
      const bytes = Math.min(frame.length - done, this.#slabBytes - at);
      this.#slabAt(from + done).set(bytes === frame.length ? frame : frame.subarray(done, done + bytes), at);
      done += bytes;
    }
    this.#offsets.push(from + frame.length);
  }

  /** Copies the frames from position `from` up to but excluding `to` into a new buffer. */
  copy(from: number, to: number): Uint8Array {
    const start = this.#offsetAt(from);
    const frames = new Uint8Array(this.#offsetAt(to) - start);
    for (let done = 0; done < frames.length;) {
      const at = (start + done) % this.#slabBytes;
      const bytes = Math.min(frames.length - done, this.#slabBytes - at);
      frames.set(this.#slabAt(start + done).subarray(at, at + bytes), done);
      done += bytes;
    }
    return frames;
  }

  /** Removes the first `count` frames. Their slabs are kept for reuse. */
  drop(count: number): void {
    this.#offsets.splice(0, count);
    const emptied = Math.floor((this.#offsetAt(0) - this.#firstSlabOffset) / this.#slabBytes);
    for (const slab of this.#slabs.splice(0, emptied)) this.#spareSlabs.push(slab);
    this.#firstSlabOffset += emptied * this.#slabBytes;
  }

  /** Frees the unused slabs. */
  shrink(): void {
    this.#spareSlabs = [];
  }

  #offsetAt(position: number): number {
    return this.#offsets[position] as number;
  }

  #slabAt(place: number): Uint8Array {
    return this.#slabs[Math.floor((place - this.#firstSlabOffset) / this.#slabBytes)] as Uint8Array;
  }
}
