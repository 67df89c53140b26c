import { type Clock, invariant, type Scheduler, type Timer } from '@smalti/core';
import type { Scheduled, Simulation } from '../time/simulation.ts';
import type { WallClock } from './sim-node.ts';

const NOT_SCHEDULED: Timer = Object.freeze({ cancel: () => {} });

/**
 * One lifetime of a node's process. All its events go through `post` or `run`. They are queued in order while
 * the process is paused, and dropped once it is dead.
 */
export class SimProcess {
  /** The name of the node on which the process runs. */
  readonly node: string;
  /** 1 for the node's first process, incremented at each restart. */
  readonly epoch: number;
  /** Provides virtual time, and timers that end with the process. */
  readonly clock: Clock;
  /** Defers work, which is dropped if the process ends first. */
  readonly scheduler: Scheduler;
  readonly #sim: Simulation;
  readonly #wallClock: WallClock;
  readonly #pausedWork: { label: string; run: () => void }[] = [];
  #alive = true;
  #paused = false;

  constructor(sim: Simulation, node: string, epoch: number, wall: WallClock) {
    this.#sim = sim;
    this.node = node;
    this.epoch = epoch;
    this.#wallClock = wall;
    this.clock = this.#makeClock();
    this.scheduler = this.#makeScheduler();
  }

  /** True until the process has ended. */
  get alive(): boolean {
    return this.#alive;
  }

  /** True while the process is suspended, so that its events wait. */
  get paused(): boolean {
    return this.#paused;
  }

  /**
   * Schedules work in this process after `delayMs`. The work waits while the process is paused, and is
   * dropped if the process dies.
   */
  post(delayMs: number, label: string, run: () => void): Scheduled {
    return this.#post(delayMs, `${this.node} ${label}`, run);
  }

  #post(delayMs: number, name: string, run: () => void): Scheduled {
    if (!this.#alive) return NOT_SCHEDULED;
    let held = false;
    let cancelled = false;
    const event = this.#sim.schedule(delayMs, name, () => {
      if (!this.#alive) return;
      if (this.#paused) {
        held = true;
        this.#pausedWork.push({ label: name, run: () => cancelled || run() });
      } else {
        run();
      }
    });
    return {
      cancel: () => {
        cancelled = true;
        if (!held) event.cancel();
      },
    };
  }

  /**
   * Runs work in this process within the current event. The work waits if the process is paused, and is
   * dropped if the process is dead.
   */
  run(label: string, work: () => void): void {
    if (!this.#alive) return;
    if (this.#paused) this.#pausedWork.push({ label: `${this.node} ${label}`, run: work });
    else work();
  }

  /** Pauses the process like SIGSTOP, until `resume` is called. */
  pause(): void {
    this.#paused = true;
  }

  /** Resumes the process like SIGCONT. Held work runs in order, each item as a separate event. */
  resume(): void {
    this.#paused = false;
    for (const { label, run } of this.#pausedWork.splice(0)) {
      const again = (): void => {
        if (!this.#alive) return;
        if (this.#paused) this.#pausedWork.push({ label, run });
        else run();
      };
      this.#sim.schedule(0, label, again);
    }
  }

  /** Kills the process, and drops all its pending work. */
  kill(): void {
    this.#alive = false;
    this.#pausedWork.length = 0;
  }

  #makeClock(): Clock {
    const name = `${this.node} timer`;
    return {
      now: () => this.#sim.now,
      wallNow: () =>
        this.#sim.wallStart + this.#sim.now * (1 + this.#wallClock.drift) + this.#wallClock.offset,
      setTimer: (delayMs, fire) => {
        invariant(!Number.isNaN(delayMs), 'a timer for NaN milliseconds');
        return this.#post(delayMs, name, fire);
      },
    };
  }

  #makeScheduler(): Scheduler {
    const name = `${this.node} next turn`;
    return {
      endOfTurn: (work) => {
        if (!this.#alive) return;
        this.#sim.endOfTurn(() => {
          if (!this.#alive) return;
          // A process paused in the middle of an event loop turn finishes that turn when it is resumed.
          if (this.#paused) this.#pausedWork.push({ label: `${this.node} turn`, run: work });
          else work();
        });
      },
      nextTurn: (work) => {
        this.#post(0, name, work);
      },
    };
  }
}
