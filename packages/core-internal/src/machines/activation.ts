import { ByteReader, ByteWriter, DecodeError } from '@smalti/core';

const FORMAT_VERSION = 1;

/** Encodes the payload of an `activation` entry, which takes effect after that entry. */
export function encodeActivation(activation: number): Uint8Array {
  return new ByteWriter(8).u8(FORMAT_VERSION).varint(activation).finish();
}

/** @throws DecodeError if the bytes are not an activation. */
export function decodeActivation(bytes: Uint8Array): number {
  const reader = new ByteReader(bytes);
  const layout = reader.u8();
  if (layout !== FORMAT_VERSION)
    throw new DecodeError(`unsupported activation layout ${layout}; expected ${FORMAT_VERSION}`, 0);
  const activation = reader.varint();
  reader.end();
  return activation;
}
