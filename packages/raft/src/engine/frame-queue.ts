/**
 * Frames one after the other, in slabs of memory that are written again once their frames have gone: nothing of it is ever
 * garbage. So no view of a slab may leave, and what is read is a copy.
 */
export class FrameQueue {
  readonly #slabBytes: number;
  readonly #slabs: Uint8Array[] = [];
  #spare: Uint8Array[] = [];
  /** Where each frame begins, and then where the next one would: among all bytes that there ever were. */
  readonly #places = [0];
  /** Where the first slab begins among those. */
  #slabsFrom = 0;

  constructor(slabBytes: number) {
    this.#slabBytes = slabBytes;
  }

  /** How many frames there are. */
  get length(): number {
    return this.#places.length - 1;
  }

  /** Bytes of memory that it holds. */
  get room(): number {
    return (this.#slabs.length + this.#spare.length) * this.#slabBytes;
  }

  bytesAt(position: number): number {
    return this.#placeOf(position + 1) - this.#placeOf(position);
  }

  push(frame: Uint8Array): void {
    const from = this.#placeOf(this.length);
    for (let done = 0; done < frame.length; ) {
      const at = (from + done) % this.#slabBytes;
      if (at === 0) this.#slabs.push(this.#spare.pop() ?? new Uint8Array(this.#slabBytes));
      const bytes = Math.min(frame.length - done, this.#slabBytes - at);
      this.#slabAt(from + done).set(bytes === frame.length ? frame : frame.subarray(done, done + bytes), at);
      done += bytes;
    }
    this.#places.push(from + frame.length);
  }

  /** The frames from one position to another, which is not among them, in memory of their own. */
  copy(from: number, to: number): Uint8Array {
    const start = this.#placeOf(from);
    const frames = new Uint8Array(this.#placeOf(to) - start);
    for (let done = 0; done < frames.length; ) {
      const at = (start + done) % this.#slabBytes;
      const bytes = Math.min(frames.length - done, this.#slabBytes - at);
      frames.set(this.#slabAt(start + done).subarray(at, at + bytes), done);
      done += bytes;
    }
    return frames;
  }

  /** So many of the first frames go. Their slabs are kept for those to come. */
  drop(count: number): void {
    this.#places.splice(0, count);
    const emptied = Math.floor((this.#placeOf(0) - this.#slabsFrom) / this.#slabBytes);
    for (const slab of this.#slabs.splice(0, emptied)) this.#spare.push(slab);
    this.#slabsFrom += emptied * this.#slabBytes;
  }

  /** Lets go of the slabs that have no frames. */
  shrink(): void {
    this.#spare = [];
  }

  #placeOf(position: number): number {
    return this.#places[position] as number;
  }

  #slabAt(place: number): Uint8Array {
    return this.#slabs[Math.floor((place - this.#slabsFrom) / this.#slabBytes)] as Uint8Array;
  }
}
