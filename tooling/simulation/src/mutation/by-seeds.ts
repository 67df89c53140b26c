import { readSource } from '../files.ts';
import { branchAt, findBranches } from './branches.ts';
import { Cache, hashFiles } from './cache.ts';
import type { Mutation } from './mutation.ts';
import { runSeeds, type SeedResult } from './seed-runner.ts';

/**
 * If this many seeds give exactly the same events with and without the mutation, another seed is unlikely to
 * differ.
 */
const MAX_UNCHANGED_SEEDS = 40;

/** Runs the seeds that cover a mutation, starting with those that execute it most often. */
export class SeedSearch {
  readonly #maxSeeds: number;
  /**
   * The unmutated result of each seed. The cache key is a hash of the simulated code, which does not include
   * the mutation testing code.
   */
  readonly #cache = new Cache<SeedResult>(
    `seeds-${hashFiles('packages/*/src/**/*.ts', 'tooling/simulation/src/**/*.ts')}`,
  );

  /** @param max the maximum number of seeds per mutation. */
  constructor(max: number) {
    this.#maxSeeds = max;
  }

  /** Returns the invariant that caught the mutation, or null, and a summary of what was tried. */
  async find(change: Mutation): Promise<{ readonly by: string | null; readonly how: string }> {
    await this.#recordCoverage();
    const seeds = this.#coveringSeeds(change);
    if (seeds.length === 0) return { by: null, how: 'no seed covers it' };
    const digests = new Map(this.#cache.values.map(({ seed, digest }) => [seed, digest]));
    let by: string | null = null;
    let tried = 0;
    let different = 0;
    const hear = ({ seed, violation, digest }: SeedResult): boolean => {
      if (seed === null) return true;
      tried += 1;
      if (digest !== digests.get(seed)) different += 1;
      by = violation;
      return by === null && (different > 0 || tried < MAX_UNCHANGED_SEEDS);
    };
    const { file, find, replace } = change;
    const end = await runSeeds({ change: { file, find, replace }, seeds }, hear);
    if (end === 'stuck') return { by: 'a run that does not end', how: `seed ${seeds[tried]}` };
    if (end !== 'over') return { by: `a crash of the program: ${end.error}`, how: `seed ${seeds[tried]}` };
    if (by !== null) return { by, how: `seed ${seeds[tried - 1]}, of ${tried} that were tried` };
    if (different > 0)
      return { by, how: `${different} of ${tried} seeds ran differently, and nothing was violated` };
    return { by, how: `no difference in any of ${tried} seeds: very likely an equivalent mutation` };
  }

  /** Returns the seeds that cover the mutation, ordered by hit count. */
  #coveringSeeds(change: Mutation): readonly number[] {
    const branch = branchAt(findBranches(change.file, readSource(change.file)), change);
    const countHits = ({ coverage }: SeedResult): number =>
      branch === null ? 1 : (coverage[change.file]?.[branch] ?? 0);
    const loaded = this.#cache.values.some((each) => each.seed === null && countHits(each) > 0);
    return this.#cache.values
      .flatMap((each) =>
        each.seed === null || each.seed > this.#maxSeeds ? [] : { seed: each.seed, times: countHits(each) },
      )
      .filter(({ times }) => times > 0 || loaded)
      .sort((a, b) => b.times - a.times)
      .map(({ seed }) => seed);
  }

  /** Runs the seeds that are not cached yet, with instrumented sources. */
  async #recordCoverage(): Promise<void> {
    const known = new Set(this.#cache.values.map(({ seed }) => seed));
    const seeds = Array.from({ length: this.#maxSeeds }, (_, i) => i + 1).filter((seed) => !known.has(seed));
    if (seeds.length === 0) return;
    const violated: string[] = [];
    const hear = (answer: SeedResult): boolean => {
      if (answer.violation !== null) violated.push(`seed ${answer.seed} violates: ${answer.violation}`);
      else if (answer.seed !== null || !known.has(null)) this.#cache.add(answer);
      return answer.violation === null;
    };
    const end = await runSeeds({ change: null, seeds }, hear);
    if (violated[0] !== undefined) throw new Error(`without any change, ${violated[0]}`);
    if (end === 'stuck') throw new Error('a seed does not end even without a mutation');
    if (end !== 'over') throw new Error(`the program crashes even without a mutation: ${end.error}`);
  }
}
