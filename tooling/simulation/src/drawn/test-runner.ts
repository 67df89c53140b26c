import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';

/** A file with tests, from the root of the repository, as all files here. */
export interface TestFile {
  readonly test: string;
  /** After so long it hangs. */
  readonly limitMs: number;
}

/** What a process that runs tests is asked for: files of them, with other sources in place of those that are there. */
export interface TestRequest {
  /** In this order, until one fails. What they import is loaded once. */
  readonly tests: readonly TestFile[];
  /** By their files. */
  readonly sources: Readonly<Record<string, string>>;
}

export interface TestAnswer {
  /** How long it took here and now. */
  readonly ms: number;
  /** Processor time: the same on a machine that has other things to do. */
  readonly workMs: number;
  readonly failure: TestFailure | null;
}

export interface TestFailure {
  /** The file. */
  readonly test: string;
  /** Which test in it, and why. */
  readonly how: string;
  /** Whether time was up. */
  readonly hangs: boolean;
}

/** Runs the tests of a package in a process of its own, which is ended when one of them hangs. */
export class TestRunner {
  readonly #folder: string;
  readonly #entered: string | null;
  #child: ChildProcess | null = null;
  #tests: readonly string[] = [];

  /**
   * @param folder of the package.
   * @param entered the file for what each test has entered, if that is to be counted.
   */
  constructor(folder: string, entered: string | null = null) {
    this.#folder = folder;
    this.#entered = entered;
  }

  /** The files with tests that the package has. */
  async tests(): Promise<readonly string[]> {
    if (this.#child === null) await this.#start();
    return this.#tests;
  }

  async run(request: TestRequest): Promise<TestAnswer> {
    const child = this.#child ?? (await this.#start());
    child.send(request);
    const answer = await this.#hear<TestAnswer>(child);
    if (answer.failure?.hangs) this.end();
    return answer;
  }

  end(): void {
    const pid = this.#child?.pid;
    this.#child = null;
    // Tests may have processes of their own.
    if (pid !== undefined) killGroup(pid);
  }

  async #start(): Promise<ChildProcess> {
    const child = fork(
      join(import.meta.dirname, 'test-process.ts'),
      [this.#folder, ...(this.#entered === null ? [] : [this.#entered])],
      { detached: true, execArgv: ['--no-warnings'], stdio: ['ignore', 'ignore', 'inherit', 'ipc'] },
    );
    const { pid } = child;
    const end = (): void => {
      if (pid !== undefined) killGroup(pid);
    };
    process.once('exit', end);
    child.once('exit', () => process.off('exit', end));
    this.#child = child;
    this.#tests = await this.#hear<readonly string[]>(child);
    return child;
  }

  #hear<T>(child: ChildProcess): Promise<T> {
    return new Promise((resolve, reject) => {
      const onMessage = (answer: unknown): void => {
        child.off('exit', onExit);
        resolve(answer as T);
      };
      const onExit = (): void => {
        child.off('message', onMessage);
        this.#child = null;
        reject(new Error(`the process that runs the tests of ${this.#folder} has ended`));
      };
      child.once('message', onMessage);
      child.once('exit', onExit);
    });
  }
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // It has ended by itself.
  }
}
