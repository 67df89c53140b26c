import { createHash } from 'node:crypto';
import type { SnapshotItem } from 'smalti';

export interface Document {
  /** The owner's name, or an empty string if the document is not indexed. */
  readonly owner: string;
  readonly body: string;
}

/** Every fourth document has an owner, and each owner has ten documents. */
const OWNED_EVERY = 4;
const DOCUMENTS_PER_OWNER = 10;
/** The average size of a document in a checkpoint, with its key and its share of the index. */
const STORED_DOCUMENT_BYTES = 680;
const MIN_BODY_BYTES = 200;
const MAX_BODY_BYTES = 1_000;
/**
 * Bodies are slices of a random text. It is larger than a compressor's window, so that their overlaps do not
 * shrink an archive.
 */
const RANDOM_TEXT_BYTES = 8 * 1024 * 1024;

/** Scrambles a 32-bit number with the finalizer of MurmurHash3. */
function scramble(number: number): number {
  const first = Math.imul(number ^ (number >>> 16), 0x85eb_ca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2_ae35);
  return (second ^ (second >>> 16)) >>> 0;
}

/** Returns a random whole number below `limit`, which defaults to 2^31. */
export type RandomBelow = (limit?: number) => number;

export function seededRandom(seed: number): RandomBelow {
  let state = seed;
  return (limit = 2 ** 31) => {
    state = (state + 0x9e37_79b9) | 0;
    return scramble(state) % limit;
  };
}

/** Returns the number of documents in a state of this size. */
export function countDocuments(megabytes: number): number {
  const step = OWNED_EVERY * DOCUMENTS_PER_OWNER;
  return step * Math.round((megabytes * 1e6) / STORED_DOCUMENT_BYTES / step);
}

export function ownerName(number: number): string {
  return `u${String(number).padStart(8, '0')}`;
}

/**
 * Generates documents under UUIDs, and an index by owner. Each is a function of its number, and the numbers
 * are in key order.
 */
export class Documents {
  readonly count: number;
  readonly indexedCount: number;
  readonly ownerCount: number;
  readonly #text = createHash('shake256', { outputLength: 0.75 * RANDOM_TEXT_BYTES }).digest('base64');
  readonly #hexDigits = createHash('shake256', { outputLength: 32 * 1024 }).digest('hex');

  constructor(megabytes: number) {
    this.count = countDocuments(megabytes);
    this.indexedCount = this.count / OWNED_EVERY;
    this.ownerCount = this.indexedCount / DOCUMENTS_PER_OWNER;
  }

  /** Returns a document's id. With a `salt`, it returns a new id beside that one. */
  id(number: number, salt = 0): string {
    const head = Math.floor((number * 2 ** 32) / this.count).toString(16);
    const at = scramble(number + salt) % (this.#hexDigits.length - 24);
    const digits = (from: number, to: number): string => this.#hexDigits.slice(at + from, at + to);
    return `${head.padStart(8, '0')}-${digits(0, 4)}-${digits(4, 8)}-${digits(8, 12)}-${digits(12, 24)}`;
  }

  body(seed: number): string {
    const at = scramble(seed) % (RANDOM_TEXT_BYTES - MAX_BODY_BYTES);
    const length = MIN_BODY_BYTES + (scramble(~seed) % (MAX_BODY_BYTES - MIN_BODY_BYTES + 1));
    return this.#text.slice(at, at + length);
  }

  document(number: number): Document {
    const owner = number % OWNED_EVERY === 0 ? ownerName((number / OWNED_EVERY) % this.ownerCount) : '';
    return { owner, body: this.body(number) };
  }

  indexKey(rank: number): string {
    const owner = Math.floor(rank / DOCUMENTS_PER_OWNER);
    const number = OWNED_EVERY * (owner + (rank % DOCUMENTS_PER_OWNER) * this.ownerCount);
    return `${ownerName(owner)}/${this.id(number)}`;
  }

  /** Returns an item of the whole state's checkpoint, in the stored format of `defineMachine`. */
  snapshotItem(rank: number): SnapshotItem {
    if (rank < this.indexedCount) return encodeItem(`byOwner\0${this.indexKey(rank)}`, ENCODED_ONE);
    const number = rank - this.indexedCount;
    return encodeItem(`documents\0${this.id(number)}`, encodeDocument(this.document(number)));
  }
}

const ENCODED_ONE = '\x04\x01';
const OBJECT_OF_TWO_FIELDS = '\x0d\x02';
const STRING_TAG = 9;

/** The length of a string is a varint, which has two bytes for a body and one for an owner. */
function encodeDocument({ owner, body }: Document): string {
  const bodyHead = String.fromCharCode(STRING_TAG, 0x80 | (body.length & 0x7f), body.length >> 7);
  const ownerHead = String.fromCharCode(STRING_TAG, owner.length);
  return `${OBJECT_OF_TWO_FIELDS}\x04body${bodyHead}${body}\x05owner${ownerHead}${owner}`;
}

function encodeItem(key: string, value: string): SnapshotItem {
  const { buffer, byteOffset } = Buffer.from(key + value, 'latin1');
  return {
    key: new Uint8Array(buffer, byteOffset, key.length),
    value: new Uint8Array(buffer, byteOffset + key.length, value.length),
  };
}
