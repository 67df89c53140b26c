import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { THOROUGH } from '@smalti/config/thorough';
import { mutated } from '@smalti/simulation/plant';
import { describe, expect, it } from 'vitest';
import { MUTANTS } from '../../src/defined-machine/mutants.ts';
import { runBank } from '../../src/defined-machine/run.ts';

const SCRIPT = join(import.meta.dirname, '../../src/defined-machine/try-mutant.ts');
const SEEDS = Array.from({ length: THOROUGH ? 30 : 2 }, (_, at) => at + 1);

describe('a defined machine under crashes and a rolling upgrade', { timeout: 120_000 }, () => {
  it.each(SEEDS)('returns the results of its model on every replica: seed %i', async (seed) => {
    const { problems, seen } = await runBank(seed);
    expect(problems).toEqual([]);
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

  it('finds the target of each planted bug in the source', () => {
    for (const mutant of MUTANTS) expect(mutated(mutant).size, mutant.id).toBe(1);
  });

  it.runIf(THOROUGH).each(MUTANTS)('finds the planted bug $id', async ({ id }) => {
    const { stdout } = await promisify(execFile)(process.execPath, [SCRIPT, id]);
    expect(stdout).toMatch(/and the model|timed out after/);
  });
});
