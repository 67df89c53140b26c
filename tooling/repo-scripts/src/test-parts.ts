/**
 * Divides the test files into runs, the thorough run into parts, and a run into the batches that one Vitest
 * process runs.
 */
import { globSync } from 'node:fs';

/** A part of the thorough run. Each must take less than an hour on two cores. */
export interface Part {
  /** Matches the paths of the part's test files. A file belongs to the first part that matches it. */
  readonly files?: RegExp;
  /** The lists of planted bugs that the part searches for. */
  readonly bugs?: readonly string[];
}

export const PARTS: Readonly<Record<string, Part>> = {
  containers: { files: /\/test\/deploy\// },
  releases: { files: /^tooling\/compatibility\// },
  processes: { files: /\/test\/processes\// },
  product: { files: /^tooling\/simulation\/.*product/ },
  core: { files: /^tooling\/(simulation|voting-model)\// },
  integration: { files: /^tooling\/integration-tests\// },
  packages: { files: /./ },
  'core-bugs': { bugs: ['core', 'engine'] },
  'product-bugs': { bugs: ['product'] },
  'feature-bugs': {
    bugs: [
      'activation',
      'archive',
      'crowding',
      'defined-machine',
      'hand-written-machine',
      'deploys',
      'edited-replays',
      'empty-starts',
      'job-model',
      'replacements',
      'restores',
      'schedule-model',
      'scripts',
      'slow-hosts',
      'stalls',
      'topics',
      'two-groups',
      'unordered-store',
    ],
  },
};

/** Returns the name of the part that a test file belongs to. */
export function partOf(path: string): string | undefined {
  return Object.keys(PARTS).find((name) => PARTS[name]?.files?.test(path));
}

/**
 * `pnpm test` is the quick run, and `pnpm test:rest` completes it. The thorough run repeats both, with more
 * cases.
 */
export type Run = 'quick' | 'rest' | 'thorough';

/** Returns the run that a test file's suffix selects, or undefined for an unknown suffix. */
export function runOf(path: string): Run | undefined {
  const match = /\/[^/.]+(?:\.(rest|thorough))?\.test\.ts$/.exec(path);
  return match === null ? undefined : ((match[1] as Run | undefined) ?? 'quick');
}

/** Returns the paths of a run's test files from the root, with forward slashes. */
export function findTestFiles(root: string, run: Run): string[] {
  return globSync('{packages,apps,tooling}/*/test/**/*.test.ts', { cwd: root })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => (run === 'thorough' ? runOf(path) !== undefined : runOf(path) === run))
    .sort();
}

/** Test files of one package, which one Vitest process runs one after the other. */
export interface Batch {
  /** The package's folder, relative to the root. */
  readonly folder: string;
  /** The paths of the files, relative to the root. */
  readonly files: readonly string[];
}

/** Batches that may share the machine. They start in order. */
export interface Stage {
  readonly name: string;
  readonly batches: readonly Batch[];
  readonly concurrency: number;
}

/** Each batch may reserve blocks of ports, of which `free-port.ts` has 60. */
const MAX_CORES = 32;

/**
 * A package that takes less is never split, because each batch must start Vitest and warm up the JIT compiler
 * again.
 */
const MIN_SPLIT_SECONDS = 20;

/**
 * These tests load all cores, and expect no election or lost connection, which a second test beside them can
 * cause.
 */
const CPU_SATURATING_TESTS = /\/test\/processes\/(greedy-ticket|large-batches|large-replies)\./;

const mustRunAlone = (path: string) =>
  /\/test\/deploy\/|^tooling\/chaos\/test\/processes\//.test(path) || CPU_SATURATING_TESTS.test(path);
const needsRealTime = (path: string) => mustRunAlone(path) || path.includes('/test/processes/');
const packageFolderOf = (path: string) => path.split('/', 2).join('/');

type SecondsOf = (path: string) => number;

/**
 * Schedules test files. The longest batches of a stage start first, so that no core is idle at its end. Tests
 * with real processes depend on real time, so they run last, where other tests cannot starve them.
 */
export function planStages(files: readonly string[], availableCores: number, secondsOf: SecondsOf): Stage[] {
  const cores = Math.min(availableCores, MAX_CORES);
  const batchEach = (paths: readonly string[]) =>
    longestFirst(paths, secondsOf).map((path) => ({ folder: packageFolderOf(path), files: [path] }));
  const timed = files.filter(needsRealTime);
  const untimed = files.filter((path) => !needsRealTime(path));
  // The extra batch uses the time in which others wait for sockets, timers or the disk.
  const concurrency = cores + 1;
  return [
    { name: 'tests in one process', batches: batchByPackage(untimed, concurrency, secondsOf), concurrency },
    {
      name: 'tests with real processes',
      batches: batchEach(timed.filter((path) => !mustRunAlone(path))),
      // Each of these tests runs several nodes, but spends most of its time waiting for them.
      concurrency: Math.max(2, Math.floor(cores / 2)),
    },
    {
      name: 'tests that need the whole machine',
      batches: batchEach(timed.filter(mustRunAlone)),
      concurrency: 1,
    },
  ].filter(({ batches }) => batches.length > 0);
}

/**
 * Splits each package that would run for more than half of the stage. The other half leaves room for wrong
 * estimates.
 */
function batchByPackage(files: readonly string[], concurrency: number, secondsOf: SecondsOf): Batch[] {
  const totalOf = (paths: readonly string[]) => paths.reduce((sum, path) => sum + secondsOf(path), 0);
  const maxSeconds = Math.max(MIN_SPLIT_SECONDS, totalOf(files) / concurrency / 2);
  const batches = [...new Set(files.map(packageFolderOf))].flatMap((folder) => {
    const paths = files.filter((path) => packageFolderOf(path) === folder);
    const count = Math.min(paths.length, Math.ceil(totalOf(paths) / maxSeconds));
    const shares = Array.from({ length: count }, (): string[] => []);
    for (const path of longestFirst(paths, secondsOf))
      shares.reduce((shortest, share) => (totalOf(share) < totalOf(shortest) ? share : shortest)).push(path);
    return shares.map((share) => ({ folder, files: share }));
  });
  return longestFirst(batches, (batch) => totalOf(batch.files));
}

function longestFirst<Item>(items: readonly Item[], secondsOf: (item: Item) => number): Item[] {
  return items.toSorted((a, b) => secondsOf(b) - secondsOf(a));
}
