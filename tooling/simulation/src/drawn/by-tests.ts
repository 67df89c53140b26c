import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Change, Planted } from '../mutants/mutant.ts';
import { mutated } from '../mutants/plant.ts';
import { Cache, hashOf, scratch } from './cache.ts';
import { type Entered, timesAt } from './counters.ts';
import { counted, type Place, placeOf } from './places.ts';
import { type TestFailure, type TestFile, type TestRequest, TestRunner } from './test-runner.ts';

const ROOT = join(import.meta.dirname, '../../../..');

/** What is known of a file with tests, from a run without a change. */
interface TestRecord {
  readonly test: string;
  readonly hash: string;
  /** Of the processor. */
  readonly ms: number;
  readonly failure: string | null;
  readonly entered: Entered;
  /** The hashes of what it has entered. */
  readonly sources: Readonly<Record<string, string>>;
}

/** How much longer tests may take with a change, on a machine that has other things to do. */
const TIMES = 10;
const MIN_LIMIT_MS = 20_000;
const LONGEST_MS = 1_200_000;

function limited(test: string, ms: number): TestFile {
  return { test, limitMs: Math.max(MIN_LIMIT_MS, TIMES * ms) };
}

export interface CaughtByTest {
  readonly test: string;
  readonly failure: string;
}

/** Files with tests that take longer are left out. */
interface Patience {
  readonly eachMs: number;
  /** All together: those that come by the place most often are taken first. */
  readonly allMs: number;
}

/** Tests of several packages at once: they see what was built, and the change in it. */
const OF_ALL = 'tooling/integration-tests';
/** What is tested by those who are made of it as well. */
const USERS: Readonly<Record<string, readonly string[]>> = { 'packages/sync-kit': ['packages/log-replay'] };
/** Each of them runs whole nodes, and most come by most places. */
const OF_ALL_MS = 60_000;

/** Lets tests look for changes: first those of the package, then those of all packages together. */
export class AllTests {
  readonly #eachMs: number;
  /** Those that looked for the last change: their processes stay. */
  readonly #tests = new Map<string, Tests>();

  /** @param eachMs files with tests that take longer are left out; 0 for no tests. */
  constructor(eachMs: number) {
    this.#eachMs = eachMs;
  }

  async find(change: Planted): Promise<CaughtByTest | null> {
    const eachMs = this.#eachMs;
    if (eachMs === 0) return null;
    const own = packageOf(change.file);
    const folders = [own, ...(USERS[own] ?? []), OF_ALL];
    for (const [folder, tests] of this.#tests) {
      if (folders.includes(folder)) continue;
      tests.end();
      this.#tests.delete(folder);
    }
    for (const folder of folders) {
      const tests = this.#tests.get(folder) ?? new Tests(folder);
      this.#tests.set(folder, tests);
      const caught = await tests.find(change, { eachMs, allMs: folder === OF_ALL ? OF_ALL_MS : Infinity });
      if (caught !== null) return caught;
    }
    return null;
  }

  end(): void {
    for (const tests of this.#tests.values()) tests.end();
    this.#tests.clear();
  }
}

export function packageOf(file: string): string {
  return file.split('/').slice(0, 2).join('/');
}

/** Lets the tests of a package look for a change: those that come by its place, the quick ones first. */
class Tests {
  readonly #folder: string;
  readonly #runner: TestRunner;
  readonly #cache: Cache<TestRecord>;
  #known: readonly TestRecord[] | null = null;

  /** @param folder of the package. */
  constructor(folder: string) {
    this.#folder = folder;
    this.#runner = new TestRunner(folder);
    this.#cache = new Cache(`tests-${folder.replaceAll('/', '-')}`);
  }

