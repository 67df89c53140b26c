import type { SnapshotItem } from '@smalti/core';
import { ByteReader, ByteWriter, DecodeError, toIndex, toTerm } from '@smalti/core';
import { CLIENT_SESSION_BYTES, type SessionKey, sessionKeyAt, writeSessionKey } from '@smalti/core-internal';
import { OpenSession, type SessionState } from './open-session.ts';
import type { SessionTableHead } from './session-head.ts';

const FORMAT_VERSION = 1;

/** Encodes the table's header as the first item, which has an empty key. */
export function encodeHead({ time, stamp, floor }: SessionTableHead): SnapshotItem {
  const value = new ByteWriter(32).u8(FORMAT_VERSION).varint(time).varint(stamp).varint(floor).finish();
  return { key: new Uint8Array(0), value };
}

/** Encodes a session, keyed by its id. Equal sessions give equal items, whatever their history. */
export function encodeSession(session: SessionState): SnapshotItem {
  const { replies } = session;
  const writer = new ByteWriter(64 + session.bytes);
  writer.varint(session.openedAt).varint(session.used).varint(session.usedAt);
  writer.varint(session.next - replies.length);
  for (const { last, term, bytes } of replies) writer.varint(last).varint(term).bytes(bytes);
  return { key: encodeKey(session.key), value: writer.finish() };
}

function encodeKey(key: SessionKey): Uint8Array {
  const writer = new ByteWriter(CLIENT_SESSION_BYTES);
  writeSessionKey(writer, key);
  return writer.finish();
}

/** @throws DecodeError if the item was not written by {@link encodeHead}. */
export function readHead({ key, value }: SnapshotItem): SessionTableHead {
  if (key.length > 0) throw new DecodeError('the session table has no header', 0);
  const reader = new ByteReader(value);
  const format = reader.u8();
  if (format !== FORMAT_VERSION)
    throw new DecodeError(`unsupported session table format ${format}; expected ${FORMAT_VERSION}`, 0);
  const head = { time: reader.varint(), stamp: reader.varint(), floor: reader.varint() };
  reader.end();
  return head;
}

/** @throws DecodeError if the item was not written by {@link encodeSession}. */
export function readSession({ key, value }: SnapshotItem): OpenSession {
  if (key.length !== CLIENT_SESSION_BYTES) throw new DecodeError(`a session of ${key.length} bytes`, 0);
  const reader = new ByteReader(value);
  const session = new OpenSession(sessionKeyAt(key, 0), reader.varint(), reader.varint(), reader.varint());
  session.next = reader.varint();
  if (session.next < 1) throw new DecodeError('a session has sequence numbers below 1', reader.offset);
  while (reader.remaining > 0) {
    const last = toIndex(reader.varint());
    const term = toTerm(reader.varint());
    // Copy the bytes, because the item is a view into a larger buffer.
    session.keep({ last, term, bytes: reader.bytes().slice() });
  }
  return session;
}
