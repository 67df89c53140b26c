import { seeds } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { runBank } from '../../src/defined-machine/run.ts';

const SEEDS = seeds([1], 30);

describe('a defined machine under crashes and a rolling upgrade', () => {
  it.each(SEEDS)('returns the results of its model on every replica: seed %i', async (seed) => {
    const seen = await runBank(seed);
    const expected = [
      'OVERDRAWN',
      'NOT_EMPTY',
      'version',
      'install',
      'deposit at version 1',
      'total at version 2',
    ];
    expect([...seen]).toEqual(expect.arrayContaining(expected));
  });
});
