import {
  allocateWithHeadroom,
  ByteWriter,
  type ChunkName,
  type Codec,
  type Cursor,
  DecodeError,
  declareBorrower,
  fromHex,
  reusedWriter,
  toHex,
  toIndex,
  toTerm,
} from '@smalti/core';
import { type EntryMessage, entryCodec } from '@smalti/log-replay';
import protobuf from 'protobufjs/minimal.js';
import { smalti } from './generated/messages.js';

const { SnapshotSyncMessage: Schema } = smalti.snapshotsync.v1;
const withWriter = reusedWriter(() => protobuf.Writer.create());
type Decoded = InstanceType<typeof Schema>;

/** Bytes of a chunk's name on the wire. */
export const NAME_BYTES = 32;
/** The maximum encoding overhead of a `parts` message, and of each chunk in it, in bytes. */
export const CHUNKS_OVERHEAD_BYTES = 64;
export const CHUNK_OVERHEAD_BYTES = 8;
/** The maximum number of chunks per request. */
export const MAX_NAMES = 4096;
/** The maximum number of checkpoints per offer. */
export const MAX_OFFERED = 16;

/**
 * Asks which checkpoints a peer has. The nonce identifies the session, and is a random number from 1 to
 * 2^53 - 1.
 */
export interface Ask {
  readonly type: 'ask';
  readonly nonce: number;
}

/** A checkpoint that a peer has in full. */
export interface Offered {
  readonly at: Cursor;
  readonly root: ChunkName;
  readonly bytes: number;
  /** The size of the committed entries after the checkpoint, if the peer knows it. */
  readonly tailBytes?: number;
}

/** A peer's complete checkpoints, newest first. */
export interface Offer {
  readonly type: 'offer';
  readonly nonce: number;
  readonly checkpoints: readonly Offered[];
}

/**
 * Requests chunks. The response holds as many as fit in `maxBytes`, starting with the first, and at least
 * one.
 */
export interface Fetch {
  readonly type: 'fetch';
  readonly nonce: number;
  readonly id: number;
  readonly names: readonly ChunkName[];
  readonly maxBytes: number;
}

/**
 * A response with some or all of the requested chunks, from the first one on, in request order. An empty byte
 * array in place of a chunk means that the peer lacks that chunk.
 */
export interface ChunksMessage {
  readonly type: 'parts';
  readonly nonce: number;
  readonly id: number;
  readonly parts: readonly Uint8Array[];
}

/** A response on its way to the codec, which encodes it into an array from `allocate`. */
export interface OutgoingChunks extends ChunksMessage {
  readonly allocate?: (length: number) => Uint8Array;
}

/** Takes, renews or releases a lease on a checkpoint and the log after it. */
export interface Lease {
  readonly type: 'lease';
  readonly nonce: number;
  readonly at: Cursor;
  readonly root: ChunkName;
  readonly release: boolean;
}

/** Wraps a message about the entries after the checkpoint. */
export interface Entries {
  readonly type: 'entries';
  readonly message: EntryMessage;
}

/** The messages between sync sessions and sync providers. */
export type SnapshotSyncMessage = Ask | Offer | Fetch | ChunksMessage | Lease | Entries;

/** The codec of wire version 1. Decoded byte fields are views into the input. */
export const messageCodec: Codec<SnapshotSyncMessage> = {
  encode: declareBorrower((message: SnapshotSyncMessage) =>
    message.type === 'parts'
      ? encodeChunks(message)
      : withWriter((writer) => Schema.encode(toProto(message), writer)),
  ),
  decode(bytes) {
    let read: Decoded;
    try {
      read = Schema.decode(bytes);
    } catch (error) {
      throw new DecodeError(`invalid snapshot sync message: ${(error as Error).message}`, 0);
    }
    return parseBody(read);
  },
};

/** Protobuf field tags, each combining a field number and a wire type. */
const CHUNKS_TAG = 34;
const NONCE_TAG = 8;
const ID_TAG = 16;
const CHUNK_TAG = 26;

/** Encodes by hand, so that the chunks, which make up nearly all of the message, are copied only once. */
function encodeChunks({
  nonce,
  id,
  parts: chunks,
  allocate = allocateWithHeadroom,
}: OutgoingChunks): Uint8Array {
  const writer = new ByteWriter(40 + CHUNK_OVERHEAD_BYTES * chunks.length);
  const heads = chunks.map(({ length }) => writer.u8(CHUNK_TAG).varint(length).cut());
  const ids = writer.u8(NONCE_TAG).varint(nonce).u8(ID_TAG).varint(id).cut();
  const body = chunks.reduce(
    (sum, { length }, i) => sum + length + (heads[i] as Uint8Array).length,
    ids.length,
  );
  const head = writer.u8(CHUNKS_TAG).varint(body).finish();
  const bytes = allocate(head.length + body);
  bytes.set(head);
  bytes.set(ids, head.length);
  let at = head.length + ids.length;
  for (const [i, chunk] of chunks.entries()) {
    const own = heads[i] as Uint8Array;
    bytes.set(own, at);
    bytes.set(chunk, at + own.length);
    at += own.length + chunk.length;
  }
  return bytes;
}

