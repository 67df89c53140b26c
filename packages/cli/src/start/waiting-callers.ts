/*
 * The shell of Debian and Ubuntu neither replaces itself with the command of `sh -c` nor forwards signals to
 * it, and package managers run their scripts with that shell. Ending the caller would leave a cluster behind.
 *
 * The repository's launcher loads this file before any build, so it imports no package.
 */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';

const CHECK_EVERY_MS = 250;
const SHELL_PATTERN = /^(?:da|ba)?sh$/;
/**
 * A command with `&`, or one that runs other shell code, may leave a process in the background on purpose.
 */
const MAY_DETACH_PATTERN = /(?<![&<>])&(?!&)|(?:^|[\s;&|({])(?:\.|source|eval|coproc)\s/;
const PACKAGE_MANAGER_PATTERN = /^(?:npm|npx|pnpm|yarn)(?:-cli)?(?:\.[cm]?js)?(?: |$)/;

/** Returns true if a process with these arguments exits before its child only when it is killed. */
export function waitsForChild([program = '', first = '', second = '']: readonly string[]): boolean {
  if (SHELL_PATTERN.test(basename(program))) return first === '-c' && !MAY_DETACH_PATTERN.test(second);
  // npm replaces its arguments with a title, such as `npm exec ./tool`.
  const name = basename((basename(program) === 'node' ? first : program).split(' ', 1)[0] ?? '');
  return PACKAGE_MANAGER_PATTERN.test(name);
}

/**
 * Calls `onGone` once if a shell or package manager that waits for this process, directly or through others
 * of its kind, has been killed. A process that was put in the background keeps running. It needs Linux.
 *
 * @returns a function that ends the watch.
 */
export function watchWaitingCallers(onGone: () => void): () => void {
  const parents = new Map<number, number>();
  for (let child = process.pid, parent = parentOf(child); parent; child = parent, parent = parentOf(child)) {
    if (!waitsForChild(readProcessFile(parent, 'cmdline').split('\0'))) break;
    parents.set(child, parent);
  }
  if (parents.size === 0) return () => {};
  const timer = setInterval(() => {
    // A file that cannot be read, as without a free descriptor, proves nothing.
    if ([...parents].every(([child, parent]) => (parentOf(child) ?? parent) === parent)) return;
    clearInterval(timer);
    onGone();
  }, CHECK_EVERY_MS).unref();
  return () => clearInterval(timer);
}

function parentOf(pid: number): number | null {
  const digits = /^PPid:\s*(\d+)/m.exec(readProcessFile(pid, 'status'))?.[1];
  return digits === undefined ? null : Number(digits);
}

function readProcessFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}
