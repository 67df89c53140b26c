import type { Clock, Disk, Hasher, Random, Scheduler } from '@smalti/core';
import type { CrashChoice } from '../disk/crash-choice.ts';
import { SimDisk, type SimDiskOptions } from '../disk/sim-disk.ts';
import { simHasher } from '../random/sim-hasher.ts';
import type { SimRandom } from '../random/sim-random.ts';
import type { Simulation } from '../time/simulation.ts';
import { SimProcess } from './sim-process.ts';

/**
 * The offset and drift by which a node's wall clock deviates from the true time. Both fields may be changed
 * at any time.
 */
export interface WallClock {
  /** The milliseconds by which the clock is ahead, or behind if negative. */
  offset: number;
  /** The rate error: 0.001 gains one millisecond per second. */
  drift: number;
}

/** The options of a {@link SimNode}. */
export interface SimNodeOptions {
  /** Sets the latency, the capacity and the other options of the node's disk. */
  readonly disk?: SimDiskOptions;
}

/** The ports of one process. They stop working when the process dies. */
export interface SimPorts {
  /** Provides virtual time, and timers that end with the process. */
  readonly clock: Clock;
  /** Defers work, which is dropped if the process ends first. */
  readonly scheduler: Scheduler;
  /** Provides randomness that is derived from the simulation's seed. */
  readonly random: Random;
  /** Computes hashes and checksums. */
  readonly hasher: Hasher;
  /** The process's access to the node's simulated disk. */
  readonly disk: Disk;
}

/**
 * A simulated host with a disk and one process. Pass {@link ports} to the code under test. After a restart
 * there are new ports, and those of the old process do nothing.
 */
export class SimNode {
  /** Identifies the node in the simulation. */
  readonly name: string;
  /** The offset and drift of this node's wall clock, which a test may change. */
  readonly wall: WallClock = { offset: 0, drift: 0 };
  /** The node's disk, with fault injection. It outlives the node's processes. */
  readonly disk: SimDisk;
  readonly #sim: Simulation;
  readonly #random: SimRandom;
  readonly #crashListeners = new Set<() => void>();
  #process: SimProcess;
  #ports: SimPorts;

  constructor(sim: Simulation, name: string, options: SimNodeOptions) {
    this.#sim = sim;
    this.name = name;
    this.#random = sim.random.fork(name);
    this.disk = new SimDisk(sim, { name: `${name}:`, random: this.#random.fork('disk'), ...options.disk });
    this.#process = new SimProcess(sim, name, 1, this.wall);
    this.#ports = this.#makePorts();
  }

  /** The current process, or the last one if the node is down. */
  get process(): SimProcess {
    return this.#process;
  }

  /** True while the node has a live process. */
  get running(): boolean {
    return this.#process.alive;
  }

  /** The ports of the current process. */
  get ports(): SimPorts {
    return this.#ports;
  }

  /** The clock of the node's current process. */
  get clock(): Clock {
    return this.#ports.clock;
  }

  /** The scheduler of the node's current process. */
  get scheduler(): Scheduler {
    return this.#ports.scheduler;
  }

  /** The seeded randomness of the node's current process. */
  get random(): Random {
    return this.#ports.random;
  }

  /**
   * Pauses the process like SIGSTOP. Timers, disk callbacks and deliveries are held back, but the disk keeps
   * working.
   */
  pause(): void {
    this.#process.pause();
  }

  /** Resumes the process like SIGCONT. The events that were held back run now, in order. */
  resume(): void {
    this.#process.resume();
  }

  /** Kills the process like `kill -9`. Its writes stay in the page cache. */
  kill(): void {
    this.#killProcess(() => this.disk.kill(this.#process));
  }

  /** Simulates a power loss. The process dies, and `choice` decides which unsynced data survives. */
  crash(choice: CrashChoice = { random: this.#random }): void {
    this.#killProcess(() => this.disk.crash(choice));
  }

  /** Starts a new process, and returns its ports. A running process is killed first. */
  restart(): SimPorts {
    if (this.#process.alive) this.kill();
    this.#process = new SimProcess(this.#sim, this.name, this.#process.epoch + 1, this.wall);
    this.#ports = this.#makePorts();
    return this.#ports;
  }

  /** Calls `listener` each time a process of this node dies. Returns a function that unsubscribes. */
  onCrash(listener: () => void): () => void {
    this.#crashListeners.add(listener);
    return () => this.#crashListeners.delete(listener);
  }

  #killProcess(disk: () => void): void {
    this.#process.kill();
    disk();
    for (const listener of [...this.#crashListeners]) listener();
  }

  #makePorts(): SimPorts {
    return {
      clock: this.#process.clock,
      scheduler: this.#process.scheduler,
      random: this.#random.fork(`process ${this.#process.epoch}`),
      hasher: simHasher,
      disk: this.disk.forProcess(this.#process),
    };
  }
}
