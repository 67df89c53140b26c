import { MAX_SEQUENCE, MAX_STREAM_ID, type StreamId, streamId } from '@smalti/keyspace/internal';
import { reject } from './arguments.ts';

const ID_PATTERN = /^\s*\+?(\d{1,100})(?:-\s*\+?(\d{1,100}))?$/;

/** Parses `ms-sequence` or `ms`. Returns null if the text is neither. */
export function parseId(text: string, missingSequence = 0n): StreamId | null {
  const [, first, second] = (text.length < 128 && ID_PATTERN.exec(text)) || [];
  if (first === undefined) return null;
  const [milliseconds, sequence] = [BigInt(first), second === undefined ? missingSequence : BigInt(second)];
  return milliseconds > MAX_SEQUENCE || sequence > MAX_SEQUENCE ? null : streamId(milliseconds, sequence);
}

/** Like {@link parseId}, but rejects the command if the ID is invalid. */
export function toId(text: string, missingSequence = 0n): StreamId {
  return (
    parseId(text, missingSequence) ?? reject('ERR Invalid stream ID specified as stream command argument')
  );
}

/** Also accepts `-` and `+` for the least and the greatest ID. */
export function toIdOrExtreme(text: string, missingSequence = 0n): StreamId {
  return text === '-' ? 0n : text === '+' ? MAX_STREAM_ID : toId(text, missingSequence);
}

/**
 * Parses the start of a range, and returns the first ID in the range. A leading `(` makes the bound
 * exclusive.
 */
export function toStart(text: string): StreamId {
  if (!text.startsWith('(')) return toIdOrExtreme(text);
  const id = toId(text.slice(1));
  return id === MAX_STREAM_ID ? reject('ERR invalid start ID for the interval') : id + 1n;
}

/** Parses the end of a range, and returns the last ID in the range. */
export function toEnd(text: string): StreamId {
  if (!text.startsWith('(')) return toIdOrExtreme(text, MAX_SEQUENCE);
  const id = toId(text.slice(1), MAX_SEQUENCE);
  return id === 0n ? reject('ERR invalid end ID for the interval') : id - 1n;
}
