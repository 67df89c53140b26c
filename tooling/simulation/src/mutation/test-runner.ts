import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';

/** A test file. Like all paths here, its path is relative to the repository root. */
export interface TestFile {
  readonly test: string;
  /** After this time the file counts as hung. */
  readonly limitMs: number;
}

/** A request to the test process: the test files to run, and the sources to replace. */
export interface TestRequest {
  /** The test files, which run in this order until one fails. Their imports are loaded once. */
  readonly tests: readonly TestFile[];
  /** Replacement sources by file path. */
  readonly sources: Readonly<Record<string, string>>;
  /** Only the tests whose names match this regular expression run. Default: all. */
  readonly names?: string;
}

export interface TestResult {
  /** Wall-clock time of this run. */
  readonly ms: number;
  /** CPU time, which does not depend on the machine's load. */
  readonly workMs: number;
  readonly failure: TestFailure | null;
  /** The number of tests that passed. It is 0 after a failure. */
  readonly passedCount: number;
}

export interface TestFailure {
  /** The test file. */
  readonly test: string;
  /** The failed test and its error. */
  readonly how: string;
  /** True if the file timed out. */
  readonly hangs: boolean;
  /**
   * True if a test failed; false if the file did not load or end, or an error was thrown outside its tests.
   */
  readonly isInTest: boolean;
}

/** Runs a package's tests in a child process, which is killed if a test hangs. */
export class TestRunner {
  readonly #folder: string;
  readonly #coveragePath: string | null;
  readonly #env: NodeJS.ProcessEnv;
  #child: ChildProcess | null = null;
  #tests: readonly string[] = [];

  /**
   * @param folder the package's folder.
   * @param entered the output file for each test file's coverage, or null to record none.
   * @param env additional environment variables.
   */
  constructor(folder: string, entered: string | null = null, env: NodeJS.ProcessEnv = {}) {
    this.#folder = folder;
    this.#coveragePath = entered;
    this.#env = { ...process.env, ...env };
  }

  /** Lists the package's test files. */
  async tests(): Promise<readonly string[]> {
    if (this.#child === null) await this.#start();
    return this.#tests;
  }

  async run(request: TestRequest): Promise<TestResult> {
    const child = this.#child ?? (await this.#start());
    child.send(request);
    const answer = await this.#nextMessage<TestResult>(child);
    if (answer.failure?.hangs) this.end();
    return answer;
  }

  end(): void {
    const pid = this.#child?.pid;
    this.#child = null;
    // Tests may have started child processes.
    if (pid !== undefined) killProcessGroup(pid);
  }

  async #start(): Promise<ChildProcess> {
    const child = fork(
      join(import.meta.dirname, 'test-process.ts'),
      [this.#folder, ...(this.#coveragePath === null ? [] : [this.#coveragePath])],
      {
        detached: true,
        env: this.#env,
        execArgv: ['--no-warnings'],
        stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      },
    );
    const { pid } = child;
    const end = (): void => {
      if (pid !== undefined) killProcessGroup(pid);
    };
    process.once('exit', end);
    child.once('exit', () => process.off('exit', end));
    this.#child = child;
    this.#tests = await this.#nextMessage<readonly string[]>(child);
    return child;
  }

  #nextMessage<T>(child: ChildProcess): Promise<T> {
    return new Promise((resolve, reject) => {
      const onMessage = (answer: unknown): void => {
        child.off('exit', onExit);
        resolve(answer as T);
      };
      const onExit = (): void => {
        child.off('message', onMessage);
        this.#child = null;
        reject(new Error(`the test process of ${this.#folder} has exited`));
      };
      child.once('message', onMessage);
      child.once('exit', onExit);
    });
  }
}

function killProcessGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // The process has already exited.
  }
}
