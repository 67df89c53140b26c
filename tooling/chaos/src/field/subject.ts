import { statSync } from 'node:fs';
import { type ClusterNode, type Exit, until } from '@smalti/integration-tests/processes';
import { type FakeClock, removeFakeTimeTraces } from '../machine/fake-clock.ts';
import type { Tmpfs } from '../machine/tmpfs.ts';
import { unexpectedEnd } from './exits.ts';

/** The message that a node logs once it has read its Raft log. */
const STARTED = '"msg":"started"';
const STARTED_WITHIN_MS = 60_000;

/** One node and its resources. It tracks whether the node is allowed to be down. */
export class Subject {
  readonly node: ClusterNode;
  readonly number: number;
  readonly tmpfs: Tmpfs | null;
  readonly clock: FakeClock | null;
  readonly #fault: (what: string) => void;
  /** The duration of the slowest restart, in milliseconds. */
  slowestStartMs = 0;
  #logFrom = 0;
  /** True while an exit of the process is expected. */
  #mayEnd = false;

  constructor(
    node: ClusterNode,
    number: number,
    deps: { readonly tmpfs: Tmpfs | null; readonly clock: FakeClock | null },
    fault: (what: string) => void,
  ) {
    this.node = node;
    this.number = number;
    this.tmpfs = deps.tmpfs;
    this.clock = deps.clock;
    this.#fault = fault;
  }

  get id(): string {
    return this.node.id;
  }

  /** The output of the most recently launched process. */
  get said(): string {
    return Buffer.from(this.node.said).subarray(this.#logFrom).toString();
  }

  /** @param mayEnd true if this process is expected to exit by itself. */
  launch(mayEnd = false, more: readonly string[] = []): void {
    this.#logFrom = statSync(this.node.place.log, { throwIfNoEntry: false })?.size ?? 0;
    this.#mayEnd = mayEnd;
    this.node.launch(more);
    const { pid } = this.node;
    void this.node.ended.then((exit) => this.#ended(exit, pid));
  }

  /** Sends SIGKILL and waits for the exit. */
  async kill(): Promise<void> {
    this.#mayEnd = true;
    if (this.node.alive) await this.node.kill();
  }

  /** Sends SIGTERM and waits for the exit. An unclean exit is recorded as a problem. */
  async stop(): Promise<void> {
    this.#mayEnd = true;
    const { code, signal } = await this.node.stop();
    if (code !== 0) this.#fault(`${this.id} was asked to stop, and exited with ${code ?? signal}`);
  }

  pause(): void {
    this.node.pause();
  }

  resume(): void {
    this.node.resume();
  }

  /**
   * Starts a new process and waits until it has read its log and can serve requests. A failed or slow start is recorded
   * as a problem.
   */
  async restart(): Promise<void> {
    this.launch();
    const began = performance.now();
    try {
      await until(
        `${this.id} has started`,
        () => !this.node.alive || this.said.includes(STARTED),
        STARTED_WITHIN_MS,
      );
    } catch (error) {
      this.#fault((error as Error).message);
    }
    this.slowestStartMs = Math.max(this.slowestStartMs, performance.now() - began);
  }

  #ended(exit: Exit, pid: number): void {
    if (this.clock !== null) removeFakeTimeTraces(pid);
    if (!this.#mayEnd) this.#fault(unexpectedEnd(this.id, exit, this.said));
  }
}