  async find(change: Planted, patience: Patience): Promise<CaughtByTest | null> {
    this.#known ??= await this.#record();
    const sources = Object.fromEntries(mutated(change));
    const records = this.#that(change, patience);
    const [alone, together] = [
      records.filter(replacesModules),
      records.filter((each) => !replacesModules(each)),
    ];
    for (const some of [together, ...alone.map((each) => [each])]) {
      const caught = await this.#run(
        some.map(({ test, ms }) => limited(test, ms)),
        sources,
      );
      if (caught !== null) return caught;
    }
    return null;
  }

  async #run(tests: readonly TestFile[], sources: TestRequest['sources']): Promise<CaughtByTest | null> {
    for (let left = tests; left.length > 0; ) {
      let { failure } = await this.#runner.run({ tests: left, sources });
      if (failure === null) return null;
      const { test } = failure;
      if (failure.hangs) failure = await this.#again(test, sources);
      if (failure !== null) return { test, failure: failure.how };
      left = left.slice(left.findIndex((each) => each.test === test) + 1);
    }
    return null;
  }

  /** A machine that has other things to do may have been too slow, above all for what was loaded for the first time. */
  async #again(test: string, sources: TestRequest['sources']): Promise<TestFailure | null> {
    const unchanged = await this.#runner.run({ tests: [{ test, limitMs: LONGEST_MS }], sources: {} });
    if (unchanged.failure !== null) return null;
    return (await this.#runner.run({ tests: [limited(test, unchanged.ms)], sources })).failure;
  }

  end(): void {
    this.#runner.end();
  }

  #that(change: Change, { eachMs, allMs }: Patience): readonly TestRecord[] {
    const source = readFileSync(join(ROOT, change.file), 'utf8');
    const place = placeOf(counted(change.file, source).places, changedIn(source, change));
    const hash = hashOf(change.file);
    const timesOf = ({ entered, sources, failure }: TestRecord): number => {
      if (failure !== null || sources[change.file] === undefined) return 0;
      if (place === null || sources[change.file] !== hash) return 1;
      return timesAt(entered, change.file, place);
    };
    let left = allMs;
    return (this.#known ?? [])
      .flatMap((record) => ({ record, often: timesOf(record) / record.ms }))
      .filter(({ record, often }) => often > 0 && record.ms <= eachMs)
      .sort((a, b) => b.often - a.often)
      .flatMap(({ record }) => {
        left -= record.ms;
        return left < 0 ? [] : record;
      })
      .sort((a, b) => a.ms - b.ms);
  }

  /** Runs what has changed since it was last run, with counters in the sources. */
  async #record(): Promise<readonly TestRecord[]> {
    const file = scratch(`entered-${process.pid}.json`);
    const runner = new TestRunner(this.#folder, file);
    const records: TestRecord[] = [];
    for (const test of await this.#runner.tests()) {
      const hash = hashOf(test);
      let record = this.#cache.values.findLast((each) => each.test === test && each.hash === hash);
      if (record === undefined) {
        rmSync(file, { force: true });
        const answer = await runner.run({ tests: [{ test, limitMs: LONGEST_MS }], sources: {} });
        const { workMs: ms, failure } = answer;
        const entered = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Entered) : {};
        const sources = Object.fromEntries(Object.keys(entered).map((each) => [each, hashOf(each)]));
        record = { test, hash, ms, failure: failure?.how ?? null, entered, sources };
        this.#cache.add(record);
      }
      records.push(record);
    }
    runner.end();
    rmSync(file, { force: true });
    return records;
  }
}

/** Such tests find nothing replaced that another file has loaded. */
function replacesModules({ test }: TestRecord): boolean {
  return readFileSync(join(ROOT, test), 'utf8').includes('vi.mock(');
}

/** What differs in a source, without the text around it that is there to find the place. */
function changedIn(source: string, { find, replace }: Change): Place {
  const at = source.indexOf(find);
  let before = 0;
  while (before < find.length && find[before] === replace[before]) before += 1;
  let after = 0;
  while (after < find.length - before && find.at(-1 - after) === replace.at(-1 - after)) after += 1;
  return { start: at + before, end: at + find.length - after };
}
