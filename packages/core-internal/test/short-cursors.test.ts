import { expect, it } from 'vitest';
import { resolveShortCursor, toShortCursor } from '../src/index.ts';

const START = 'x'.repeat(16_384);

it('a key of up to 16 KiB is its own cursor', () => {
  for (const key of ['', 'a!0000000000000000', START])
    expect([toShortCursor(key), resolveShortCursor(key, () => expect.fail())]).toEqual([key, key]);
});

it('finds each key among those with the same start, even one that looks like a cursor', () => {
  const keys = [START, `${START}!0000000000000000`, `${START}a`, START + START, 'y'];
  const cursors = keys.map(toShortCursor);
  expect(cursors.map(toShortCursor)).toEqual(cursors);
  expect(Math.max(...cursors.map(({ length }) => length))).toBe(16_401);
  expect(cursors.map((cursor) => resolveShortCursor(cursor, () => keys))).toEqual(keys);
});

it.each(['', 'a', 'ab', 'abc'])('cuts no character of a key that starts with "%s"', (start) => {
  const key = String.fromCharCode(...new TextEncoder().encode(start + '😀'.repeat(5_000)));
  const cursor = toShortCursor(key);
  const text = new TextDecoder().decode(Uint8Array.from(cursor, (byte) => byte.charCodeAt(0)));
  expect(text).toMatch(/^[a-c]*😀+![0-9a-f]{16}$/u);
  expect(resolveShortCursor(cursor, () => [key])).toBe(key);
});
