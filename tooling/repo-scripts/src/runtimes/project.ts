/** The project in which the cases run, and the command line that selects it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

export const TIMEOUT_MS = 600_000;

const { values, positionals } = parseArgs({
  options: { project: { type: 'string' } },
  allowPositionals: true,
});
/** The words that select cases by name. */
export const words = positionals;
export const isTemporary = values.project === undefined;
export const project = resolve(values.project ?? mkdtempSync(join(tmpdir(), 'smalti-runtimes-')));
export const node = process.execPath;
export const JEST = ['node_modules/jest/bin/jest.js', '--testTimeout=60000'];
export const VITEST = ['node_modules/vitest/vitest.mjs', 'run', '--testTimeout=60000'];
/** These variables keep the tools off the network, and away from the user's own pm2 daemon. */
export const env = {
  ...process.env,
  NEXT_TELEMETRY_DISABLED: '1',
  DENO_NO_UPDATE_CHECK: '1',
  DO_NOT_TRACK: '1',
  PM2_DISABLE_VERSION_CHECK: 'true',
  PM2_DISCRETE_MODE: 'true',
  PM2_HOME: join(project, 'pm2-home'),
};

/**
 * Runs a program to its end, by default in the project, and returns what it has printed.
 * @throws AssertionError with that output if the program fails.
 */
export function run(
  program: string,
  args: readonly string[],
  options: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): { readonly stdout: string; readonly stderr: string } {
  const { status, error, stdout, stderr } = spawnSync(program, args, {
    cwd: options.cwd ?? project,
    env: { ...env, ...options.env },
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
  });
  assert.ok(status === 0, `${program} ${args.join(' ')} failed: ${error ?? status}\n${stdout}${stderr}`);
  return { stdout, stderr };
}

/** Writes a file of the project, and returns `file`. */
export function write(file: string, text: string): string {
  mkdirSync(dirname(join(project, file)), { recursive: true });
  writeFileSync(join(project, file), text);
  return file;
}
