/**
 * Runs Turborepo on this repository without telemetry, remote cache or update notices.
 *
 * Usage: node turbo.ts <arguments of turbo>
 */
import { type ChildProcessByStdio, type SpawnSyncReturns, spawn, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { recordFullBuild } from '@smalti/config/stale-builds';

/** The root of the repository. */
export const root = join(import.meta.dirname, '..', '..', '..');

// The tools run as Node.js scripts, because on Windows their commands are `.cmd` files, which only a shell can start.
const TURBO = join(root, 'node_modules/turbo/bin/turbo');
const BIOME = join(root, 'node_modules/@biomejs/biome/bin/biome');

const quiet = { TURBO_TELEMETRY_DISABLED: '1', TURBO_NO_UPDATE_NOTIFIER: '1' };

export interface CommandOptions {
  /** Environment variables in addition to this process's own. */
  readonly env?: Record<string, string>;
  /** 'inherit' streams to the terminal, 'pipe' collects. */
  readonly output: 'inherit' | 'pipe';
  /** Default: the root of the repository. */
  readonly cwd?: string;
  /** The command is interrupted after this many milliseconds. Default: never. */
  readonly timeoutMs?: number;
}

/** Runs one of this repository's tools to completion. */
export function run(
  command: string,
  args: readonly string[],
  options: CommandOptions,
): SpawnSyncReturns<string> {
  return spawnSync(command, args, {
    cwd: options.cwd ?? root,
    encoding: 'utf8',
    env: { ...process.env, ...options.env },
    killSignal: 'SIGINT',
    maxBuffer: 256 * 1024 * 1024,
    stdio: ['ignore', options.output, options.output],
    ...(options.timeoutMs === undefined ? {} : { timeout: options.timeoutMs }),
  });
}

export function lint(): SpawnSyncReturns<string> {
  return run(process.execPath, [BIOME, 'check', '--error-on-warnings'], { output: 'inherit' });
}

/** Runs Turborepo to completion. A successful build of all packages is recorded, so that later tests trust the builds. */
export function turbo(args: readonly string[], options: CommandOptions): SpawnSyncReturns<string> {
  const startedAtMs = Date.now();
  const result = run(process.execPath, [TURBO, ...args], { ...options, env: { ...quiet, ...options.env } });
  if (result.status === 0 && isFullBuild(args)) recordFullBuild(startedAtMs);
  return result;
}

/** Runs Turborepo concurrently with other commands on the same terminal. @returns its exit code. */
export function turboBeside(args: readonly string[], env: Record<string, string>): Promise<number | null> {
  const all = { ...process.env, ...quiet, ...env };
  const child = spawn(process.execPath, [TURBO, ...args], {
    cwd: root,
    env: all,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  return new Promise((resolve) => {
    child.once('error', () => resolve(null));
    child.once('exit', resolve);
  });
}

/** Starts Turborepo in the background. */
export function startTurbo(args: readonly string[]): ChildProcessByStdio<null, Readable, null> {
  const env = { ...process.env, ...quiet };
  return spawn(process.execPath, [TURBO, ...args], { cwd: root, env, stdio: ['ignore', 'pipe', 'ignore'] });
}

/** Returns true for `run build` with no flag that could leave a package unbuilt. */
function isFullBuild([command, task, ...flags]: readonly string[]): boolean {
  const isHarmless = (flag: string) => /^--(output-logs|concurrency|continue|force)\b/.test(flag);
  return command === 'run' && task === 'build' && flags.every(isHarmless);
}

if (import.meta.main) {
  const result = turbo(process.argv.slice(2), { output: 'inherit' });
  if (result.error !== undefined) console.error(`cannot run turbo: ${result.error.message}`);
  process.exitCode = result.status ?? 1;
}
