import { type Codec, DecodeError, declareBorrower, reusedWriter } from '@smalti/core';
import protobuf from 'protobufjs/minimal.js';
import { smalti } from './generated/messages.js';

const { EntryMessage: Schema } = smalti.entries.v1;
const withWriter = reusedWriter(() => protobuf.Writer.create());

/** The maximum encoding overhead of a message around its frames, in bytes. */
export const RUN_OVERHEAD_BYTES = 64;

/**
 * Asks which entries a peer has. The nonce identifies the session, and is a random number from 1 to 2^53 - 1.
 */
export interface EntryAsk {
  readonly type: 'ask';
  readonly nonce: number;
  /** If set, the response should also report the total size of the entries from this index on. */
  readonly first?: number;
}

/**
 * The inclusive range of committed entries that a peer can serve now. It is empty if `last` is `first - 1`.
 */
export interface EntryRange {
  readonly type: 'available';
  readonly nonce: number;
  readonly first: number;
  readonly last: number;
  /** The total size of the committed entries from index `EntryAsk.first` on, if the peer knows it. */
  readonly bytes?: number;
}

/**
 * Requests an inclusive range. The response holds as many entries from `first` on as fit in `maxBytes`, and
 * at least one.
 */
export interface EntryFetch {
  readonly type: 'fetch';
  readonly nonce: number;
  readonly id: number;
  readonly first: number;
  readonly last: number;
  readonly maxBytes: number;
}

/** A response with consecutive entries from `first` on. `prevTerm` is the term of the entry before them. */
export interface EntryRun {
  readonly type: 'run';
  readonly nonce: number;
  readonly id: number;
  readonly first: number;
  readonly prevTerm: number;
  /** The concatenated frames, in their stored encoding. */
  readonly frames: Uint8Array;
}

/**
 * The response if the peer cannot serve a request. It gives the available range, as {@link EntryRange} does.
 */
export interface EntryRefusal {
  readonly type: 'unavailable';
  readonly nonce: number;
  readonly id: number;
  readonly first: number;
  readonly last: number;
}

/** The messages between an {@link EntrySession} and an {@link EntryServer}. */
export type EntryMessage = EntryAsk | EntryRange | EntryFetch | EntryRun | EntryRefusal;

/** The codec for wire version 1 of entry messages. Decoded frames are views into the input. */
export const entryCodec: Codec<EntryMessage> = {
  encode: declareBorrower((message: EntryMessage) =>
    withWriter((writer) => Schema.encode({ [message.type]: message }, writer)),
  ),
  decode(bytes) {
    let read: InstanceType<typeof Schema>;
    try {
      read = Schema.decode(bytes);
    } catch (error) {
      throw new DecodeError(`invalid entry message: ${(error as Error).message}`, 0);
    }
    return parseBody(read);
  },
};

/** A decoded message has every field. Fields that were not sent have their zero values. */
type Decoded<T> = { readonly [K in keyof T]-?: NonNullable<T[K]> };

function requireBody<T extends object>(value: T | null | undefined): Decoded<T> {
  if (value === null || value === undefined) throw new DecodeError('a message without a body', 0);
  return value as Decoded<T>;
}

function parseBody(message: InstanceType<typeof Schema>): EntryMessage {
  switch (message.body) {
    case 'ask': {
      const { nonce, first } = requireBody(message.ask);
      return { type: 'ask', nonce: requirePositive(nonce, 'nonce'), ...(first > 0 ? { first } : {}) };
    }
    case 'available': {
      const { nonce, first, last, bytes } = requireBody(message.available);
      const size = bytes > 0 ? { bytes } : {};
      return {
        type: 'available',
        nonce: requirePositive(nonce, 'nonce'),
        ...parseRange(first, last, 0),
        ...size,
      };
    }
    case 'fetch': {
      const { nonce, id, first, last, maxBytes } = requireBody(message.fetch);
      const names = { nonce: requirePositive(nonce, 'nonce'), id: requirePositive(id, 'id') };
      return {
        type: 'fetch',
        ...names,
        ...parseRange(first, last, 1),
        maxBytes: requirePositive(maxBytes, 'maxBytes'),
      };
    }
    case 'run': {
      const { nonce, id, first, prevTerm, frames } = requireBody(message.run);
      const names = { nonce: requirePositive(nonce, 'nonce'), id: requirePositive(id, 'id') };
      return { type: 'run', ...names, first, prevTerm, frames };
    }
    case 'unavailable': {
      const { nonce, id, first, last } = requireBody(message.unavailable);
      const names = { nonce: requirePositive(nonce, 'nonce'), id: requirePositive(id, 'id') };
      return { type: 'unavailable', ...names, ...parseRange(first, last, 0) };
    }
    default:
      throw new DecodeError('a message with an unknown body', 0);
  }
}

function requirePositive(value: number, what: string): number {
  if (value < 1) throw new DecodeError(`${what} is ${value}`, 0);
  return value;
}

/** Indices begin at 1. An empty range has `last` equal to `first - 1`. */
function parseRange(first: number, last: number, minLength: number): { first: number; last: number } {
  if (first < 1 || last - first + 1 < minLength) throw new DecodeError(`a range from ${first} to ${last}`, 0);
  return { first, last };
}
