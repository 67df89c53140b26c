import type { Seeds } from './by-seeds.ts';
import type { AllTests } from './by-tests.ts';
import type { DrawnChange } from './drawn-change.ts';

/** The result of testing a mutation. */
export interface Tried {
  readonly id: string;
  readonly file: string;
  readonly kind: string;
  readonly find: string;
  readonly replace: string;
  /** The test or invariant that caught the mutation; null if it survived. */
  readonly by: string | null;
  /** The failure, or a summary of what was tried without success. */
  readonly how: string;
  readonly seconds: number;
}

/** Tries to catch mutations, first with tests and then with seeds. */
export class Trial {
  readonly #seeds: Seeds | null;
  readonly #tests: AllTests;

  /** @param seeds null to run only the tests. */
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
    if (entering === 0) return { by: null, how: 'no seed covers it' };
    if (different === 0)
      return { by: null, how: `no difference in any of ${tried} seeds: very likely an equivalent mutation` };
    return { by: null, how: `${different} of ${tried} seeds ran differently, and nothing was violated` };
  }
}

function nth(count: number): string {
  return count === 1 ? 'first' : `${count}.`;
}
