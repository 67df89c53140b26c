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
}

export interface TestResult {
  /** Wall-clock time of this run. */
  readonly ms: number;
  /** CPU time, which does not depend on the machine's load. */
  readonly workMs: number;
  readonly failure: TestFailure | null;
}

export interface TestFailure {
  /** The test file. */
  readonly test: string;
  /** The failed test and its error. */
  readonly how: string;
  /** True if the file timed out. */
  readonly hangs: boolean;
}

/** Runs a package's tests in a child process, which is killed if a test hangs. */
export class TestRunner {
  readonly #folder: string;
  readonly #coveragePath: string | null;
  #child: ChildProcess | null = null;
  #tests: readonly string[] = [];

  /**
   * @param folder the package's folder.
   * @param entered the output file for each test file's coverage, or null to record none.
   */
  constructor(folder: string, entered: string | null = null) {
    this.#folder = folder;
    this.#coveragePath = entered;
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
