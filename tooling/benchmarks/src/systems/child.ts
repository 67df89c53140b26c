import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { until as poll } from '@smalti/config/until';

/** The number of characters kept from the end of a process's output. */
const OUTPUT_TAIL_LENGTH = 2_000;

const START_POLL_MS = 100;
/** A server may have to load a large state. */
const START_TIMEOUT_MS = 600_000;

const runningChildren = new Set<Child>();
// Kill the children before their directories are removed.
process.prependOnceListener('exit', () => {
  for (const child of runningChildren) child.signal('SIGKILL');
});

/** How often `killAll` has been called. */
let killAllCount = 0;

/** Kills all child processes, so that every call that is waiting for a child fails. */
export function killAll(): void {
  killAllCount += 1;
  for (const child of runningChildren) child.signal('SIGKILL');
}

/** A benchmark's child process. It is killed by its pid and never left running. */
export class Child {
  readonly #process: ChildProcess;
  readonly #whenExited: Promise<void>;
  #outputTail = '';

  constructor(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    this.#process = spawn(command, args, { stdio: 'pipe', env: { ...process.env, ...env } });
    runningChildren.add(this);
    const hear = (text: Buffer): void => {
      this.#outputTail = (this.#outputTail + text.toString()).slice(-OUTPUT_TAIL_LENGTH);
    };
    this.#process.stdout?.on('data', hear);
    this.#process.stderr?.on('data', hear);
    // The child may have exited before a write to its stdin.
    this.#process.stdin?.on('error', () => {});
    this.#whenExited = new Promise((resolve) => {
      this.#process.once('error', (error) => {
        this.#outputTail += error.message;
        resolve();
      });
      this.#process.once('close', () => resolve());
    });
    void this.#whenExited.then(() => runningChildren.delete(this));
  }

  get pid(): number {
    return this.#process.pid ?? 0;
  }

  /** The end of the process's output, for error messages. */
  get outputTail(): string {
    return this.#outputTail.trim();
  }

  get ended(): Promise<void> {
    return this.#whenExited;
  }

  get hasEnded(): boolean {
    return !runningChildren.has(this);
  }

  /** Calls `listener` with each further line of the process's standard error. */
  onLogLine(listener: (line: string) => void): void {
    const { stderr } = this.#process;
    if (stderr !== null) createInterface({ input: stderr }).on('line', listener);
  }

  signal(signal: NodeJS.Signals): void {
    this.#process.kill(signal);
  }

  async kill(): Promise<void> {
    this.signal('SIGKILL');
    await this.#whenExited;
  }

  protected get streams(): Pick<ChildProcess, 'stdin' | 'stdout'> {
    return this.#process;
  }
}

/** A child process that receives and sends JSON lines. */
export class Worker extends Child {
  readonly #lines: AsyncIterator<string>;

  constructor(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}) {
    super(command, args, env);
    const { stdout } = this.streams;
    if (stdout === null) throw new Error('a process without output');
    this.#lines = createInterface({ input: stdout })[Symbol.asyncIterator]();
  }

  send(what: object): void {
    this.streams.stdin?.write(`${JSON.stringify(what)}\n`);
  }

  /** Closes the process's input, and waits until it has exited. */
  async finish(): Promise<void> {
    this.streams.stdin?.end();
    await this.ended;
  }

  /**
   * Returns the next message.
   * @throws Error if the process exits instead. The error includes the end of its output.
   */
  async next<T>(): Promise<T> {
    const { value, done } = await this.#lines.next();
    if (done !== true) return JSON.parse(value) as T;
    await this.ended;
    throw new Error(`a process has exited: ${this.outputTail}`);
  }
}

/**
 * Polls every few milliseconds until the condition is true. An exception counts as false, and `killAll` ends
 * the wait.
 */
export async function until(
  what: string,
  holds: () => Promise<boolean>,
  everyMs = 5,
  timeoutMs = 60_000,
): Promise<void> {
  const before = killAllCount;
  await poll(what, () => before !== killAllCount || holds(), timeoutMs, everyMs);
  if (before !== killAllCount) throw new Error(`given up: ${what}`);
}

/**
 * Waits until a server responds.
 * @throws Error if one of the server's processes has exited or the server never responds. The error includes
 * the output of the processes.
 */
export async function untilServed(
  what: string,
  children: readonly Child[],
  holds: () => Promise<boolean>,
): Promise<void> {
  const gone = (): boolean => children.some(({ hasEnded }) => hasEnded);
  try {
    await until(`${what} serves`, async () => gone() || (await holds()), START_POLL_MS, START_TIMEOUT_MS);
    if (gone()) throw new Error(`${what}: a process has exited`);
  } catch (error) {
    throw new Error(
      `${(error as Error).message}: ${children.map(({ outputTail }) => outputTail).join('\n')}`,
    );
  }
}
