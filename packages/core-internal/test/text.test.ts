import { expect, it } from 'vitest';
import { editDistance, formatBytes, parseIsoTime } from '../src/index.ts';

it.each([
  ['', 'abc', 3],
  ['kitten', 'sitting', 3],
  ['listen', 'litsen', 1],
  ['peers', 'peers', 0],
])('the edit distance of %j and %j is %i', (a, b, distance) => {
  expect([editDistance(a, b), editDistance(b, a)]).toEqual([distance, distance]);
});

it.each([
  ['2028-02-29T09:00Z', '2028-02-29T09:00:00.000Z'],
  ['2027-01-31 09:00:01.2349 +0130', '2027-01-31T07:30:01.234Z'],
  ['2027-01-31t23:00:00-01:00', '2027-02-01T00:00:00.000Z'],
  ['0001-01-02 00:00z', '0001-01-02T00:00:00.000Z'],
  ['+275760-09-13T00:00:00.000Z', '+275760-09-13T00:00:00.000Z'],
])('%s is the time %s', (text, time) => {
  expect(parseIsoTime(text)).toBe(Date.parse(time));
});

it.each([
  '',
  '2027-01-31',
  '2027-01-31T09:00',
  '2027-02-29T09:00Z',
  '2027-13-01T09:00Z',
  '2027-01-31T25:00Z',
])('%j is no ISO time', (text) => expect(parseIsoTime(text)).toBeNull());

it('formats a size with at most three digits', () => {
  const sizes = [0, 999, 1_000, 150 * 2 ** 10, 1.5 * 2 ** 20, 2_000 * 2 ** 20];
  expect(sizes.map(formatBytes)).toEqual(['0 B', '999 B', '1.0 KiB', '150 KiB', '1.5 MiB', '2.0 GiB']);
});
