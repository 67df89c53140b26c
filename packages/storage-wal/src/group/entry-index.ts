import { type Index, invariant } from '@smalti/core';

/** The location of an entry's frame. */
export interface FrameLocation {
  /** The segment number, or 0 while it is unknown, which happens only during recovery. */
  readonly segment: number;
  /** The frame's payload offset within the segment (see sector.ts). */
  readonly place: number;
  readonly length: number;
}

/** Maps a group's log indices to frame locations. Uses 12 bytes per entry, in typed arrays. */
export class EntryIndex {
  /** The index of the first entry. */
  first: Index;
  count = 0;
  #segmentNumbers = new Uint32Array(64);
  #payloadOffsets = new Uint32Array(64);
  #lengths = new Uint32Array(64);
  #head = 0;

  constructor(first: Index) {
    this.first = first;
  }

  push(segment: number, place: number, length: number): void {
    const slot = this.#head + this.count;
    if (slot === this.#lengths.length) {
      this.#ensureCapacity();
      this.push(segment, place, length);
      return;
    }
    this.#segmentNumbers[slot] = segment;
    this.#payloadOffsets[slot] = place;
    this.#lengths[slot] = length;
    this.count += 1;
  }

  at(index: Index): FrameLocation {
    const slot = this.#slot(index);
    return {
      segment: this.#segmentNumbers[slot] as number,
      place: this.#payloadOffsets[slot] as number,
      length: this.#lengths[slot] as number,
    };
  }

  segmentOf(index: Index): number {
    return this.#segmentNumbers[this.#slot(index)] as number;
  }

  lengthOf(index: Index): number {
    return this.#lengths[this.#slot(index)] as number;
  }

  set(index: Index, segment: number, place: number, length: number): void {
    const slot = this.#slot(index);
    this.#segmentNumbers[slot] = segment;
    this.#payloadOffsets[slot] = place;
    this.#lengths[slot] = length;
  }

  /** Removes the last `count` entries. */
  dropBack(count: number): void {
    invariant(count >= 0 && count <= this.count, `${count} of ${this.count} entries dropped`);
    this.count -= count;
  }

  /** Removes the first `count` entries. */
  dropFront(count: number): void {
    invariant(count >= 0 && count <= this.count, `${count} of ${this.count} entries dropped`);
    this.count -= count;
    this.#head += count;
    this.first = (this.first + count) as Index;
  }

  #slot(index: Index): number {
    const at = index - this.first;
    invariant(at >= 0 && at < this.count, `entry ${index} is not in the index`);
    return this.#head + at;
  }

  #ensureCapacity(): void {
    const grow = this.count * 2 > this.#lengths.length;
    const end = this.#head + this.count;
    const moved = (old: Uint32Array<ArrayBuffer>): Uint32Array<ArrayBuffer> => {
      if (!grow) return old.copyWithin(0, this.#head, end);
      const larger = new Uint32Array(old.length * 2);
      larger.set(old.subarray(this.#head, end));
      return larger;
    };
    this.#segmentNumbers = moved(this.#segmentNumbers);
    this.#payloadOffsets = moved(this.#payloadOffsets);
    this.#lengths = moved(this.#lengths);
    this.#head = 0;
  }
}
