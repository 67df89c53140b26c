import { expect, it } from 'vitest';
import { checkOptions } from '../src/options.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const DAY = 86_400_000;

it.each([
  ['packBytes', 16 * MIB, 64 * KIB, 256 * MIB],
  ['batchBytes', 4 * MIB, 4 * KIB, 16 * MIB],
  ['collectAfterMs', 1_000, 0, DAY],
  ['graceMs', 60_000, 0, DAY],
  ['collectBytesPerSecond', 1e12, 4 * KIB, 1e12],
] as const)('the option %s is %i, or from %i to %i', (name, byDefault, min, max) => {
  expect(checkOptions({})[name]).toBe(byDefault);
  for (const value of [min, max]) expect(checkOptions({ [name]: value })[name]).toBe(value);
  for (const value of [min - 1, max + 1, min + 0.5]) {
    const refused = expect.objectContaining({ code: 'BAD_OPTION', message: expect.stringContaining(name) });
    expect(() => checkOptions({ [name]: value })).toThrow(refused);
  }
});

it('the option verifyAtOpen is false, and must be a boolean', () => {
  expect(checkOptions({}).verifyAtOpen).toBe(false);
  expect(() => checkOptions({ verifyAtOpen: 'no' as never })).toThrow(
    'verifyAtOpen must be true or false, not no',
  );
});
