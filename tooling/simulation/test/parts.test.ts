import { often } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { COMPONENT_SCENARIOS } from '../src/parts/catalogue.ts';
import { checkpointHistory } from '../src/parts/checkpoints/histories.ts';
import { logHistory } from '../src/parts/logs/histories.ts';
import { StandaloneProgram } from '../src/parts/standalone-program.ts';

describe('a standalone component', () => {
  it.each(COMPONENT_SCENARIOS)('keeps its contract: $name', async ({ run, weight = 1 }) => {
    const times = weight < 1 ? 1 : often(10, 300);
    for (let i = 0; i < times; i++) await run(new StandaloneProgram(`test ${i}`));
  });

  it.each([logHistory, checkpointHistory])('that breaks its contract is detected: $name', async ({ run }) => {
    const lying = async (seed: string): Promise<void> => {
      const program = new StandaloneProgram(seed);
      program.node.disk.ignoreSync = true;
      await run(program);
    };
    const ends = await Promise.allSettled(Array.from({ length: 10 }, (_, i) => lying(`lies ${i}`)));
    expect(ends.some(({ status }) => status === 'rejected')).toBe(true);
  });
});
