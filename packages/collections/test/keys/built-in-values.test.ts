import { isDeepStrictEqual } from 'node:util';
import { builtInValues } from '@smalti/config/built-in-values';
import { bytesCodec, type Codec, jsonCodec, textCodec } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { cborCodec } from '../../src/index.ts';
import { setUp } from '../support.ts';

const TYPED_ARRAYS = ['Int', 'Uint'].flatMap((kind) => [
  ...[8, 16, 32].map((bits) => `${kind}${bits}Array`),
  `Big${kind}64Array`,
]);
const ERRORS = ['', 'Eval', 'Range', 'Reference', 'Syntax', 'Type', 'URI'].map((kind) => `${kind}Error`);

/** Writes an instance of each built-in class, and sorts the names of those that the codec accepts. */
async function acceptedBy(codec: Codec<never> | undefined, wrap: (value: object) => unknown) {
  const cell = setUp().collections.cell<unknown>('c', codec && { codec });
  const [equal, changed]: [string[], string[]] = [[], []];
  for (const [name, value] of builtInValues()) {
    const error = await cell.set(wrap(value)).then(
      () => null,
      (thrown: unknown) => thrown,
    );
    if (error !== null) expect(error, name).toMatchObject({ code: 'ENCODING', outcome: 'not-applied' });
    else (isDeepStrictEqual(await cell.get(), wrap(value)) ? equal : changed).push(name);
  }
  return { equal: equal.sort(), changed: changed.sort() };
}

const alone = (value: object): unknown => value;
const nested = (value: object): unknown => ({ items: [value] });

describe('of all built-in classes', () => {
  it.each([alone, nested])('the default codec accepts only those that come back (%o)', async (wrap) => {
    expect(await acceptedBy(undefined, wrap)).toEqual({ equal: ['Array', 'Object'], changed: [] });
  });

  it.each([alone, nested])('CBOR accepts only those that come back (%o)', async (wrap) => {
    const others = ['Array', 'Date', 'Float32Array', 'Float64Array', 'Map', 'Object', 'RegExp', 'Set'];
    expect(await acceptedBy(cborCodec(), wrap)).toEqual({
      equal: [...others, ...TYPED_ARRAYS, 'Uint8ClampedArray', ...ERRORS].sort(),
      // A `Buffer` comes back as the `Uint8Array` that it is.
      changed: ['Buffer'],
    });
  });

  it('the codecs for bytes and text accept only their own type', async () => {
    expect(
      Object.values(await acceptedBy(bytesCodec as never, alone))
        .flat()
        .sort(),
    ).toEqual(['Buffer', 'Uint8Array']);
    expect(await acceptedBy(textCodec as never, alone)).toEqual({ equal: [], changed: [] });
    const bytes = setUp().collections.cell('c', { codec: bytesCodec });
    await expect(bytes.set('text' as never)).rejects.toThrow('is no Uint8Array');
  });

  it('jsonCodec() accepts only those whose JSON has their content', async () => {
    const { equal, changed } = await acceptedBy(jsonCodec(), nested);
    const converted =
      /^(Boolean|Buffer|Date|Number|String|URL|Performance.*|Temporal\..*|.*\d+(Clamped)?Array)$/;
    expect([equal, changed.filter((name) => !converted.test(name))]).toEqual([['Array', 'Object'], []]);
    expect(changed).toEqual(expect.arrayContaining(['Date', 'URL', 'Temporal.Instant', 'Buffer']));
  });
});
