import { existsSync, readFileSync, rmSync } from 'node:fs';
import type { Change, TextMutation } from '../bugs/bug.ts';
import { mutateSources } from '../bugs/plant.ts';
import { readSource } from '../files.ts';
import type { BranchCounts } from './branch-counters.ts';
import { branchAt, findBranches, type Span } from './branches.ts';
import { Cache, hashFiles, tempPath } from './cache.ts';
import { type TestFailure, type TestFile, type TestRequest, TestRunner } from './test-runner.ts';

/** The record of an unmutated run of a test file. */
interface TestRecord {
  readonly test: string;
  readonly hash: string;
  /** CPU time. */
  readonly ms: number;
  readonly failure: string | null;
  readonly entered: BranchCounts;
  /** The hashes of the sources that the test file covered. */
  readonly sources: Readonly<Record<string, string>>;
}

/** The factor by which tests may slow down under a mutation, allowing for a busy machine. */
const MAX_SLOWDOWN = 10;
const MIN_LIMIT_MS = 20_000;
const MAX_TEST_MS = 1_200_000;

function withTimeLimit(test: string, ms: number): TestFile {
  return { test, limitMs: Math.max(MIN_LIMIT_MS, MAX_SLOWDOWN * ms) };
}

export interface CaughtByTest {
  readonly test: string;
  readonly failure: string;
}

/** Time limits for tests. Test files that take longer are skipped. */
interface TimeLimits {
  readonly eachMs: number;
  /** The total for all files. Files that execute the mutated code most often run first. */
  readonly allMs: number;
}

/** The cross-package tests. They import built packages, with the mutation applied. */
const INTEGRATION_TESTS = 'tooling/integration-tests';
/** Packages that are also tested through the packages built on them. */
const DEPENDENT_PACKAGES: Readonly<Record<string, readonly string[]>> = {
  'packages/core': ['packages/raft'],
  'packages/sync-kit': ['packages/log-replay'],
};
/**
 * The total time limit for the integration tests. Each of their files runs whole nodes, and most files cover
 * most of the code.
 */
const INTEGRATION_LIMIT_MS = 60_000;

/**
 * Runs tests against mutations: first the package's own and then the integration tests, or only the chosen
 * ones.
 */
export class TestSearch {
  readonly #maxFileMs: number;
  readonly #chosenTests: readonly string[] | null;
  /** The runners used for the last mutation. Their processes stay alive. */
  readonly #testsByPackage = new Map<string, PackageTests>();

  /**
   * @param eachMs test files that take longer are skipped; 0 disables tests.
   * @param chosen only the test files whose paths start with one of these are run, package by package in this
   * order.
   */
  constructor(eachMs: number, chosen: readonly string[] | null = null) {
    this.#chosenTests = chosen;
    this.#maxFileMs = eachMs;
  }

  async find(change: TextMutation): Promise<CaughtByTest | null> {
    const eachMs = this.#maxFileMs;
    if (eachMs === 0) return null;
    const own = packageOf(change.file);
    const folders = [
      ...new Set(
        this.#chosenTests?.map(packageOf) ?? [own, ...(DEPENDENT_PACKAGES[own] ?? []), INTEGRATION_TESTS],
      ),
    ];
    for (const [folder, tests] of this.#testsByPackage) {
      if (folders.includes(folder)) continue;
      tests.end();
      this.#testsByPackage.delete(folder);
    }
    for (const folder of folders) {
      const tests =
        this.#testsByPackage.get(folder) ?? new PackageTests(folder, this.#chosenTests ?? [folder]);
      this.#testsByPackage.set(folder, tests);
      const caught = await tests.find(change, {
        eachMs,
        allMs: folder === INTEGRATION_TESTS ? INTEGRATION_LIMIT_MS : Infinity,
      });
      if (caught !== null) return caught;
    }
    return null;
  }

  end(): void {
    for (const tests of this.#testsByPackage.values()) tests.end();
    this.#testsByPackage.clear();
  }
}

export function packageOf(file: string): string {
  return file.split('/').slice(0, 2).join('/');
}

/** Runs the tests of one package that cover a mutation, fastest first. */
class PackageTests {
  readonly #folder: string;
  readonly #paths: readonly string[];
  readonly #runner: TestRunner;
  readonly #cache: Cache<TestRecord>;
  #records: readonly TestRecord[] | null = null;

