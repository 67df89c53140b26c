import { expect, it } from 'vitest';
import { acceptedKeys } from '../../src/api/join-options.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const key = 'k'.repeat(16);

it('also accepts a key without its trailing newline', () => {
  // The key with its line ending comes first, because groups of release 0.1.0 were bootstrapped with those
  // raw bytes.
  expect(acceptedKeys([bytes(`${key}\r\n`)])).toEqual([bytes(`${key}\r\n`), bytes(key)]);
  expect(acceptedKeys([bytes(`${key}\n`), bytes(key)])).toHaveLength(2);
});

it('leaves other keys as they are', () => {
  for (const each of [bytes(key), Uint8Array.of(...bytes(key), 0xff, 0x0a), bytes(`${'k'.repeat(15)}\n`)])
    expect(acceptedKeys([each])).toEqual([each]);
  const max = Array.from({ length: 8 }, (_, i) => bytes(`${key}${i}\n`));
  expect(acceptedKeys(max)).toEqual(max);
});
