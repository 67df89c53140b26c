import { join } from 'node:path';
import type { LoadFigures } from '../load/load-task.ts';
import { NODE_OPTIONS } from '../node-options.ts';
import { processorTime } from '../processor-time.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { freePorts, Worker } from './child.ts';

/** How a process of three is started that have no clients: what executes commands is in one of them. */
export interface EmbeddedPlace {
  readonly index: number;
  readonly ports: readonly number[];
  readonly directory: string;
  /** The checkout whose packages are used. */
  readonly root: string;
}

/** What the leader is told: to keep so many commands under way. */
export interface EmbeddedTask {
  readonly inFlight: number;
  readonly bytes: number;
  readonly warmMs: number;
  readonly ms: number;
}

/** What each process says when it can begin. */
export interface Ready {
  readonly leads: boolean;
}

/** Three processes that replicate commands of their own. */
export class Embedded {
  readonly #directory: string;
  readonly #workers: readonly Worker[];
  #leader: Worker | undefined;

  private constructor(directory: string, workers: readonly Worker[]) {
    this.#directory = directory;
    this.#workers = workers;
  }

  /** @param command a program and its arguments, to which a place is added as JSON. */
  static async start([program, ...args]: readonly [string, ...string[]], root: string): Promise<Embedded> {
    const directory = makeScratch();
    const ports = await freePorts(3);
    const workers = ports.map((_, index) => {
      const place: EmbeddedPlace = { index, ports, directory: join(directory, String(index)), root };
      return new Worker(program, [...args, JSON.stringify(place)], { NODE_OPTIONS });
    });
    const embedded = new Embedded(directory, workers);
    try {
      const all = await Promise.all(workers.map((worker) => worker.next<Ready>()));
      embedded.#leader = workers[all.findIndex(({ leads }) => leads)];
      if (embedded.#leader === undefined) throw new Error('nobody leads');
      return embedded;
    } catch (error) {
      await embedded.close();
      throw error;
    }
  }

  async load(task: EmbeddedTask): Promise<LoadFigures> {
    const leader = this.#leader as Worker;
    const pids = this.#workers.map(({ pid }) => pid);
    leader.tell(task);
    // It says a word when it begins to count and when it ends, and then what it has counted.
    await leader.next();
    const before = processorTime(pids);
    await leader.next();
    const cpuMs = processorTime(pids) - before;
    return { ...(await leader.next<LoadFigures>()), cpuMs };
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.kill()));
    removeScratch(this.#directory);
  }
}
