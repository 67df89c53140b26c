import { expect, it } from 'vitest';
import { parseInput } from '../../src/http-requests/service-calls.ts';

it.each(['1e999', '{"a":[-1E+999]}'])('refuses the overflowing number in %s', (body) => {
  expect(() => parseInput(Buffer.from(body))).toThrow('out of range');
});

it('accepts a large number, and any number in a string', () => {
  expect(() => parseInput(Buffer.from('[1e308,"1e999",null]'))).not.toThrow();
});
