/**
 * Runs a package's test files one at a time, replacing some sources as they load. The process stays alive
 * between runs to save startup time: `node test-process.ts <folder> [<coverage output file>]`.
 */
import { existsSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join, relative } from 'node:path';
import { createVitest, type TestModule, type TestSpecification } from 'vitest/node';
import { ROOT, readSource } from '../files.ts';
import { instrument } from './branch-counters.ts';
import { findBranches } from './branches.ts';
import type { TestFailure, TestFile, TestRequest, TestResult } from './test-runner.ts';

const [folder = '.', entered] = process.argv.slice(2);
let replacedSources: TestRequest['sources'] = {};
/** Called before each test file is loaded. */
let onBegin = (_test: string): void => {};

class InOrderSequencer {
  readonly shard = (files: TestSpecification[]) => files;
  readonly sort = (files: TestSpecification[]) => files;
}

process.chdir(join(ROOT, folder));
if (entered !== undefined) process.env.SMALTI_ENTERED = entered;
// Skip the process tests, because their child processes would run the built, unmutated code.
process.env.SMALTI_TESTS = 'others';
process.env.SMALTI_REPLACED = '1';
const vitest = await createVitest(
  {
    watch: false,
    pool: 'threads',
    maxWorkers: 1,
    isolate: false,
    bail: 1,
    sequence: { sequencer: InOrderSequencer },
    globals: true,
    reporters: [{ onTestModuleQueued: ({ moduleId }) => onBegin(relative(ROOT, moduleId)) }],
    // Disable the module cache, because it is keyed by each file's contents on disk.
    fsModuleCache: false,
    ...(entered === undefined ? {} : { setupFiles: [join(import.meta.dirname, 'write-coverage.ts')] }),
  },
  { plugins: [{ name: 'smalti:replaced', enforce: 'pre', load: loadSource }] },
);
await vitest.standalone();
const tests = await vitest.globTestSpecifications();
process.on('message', (request: TestRequest) => void run(request));
process.on('disconnect', () => process.exit());
process.send?.(tests.map(({ moduleId }) => relative(ROOT, moduleId)));

/**
 * A package's tests import its own sources but the built output of other packages. Map built files to their
 * sources.
 */
function loadSource(id: string): string | null {
  const file = relative(ROOT, id).replace(/^(packages\/[^/]+)\/dist\/(.*)\.js$/, '$1/src/$2.ts');
  const source = replacedSources[file] ?? loadInstrumented(file);
  if (source === null || id.endsWith('.ts')) return source;
  return stripTypeScriptTypes(source).replaceAll(/(from '\.[^']*)\.ts'/g, "$1.js'");
}

function loadInstrumented(file: string): string | null {
  const isCounted = entered !== undefined && /^packages\/[^/]+\/src\//.test(file);
  // Generated code has no TypeScript source.
  if (!isCounted || !existsSync(join(ROOT, file))) return null;
  const source = readSource(file);
  return instrument(file, source, findBranches(file, source));
}

/** Invalidates a source file and its built output. */
function invalidate(file: string): void {
  vitest.invalidateFile(join(ROOT, file));
  vitest.invalidateFile(join(ROOT, file.replace('/src/', '/dist/').replace(/\.ts$/, '.js')));
}

async function run({ tests: files, sources }: TestRequest): Promise<void> {
  const before = replacedSources;
  replacedSources = sources;
  for (const file of new Set([...Object.keys(before), ...Object.keys(sources)]))
    if (before[file] !== sources[file]) invalidate(file);
  const began = performance.now();
  const worked = process.cpuUsage();
  let timer: NodeJS.Timeout | undefined;
  const end = (failure: TestFailure | null): void => {
    clearTimeout(timer);
    const { user, system } = process.cpuUsage(worked);
    const workMs = Math.round((user + system) / 1_000);
    const answer: TestResult = { ms: Math.round(performance.now() - began), workMs, failure };
    process.send?.(answer);
  };
  let current = '';
  const watch = ({ test, limitMs }: TestFile): void => {
    current = test;
    clearTimeout(timer);
    timer = setTimeout(() => end({ test, how: 'it does not end', hangs: true }), limitMs);
  };
  onBegin = (test) => files.filter((file) => file.test === test).forEach(watch);
  files.slice(0, 1).forEach(watch);
  const specifications = files.flatMap(({ test }) =>
    tests.filter(({ moduleId }) => relative(ROOT, moduleId) === test),
  );
  const { testModules, unhandledErrors } = await vitest.runTestSpecifications(specifications);
  // Stop at the first failed file, because the files after it may still hold the results of an earlier run.
  for (const { test } of files) {
    const module = testModules.find(({ moduleId }) => relative(ROOT, moduleId) === test);
    const how =
      describeFailedTest(module) ?? (module === undefined ? 'no such test' : messageOf(module.errors()[0]));
    if (how !== null) return end({ test, how, hangs: how.includes('timed out') });
  }
  const how = messageOf(unhandledErrors[0]);
  if (how === null) end(null);
  else end({ test: current, how, hangs: false });
}

function describeFailedTest(module: TestModule | undefined): string | null {
  for (const test of module?.children.allTests('failed') ?? [])
    return `${test.fullName}: ${messageOf(test.result().errors?.[0])}`;
  return null;
}

function messageOf(error: unknown): string | null {
  if (error === undefined) return null;
  const { message } = error as { readonly message?: string };
  return (message ?? String(error)).split('\n')[0] ?? '';
}
