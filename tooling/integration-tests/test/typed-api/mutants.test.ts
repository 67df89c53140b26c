import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { THOROUGH } from '@smalti/config/thorough';
import { mutated } from '@smalti/simulation/plant';
import { describe, expect, it } from 'vitest';
import { MUTANTS } from '../../src/typed-api/mutants.ts';

const SCRIPT = join(import.meta.dirname, '../../src/typed-api/try-mutant.ts');

describe('planted bugs of the typed API', () => {
  it('match the source', () => {
    for (const mutant of MUTANTS) expect(mutated(mutant).size, mutant.id).toBeGreaterThan(0);
  });

  it.runIf(THOROUGH).concurrent.each(MUTANTS)(
    'are found: $id',
    { timeout: 600_000 },
    async ({ id, symptom }) => {
      const { stdout } = await promisify(execFile)(process.execPath, [SCRIPT, id]);
      expect(stdout).toMatch(symptom);
    },
  );
});
