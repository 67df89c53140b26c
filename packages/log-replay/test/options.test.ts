import { describe, expect, it } from 'vitest';
import { logReplay } from '../src/index.ts';
import { resolveSettings } from '../src/options.ts';

const KIB = 1024;
const MIB = 1024 * KIB;

describe('options', () => {
  it('do not affect the signature', () => {
    expect(logReplay({ windowBytes: 70_000 }).signature).toBe(logReplay().signature);
  });

  it.each([
    ['batchEntries', 2_000, 1, 65_536],
    ['batchBytes', MIB, KIB, 64 * MIB],
    ['windowBytes', 16 * MIB, 64 * KIB, 1024 * MIB],
    ['requestsPerPeer', 4, 1, 64],
    ['busyBytesPerSecond', 0, 0, 1024 * MIB],
    ['fetchTimeoutMs', 25_000, 100, 600_000],
    ['servedBytes', 8 * MIB, 64 * KIB, 1024 * MIB],
  ] as const)('of %s: %i, or from %i to %i', (name, byDefault, min, max) => {
    expect(resolveSettings({})[name]).toBe(byDefault);
    for (const value of [min, max]) expect(resolveSettings({ [name]: value })[name]).toBe(value);
    for (const value of [min - 1, max + 1, min + 0.5]) {
      const refused = expect.objectContaining({
        code: 'BAD_OPTION',
        message: expect.stringContaining(`${name} must be an integer from ${min} to ${max}`),
      });
      expect(() => logReplay({ [name]: value })).toThrow(refused);
    }
  });
});

it('support one wire version', () => {
  expect(logReplay().wireVersions).toEqual({ min: 1, max: 1 });
});
