import { textCodec } from '@smalti/core';
import { expect, it } from 'vitest';
import { checkedCodec } from '../src/plugins/checked-codec.ts';

it.each<[object, string]>([
  [{ encode: () => 'secret' }, 'results.encode of bank returned a string, but must return a Uint8Array'],
  [{ encode: () => new ArrayBuffer(1) }, 'results.encode of bank returned an instance of ArrayBuffer'],
  [{ encode: async () => new Uint8Array(1) }, 'results.encode of bank returned a promise'],
  [{ decode: async () => 'a' }, 'results.decode of bank returned a promise'],
  [{ decode: undefined }, 'results.decode of bank is missing'],
])('names the method of a codec that breaks its contract: %#', (change, message) => {
  const codec = checkedCodec({ ...textCodec, ...change }, 'results', 'bank');
  expect(() => codec.decode(codec.encode('a'))).toThrow(message);
});
