import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { isBytes, synchronous } from '../src/internal.ts';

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
});
