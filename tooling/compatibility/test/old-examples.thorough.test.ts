/** Runs the complete examples of the last release's user docs, unchanged, on today's build. */
import { spawnSync } from 'node:child_process';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Example, runExample } from '@smalti/repo-checks';
import { afterAll, expect, it } from 'vitest';
import { fileOfBlock, recordedBlocks, unpackSources } from '../src/record-sources.ts';
import { LAST_RELEASE, scratchFolder } from '../src/released.ts';
import { deliberateChanges } from './deliberate-changes.ts';

const scratch = scratchFolder();
unpackSources(LAST_RELEASE, scratch.path);
afterAll(() => scratch[Symbol.dispose]());

const broken = deliberateChanges('examples');

/** A block that matches one of these patterns needs more than an empty directory, or never ends. */
const INCOMPLETE_PATTERNS = [
  // It is a fragment.
  /^declare /m,
  // It needs other nodes, a bucket or a secret.
  /:\d{4}\b|:\/\/|process\.env/,
  // It runs until the user presses Ctrl-C.
  /'SIGINT'/,
  // It is a test file, or a program for a parent process or a command line.
  /from '(vitest|@smalti\/compliance\/child-process|@smalti\/cli)'/,
];

function isComplete({ run, code }: Example): boolean {
  return run || !INCOMPLETE_PATTERNS.some((pattern) => pattern.test(code));
}

const blocks = recordedBlocks(LAST_RELEASE).filter((block) => isComplete(block));

it('finds the blocks that the release marked to be run, and further complete ones', () => {
  expect(blocks.filter(({ run }) => run).length).toBeGreaterThan(30);
  expect(blocks.filter(({ run }) => !run).length).toBeGreaterThan(10);
});

// Each failure is a breaking change. CONTRIBUTING.md explains what to do.
it.each(
  blocks.map((block) => [fileOfBlock(block), block] as const).filter(([file]) => !broken.includes(file)),
)('%s ends without an error, and prints what it states', (file, block) => {
  expect(runExample(block, join(scratch.path, file))).toEqual([]);
});

it('the longer examples, which the docs quote, pass their own tests', () => {
  const cwd = scratch.path;
  const include = globSync('sources/examples/test/*.test.ts', {
    cwd,
    exclude: ['**/*.thorough.*', ...broken],
  });
  expect(include.length).toBeGreaterThan(5);
  const config = `import config from '@smalti/config/vitest';
    export default { test: { ...config.test, include: ${JSON.stringify(include)} } };`;
  writeFileSync(join(cwd, 'vitest.config.js'), config);
  // The examples get the build, and the short form of their suites.
  const { SMALTI_THOROUGH, SMALTI_TEST_REPORTS, TEST_PACKAGE_DIR, ...inherited } = process.env;
  const vitest = join(cwd, 'node_modules/vitest/vitest.mjs');
  const { status, stdout, stderr } = spawnSync(process.execPath, [vitest, 'run', '--maxWorkers=1'], {
    cwd,
    env: { ...inherited, SMALTI_BUILT: '1' },
    encoding: 'utf8',
  });
  expect(status, stdout + stderr).toBe(0);
});
