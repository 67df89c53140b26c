import { expect, it } from 'vitest';
import { fromHex, toHex } from '../src/index.ts';
import { decodeConfiguration, encodeConfiguration } from '../src/internal.ts';

const INCARNATION = '0'.repeat(32);
/** One voter, `a`, as releases 0.1.0 and 0.2.0 store it. */
const MEMBERS = `01016120${'30'.repeat(32)}00000000`;
/** A target of three voters, and `a` as an ephemeral member. */
const EXTENSION = `0301226140${'30'.repeat(32)}`;

it.each([
  [MEMBERS, undefined],
  [MEMBERS + EXTENSION, { targetVoters: 3, ephemeral: [`a@${INCARNATION}`] }],
])('a stored configuration keeps its meaning and its bytes: %#', (stored, extension) => {
  const configuration = decodeConfiguration(fromHex(stored));
  expect(configuration.extension).toEqual(extension);
  expect(toHex(encodeConfiguration(configuration))).toBe(stored);
});

it('an extension cannot list a node that is not a member', () => {
  const stored = MEMBERS + EXTENSION.replace('6140', '6240');
  expect(() => decodeConfiguration(fromHex(stored))).toThrow('is not a member');
});
