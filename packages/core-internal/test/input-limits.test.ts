import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { hasTooManyJsonValues, MAX_INPUT_VALUES } from '../src/values/input-limits.ts';

const encoder = new TextEncoder();

function countValues(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 1;
  return Object.values(value).reduce((sum: number, each) => sum + countValues(each), 1);
}

it('counts the values of JSON exactly, whatever its strings and spaces', async () => {
  const tricky = fc.string({ unit: fc.constantFrom(...'\\",[]{} é') });
  const property = fc.property(fc.jsonValue(), fc.dictionary(tricky, tricky), (...parts) => {
    const text = JSON.stringify([...parts, [], {}], null, '\t').replaceAll('\t[],', '\t[ ],');
    const padded = (total: number) =>
      encoder.encode(`[${text}${',0'.repeat(total - 1 - countValues(JSON.parse(text)))}]`);
    expect(hasTooManyJsonValues(padded(MAX_INPUT_VALUES))).toBe(false);
    expect(hasTooManyJsonValues(padded(MAX_INPUT_VALUES + 1))).toBe(true);
  });
  await fc.assert(property, { numRuns: 20 });
});

it('counts the values of JSON that is cut off, or only nested', () => {
  expect(hasTooManyJsonValues(encoder.encode('['.repeat(MAX_INPUT_VALUES + 1)))).toBe(true);
  expect(hasTooManyJsonValues(encoder.encode(`["${','.repeat(2 * MAX_INPUT_VALUES)}`))).toBe(false);
});
