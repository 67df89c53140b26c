import { expect, it } from 'vitest';
import type { OptionNames } from '../src/calls/known-options.ts';
import { checkOptions } from '../src/calls/known-options.ts';

interface Options {
  readonly peers?: readonly string[];
  readonly join?: readonly string[];
  readonly timeoutMs?: number;
  readonly ttlMs?: number;
  readonly maxMemoryBytes?: number;
}

const KNOWN: OptionNames<Options> = {
  peers: true,
  join: true,
  timeoutMs: true,
  ttlMs: true,
  maxMemoryBytes: true,
};

const refusal = (where: string, given: unknown): unknown => {
  try {
    checkOptions(where, given as object, KNOWN);
    return null;
  } catch (error) {
    return error;
  }
};

it.each([
  ['peer', 'peers'],
  ['joni', 'join'],
  ['timeout', 'timeoutMs'],
  ['timeoutms', 'timeoutMs'],
  ['ttl', 'ttlMs'],
  ['maxMemory', 'maxMemoryBytes'],
])('treats %s as a misspelling of %s', (given, meant) => {
  // An unknown name is refused even if its value is undefined.
  expect(refusal('', { [given]: undefined })).toMatchObject({
    code: 'BAD_OPTION',
    message: `unknown option ${given}; did you mean ${meant}?`,
    details: { option: given },
  });
});

it('lists all known options if none is similar', () => {
  expect(refusal('map users', { colour: 1 })).toMatchObject({
    message:
      'map users: unknown option colour; expected one of peers, join, timeoutMs, ttlMs, maxMemoryBytes',
  });
  expect(refusal('', { toString: 1 })).toMatchObject({ details: { option: 'toString' } });
});

it('accepts known options, and rejects a value that is not an options object', () => {
  expect(refusal('', {})).toBeNull();
  expect(refusal('', { peers: [], ttlMs: undefined })).toBeNull();
  expect(refusal('', Object.create({ peer: [] }))).toMatchObject({ details: { option: 'peer' } });
  for (const given of [60_000, null, undefined, 'data', ['a']]) {
    expect(refusal('set of map users', given)).toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringMatching(/^set of map users: options must be an object with peers, join/),
    });
  }
});
