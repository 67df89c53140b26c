import { type ReplyToken, Tag } from '../../operation/reads/nested.ts';
import { ID_BYTES, unpackFields } from '../../storage/entries/stream-format.ts';
import { decodeStreamId, encodeStreamId, formatId, type StreamId } from './id.ts';

/** @param packed is empty for a pending entry that was deleted from the stream. */
export function entryReply(id: StreamId, packed: string): ReplyToken {
  return Tag.entry + encodeStreamId(id) + packed;
}

/**
 * Decodes an entry token. `fields` alternates names and values, and is empty for a pending entry that was
 * deleted from the stream.
 */
export function decodeStreamEntry(token: string): {
  readonly id: string;
  readonly fields: readonly string[];
} {
  return { id: formatId(decodeStreamId(token, 1)), fields: unpackFields(token, 1 + ID_BYTES) ?? [] };
}
