import type { Index, Term } from '@smalti/core';
import { ByteReader, ByteWriter, type Codec, DecodeError, RejectCommand, SmaltiError } from '@smalti/core';
import { decodeTrusted } from '@smalti/core/internal';

/** The cached reply to one sequence number: the command's position in the log, and its encoded results. */
export interface SessionReply {
  /**
   * The index of the command's entry, or of the last entry of an atomic run, whose entries are contiguous.
   */
  readonly last: Index;
  readonly term: Term;
  /** The output of {@link encodeResults}. Empty if the sequence number was used up by a no-op (a fill). */
  readonly bytes: Uint8Array;
}

/** The reply to a sequence number that was used up by a no-op (a fill). */
export const NO_RESULTS = new Uint8Array(0);

/** The encoding of a single empty result. */
const EMPTY_RESULT = new Uint8Array(1);

const RESULT_TAG = 0;
const REJECTION_TAG = 1;
const UNWRITTEN_TAG = 4;

/** The reply to a command that was applied, but whose results the codec could not encode. */
export const UNWRITTEN_RESULTS = new Uint8Array([UNWRITTEN_TAG]);

/**
 * Encodes the results of a command or an atomic run (one `executeMany`). The returned bytes share no memory
 * with the results. The bytes are equal on every replica, because the results are equal and the codec is
 * deterministic.
 *
 * @throws whatever the codec throws.
 */
export function encodeResults<Result>(
  results: readonly (Result | RejectCommand)[],
  codec: Codec<Result>,
): Uint8Array {
  const only = results[0];
  if (results.length === 1 && !(only instanceof RejectCommand)) {
    // The common case. Copy the codec's bytes, which may be a view into a large or mutable buffer.
    const encoded = codec.encode(only as Result);
    if (encoded.length === 0) return EMPTY_RESULT;
    const bytes = new Uint8Array(1 + encoded.length);
    bytes.set(encoded, 1);
    return bytes;
  }
  const writer = new ByteWriter();
  for (const [i, result] of results.entries()) {
    const last = i === results.length - 1;
    const rejected = result instanceof RejectCommand;
    const bytes = rejected ? encodeRejection(result) : codec.encode(result);
    writer.u8((rejected ? REJECTION_TAG : RESULT_TAG) + (last ? 0 : 2));
    if (last) writer.raw(bytes);
    else writer.bytes(bytes);
  }
  return writer.finish().slice();
}

/**
 * Decodes the output of `encodeResults`.
 *
 * @throws DecodeError, or the codec's error, if the bytes are not results.
 * @throws SmaltiError `ENCODING` if the bytes are {@link UNWRITTEN_RESULTS}.
 */
export function decodeResults<Result>(bytes: Uint8Array, codec: Codec<Result>): (Result | RejectCommand)[] {
  const reader = new ByteReader(bytes);
  const results: (Result | RejectCommand)[] = [];
  while (reader.remaining > 0) {
    const tag = reader.u8();
    if (tag === UNWRITTEN_TAG)
      throw new SmaltiError('ENCODING', 'the result codec could not encode the result');
    if (tag > 3) throw new DecodeError(`a result of type ${tag}`, reader.offset);
    const more = tag >= 2;
    const part = more ? reader.bytes() : reader.raw(reader.remaining);
    results.push((tag & 1) === REJECTION_TAG ? readRejection(part) : decodeTrusted(codec, part));
    if (!more) return results;
  }
  if (bytes.length > 0) throw new DecodeError('results end within themselves', reader.offset);
  return results;
}

/**
 * Decodes stored results from a copy, because a codec may return views through which callers could modify the
 * session.
 */
export function decodeStoredResults<Result>(
  bytes: Uint8Array,
  codec: Codec<Result>,
): (Result | RejectCommand)[] {
  // A single result needs no view of the copy, for which V8 would move a small array off its heap.
  if (bytes[0] === RESULT_TAG) return [decodeTrusted(codec, bytes.slice(1))];
  return decodeResults(bytes.slice(), codec);
}

function encodeRejection(refusal: RejectCommand): Uint8Array {
  return new ByteWriter().text(refusal.reason).text(refusal.message).finish();
}

function readRejection(bytes: Uint8Array): RejectCommand {
  const reader = new ByteReader(bytes);
  const refusal = new RejectCommand(reader.text(), reader.text());
  reader.end();
  return refusal;
}
