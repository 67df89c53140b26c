import { decodePlaced } from '@smalti/client/internal';
import type { Placed } from '@smalti/collections/internal';
import type { KvCommand, KvResult } from '@smalti/keyspace/internal/wire';
import type { SimProcess } from '@smalti/simulator';
import type { HeldLeases } from './held-leases.ts';
import type { Host, RandomFaults } from './random-faults.ts';
import type { TestClient } from './test-client.ts';
import type { TestNode } from './test-node.ts';
import type { VirtualTime } from './virtual-time.ts';

/**
 * Intercepts the sleeps, reads and writes of processes, so that faults can be injected there, and the leases
 * of processes are known.
 */
export class ProcessSteps {
  /** Null between the periods of faults. */
  faults: RandomFaults | null = null;
  readonly #time: VirtualTime;
  readonly #leases: HeldLeases | null;
  /** The process whose step has ended last, and the number of the simulation's event in which it ended. */
  #lastStep: { readonly process: SimProcess; readonly event: number } | null = null;

  /** @param leases is null for a custom state machine, whose commands are not those of locks and jobs. */
  constructor(time: VirtualTime, leases: HeldLeases | null) {
    this.#time = time;
    this.#leases = leases;
  }

  /** Intercepts the calls of the node's current process. */
  attachNode(node: TestNode): void {
    const calls = node.process?.member.calls;
    if (calls == null) return;
    const { process } = node.host;
    const [execute, query] = [calls.execute.bind(calls), calls.query.bind(calls)];
    const resultOf = (placed: unknown) => (placed as Placed).result;
    calls.execute = (...args) => this.#write(node, process, args[0], () => execute(...args), resultOf);
    calls.query = (...args) => this.#step(process, () => query(...args));
    const read = calls.read.bind(calls);
    calls.read = ((...args) => this.#step(process, () => read(...args))) as typeof calls.read;
  }

  /** Intercepts the calls of the client's current process. */
  attachClient(client: TestClient): void {
    if (client.process === null) return;
    const { connection } = client.process;
    const { process } = client.host;
    const call = connection.call.bind(connection);
    connection.call = (spec, options) => {
      const send = () => call(spec, options);
      return spec.kind === 'write' || spec.kind === 'renewal'
        ? this.#write(client, process, spec.operation, send, ({ answer }) => decodePlaced(answer).result)
        : this.#step(process, send);
    };
  }

  /** Sleeps on a timer of the process, which never fires after a crash. */
  workerSleep(process: SimProcess, ms: number): Promise<void> {
    return this.#step(process, () => new Promise((resolve) => this.#time.setTimer(ms, resolve, process)));
  }

  /**
   * Runs `cluster.sleep` as a step of the process that calls it. The scenario itself can also hold a lock or
   * a job, through `acquire` or `take`. Its sleep counts as the holder's if it directly follows another step
   * of the holder.
   */
  clusterSleep(sleep: () => Promise<void>): Promise<void> {
    const { context } = this.#time;
    const process = context.current ?? this.#continuingHolder();
    return process === undefined ? sleep() : this.#step(process, () => context.run(process, sleep));
  }

  #continuingHolder(): SimProcess | undefined {
    if (this.#lastStep?.event !== this.#time.simulation.events) return undefined;
    const { process } = this.#lastStep;
    // A scenario that has paused the holder itself sleeps to let the lease run out.
    return !process.paused && this.#leases?.of(process).length ? process : undefined;
  }

  async #step<T>(process: SimProcess, run: () => Promise<T>): Promise<T> {
    this.faults?.beforeStep(process);
    const result = await run();
    this.#lastStep = { process, event: this.#time.simulation.events };
    return result;
  }

  #write<T>(
    host: Host,
    process: SimProcess,
    command: unknown,
    send: () => Promise<T>,
    resultOf: (answer: T) => KvResult,
  ): Promise<T> {
    const sendAndFollow = async (): Promise<T> => {
      const answer = await send();
      this.#leases?.answered(process, command as KvCommand, resultOf(answer));
      return answer;
    };
    this.#leases?.sending(process, command as KvCommand);
    return this.#step(process, () =>
      this.faults !== null && process.alive
        ? this.faults.aroundWrite(host, command, sendAndFollow)
        : sendAndFollow(),
    );
  }
}
