/* The flags and the resource limits with which this process runs. */
import { readFileSync } from 'node:fs';

/** The parts of `process` that hold its options. Published declarations may not need `@types/node`. */
export interface ProcessOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly execArgv: readonly string[];
}

/** Returns the options of Node.js from `NODE_OPTIONS`, followed by those of the command line. */
export function listNodeOptions({ env, execArgv }: ProcessOptions): string[] {
  return [...(env.NODE_OPTIONS ?? '').split(/\s+/), ...execArgv];
}

/** The limits of `ulimit -v` and `ulimit -d`, each with the field of the process's status that it bounds. */
const USAGE_BY_LIMIT = { 'address space': 'VmSize:', 'data size': 'VmData:' };

/**
 * Returns a soft limit of this process. It is infinite if there is none, or if it cannot be read, as on
 * systems other than Linux.
 */
export function readSoftLimit(name: 'open files' | keyof typeof USAGE_BY_LIMIT): number {
  return readNumber('/proc/self/limits', `Max ${name}`) ?? Number.POSITIVE_INFINITY;
}

/** Returns how many more bytes this process may map under one of its limits. */
export function readUnusedBytes(name: keyof typeof USAGE_BY_LIMIT): number {
  const limit = readSoftLimit(name);
  if (limit === Number.POSITIVE_INFINITY) return limit;
  const usedKiB = readNumber('/proc/self/status', USAGE_BY_LIMIT[name]);
  return usedKiB === null ? 0 : limit - usedKiB * 1024;
}

function readNumber(file: string, label: string): number | null {
  try {
    const digits = new RegExp(`^${label}\\s+(\\d+)`, 'm').exec(readFileSync(file, 'latin1'))?.[1];
    return digits === undefined ? null : Number(digits);
  } catch {
    return null;
  }
}
