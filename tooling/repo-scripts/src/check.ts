/**
 * The `check` command runs lint, the build, the type check and the tests that import a changed file, except
 * those with real processes.
 *
 * Usage: node run.js check [--since COMMIT]
 */
import { parseArgs } from 'node:util';
import { lint, run, turbo, typecheck, vitestCommand } from './turbo.ts';

const { values } = parseArgs({
  args: process.argv.slice(2).filter((arg) => arg !== '--'),
  options: { since: { type: 'string' } },
});
const [since] = git('rev-parse', '--verify', values.since ?? mergeBaseWithMain());
const onOutput = (text: string) => process.stdout.write(text);
const results = {
  lint: await lint({ onOutput }),
  rules: run(process.execPath, ['tooling/repo-checks/src/main.ts'], { output: 'inherit' }),
  build: turbo(['run', 'build', '--output-logs=errors-only'], { output: 'inherit' }),
  types: await typecheck({ onOutput }),
  tests: run(process.execPath, [...vitestCommand('.', []).args, `--changed=${since}`], {
    output: 'inherit',
    env: { SMALTI_TESTS: 'others' },
  }),
};
const failedChecks = Object.entries(results).flatMap(([name, { status }]) => (status === 0 ? [] : [name]));
console.log(failedChecks.length === 0 ? '\ncheck passed' : `\ncheck failed (${failedChecks.join(', ')})`);
process.exitCode = failedChecks.length === 0 ? 0 : 1;

/** Returns the merge base with `main`. On `main` itself, returns the last pushed commit. */
function mergeBaseWithMain(): string {
  const [branch] = git('rev-parse', '--abbrev-ref', 'HEAD');
  const main = branch === 'main' ? 'origin/main' : 'main';
  try {
    return git('merge-base', 'HEAD', main)[0] ?? 'HEAD';
  } catch {
    return 'HEAD';
  }
}

function git(...args: readonly string[]): readonly string[] {
  const { status, stdout, stderr } = run('git', args, { output: 'pipe' });
  if (status !== 0) throw new Error(`git ${args.join(' ')}: ${stderr}`);
  return stdout.split('\n').filter((line) => line !== '');
}
