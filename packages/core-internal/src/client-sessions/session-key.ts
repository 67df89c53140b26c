import type { ByteWriter } from '@smalti/core';
import { fromHex } from '@smalti/core';

/** The id of a client session: 16 random bytes as 32 hex digits. Ids are never reused. */
export type ClientSessionId = string & { readonly __brand: 'ClientSessionId' };

/**
 * A session id packed into 8 two-byte characters, which is cheap to create and look up. Keys sort like the
 * id's bytes.
 */
export type SessionKey = string & { readonly __brand: 'SessionKey' };

/** The size of a client session id, in bytes. */
export const CLIENT_SESSION_BYTES = 16;

/** Identifies a command within a client session. It can be stored or sent, and passed to `outcome` later. */
export interface CommandId {
  /** The client session in which the command is numbered. */
  readonly session: ClientSessionId;
  /** The sequence number within the session, starting at 1. */
  readonly sequence: number;
}

/**
 * Validates the text, and returns it as the id of a client session.
 *
 * @throws RangeError if the text is not 32 lower-case hex digits.
 */
export function toClientSessionId(text: string): ClientSessionId {
  if (!/^[0-9a-f]{32}$/.test(text)) {
    throw new RangeError(
      `invalid client session ${JSON.stringify(text.slice(0, 80))}: must be 32 hex digits`,
    );
  }
  return text as ClientSessionId;
}

/** Reads a session key from the 16 bytes at offset `at`. */
export function sessionKeyAt(bytes: Uint8Array, at: number): SessionKey {
  const unit = (i: number): number => ((bytes[at + i] ?? 0) << 8) | (bytes[at + i + 1] ?? 0);
  return String.fromCharCode(
    unit(0),
    unit(2),
    unit(4),
    unit(6),
    unit(8),
    unit(10),
    unit(12),
    unit(14),
  ) as SessionKey;
}

const scratch = new Uint8Array(CLIENT_SESSION_BYTES);

export function writeSessionKey(writer: ByteWriter, key: SessionKey): void {
  for (let i = 0; i < key.length; i++) {
    const unit = key.charCodeAt(i);
    scratch[2 * i] = unit >> 8;
    scratch[2 * i + 1] = unit & 0xff;
  }
  writer.raw(scratch);
}

/** The commands of one client arrive together, so the last conversion is kept. */
let lastConversion: { readonly id: ClientSessionId; readonly key: SessionKey } | null = null;

/** Converts the id of a client session to the key that log entries carry. */
export function sessionKeyOf(id: ClientSessionId): SessionKey {
  if (lastConversion?.id !== id) lastConversion = { id, key: sessionKeyAt(fromHex(id), 0) };
  return lastConversion.key;
}

/** Converts the key of a client session to its id of 32 hex digits. */
export function sessionIdOf(key: SessionKey): ClientSessionId {
  let id = '';
  for (let i = 0; i < key.length; i++) id += key.charCodeAt(i).toString(16).padStart(4, '0');
  return id as ClientSessionId;
}
