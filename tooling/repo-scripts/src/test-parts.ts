/** Divides the tests into the parts of the thorough run, and each part into the batches that one Vitest process runs. */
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
      'archive',
      'defined-machine',
      'hand-written-machine',
      'deploys',
      'job-model',
      'restores',
      'schedule-model',
      'scripts',
      'slow-hosts',
      'stalls',
      'topics',
      'unordered-store',
    ],
  },
};

/** Returns the name of the part that a test file belongs to. */
export function partOf(path: string): string | undefined {
  return Object.keys(PARTS).find((name) => PARTS[name]?.files?.test(path));
}

/** Returns the paths of the test files from the root, with forward slashes. */
export function findTestFiles(root: string, thorough: boolean): string[] {
  return globSync('{packages,apps,tooling}/*/test/**/*.test.ts', { cwd: root })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => thorough || !path.endsWith('.thorough.test.ts'))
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

/** These packages take longest to test. They start first and get one batch for each core, so that no core is idle at the end. */
const SLOWEST_PACKAGES = ['tooling/simulation', 'tooling/integration-tests'];

/** These tests load all cores and expect no election, which a second test beside them can cause. */
const CPU_SATURATING_TESTS = /\/test\/processes\/(greedy-ticket|large-batches)\./;

const mustRunAlone = (path: string) =>
  /\/test\/deploy\/|^tooling\/chaos\/test\/processes\//.test(path) || CPU_SATURATING_TESTS.test(path);
const needsRealTime = (path: string) => mustRunAlone(path) || path.includes('/test/processes/');
const packageFolderOf = (path: string) => path.split('/', 2).join('/');

/** Schedules test files. Tests with real processes depend on real time, so they run last, where other tests cannot starve them. */
export function planStages(files: readonly string[], cores: number): Stage[] {
  const batchEach = (paths: readonly string[]) =>
    paths.map((path) => ({ folder: packageFolderOf(path), files: [path] }));
  const timed = files.filter(needsRealTime);
  return [
    {
      name: 'tests in one process',
      batches: batchByPackage(
        files.filter((path) => !needsRealTime(path)),
        cores,
      ),
      // Some of these tests wait for sockets, timers or the disk.
      concurrency: cores + 1,
    },
    {
      name: 'tests with real processes',
      batches: batchEach(timed.filter((path) => !mustRunAlone(path))),
      // These tests spend most of their time waiting for elections and for other processes.
      concurrency: 2,
    },
    {
      name: 'tests that need the whole machine',
      batches: batchEach(timed.filter(mustRunAlone)),
      concurrency: 1,
    },
  ].filter(({ batches }) => batches.length > 0);
}

function batchByPackage(files: readonly string[], cores: number): Batch[] {
  const packages = [...new Set(files.map(packageFolderOf))]
    .map((folder) => ({ folder, files: files.filter((path) => packageFolderOf(path) === folder) }))
    .sort((a, b) => b.files.length - a.files.length);
  const split = ({ folder, files }: Batch) =>
    Array.from({ length: Math.min(cores, files.length) }, (_, core) => ({
      folder,
      files: files.filter((_, i) => i % cores === core),
    }));
  return [
    ...SLOWEST_PACKAGES.flatMap((longest) =>
      packages.filter(({ folder }) => folder === longest).flatMap(split),
    ),
    ...packages.filter(({ folder }) => !SLOWEST_PACKAGES.includes(folder)),
  ];
}
