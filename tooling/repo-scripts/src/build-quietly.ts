import { createInterface } from 'node:readline';
import { StatusLine } from './status-line.ts';
import { startTurbo, turbo } from './turbo.ts';

/**
 * Builds packages and their dependencies if anything has changed, and returns whether that succeeded.
 * Standard output belongs to the program that runs next, so progress appears only on a terminal and is erased
 * afterwards. Only errors stay visible.
 */
export async function buildQuietly(targets: readonly string[]): Promise<boolean> {
  const build = ['run', 'build', ...targets.map((target) => `--filter=${target}`)];
  if (await tryBuild(build)) return true;
  // The successful builds are cached, so this second run prints the errors and nothing else.
  const again = turbo([...build, '--output-logs=errors-only'], { output: 'pipe' });
  if (again.error !== undefined) console.error(`cannot run turbo: ${again.error.message}`);
  else if (again.status !== 0)
    console.error(`${again.stdout}${again.stderr}\nbuilding ${targets.join(', ')} failed`);
  return again.status === 0;
}

async function tryBuild(build: readonly string[]): Promise<boolean> {
  const status = new StatusLine();
  const child = startTurbo([...build, '--output-logs=hash-only']);
  const ended = new Promise<boolean>((resolve) => {
    child.once('error', () => resolve(false));
    child.once('close', (code) => resolve(code === 0));
  });
  let begun = 0;
  createInterface({ input: child.stdout }).on('line', (line) => {
    const name = /^(\S+):build: cache miss/.exec(line)?.[1];
    if (name !== undefined) status.show(`building changed packages: ${name} (${++begun})`);
  });
  const success = await ended;
  status.clear();
  return success;
}
