import { seeds } from '@smalti/config/thorough';
import { expect, it } from 'vitest';
import { run } from '../../src/unordered-store/run.ts';

it.each(seeds([1], 12))(
  'a log store that completes writes out of order loses no acknowledged write in a power loss (seed %i)',
  async (seed) => {
    await expect(run(seed)).resolves.toBeUndefined();
  },
);
