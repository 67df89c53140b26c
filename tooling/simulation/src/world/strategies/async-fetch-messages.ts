import { ByteReader, ByteWriter, type ChunkName, type Codec, DecodeError } from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';

/** A request for committed entries. */
export interface EntriesRequest {
  readonly kind: 'entries';
  readonly nonce: number;
  readonly first: number;
  readonly last: number;
  readonly maxBytes: number;
}

/** A request for checkpoint chunks. */
export interface ChunksRequest {
  readonly kind: 'chunks';
  readonly nonce: number;
  readonly root: ChunkName;
  readonly names: readonly ChunkName[];
}

/**
 * The requested data, or as much as is available: entry frames as stored in the log, or chunks in request
 * order.
 */
export interface Delivery {
  readonly kind: 'delivery';
  readonly nonce: number;
  readonly pieces: readonly Uint8Array[];
}

export type FetchRequest = EntriesRequest | ChunksRequest;

/** The messages between the sync sessions and sync providers of the `asyncFetch` strategy. */
export type FetchMessage = FetchRequest | Delivery;

const KINDS = ['entries', 'chunks', 'delivery'] as const;
/** The maximum number of entries or chunks per request and per response. */
export const MAX_PIECES = 64;
const NAME_LENGTH = 64;

/** Decodes untrusted input from peers. It accepts what `encode` writes and throws on anything else. */
export const fetchCodec: Codec<FetchMessage> = {
  encode: (message) => {
    const writer = new ByteWriter().u8(KINDS.indexOf(message.kind)).varint(message.nonce);
    if (message.kind === 'entries')
      writer.varint(message.first).varint(message.last).varint(message.maxBytes);
    else if (message.kind === 'chunks') {
      writer.text(message.root).varint(message.names.length);
      for (const name of message.names) writer.text(name);
    } else {
      writer.varint(message.pieces.length);
      for (const piece of message.pieces) writer.bytes(piece);
    }
    return writer.finish();
  },
  decode: (bytes) => {
    const reader = new ByteReader(bytes);
    const kind = KINDS[reader.u8()];
    const nonce = reader.varint();
    const name = (): ChunkName => toChunkName(reader.text(NAME_LENGTH));
    const several = <T>(read: () => T): T[] => {
      const length = reader.varint();
      if (length > MAX_PIECES) throw new DecodeError(`${length} pieces`, reader.offset);
      return Array.from({ length }, read);
    };
    const message = ((): FetchMessage => {
      if (kind === 'entries')
        return { kind, nonce, first: reader.varint(), last: reader.varint(), maxBytes: reader.varint() };
      if (kind === 'chunks') return { kind, nonce, root: name(), names: several(name) };
      if (kind === 'delivery') return { kind, nonce, pieces: several(() => reader.bytes()) };
      throw new DecodeError('no message of a courier', 0);
    })();
    reader.end();
    return message;
  },
};
