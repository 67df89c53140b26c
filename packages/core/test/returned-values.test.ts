import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { textCodec } from '../src/index.ts';
import { checkedCodec, isBytes, synchronous } from '../src/internal.ts';

describe('the checks of returned values', () => {
  it('accept bytes of another realm, and no other view', () => {
    const values = [runInNewContext('new Uint8Array(1)'), Buffer.alloc(1), new Uint16Array(1), [1], 'a'];
    expect(values.map(isBytes)).toEqual([true, true, false, false, false]);
  });

  it('refuse a promise by the name of its method, and handle its rejection', () => {
    expect(() => synchronous(Promise.reject(new Error('late')), 'tick of clock')).toThrow(
      'tick of clock returned a promise, but must be synchronous',
    );
  });

  it.each<[object, string]>([
    [{ encode: () => 'secret' }, 'results.encode of bank returned a string, but must return a Uint8Array'],
    [{ encode: () => new ArrayBuffer(1) }, 'results.encode of bank returned an instance of ArrayBuffer'],
    [{ encode: async () => new Uint8Array(1) }, 'results.encode of bank returned a promise'],
    [{ decode: async () => 'a' }, 'results.decode of bank returned a promise'],
    [{ decode: undefined }, 'results.decode of bank is missing'],
  ])('name the method of a codec that breaks its contract: %#', (change, message) => {
    const codec = checkedCodec({ ...textCodec, ...change }, 'results', 'bank');
    expect(() => codec.decode(codec.encode('a'))).toThrow(message);
  });
});
