import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cache, hashOf } from './cache.ts';
import { timesAt } from './counters.ts';
import type { DrawnChange } from './drawn-change.ts';
import { counted, placeOf } from './places.ts';
import { runSeeds, type SeedAnswer } from './seed-runner.ts';

const ROOT = join(import.meta.dirname, '../../../..');

/** A seed that runs this long is in an endless loop, even on a busy machine. */
const STUCK_MS = 900_000;
/** If this many seeds give exactly the same events with and without the mutation, another seed is unlikely to differ. */
const SAME_ENOUGH = 40;

/** The result of running seeds against a mutation. */
export interface Searched {
  /** The invariant that caught the mutation, and the seed. */
  readonly caught: { readonly by: string; readonly seed: number } | null;
  /** The number of seeds that were run, out of those that cover the mutated code. */
  readonly tried: number;
  readonly entering: number;
  /** The number of runs that differed from the unmutated run. */
  readonly different: number;
}

/** Runs the seeds that cover a mutation, starting with those that execute it most often. */
export class Seeds {
  readonly #most: number;
  /** The unmutated result of each seed. The cache key is a hash of the simulated code, which does not include the mutation testing code. */
  readonly #cache = new Cache<SeedAnswer>(
    `seeds-${hashOf('packages/*/src/**/*.ts', 'tooling/simulation/src/{faults,invariants,observe,run,workloads,world}/*.ts')}`,
  );

  /** @param most the maximum number of seeds per mutation. */
  constructor(most: number) {
    this.#most = most;
  }

  async find(change: DrawnChange): Promise<Searched> {
    await this.#record();
    const seeds = this.#that(change);
    const digests = new Map(this.#cache.values.map(({ seed, digest }) => [seed, digest]));
    let caught: Searched['caught'] = null;
    let tried = 0;
    let different = 0;
    const hear = ({ seed, violation, digest }: SeedAnswer): boolean => {
      if (seed === null) return true;
      tried += 1;
      if (digest !== digests.get(seed)) different += 1;
      if (violation !== null) caught = { by: violation, seed };
      return caught === null && (different > 0 || tried < SAME_ENOUGH);
    };
    const { file, find, replace } = change;
    const end =
      seeds.length === 0
        ? 'over'
        : await runSeeds({ change: { file, find, replace }, seeds }, hear, STUCK_MS);
    const next = seeds[tried] ?? 0;
    if (end === 'stuck') caught = { by: 'a run that does not end', seed: next };
    else if (end !== 'over') caught = { by: `a crash of the program: ${end.error}`, seed: next };
    return { caught, tried, entering: seeds.length, different };
  }

  /** Returns the seeds that cover the mutation, ordered by hit count. */
  #that(change: DrawnChange): readonly number[] {
    const { places } = counted(change.file, readFileSync(join(ROOT, change.file), 'utf8'));
    const place = placeOf(places, change);
    const timesOf = ({ entered }: SeedAnswer): number =>
      place === null ? 1 : timesAt(entered, change.file, place);
    const loaded = this.#cache.values.some((each) => each.seed === null && timesOf(each) > 0);
    return this.#cache.values
      .flatMap((each) =>
        each.seed === null || each.seed > this.#most ? [] : { seed: each.seed, times: timesOf(each) },
      )
      .filter(({ times }) => times > 0 || loaded)
      .sort((a, b) => b.times - a.times)
      .map(({ seed }) => seed);
  }

  /** Runs the seeds that are not cached yet, with instrumented sources. */
  async #record(): Promise<void> {
    const known = new Set(this.#cache.values.map(({ seed }) => seed));
    const seeds = Array.from({ length: this.#most }, (_, i) => i + 1).filter((seed) => !known.has(seed));
    if (seeds.length === 0) return;
    const violated: string[] = [];
    const hear = (answer: SeedAnswer): boolean => {
      if (answer.violation !== null) violated.push(`seed ${answer.seed} violates: ${answer.violation}`);
      else if (answer.seed !== null || !known.has(null)) this.#cache.add(answer);
      return answer.violation === null;
    };
    const end = await runSeeds({ change: null, seeds }, hear, STUCK_MS);
    if (violated[0] !== undefined) throw new Error(`without any change, ${violated[0]}`);
    if (end === 'stuck') throw new Error('a seed does not end even without a mutation');
    if (end !== 'over') throw new Error(`the program crashes even without a mutation: ${end.error}`);
  }
}
