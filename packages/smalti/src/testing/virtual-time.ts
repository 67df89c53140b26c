import type { NodeParts } from '@smalti/node';
import { type SimNode, Simulation } from '@smalti/simulator';

/** How many microtask turns a promise chain gets between two events. */
const MICROTASK_TURNS = 64;

/**
 * Runs a simulation in the background. Events that are due run by themselves, as real I/O would. The clock moves only while a promise that
 * was passed to {@link drive} is pending.
 *
 * Everything runs on promises, which fake-timer libraries do not replace.
 */
export class VirtualTime {
  readonly simulation: Simulation;
  /** The number of pending promises that keep the clock moving. */
  #driven = 0;
  /** True from the moment that the clock starts to move until it stops again. */
  #isMoving = false;
  #isRunning = false;
  /** Callbacks that wait until no event is due. */
  readonly #awaitingRest: (() => void)[] = [];

  constructor(seed: number | string, wallStart: number) {
    this.simulation = new Simulation({
      seed,
      wallStart,
      microtaskTurns: MICROTASK_TURNS,
      network: { delay: [0, 0] },
    });
  }

  /** Returns the ports of the node's current process. They start the simulation when they schedule an event. */
  portsOf({ ports: { clock, scheduler, random } }: SimNode): NonNullable<NodeParts['ports']> {
    const woken = <T>(scheduled: T): T => {
      this.wake();
      return scheduled;
    };
    return {
      random,
      clock: { ...clock, setTimer: (delayMs, fire) => woken(clock.setTimer(delayMs, fire)) },
      scheduler: {
        endOfTurn: (work) => woken(scheduler.endOfTurn(work)),
        nextTurn: (work) => woken(scheduler.nextTurn(work)),
      },
    };
  }

  /**
   * Moves the clock until `work` settles or `abandoned` resolves. Passes on the result or error of `work`, once all events due at that
   * time have run.
   */
  async drive<T>(work: Promise<T>, abandoned?: Promise<unknown>): Promise<T> {
    this.#driven += 1;
    this.wake();
    await (abandoned === undefined ? work : Promise.race([work, abandoned])).catch(() => {});
    this.#driven -= 1;
    await new Promise<void>((resolve) => {
      this.#awaitingRest.push(resolve);
      this.wake();
    });
    return await work;
  }

  /**
   * Moves the clock until a read or a write settles, unless the call starts while the clock is already moving. Such a call comes from a
   * timer, like the renewal of a lock. If it moved the clock too, an isolated node's retries would keep the clock moving forever.
   */
  driveCall<T>(call: Promise<T>, abandoned: Promise<unknown>): Promise<T> {
    return this.#isMoving ? call : this.drive(call, abandoned);
  }

  /** Runs the events that are due, unless that is already happening. */
  wake(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#run();
  }

  async #run(): Promise<void> {
    const { simulation } = this;
    try {
      for (;;) {
        await simulation.settle();
        if (simulation.nextAt <= simulation.now) simulation.step();
        else if (this.#awaitingRest.length > 0) {
          if (this.#driven === 0) this.#isMoving = false;
          for (const resolve of this.#awaitingRest.splice(0)) resolve();
        } else if (this.#driven > 0 && simulation.step()) this.#isMoving = true;
        else return;
      }
    } finally {
      this.#isRunning = false;
    }
  }
}
