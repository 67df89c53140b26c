import { often } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { ERRANDS } from '../src/parts/catalogue.ts';
import { checkpointHistory } from '../src/parts/checkpoints/histories.ts';
import { logHistory } from '../src/parts/logs/histories.ts';
import { LoneProgram } from '../src/parts/lone-program.ts';

describe('a part by itself', () => {
  it.each(ERRANDS)('keeps its word: $name', async ({ run, weight = 1 }) => {
    const times = weight < 1 ? 1 : often(10, 300);
    for (let i = 0; i < times; i++) await run(new LoneProgram(`test ${i}`));
  });

  it.each([logHistory, checkpointHistory])('that does not keep its word is found: $name', async ({ run }) => {
    const lying = async (seed: string): Promise<void> => {
      const program = new LoneProgram(seed);
      program.node.disk.ignoreSync = true;
      await run(program);
    };
    const ends = await Promise.allSettled(Array.from({ length: 10 }, (_, i) => lying(`lies ${i}`)));
    expect(ends.some(({ status }) => status === 'rejected')).toBe(true);
  });
});
