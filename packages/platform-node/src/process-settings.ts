/* The flags and the resource limits with which this process runs. */
import { readFileSync } from 'node:fs';

/** Returns the options of Node.js from `NODE_OPTIONS`, followed by those of the command line. */
export function listNodeOptions({ env, execArgv }: Pick<NodeJS.Process, 'env' | 'execArgv'>): string[] {
  return [...(env.NODE_OPTIONS ?? '').split(/\s+/), ...execArgv];
}

/** Returns a soft limit of this process. It is infinite if there is none, or if it cannot be read, as on systems other than Linux. */
export function readSoftLimit(name: 'open files' | 'address space'): number {
  return readNumber('/proc/self/limits', `Max ${name}`) ?? Number.POSITIVE_INFINITY;
}

function readNumber(file: string, label: string): number | null {
  try {
    const digits = new RegExp(`^${label}\\s+(\\d+)`, 'm').exec(readFileSync(file, 'latin1'))?.[1];
    return digits === undefined ? null : Number(digits);
  } catch {
    return null;
  }
}
