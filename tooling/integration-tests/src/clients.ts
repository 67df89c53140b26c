import type { SmaltiError } from '@smalti/core';
import type { LedgerMachine } from './number-machines.ts';
import type { Replica, ScriptedCluster } from './scripted-cluster.ts';

type LedgerCluster = Pick<ScriptedCluster<Replica<number, void, number, LedgerMachine>>, 'sim' | 'running'>;

/** How clients behave. */
export interface ClientOptions {
  readonly clients: number;
  /** The longest pause between two calls of a client, in milliseconds. */
  readonly pauseMs: number;
  /** The fraction of calls that are reads. Default 0.4. */
  readonly reads?: number;
  readonly timeoutMs?: number;
}

/**
 * Clients that write unique numbers to a ledger and read the ledger's length, through any node. Each response
 * is checked as it arrives: the ledger only grows, so a call must see at least what any earlier completed
 * call saw.
 */
export class Clients {
  readonly acknowledged = new Map<number, number>();
  readonly refused: number[] = [];
  readonly problems: string[] = [];
  reads = 0;
  /** When the last write was acknowledged, in virtual milliseconds. */
  lastAckAt = 0;
  readonly #cluster: LedgerCluster;
  readonly #options: ClientOptions;
  #lastNumber = 0;
  #maxSeenLength = 0;
  #isRunning = true;

  constructor(cluster: LedgerCluster, options: ClientOptions) {
    this.#cluster = cluster;
    this.#options = options;
  }

  /** @returns a promise that resolves when all clients have finished after `stop`. */
  start(): Promise<unknown> {
    return Promise.all(Array.from({ length: this.#options.clients }, () => this.#runClient()));
  }

  stop(): void {
    this.#isRunning = false;
  }

  /** Compares the acknowledged writes, or the given subset, with every node's final state. */
  check(acknowledged: ReadonlyMap<number, number> = this.acknowledged): string[] {
    const problems = [...this.problems];
    for (const { id, machine } of this.#cluster.running) {
      const { entries } = machine;
      const once = new Set(entries);
      if (once.size !== entries.length) problems.push(`${id} has applied a command twice`);
      for (const [number, place] of acknowledged) {
        if (entries[place - 1] !== number) problems.push(`${id} lacks ${number}, acknowledged at ${place}`);
      }
      for (const number of this.refused) {
        if (once.has(number)) problems.push(`${id} has ${number}, which was reported as not applied`);
      }
    }
    return problems;
  }

  async #runClient(): Promise<void> {
    const { sim } = this.#cluster;
    while (this.#isRunning) {
      await new Promise<void>((resolve) => {
        sim.schedule(sim.random.between(0, this.#options.pauseMs), 'client', resolve);
      });
      const nodes = this.#cluster.running;
      const node = nodes[sim.random.below(Math.max(1, nodes.length))];
      if (node === undefined) continue;
      const call = sim.random.chance(this.#options.reads ?? 0.4) ? this.#read(node) : this.#write(node);
      let unlisten = (): void => {};
      const death = new Promise<void>((resolve) => {
        unlisten = node.sim.onCrash(resolve);
      });
      await Promise.race([call, death]);
      unlisten();
    }
  }

  async #read(node: LedgerCluster['running'][number]): Promise<void> {
    const floor = this.#maxSeenLength;
    const { timeoutMs = 3000 } = this.#options;
    try {
      const { result } = await node.group.query(undefined, 'strong', { timeoutMs });
      this.reads += 1;
      if (result < floor)
        this.problems.push(`a read on ${node.id} saw ${result} after ${floor} had been seen`);
      this.#recordLength(result);
    } catch {
      // A failed read promises nothing.
    }
  }

  async #write(node: LedgerCluster['running'][number]): Promise<void> {
    this.#lastNumber += 1;
    const number = this.#lastNumber;
    const floor = this.#maxSeenLength;
    const { timeoutMs = 3000 } = this.#options;
    try {
      const { result } = await node.group.execute(number, { timeoutMs });
      this.acknowledged.set(number, result);
      this.lastAckAt = this.#cluster.sim.now;
      if (result <= floor)
        this.problems.push(`a write on ${node.id} returned ${result} after ${floor} had been seen`);
      this.#recordLength(result);
    } catch (error) {
      if ((error as SmaltiError).outcome === 'not-applied') this.refused.push(number);
    }
  }

  #recordLength(size: number): void {
    if (size > this.#maxSeenLength) this.#maxSeenLength = size;
  }
}
