import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ADMIN_TOKEN, programOf } from '../systems/smalti.ts';

/** Runs Node.js to its end. The meter `children` counts its CPU time. */
export function runNode(...args: readonly string[]): Promise<unknown> {
  return promisify(execFile)(process.execPath, args, { env: { ...process.env, SMALTI_TOKEN: ADMIN_TOKEN } });
}

/** Runs the `smalti` command of a checkout. */
export function runSmalti(root: string, ...args: readonly string[]): Promise<unknown> {
  return runNode(programOf(root), ...args);
}
