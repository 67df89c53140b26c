import { describe, expect, it } from 'vitest';
import { snapshotSync } from '../src/index.ts';
import { resolveSettings } from '../src/options.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
const GIB = 1024 * MIB;

describe('options', () => {
  it('do not affect the signature', () => {
    expect(snapshotSync({ windowBytes: 70_000 }).signature).toBe(snapshotSync().signature);
  });

  it.each([
    ['windowBytes', 32 * MIB, 64 * KIB, GIB],
    ['batchBytes', MIB, 4 * KIB, 16 * MIB],
    ['requestsPerPeer', 4, 1, 64],
    ['fetchTimeoutMs', 25_000, 100, 600_000],
    ['busyBytesPerSecond', 0, 0, GIB],
    ['servedBytesPerSecond', GIB, 4 * KIB, GIB],
    ['servedBytes', 8 * MIB, 64 * KIB, GIB],
    ['leaseMs', 60_000, 1_000, 120_000],
    ['maxLeaseMs', 6 * 3_600_000, 1_000, 7 * 24 * 3_600_000],
    ['leasedBytes', 4 * GIB, 0, 1024 * 1024 * GIB],
  ] as const)('of %s: %i, or from %i to %i', (name, byDefault, min, max) => {
    expect(resolveSettings({})[name]).toBe(byDefault);
    for (const value of [min, max]) expect(resolveSettings({ [name]: value })[name]).toBe(value);
    for (const value of [min - 1, max + 1, min + 0.5]) {
      const refused = expect.objectContaining({
        code: 'BAD_OPTION',
        message: expect.stringContaining(`${name} must be an integer from ${min} to ${max}`),
      });
      expect(() => snapshotSync({ [name]: value })).toThrow(refused);
    }
  });
});

it('support one wire version', () => {
  expect(snapshotSync().wireVersions).toEqual({ min: 1, max: 1 });
});
