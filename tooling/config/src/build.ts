import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';

const TURBO = join(import.meta.dirname, '../../repo-scripts/src/turbo.ts');

/** The projects of a run share this module, and one build serves them all. */
let hasBuilt = false;

/**
 * Vitest calls this before the tests that use the build, so that they never see a missing or outdated one.
 */
export function setup(project: TestProject): void {
  if (!hasBuilt) build();
  hasBuilt = true;
  project.onTestsRerun((tests) => {
    if (tests.some((test) => test.project === project)) build();
  });
}

function build(): void {
  console.error('Some of these tests use the build. Building the packages that have changed.');
  const args = [TURBO, 'run', 'build', '--output-logs=errors-only'];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`the build failed; fix it, and run the tests again\n${stdout}${stderr}`);
}
