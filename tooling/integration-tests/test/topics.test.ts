import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { THOROUGH } from '@smalti/config/thorough';
import { mutated } from '@smalti/simulation/plant';
import { describe, expect, it } from 'vitest';
import { MUTANTS } from '../src/topics/mutants.ts';
import { SCENARIOS } from '../src/topics/scenarios.ts';

const SCRIPT = join(import.meta.dirname, '../src/topics/try-mutant.ts');
const SEEDS = Array.from({ length: THOROUGH ? 12 : 1 }, (_, at) => at + 1);

describe('publish and subscribe', { timeout: 120_000 }, () => {
  it.each(Object.entries(SCENARIOS))('%s', async (_, scenario) => {
    for (const seed of SEEDS) await expect(scenario(seed), `seed ${seed}`).resolves.toBeUndefined();
  });
});

describe('planted bugs of publish and subscribe', () => {
  it('match the source', () => {
    for (const mutant of MUTANTS) expect(mutated(mutant).size, mutant.id).toBeGreaterThan(0);
  });

  it.runIf(THOROUGH).each(MUTANTS)('are found: $id', { timeout: 600_000 }, async ({ id, symptom }) => {
    const { stdout } = await promisify(execFile)(process.execPath, [SCRIPT, id]);
    expect(stdout).toMatch(symptom);
  });
});
