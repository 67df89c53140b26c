/**
 * Runs Turborepo on this repository without telemetry, remote cache or update notices.
 *
 * Usage: node turbo.ts <arguments of turbo>
 */
import { type ChildProcessByStdio, type SpawnSyncReturns, spawn, spawnSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import type { Readable } from 'node:stream';

/** The root of the repository. */
export const root = join(import.meta.dirname, '..', '..', '..');

// The tools run as Node.js scripts, because on Windows their commands are `.cmd` files, which only a shell
// can start.
const TURBO = join(root, 'node_modules/turbo/bin/turbo');
const TSC = join(root, 'node_modules/typescript/bin/tsc');
const BIOME = join(root, 'node_modules/@biomejs/biome/bin/biome');

const PIPE_GRACE_MS = 5_000;

/**
 * The TypeScript compiler is a Go program that keeps nearly all that it allocates, so collecting garbage less
 * often saves time.
 */
const COMPILER_ENV = { GOGC: '300' };
const TURBO_ENV = { TURBO_TELEMETRY_DISABLED: '1', TURBO_NO_UPDATE_NOTIFIER: '1', ...COMPILER_ENV };

export interface CommandOptions {
  /** Environment variables in addition to this process's own. */
  readonly env?: Record<string, string>;
  /** 'inherit' streams to the terminal, 'pipe' collects. */
  readonly output: 'inherit' | 'pipe';
  /** Default: the root of the repository. */
  readonly cwd?: string;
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
    maxBuffer: 256 * 1024 * 1024,
    stdio: ['ignore', options.output, options.output],
  });
}

export function build(): Promise<Outcome> {
  const flags = ['--continue=dependencies-successful', '--output-logs=errors-only'];
  return runAsync([process.execPath, TURBO, 'run', 'build', ...flags], { env: TURBO_ENV });
}

export function lint(options: AsyncOptions = {}): Promise<Outcome> {
  return runAsync([process.execPath, BIOME, 'check', '--error-on-warnings'], options);
}

/**
 * Checks the types of all packages, with their tests. Without `--force`, the compiler would not notice that a
 * library has changed.
 */
export function typecheck(options: AsyncOptions = {}): Promise<Outcome> {
  return runAsync([process.execPath, TSC, '--build', '--force'], { ...options, env: COMPILER_ENV });
}

/** Runs Turborepo to completion. */
export function turbo(args: readonly string[], options: CommandOptions): SpawnSyncReturns<string> {
  return run(process.execPath, [TURBO, ...args], { ...options, env: { ...TURBO_ENV, ...options.env } });
}

interface AsyncOptions extends Omit<CommandOptions, 'output'> {
  /** The command has hung, and is ended, if it prints nothing for this long. Default: no limit. */
  readonly maxSilenceMs?: number;
  /** Receives the output as it arrives. */
  readonly onOutput?: (text: string) => void;
}

/** The exit code of a command, and all that it printed. */
export interface Outcome {
  readonly status: number | null;
  readonly output: string;
}

/** Runs a command without input, beside other work. */
export function runAsync(
  [program = '', ...args]: readonly string[],
  options: AsyncOptions,
): Promise<Outcome> {
  const child = spawn(program, args, {
    cwd: options.cwd ?? root,
    env: { ...process.env, ...options.env },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  const { maxSilenceMs } = options;
  const endHungCommand = () => {
    output += `ended after ${maxSilenceMs} ms without output\n`;
    child.kill();
  };
  const watchdog = maxSilenceMs === undefined ? undefined : setTimeout(endHungCommand, maxSilenceMs).unref();
  const streams = [child.stdout, child.stderr];
  for (const stream of streams) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      watchdog?.refresh();
      output += text;
      options.onOutput?.(text);
    });
  }
  return new Promise((resolve) => {
    child.once('error', (error) => resolve({ status: null, output: error.message }));
    child.once('close', (status) => resolve({ status, output }));
    // A process that a failed test has left behind would keep the pipes open.
    child.once('exit', () => {
      setTimeout(() => {
        for (const stream of streams) stream.destroy();
      }, PIPE_GRACE_MS).unref();
    });
  });
}

/**
 * Returns the command that runs test files of a package, or of the root. `folder` and `files` are relative to
 * the root.
 */
export function vitestCommand(folder: string, files: readonly string[]) {
  const cwd = join(root, folder);
  const paths = files.map((path) => join(root, path));
  // Set PATH as the package manager does, because tests call their package's tools by name.
  const env = { PATH: [join(cwd, 'node_modules/.bin'), process.env.PATH].join(delimiter) };
  return { args: [join(cwd, 'node_modules/vitest/vitest.mjs'), 'run', ...paths], cwd, env };
}

/** Starts Turborepo in the background. */
export function startTurbo(args: readonly string[]): ChildProcessByStdio<null, Readable, null> {
  const env = { ...process.env, ...TURBO_ENV };
  return spawn(process.execPath, [TURBO, ...args], { cwd: root, env, stdio: ['ignore', 'pipe', 'ignore'] });
}

if (import.meta.main) {
  const result = turbo(process.argv.slice(2), { output: 'inherit' });
  if (result.error !== undefined) console.error(`cannot run turbo: ${result.error.message}`);
  process.exitCode = result.status ?? 1;
}
