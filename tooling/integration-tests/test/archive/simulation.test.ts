import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { THOROUGH } from '@smalti/config/thorough';
import { mutated } from '@smalti/simulation/plant';
import { describe, expect, it } from 'vitest';
import { MUTANTS } from '../../src/archive/mutants.ts';
import { runArchive } from '../../src/archive/run.ts';

const SCRIPT = join(import.meta.dirname, '../../src/archive/try-mutant.ts');
const SEEDS = Array.from({ length: THOROUGH ? 300 : 3 }, (_, at) => at + 1);

describe('concurrent uploads to an archive, with pauses, crashes and late requests', {
  timeout: 300_000,
}, () => {
  it.each(SEEDS)('never lose a backup that was reported as done: seed %i', async (seed) => {
    const { problems, uploads, deletedGenerations } = await runArchive(seed);
    expect(problems).toEqual([]);
    expect(Math.min(uploads, deletedGenerations)).toBeGreaterThan(0);
  });

  it('finds the target of each planted bug in the source', () => {
    for (const mutant of MUTANTS) expect(mutated(mutant).size).toBe(1);
  });

  it.runIf(THOROUGH).each(MUTANTS)('finds the planted bug $id', async ({ id, symptom }) => {
    const { stdout } = await promisify(execFile)(process.execPath, [SCRIPT, id]);
    expect(stdout).toMatch(symptom);
  });
});
