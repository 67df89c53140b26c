import { statSync } from 'node:fs';
import { type ClusterNode, type Exit, until } from '@smalti/integration-tests/processes';
import { type FakeClock, removeFakeTimeTraces } from '../machine/fake-clock.ts';
import type { Tmpfs } from '../machine/tmpfs.ts';
import { describeUnexpectedExit } from './exits.ts';

/** The message that a node logs once it has read its Raft log. */
const STARTED_MESSAGE = '"msg":"started"';
const STARTED_WITHIN_MS = 60_000;

/** One node and its resources. It tracks whether the node is allowed to be down. */
export class ChaosNode {
  readonly server: ClusterNode;
  readonly number: number;
  readonly tmpfs: Tmpfs | null;
  readonly clock: FakeClock | null;
  readonly #reportProblem: (what: string) => void;
  /** The duration of the slowest restart, in milliseconds. */
  slowestStartMs = 0;
  #outputOffset = 0;
  /** True while an exit of the process is expected. */
  #isExitExpected = false;

  constructor(
    node: ClusterNode,
    number: number,
    deps: { readonly tmpfs: Tmpfs | null; readonly clock: FakeClock | null },
    fault: (what: string) => void,
  ) {
    this.server = node;
    this.number = number;
    this.tmpfs = deps.tmpfs;
    this.clock = deps.clock;
    this.#reportProblem = fault;
  }

  get id(): string {
    return this.server.id;
  }

  /** The output of the most recently launched process. */
  get output(): string {
    return Buffer.from(this.server.output).subarray(this.#outputOffset).toString();
  }

  /** @param mayEnd true if this process is expected to exit by itself. */
  launch(mayEnd = false, more: readonly string[] = []): void {
    this.#outputOffset = statSync(this.server.location.log, { throwIfNoEntry: false })?.size ?? 0;
    this.#isExitExpected = mayEnd;
    this.server.launch(more);
    const { pid } = this.server;
    void this.server.ended.then((exit) => this.#onExit(exit, pid));
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    this.#isExitExpected = true;
    if (this.server.alive) await this.server.kill();
  }

  /** Sends SIGTERM and waits for the exit. An unclean exit is recorded as a problem. */
  async stop(): Promise<void> {
    this.#isExitExpected = true;
    const { code, signal } = await this.server.stop();
    if (code !== 0) this.#reportProblem(`${this.id} was asked to stop, and exited with ${code ?? signal}`);
  }

  pause(): void {
    this.server.pause();
  }

  resume(): void {
    this.server.resume();
  }

  /**
   * Starts a new process and waits until it has read its log and can serve requests. A failed or slow start
   * is recorded as a problem.
   */
  async restart(): Promise<void> {
    this.launch();
    const began = performance.now();
    try {
      await until(
        `${this.id} has started`,
        () => !this.server.alive || this.output.includes(STARTED_MESSAGE),
        STARTED_WITHIN_MS,
      );
    } catch (error) {
      this.#reportProblem((error as Error).message);
    }
    this.slowestStartMs = Math.max(this.slowestStartMs, performance.now() - began);
  }

  #onExit(exit: Exit, pid: number): void {
    if (this.clock !== null) removeFakeTimeTraces(pid);
    if (!this.#isExitExpected) this.#reportProblem(describeUnexpectedExit(this.id, exit, this.output));
  }
}