function toProto(message: Exclude<SnapshotSyncMessage, ChunksMessage>): object {
  switch (message.type) {
    case 'ask':
      return { ask: message };
    case 'offer': {
      // List the cursor's fields explicitly: spreading it into a larger object makes V8 deoptimize the code
      // that handles cursors.
      const checkpoints = message.checkpoints.map(({ at, root, bytes, tailBytes }) => ({
        index: at.index,
        term: at.term,
        root: fromHex(root),
        bytes,
        tailBytes: tailBytes ?? null,
      }));
      return { offer: { nonce: message.nonce, checkpoints } };
    }
    case 'fetch': {
      const { nonce, id, maxBytes } = message;
      return { fetch: { nonce, id, maxBytes, names: fromHex(message.names.join('')) } };
    }
    case 'lease': {
      const { nonce, at, release } = message;
      return { lease: { nonce, index: at.index, term: at.term, release, root: fromHex(message.root) } };
    }
    case 'entries':
      return { entries: entryCodec.encode(message.message) };
  }
}

/** A decoded message has every field. Fields that were not sent have their zero values. */
type WithAllFields<T> = { readonly [K in keyof T]-?: NonNullable<T[K]> };

function requireBody<T extends object>(value: T | null | undefined): WithAllFields<T> {
  if (value === null || value === undefined) throw new DecodeError('a message without a body', 0);
  return value as WithAllFields<T>;
}

function parseBody(message: Decoded): SnapshotSyncMessage {
  switch (message.body) {
    case 'ask':
      return { type: 'ask', nonce: requirePositive(requireBody(message.ask).nonce, 'nonce') };
    case 'offer': {
      const { nonce, checkpoints } = requireBody(message.offer);
      if (checkpoints.length > MAX_OFFERED) throw new DecodeError(`${checkpoints.length} checkpoints`, 0);
      const offered = checkpoints.map((each) => {
        const { index, term, root, bytes, tailBytes } = requireBody(each);
        return {
          at: parseCursor(index, term),
          root: parseName(root),
          bytes,
          ...(tailBytes > 0 ? { tailBytes } : {}),
        };
      });
      return { type: 'offer', nonce: requirePositive(nonce, 'nonce'), checkpoints: offered };
    }
    case 'fetch': {
      const fetch = requireBody(message.fetch);
      const maxBytes = requirePositive(fetch.maxBytes, 'maxBytes');
      return { type: 'fetch', ...parseIds(fetch), names: parseNames(fetch.names), maxBytes };
    }
    case 'parts': {
      const answer = requireBody(message.parts);
      const { parts: chunks } = answer;
      if (chunks.length === 0 || chunks.length > MAX_NAMES)
        throw new DecodeError(`${chunks.length} chunks`, 0);
      return { type: 'parts', ...parseIds(answer), parts: chunks };
    }
    case 'lease': {
      const { nonce, index, term, root, release } = requireBody(message.lease);
      const at = parseCursor(index, term);
      return { type: 'lease', nonce: requirePositive(nonce, 'nonce'), at, root: parseName(root), release };
    }
    case 'entries':
      return { type: 'entries', message: entryCodec.decode(requireBody(message.entries)) };
    default:
      throw new DecodeError('a message with an unknown body', 0);
  }
}

/**
 * Pass the decoded message itself: fields that were not sent are zero on the message, but would be missing
 * from a copy.
 */
function parseIds({ nonce, id }: { readonly nonce: number; readonly id: number }): {
  nonce: number;
  id: number;
} {
  return { nonce: requirePositive(nonce, 'nonce'), id: requirePositive(id, 'id') };
}

function requirePositive(value: number, what: string): number {
  if (value < 1) throw new DecodeError(`${what} is ${value}`, 0);
  return value;
}

function parseCursor(index: number, term: number): Cursor {
  return { index: toIndex(requirePositive(index, 'index')), term: toTerm(term) };
}

function parseName(bytes: Uint8Array): ChunkName {
  if (bytes.length !== NAME_BYTES) throw new DecodeError(`a name of ${bytes.length} bytes`, 0);
  return toHex(bytes) as ChunkName;
}

function parseNames(bytes: Uint8Array): ChunkName[] {
  const count = bytes.length / NAME_BYTES;
  if (!Number.isInteger(count) || count < 1 || count > MAX_NAMES) {
    throw new DecodeError(`a list of chunk names has the invalid length of ${bytes.length} bytes`, 0);
  }
  return Array.from({ length: count }, (_, i) =>
    parseName(bytes.subarray(i * NAME_BYTES, (i + 1) * NAME_BYTES)),
  );
}
