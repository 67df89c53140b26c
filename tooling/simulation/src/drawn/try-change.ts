import type { Seeds } from './by-seeds.ts';
import type { AllTests } from './by-tests.ts';
import type { DrawnChange } from './drawn-change.ts';

/** What came of a drawn change. */
export interface Tried {
  readonly id: string;
  readonly file: string;
  readonly kind: string;
  readonly find: string;
  readonly replace: string;
  /** The test or the invariant that found it; null if nothing did. */
  readonly by: string | null;
  /** How that looked, or what was tried in vain. */
  readonly how: string;
  readonly seconds: number;
}

/** Lets everything look for changes: first tests, then seeds. */
export class Trial {
  readonly #seeds: Seeds | null;
  readonly #tests: AllTests;

  /** @param seeds null to leave it at the tests. */
  constructor(seeds: Seeds | null, tests: AllTests) {
    this.#seeds = seeds;
    this.#tests = tests;
  }

  async try(change: DrawnChange): Promise<Tried> {
    const { id, file, kind, find, replace } = change;
    const began = performance.now();
    const found = await this.#search(change);
    const seconds = Math.round((performance.now() - began) / 100) / 10;
    return { id, file, kind, find, replace, ...found, seconds };
  }

  async #search(change: DrawnChange): Promise<Pick<Tried, 'by' | 'how'>> {
    const byTest = await this.#tests.find(change);
    if (byTest !== null) return { by: byTest.test, how: byTest.failure };
    if (this.#seeds === null) return { by: null, how: 'no test found it' };
    const { caught, tried, entering, different } = await this.#seeds.find(change);
    if (caught !== null)
      return { by: caught.by, how: `seed ${caught.seed}, the ${nth(tried)} that was tried` };
    if (entering === 0) return { by: null, how: 'no seed comes by' };
    if (different === 0)
      return { by: null, how: `the same in all of ${tried} seeds: very likely no change at all` };
    return { by: null, how: `${different} of ${tried} seeds took another course, and nothing was violated` };
  }
}

function nth(count: number): string {
  return count === 1 ? 'first' : `${count}.`;
}