  /**
   * @param folder the package's folder.
   * @param paths the beginnings of the paths of the test files to run.
   */
  constructor(folder: string, paths: readonly string[]) {
    this.#folder = folder;
    this.#paths = paths;
    this.#runner = new TestRunner(folder);
    // The records name branches by their index, so they depend on the code that lists the branches.
    const numbering = hashFiles('tooling/simulation/src/mutation/branches.ts');
    this.#cache = new Cache(`branches-${numbering}-${folder.replaceAll('/', '-')}`);
  }

  async find(change: TextMutation, timeLimits: TimeLimits): Promise<CaughtByTest | null> {
    this.#records ??= await this.#recordCoverage();
    const sources = Object.fromEntries(mutateSources(change));
    const records = this.#coveringTests(change, timeLimits);
    const [alone, together] = [records.filter(mocksModules), records.filter((each) => !mocksModules(each))];
    for (const some of [together, ...alone.map((each) => [each])]) {
      const caught = await this.#run(
        some.map(({ test, ms }) => withTimeLimit(test, ms)),
        sources,
      );
      if (caught !== null) return caught;
    }
    return null;
  }

  async #run(tests: readonly TestFile[], sources: TestRequest['sources']): Promise<CaughtByTest | null> {
    for (let left = tests; left.length > 0;) {
      let { failure } = await this.#runner.run({ tests: left, sources });
      if (failure === null) return null;
      const { test } = failure;
      if (failure.hangs) failure = await this.#retryTimedOut(test, sources);
      if (failure !== null) return { test, failure: failure.how };
      left = left.slice(left.findIndex((each) => each.test === test) + 1);
    }
    return null;
  }

  /**
   * Retries a test that timed out, because a busy machine may have caused the timeout, especially while
   * modules load for the first time.
   */
  async #retryTimedOut(test: string, sources: TestRequest['sources']): Promise<TestFailure | null> {
    const unchanged = await this.#runner.run({ tests: [{ test, limitMs: MAX_TEST_MS }], sources: {} });
    if (unchanged.failure !== null) return null;
    return (await this.#runner.run({ tests: [withTimeLimit(test, unchanged.ms)], sources })).failure;
  }

  end(): void {
    this.#runner.end();
  }

  #coveringTests(change: Change, { eachMs, allMs }: TimeLimits): readonly TestRecord[] {
    const source = readSource(change.file);
    const branch = branchAt(findBranches(change.file, source), changedRange(source, change));
    const hash = hashFiles(change.file);
    const countHits = ({ entered, sources, failure }: TestRecord): number => {
      if (failure !== null || sources[change.file] === undefined) return 0;
      if (branch === null || sources[change.file] !== hash) return 1;
      return entered[change.file]?.[branch] ?? 0;
    };
    let left = allMs;
    return (this.#records ?? [])
      .flatMap((record) => ({ record, often: countHits(record) / record.ms }))
      .filter(({ record, often }) => often > 0 && record.ms <= eachMs)
      .sort((a, b) => b.often - a.often)
      .flatMap(({ record }) => {
        left -= record.ms;
        return left < 0 ? [] : record;
      })
      .sort((a, b) => a.ms - b.ms);
  }

  /** Runs the test files whose sources changed since their last run, with instrumented sources. */
  async #recordCoverage(): Promise<readonly TestRecord[]> {
    const file = tempPath(`entered-${process.pid}.json`);
    const runner = new TestRunner(this.#folder, file);
    const records: TestRecord[] = [];
    for (const test of await this.#runner.tests()) {
      if (!this.#paths.some((path) => test.startsWith(path))) continue;
      const hash = hashFiles(test);
      let record = this.#cache.values.findLast((each) => each.test === test && each.hash === hash);
      if (record === undefined) {
        rmSync(file, { force: true });
        const answer = await runner.run({ tests: [{ test, limitMs: MAX_TEST_MS }], sources: {} });
        const { workMs: ms, failure } = answer;
        const entered = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as BranchCounts) : {};
        const sources = Object.fromEntries(Object.keys(entered).map((each) => [each, hashFiles(each)]));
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

/**
 * Returns true if the test file mocks modules. It must run alone, because it cannot mock a module that
 * another test file has already loaded.
 */
function mocksModules({ test }: TestRecord): boolean {
  return readSource(test).includes('vi.mock(');
}

/** Returns the range that a mutation changes, without the context that only serves to locate it. */
function changedRange(source: string, { find, replace }: Change): Span {
  const at = source.indexOf(find);
  let before = 0;
  while (before < find.length && find[before] === replace[before]) before += 1;
  let after = 0;
  while (after < find.length - before && find.at(-1 - after) === replace.at(-1 - after)) after += 1;
  return { start: at + before, end: at + find.length - after };
}
