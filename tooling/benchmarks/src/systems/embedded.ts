import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import type { LoadFigures } from '../load/load-task.ts';
import { NODE_OPTIONS } from '../node-options.ts';
import { processorTime } from '../processor-time.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { Worker } from './child.ts';
import type { JobTask } from './job-load.ts';

/**
 * The startup options of one of three embedded processes. There are no external clients: one of the processes
 * generates the commands.
 */
export interface EmbeddedOptions {
  readonly index: number;
  readonly ports: readonly number[];
  readonly directory: string;
  /** The checkout whose packages are used. */
  readonly root: string;
}

/** The load that the leader generates, including the number of commands to keep in flight. */
export interface EmbeddedTask {
  readonly inFlight: number;
  readonly bytes: number;
  readonly warmMs: number;
  readonly ms: number;
}

/** A load of a fixed number of operations, one at a time and without a warm-up. */
export interface SequentialTask {
  readonly operations: number;
}

/** The message that each process sends when it is ready. */
export interface ReadyMessage {
  readonly leads: boolean;
}

/** Three processes that generate and replicate their own commands. */
export class EmbeddedCluster {
  readonly #directory: string;
  readonly #workers: readonly Worker[];
  #leader: Worker | undefined;

  private constructor(directory: string, workers: readonly Worker[]) {
    this.#directory = directory;
    this.#workers = workers;
  }

  /** @param command a program and its arguments. An `EmbeddedOptions` is appended as JSON. */
  static async start(
    [program, ...args]: readonly [string, ...string[]],
    root: string,
  ): Promise<EmbeddedCluster> {
    const directory = makeScratch();
    const ports = await freePorts(3);
    const workers = ports.map((_, index) => {
      const place: EmbeddedOptions = { index, ports, directory: join(directory, String(index)), root };
      return new Worker(program, [...args, JSON.stringify(place)], { NODE_OPTIONS });
    });
    const embedded = new EmbeddedCluster(directory, workers);
    try {
      const all = await Promise.all(workers.map((worker) => worker.next<ReadyMessage>()));
      embedded.#leader = workers[all.findIndex(({ leads }) => leads)];
      if (embedded.#leader === undefined) throw new Error('nobody leads');
      return embedded;
    } catch (error) {
      await embedded.close();
      throw error;
    }
  }

  load(task: EmbeddedTask | JobTask): Promise<LoadFigures> {
    const pids = this.#workers.map(({ pid }) => pid);
    return runLoadInWorker(this.#leader as Worker, pids, task);
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.kill()));
    removeScratch(this.#directory);
  }
}

/** Runs a task in a process that calls `serveLoads`, and measures the CPU time of `pids`. */
export async function runLoadInWorker(
  worker: Worker,
  pids: readonly number[],
  task: EmbeddedTask | SequentialTask | JobTask,
): Promise<LoadFigures> {
  worker.send(task);
  // The process sends a message when it starts measuring, one when it stops, and then its figures.
  await worker.next();
  const before = processorTime(pids);
  await worker.next();
  const cpuMs = processorTime(pids) - before;
  return { ...(await worker.next<LoadFigures>()), cpuMs };
}
