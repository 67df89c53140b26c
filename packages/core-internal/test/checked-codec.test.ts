import { jsonCodec, textCodec } from '@smalti/core';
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

it.each(['commands', 'queries'])('refuses %s whose content a codec of Smalti would lose', (field) => {
  const json = checkedCodec(jsonCodec(), field, 'bank');
  expect(() => json.encode({ tags: new Set(['a']) })).toThrow('value.tags is a Set');
  expect(json.decode(json.encode({ at: new Date(0) }))).toEqual({ at: '1970-01-01T00:00:00.000Z' });
  const text = checkedCodec(textCodec, field, 'bank');
  expect(() => text.encode({ a: 1 } as never)).toThrow('keeps only strings');
  expect(text.encode(undefined as never)).toHaveLength(0);
});

it('encodes every result as before, because replicas compare results', () => {
  const results = checkedCodec(jsonCodec(), 'results', 'bank');
  expect(results.decode(results.encode({ tags: new Set(['a']) }))).toEqual({ tags: {} });
});
