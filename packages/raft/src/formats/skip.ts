import type { Entry } from '@smalti/core';
import {
  ByteReader,
  ByteWriter,
  type Cursor,
  DecodeError,
  type PeerId,
  textCodec,
  toIndex,
  toPeerId,
  toTerm,
} from '@smalti/core';
import { checksumOf } from '@smalti/core/internal';

/** Identifies one entry by its index, term and checksum. */
export interface EntryName extends Cursor {
  readonly checksum: number;
}

/**
 * The payload of a `skip` entry, which keeps every replica from applying the command in an earlier entry. It
 * has no effect if the log holds a different entry at that index.
 */
export interface Skip {
  readonly entry: EntryName;
  /** The node that received the operator's request. */
  readonly by: PeerId;
  /** The operator's explanation. */
  readonly reason: string;
}

/** The longest reason, in bytes of UTF-8. */
export const MAX_SKIP_REASON_BYTES = 1024;

/**
 * The `reason` of the `RejectCommand` that a skipped command produces. State machines must not use this
 * reason.
 */
export const SKIPPED_REASON = 'COMMAND_SKIPPED';

const FORMAT_VERSION = 1;

export function nameOfEntry(entry: Entry): EntryName {
  return { index: entry.index, term: entry.term, checksum: checksumOf(entry) };
}

export function sameEntry(a: EntryName, b: EntryName): boolean {
  return a.index === b.index && a.term === b.term && a.checksum === b.checksum;
}

/** Returns true if the reason is neither blank nor too long. */
export function isSkipReason(reason: string): boolean {
  return reason.trim() !== '' && textCodec.encode(reason).length <= MAX_SKIP_REASON_BYTES;
}

export function encodeSkip({ entry, by, reason }: Skip): Uint8Array {
  return new ByteWriter(64)
    .u8(FORMAT_VERSION)
    .varint(entry.index)
    .varint(entry.term)
    .u32(entry.checksum)
    .text(by)
    .text(reason)
    .finish();
}

/** @throws DecodeError if the bytes do not hold a valid entry, node id and reason. */
export function decodeSkip(bytes: Uint8Array): Skip {
  const reader = new ByteReader(bytes);
  const layout = reader.u8();
  if (layout !== FORMAT_VERSION)
    throw new DecodeError(`unsupported skip layout ${layout}; expected ${FORMAT_VERSION}`, 0);
  const entry = { index: toIndex(reader.varint()), term: toTerm(reader.varint()), checksum: reader.u32() };
  const at = reader.offset;
  const by = reader.text();
  const reason = reader.text();
  reader.end();
  if (entry.index === 0) throw new DecodeError('a skip has no entry index', 1);
  if (!isSkipReason(reason)) throw new DecodeError('the reason of a skip is missing or too long', at);
  try {
    return { entry, by: toPeerId(by), reason };
  } catch (error) {
    throw new DecodeError(`a skip has an invalid node id: ${(error as Error).message}`, at);
  }
}
