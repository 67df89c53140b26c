import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { mutated } from '@smalti/seeds/plant';
import { THOROUGH } from '@smalti/vitest-config/thorough';
import { describe, expect, it } from 'vitest';
import { LOCK_MUTANTS } from '../../src/locks/lock-mutants.ts';
import { lockRounds, runOf } from '../../src/locks/lock-rounds.ts';

const ROUNDS = 10;
/** Of 10 rounds each: 1,000 in all. */
const SEEDS = THOROUGH ? 100 : 2;

describe('whoever is paused, killed or cut off, whoever leads, and whatever clocks say', () => {
  const sum = { granted: 0, taken: 0, refused: 0, lost: 0 };

  it.each(Array.from({ length: SEEDS }, (_, i) => i + 1))(
    'no lock has more holders than permits, and tokens rise (seed %i)',
    { timeout: 60_000 },
    async (seed) => {
      const { problems, counts, story } = await lockRounds(runOf(seed), ROUNDS);
      expect(problems, story).toEqual([]);
      for (const [name, count] of Object.entries(counts)) sum[name as keyof typeof sum] += count;
    },
  );

  it('was no idle talk', () => {
    expect(sum.granted).toBeGreaterThan(SEEDS * ROUNDS);
    expect(sum.taken).toBeGreaterThan(SEEDS * 5);
    if (THOROUGH) expect(Math.min(sum.refused, sum.lost)).toBeGreaterThan(10);
  });

  it('something that does not look at tokens is written by old holders', { timeout: 60_000 }, async () => {
    const { problems } = await lockRounds({ seed: 1, takesAll: true }, 40);
    expect(problems).toEqual(['an old holder has written after a new one']);
  });
});

describe('planted bugs', () => {
  it('have their places in the source', () => {
    for (const mutant of LOCK_MUTANTS) expect(mutated(mutant).size, mutant.id).toBeGreaterThan(0);
  });

  it.runIf(THOROUGH).each(LOCK_MUTANTS)('are found: $what', { timeout: 240_000 }, async ({ id }) => {
    const script = join(import.meta.dirname, '../../src/locks/try-lock-mutant.ts');
    const { stdout } = await promisify(execFile)(process.execPath, [script, id, '40', String(ROUNDS)]);
    expect(stdout).not.toBe('');
  });
});
