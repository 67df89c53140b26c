import { getHeapStatistics } from 'node:v8';
import { MAX_INPUT_VALUES } from '@smalti/core-internal';
import { expect, it } from 'vitest';
import { defineMachine, mapOf } from '../src/index.ts';
import { orderedInputCodec } from '../src/values/value-codec.ts';
import { hasTooManyValues } from '../src/values/value-count.ts';

const encodeList = (length: number, first: unknown, rest: unknown = null) =>
  orderedInputCodec.encode([first, ...Array(length - 1).fill(rest)]);

it('counts each kind of value, and no key', () => {
  const scalars = [undefined, null, true, 300, -300, 0.5, Number.NaN, 2n ** 70n, 'é', new Date(-1e12)];
  const mixed = { scalars, empty: {}, bytes: Uint8Array.of(12, 100) };
  const mixedCount = 1 + (1 + scalars.length) + 1 + 4;
  expect(hasTooManyValues(encodeList(MAX_INPUT_VALUES - mixedCount, mixed))).toBe(false);
  expect(hasTooManyValues(encodeList(MAX_INPUT_VALUES - mixedCount + 1, mixed))).toBe(true);
});

it('finds too many values in the shortest input that has them, also if it is cut off', () => {
  const empty = new Uint8Array(0);
  expect(hasTooManyValues(encodeList(MAX_INPUT_VALUES / 4, empty, empty))).toBe(true);
  expect(hasTooManyValues(encodeList(MAX_INPUT_VALUES, null).subarray(0, -1))).toBe(true);
});

it('decodes a logged command of any number of values', () => {
  const { codecs } = defineMachine({
    name: 'example.com/bulk',
    state: { rows: mapOf() },
    commands: { load: () => {} },
    queries: {},
  });
  const command = { name: 'load', since: 1, input: encodeList(MAX_INPUT_VALUES + 1, null) };
  expect(codecs.commands.decode(codecs.commands.encode(command)).input.length).toBe(command.input.length);
});

it('decodes small integer keys without a large array for each object', () => {
  const row = { 7: 'a', 1023: 'b', [2 ** 32 - 2]: 'c' };
  expect(orderedInputCodec.decode(orderedInputCodec.encode(row))).toStrictEqual(row);
  const input = encodeList(10_000, null, { 1023: 0 });
  const before = getHeapStatistics().used_heap_size;
  const decoded = orderedInputCodec.decode(input);
  // Such arrays would take 125 MB.
  expect(getHeapStatistics().used_heap_size - before).toBeLessThan(30e6);
  expect(decoded).toHaveLength(10_000);
});
