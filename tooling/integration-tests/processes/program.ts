import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..', '..', '..');
/** The built program; `SMALTI_PROGRAM` names another build of it. */
export const PROGRAM = process.env.SMALTI_PROGRAM ?? join(root, 'apps', 'node-cluster', 'dist', 'main.js');

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ProgramOptions {
  /** The program to run. Default: {@link PROGRAM}. */
  readonly program?: string;
  /** The file to which all output is appended. */
  readonly log: string;
  /** The network namespace to run in; null for the current one. */
  readonly namespace?: string | null;
  /** Additional environment variables for the program. */
  readonly env?: Readonly<Record<string, string>>;
  /** The limit on open file descriptors; null inherits this process's limit. */
  readonly descriptors?: number | null;
  /** True to run in a separate process group, as a program started from a terminal does. */
  readonly ownGroup?: boolean;
}

const runningPrograms = new Set<Program>();
process.once('exit', killAll);

/** Kills the processes that an unfinished test left running. */
export function killAll(): void {
  for (const each of runningPrograms) each.signal('SIGKILL');
}

/**
 * A process of the built program. It never outlives this process, because it exits when its IPC channel
 * closes.
 */
export class Program {
  readonly #child: ChildProcess;
  readonly #options: ProgramOptions;
  readonly ended: Promise<Exit>;
  exit: Exit | null = null;

  constructor(args: readonly string[], options: ProgramOptions) {
    this.#options = options;
    const { program: main = PROGRAM, namespace = null, env = {} } = options;
    const { ownGroup = false, descriptors = null, log } = options;
    // The inherited NODE_OPTIONS are kept, because they may preload a module, such as one that shifts the
    // clock.
    const variables = Object.entries(env).map(([name, value]) =>
      name === 'NODE_OPTIONS' ? `${name}=${process.env.NODE_OPTIONS ?? ''} ${value}` : `${name}=${value}`,
    );
    const program = [process.execPath, main, ...args];
    const limit = descriptors === null ? [] : ['sh', '-c', `ulimit -n ${descriptors}; exec "$0" "$@"`];
    const command = [...limit, ...(variables.length === 0 ? [] : ['env', ...variables]), ...program];
    const [file = '', ...rest] =
      namespace === null ? command : ['ip', 'netns', 'exec', namespace, ...command];
    const output = openSync(log, 'a', 0o600);
    try {
      this.#child = spawn(file, rest, { stdio: ['ignore', output, output, 'ipc'], detached: ownGroup });
    } finally {
      closeSync(output);
    }
    runningPrograms.add(this);
    // Ignore the child's messages, and do not let its IPC channel keep this process alive.
    this.#child.on('message', () => {});
    this.ended = new Promise<Exit>((resolve) => {
      this.#child.once('error', () => resolve({ code: null, signal: null }));
      this.#child.once('exit', (code, signal) => resolve({ code, signal }));
    }).then((exit) => {
      this.exit = exit;
      runningPrograms.delete(this);
      return exit;
    });
  }

  get pid(): number {
    const { pid } = this.#child;
    if (pid === undefined) throw new Error('the process could not be started');
    return pid;
  }

  /** All output, including that of earlier processes with the same log. */
  get output(): string {
    return readFileSync(this.#options.log, 'utf8');
  }

  /** Signals the process, or its whole process group if it has its own. */
  signal(signal: NodeJS.Signals): void {
    if (this.exit !== null) return;
    if (this.#options.ownGroup !== true) {
      this.#child.kill(signal);
      return;
    }
    try {
      process.kill(-this.pid, signal);
    } catch {
      // The process has just exited.
    }
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.ended;
  }
}

/** The time limit for a program that is expected to exit by itself, in milliseconds. */
const EXIT_TIMEOUT_MS = 15_000;

/** Runs the program until it exits, and kills it on timeout. */
export async function runToEnd(
  args: readonly string[],
  options: ProgramOptions,
): Promise<Exit & { output: string }> {
  const program = new Program(args, options);
  const timer = setTimeout(() => program.signal('SIGKILL'), EXIT_TIMEOUT_MS);
  const exit = await program.ended;
  clearTimeout(timer);
  return { ...exit, output: program.output };
}
