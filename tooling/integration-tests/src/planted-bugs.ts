import { execFile } from 'node:child_process';
import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Bug } from '@smalti/simulation/plant';

const TOOLING = join(import.meta.dirname, '../..');

/** The planted bugs of the features and of the whole product, by `folder/id`. */
export const BUGS = new Map<string, Bug>();
for (const file of globSync('{simulation,integration-tests}/src/*/planted-bugs.ts', {
  cwd: TOOLING,
}).sort()) {
  for (const bug of (await import(pathToFileURL(join(TOOLING, file)).href)).BUGS as readonly Bug[]) {
    const name = `${basename(dirname(file))}/${bug.id}`;
    if (BUGS.has(name)) throw new Error(`two planted bugs are called ${name}`);
    BUGS.set(name, bug);
  }
}

/** Searches for one bug in a child process, because modules cannot be unloaded. The seed that finds it must pass without the bug. */
export async function findInChild(name: string, ...flags: string[]) {
  const search = await runChild(name, '--search', ...flags);
  const [, seed] = /found by seed (\d+)/.exec(search.output) ?? [];
  const control = seed === undefined ? search : await runChild(name, '--control', seed);
  return { isFound: search.isOk && control.isOk, output: control.isOk ? search.output : control.output };
}

function runChild(...args: string[]): Promise<{ isOk: boolean; output: string }> {
  const command = ['--no-warnings', join(import.meta.dirname, 'find-bugs.ts'), ...args];
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      command,
      { timeout: 3_000_000, killSignal: 'SIGKILL' },
      (error, stdout, stderr) =>
        resolve({ isOk: error === null, output: (stdout + stderr).trimEnd() || `${error}` }),
    );
  });
}
