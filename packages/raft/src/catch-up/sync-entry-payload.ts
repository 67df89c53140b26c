import { ByteReader, ByteWriter, DecodeError } from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import { MAX_FEED_BYTES } from './bounds.ts';
import { isStrategyName } from './strategy-codecs.ts';

/** The payload of a `sync` entry: the strategy's name and its bytes. */
export interface SyncEntryPayload {
  readonly strategy: string;
  readonly bytes: Uint8Array;
}

/** @throws RangeError if `bytes` exceeds 64 KiB, or TypeError if it is not a `Uint8Array`. */
export function encodeSyncEntry(strategy: string, bytes: Uint8Array): Uint8Array {
  if (!isBytes(bytes)) throw new TypeError(`${strategy}: the payload of feed must be bytes`);
  if (bytes.length > MAX_FEED_BYTES) {
    throw new RangeError(
      `${strategy}: the payload of feed has ${bytes.length} bytes, but at most ${MAX_FEED_BYTES} are allowed`,
    );
  }
  return new ByteWriter(72 + bytes.length).text(strategy).bytes(bytes).finish();
}

/**
 * Decodes the output of {@link encodeSyncEntry}. The returned bytes are a view.
 * @throws DecodeError for other input.
 */
export function decodeSyncEntry(payload: Uint8Array): SyncEntryPayload {
  const reader = new ByteReader(payload);
  const strategy = reader.text(64);
  if (!isStrategyName(strategy)) throw new DecodeError('invalid strategy name', 0);
  const bytes = reader.bytes(MAX_FEED_BYTES);
  if (reader.remaining > 0) throw new DecodeError('trailing bytes', reader.offset);
  return { strategy, bytes };
}
