import { THOROUGH } from '@smalti/config/thorough';
import { parseSync } from 'oxc-parser';
import { describe, expect, it } from 'vitest';
import { mutated } from '../src/bugs/plant.ts';
import { MUTANTS } from '../src/mutants/catalogue.ts';
import { hunt } from '../src/mutants/hunt.ts';

/** A few mutants of each kind, with the seed that last found each. The search starts at that seed. `sim:mutants` tries all mutants. */
const SAMPLE_MUTANTS = {
  'ack-before-disk': 1,
  'divergent-suffix-kept': 2,
  'done-before-sync': 1,
  'unknown-said-not-applied': 1,
  'grafted-without-lookahead': 5,
  ...(THOROUGH && { 'votes-twice': 8, 'installed-before-it-is-kept': 1 }),
};

it('every bug matches the source, and has a unique name', () => {
  for (const mutant of MUTANTS) {
    // Check that each mutant parses. A mutant that cannot be loaded would fail every test, and wrongly count as caught.
    for (const [file, source] of mutated(mutant))
      expect(parseSync(file, source, { showSemanticErrors: true }).errors, mutant.id).toEqual([]);
  }
  expect(new Set(MUTANTS.map(({ id }) => id)).size).toBe(MUTANTS.length);
  expect(MUTANTS.length).toBeGreaterThanOrEqual(25);
});

describe('seeds find planted bugs', () => {
  it.each(Object.entries(SAMPLE_MUTANTS))('%s', { timeout: 180_000 }, async (id, first) => {
    const mutant = MUTANTS.find((each) => each.id === id);
    if (mutant === undefined) throw new Error(`no mutant is called ${id}`);
    const { by } = await hunt(mutant, 60, first);
    expect(by).not.toBeNull();
  });
});
