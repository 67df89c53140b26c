/**
 * The wire format of a link over a byte stream. Each side sends the preface, and then segments. A segment is
 * its kind (1 byte), the length of its payload (2 bytes, big-endian) and the payload. Frames are split into
 * segments, so that the two lanes can take turns.
 */
import { DecodeError } from '../../../codec/byte-reader.ts';
import type { Lane } from '../../../contracts/transport/transport.ts';

/** The letters `SML`, and the version of the format. */
export const PREFACE: Uint8Array = Uint8Array.of(0x53, 0x4d, 0x4c, 1);
export const MAX_SEGMENT_BYTES: number = 16 * 1024;
const HEADER_BYTES = 3;

/** The kinds of segments. A frame is any number of full-size parts, and then its last segment. */
export const SegmentKind = Object.freeze({
  controlPart: 0,
  controlLast: 1,
  bulkPart: 2,
  bulkLast: 3,
  /** A varint: the bytes of bulk payload that have arrived since the previous acknowledgement. */
  ack: 4,
  /** The code and detail with which the link ends. */
  goodbye: 5,
});

/** Returns the lane of a segment, or null if the segment belongs to no frame. */
export function laneOf(kind: number): Lane | null {
  if (kind <= SegmentKind.controlLast) return 'control';
  return kind <= SegmentKind.bulkLast ? 'bulk' : null;
}

/** Returns true if more segments of the same frame follow. */
export function isPart(kind: number): boolean {
  return kind === SegmentKind.controlPart || kind === SegmentKind.bulkPart;
}

export function encodeHeader(kind: number, length: number): Uint8Array {
  return Uint8Array.of(kind, length >> 8, length & 0xff);
}

export function concat(pieces: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const piece of pieces) {
    bytes.set(piece, offset);
    offset += piece.length;
  }
  return bytes;
}

/** The frames that wait in one lane. */
export class SegmentQueue {
  readonly #lane: Lane;
  readonly #frames: { head: Uint8Array; body: Uint8Array }[] = [];

  constructor(lane: Lane) {
    this.#lane = lane;
  }

  push(head: Uint8Array, body: Uint8Array): void {
    this.#frames.push({ head, body });
  }

  /** Moves whole segments with up to `maxBytes` of payload to `output`, and returns the bytes of payload. */
  take(maxBytes: number, output: Uint8Array[]): number {
    let bytes = 0;
    let finished = 0;
    for (let frame = this.#frames[0]; frame !== undefined; frame = this.#frames[finished]) {
      const left = frame.head.length + frame.body.length;
      const length = Math.min(left, MAX_SEGMENT_BYTES);
      if (bytes + length > maxBytes) break;
      const head = frame.head.subarray(0, length);
      const body = frame.body.subarray(0, length - head.length);
      output.push(
        encodeHeader(SegmentKind[`${this.#lane}${length < left ? 'Part' : 'Last'}`], length),
        head,
        body,
      );
      bytes += length;
      if (length === left) finished += 1;
      else
        this.#frames[finished] = {
          head: frame.head.subarray(length),
          body: frame.body.subarray(body.length),
        };
    }
    this.#frames.splice(0, finished);
    return bytes;
  }
}

/** Receives the input of a {@link SegmentReader}. */
export interface SegmentEvents {
  preface(bytes: Uint8Array): void;
  /** A segment begins. None of its payload has been read yet. */
  header(kind: number, length: number): void;
  /** More bytes of a segment's payload have arrived. */
  progress(kind: number, bytes: number): void;
  /** A segment is complete. The receiver owns the payload. */
  segment(kind: number, payload: Uint8Array): void;
}

/** Splits a stream into its preface and segments, wherever the reads end. */
export class SegmentReader {
  readonly #events: SegmentEvents;
  readonly #header = new Uint8Array(HEADER_BYTES);
  #state: 'preface' | 'header' | 'payload' | 'stopped' = 'preface';
  #target: Uint8Array = new Uint8Array(PREFACE.length);
  #filled = 0;

  constructor(events: SegmentEvents) {
    this.#events = events;
  }

  /** @throws DecodeError if a header is invalid. */
  read(chunk: Uint8Array): void {
    let offset = 0;
    while (this.#state !== 'stopped') {
      if (this.#filled === this.#target.length) this.#complete();
      else if (offset === chunk.length) return;
      else {
        const piece = chunk.subarray(offset, offset + this.#target.length - this.#filled);
        this.#target.set(piece, this.#filled);
        this.#filled += piece.length;
        offset += piece.length;
        if (this.#state === 'payload') this.#events.progress(this.#header[0] as number, piece.length);
      }
    }
  }

  /** Discards all further input, including the rest of the current read. */
  stop(): void {
    this.#state = 'stopped';
  }

  #complete(): void {
    const [state, bytes] = [this.#state, this.#target];
    const [kind = 0, high = 0, low = 0] = this.#header;
    this.#filled = 0;
    if (state !== 'header') {
      this.#state = 'header';
      this.#target = this.#header;
      if (state === 'preface') this.#events.preface(bytes);
      else this.#events.segment(kind, bytes);
      return;
    }
    const length = (high << 8) | low;
    const isValidLength = isPart(kind) ? length === MAX_SEGMENT_BYTES : length <= MAX_SEGMENT_BYTES;
    if (kind > SegmentKind.goodbye || !isValidLength)
      throw new DecodeError(`invalid segment of kind ${kind} and ${length} bytes`, 0);
    this.#state = 'payload';
    this.#target = new Uint8Array(length);
    this.#events.header(kind, length);
  }
}
