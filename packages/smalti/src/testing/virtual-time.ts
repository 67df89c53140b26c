import { preloadCron } from '@smalti/collections/internal/cron';
import type { Clock, Timer } from '@smalti/core';
import { runDetached } from '@smalti/core-internal';
import type { NodeDeps } from '@smalti/node/internal/types';
import { type SimNode, type SimProcess, Simulation } from '@smalti/simulator';
import { ProcessContext } from './process-context.ts';

/** How many microtask turns a promise chain gets between two events. */
const MICROTASK_TURNS = 64;

/** What a timer of the continuous clock runs on: a process, or the test itself. */
interface TimerOwner {
  readonly alive: boolean;
  post(delayMs: number, label: string, run: () => void): Timer;
}

/** A pending timer of the continuous clock. */
interface ContinuousTimer {
  readonly owner: TimerOwner;
  readonly fire: () => void;
  /** The simulation's time at which the timer fires. A skip brings it forward. */
  at: number;
  event: Timer;
}

/** A pending promise that keeps the clock moving. */
interface Driver {
  /**
   * The process that has to settle the promise. It is undefined for a wait of the test, such as `advance`.
   */
  readonly process: SimProcess | undefined;
  /** The position of this driver among all that have begun. */
  readonly number: number;
}

/** The pause of one process. */
interface Pause {
  readonly ended: Promise<void>;
  readonly end: () => void;
  /** The timer that ends the pause. Null if only `resume` does. */
  timer: Timer | null;
}

/**
 * Runs a simulation in the background. Events that are due run by themselves, as real I/O would. The clock
 * moves only while a promise that was passed to {@link drive} is pending.
 *
 * The simulation's time is the monotonic clock of all processes. A {@link skip} leaves it as it is, and moves
 * only the wall clocks and the continuous clock.
 *
 * Everything runs on promises, which fake-timer libraries do not replace.
 */
export class VirtualTime {
  readonly simulation: Simulation;
  readonly context = new ProcessContext();
  /**
   * Runs when no event is due, before the clock moves. If `step` returns true, the clock waits for the events
   * that it has caused.
   */
  skipper: { step(): boolean } | null = null;
  /** How many timers of the continuous clock have fired. */
  firedTimers = 0;
  /** How many reads and writes of running processes are pending. */
  pendingCalls = 0;
  readonly #timers = new Set<ContinuousTimer>();
  readonly #testOwner: TimerOwner = { alive: true, post: (...event) => this.simulation.schedule(...event) };
  #skippedMs = 0;
  readonly #drivers = new Set<Driver>();
  #driverCount = 0;
  readonly #pauses = new WeakMap<SimProcess, Pause>();
  /**
   * The processes that resume once no event is due. Until then, a message in flight could overtake those that
   * the pause holds back.
   */
  readonly #processesToResume = new Set<SimProcess>();
  /**
   * True while the running code was woken by the passage of time. It is false while the clock stands, and at
   * the instant at which a promise of {@link drive} resumes the test.
   */
  #isWokenByTime = false;
  #isRunning = false;
  /** The end of the real work that the simulation waits for, or null. */
  #realWork: Promise<unknown> | null = null;
  /** Callbacks that wait until no event is due. */
  readonly #idleCallbacks: (() => void)[] = [];

  constructor(seed: number | string, wallStart: number) {
    preloadCron();
    this.simulation = new Simulation({
      seed,
      wallStart,
      microtaskTurns: MICROTASK_TURNS,
      network: { delay: [0, 0] },
    });
  }

  /** The continuous clock: the milliseconds since the start, including skipped time. */
  get now(): number {
    return this.simulation.now + this.#skippedMs;
  }

  /** The time at which the next timer of the continuous clock fires, or Infinity. */
  get nextTimerAt(): number {
    let first = Number.POSITIVE_INFINITY;
    for (const timer of this.#timers) {
      if (timer.owner.alive) first = Math.min(first, timer.at);
      else this.#timers.delete(timer);
    }
    return first + this.#skippedMs;
  }

  /** Sets a timer on the continuous clock. It never fires once its owner has died. */
  setTimer(delayMs: number, run: () => void, owner = this.#testOwner): Timer {
    const fire = (): void => {
      this.#timers.delete(timer);
      this.firedTimers += 1;
      run();
    };
    const at = this.simulation.now + Math.max(0, delayMs);
    const timer: ContinuousTimer = { owner, fire, at, event: owner.post(delayMs, 'timer', fire) };
    this.#timers.add(timer);
    this.wake();
    return {
      cancel: () => {
        this.#timers.delete(timer);
        timer.event.cancel();
      },
    };
  }

  /**
   * Moves the wall clocks and the continuous clock by `ms` at once. No timer of the continuous clock may be
   * due in that time.
   */
  skip(ms: number): void {
    this.#skippedMs += ms;
    for (const timer of this.#timers) {
      timer.event.cancel();
      timer.at -= ms;
      timer.event = timer.owner.post(timer.at - this.simulation.now, 'timer', timer.fire);
    }
  }

  /**
   * Pauses a process like SIGSTOP, for `ms` or until {@link resume}. This replaces the duration of a current
   * pause.
   */
  pause(process: SimProcess, ms?: number): void {
    const pause = this.#pauses.get(process) ?? newPause();
    this.#pauses.set(process, pause);
    this.#processesToResume.delete(process);
    pause.timer?.cancel();
    pause.timer = ms === undefined ? null : this.setTimer(ms, () => this.resume(process));
    process.pause();
  }

  /** Ends the pause of a process, if it has one, before the clock moves again. */
  resume(process: SimProcess): void {
    if (!this.isPaused(process)) return;
    this.#processesToResume.add(process);
    this.wake();
  }

  isPaused(process: SimProcess): boolean {
    return process.alive && this.#pauses.has(process);
  }

  /**
   * Calls `work` at once, or when the process has resumed if it is paused. The work of a process that dies in
   * its pause is dropped.
   */
  whenResumed<T>(process: SimProcess, work: () => Promise<T>): Promise<T> {
    const pause = process.alive ? this.#pauses.get(process) : undefined;
    return pause === undefined ? work() : pause.ended.then(() => this.whenResumed(process, work));
  }

  /**
   * Runs the handler of a timer at once. If the process is paused, the timer joins the events that the pause
   * holds back.
   */
  deliver(process: SimProcess | undefined, handler: () => void): void {
    if (process !== undefined && this.isPaused(process)) process.run('timer', handler);
    else handler();
  }

  /**
   * Returns the ports of the node's current process. They start the simulation when they schedule an event.
   */
  portsOf({ process, ports: { clock, scheduler, random } }: SimNode): NonNullable<NodeDeps['ports']> {
    const woken = <T>(scheduled: T): T => {
      this.wake();
      return scheduled;
    };
    const wallNow = (): number => clock.wallNow() + this.#skippedMs;
    const continuous: Clock = {
      now: () => this.now,
      wallNow,
      setTimer: (delayMs, fire) => this.setTimer(delayMs, fire, process),
    };
    return {
      random,
      clock: {
        ...clock,
        wallNow,
        continuous,
        setTimer: (delayMs, fire) => woken(clock.setTimer(delayMs, fire)),
      },
      scheduler: {
        endOfTurn: (work) => woken(scheduler.endOfTurn(work)),
        nextTurn: (work) => woken(scheduler.nextTurn(work)),
      },
    };
  }

  /**
   * Moves the clock until `work` settles or `abandoned` resolves. Passes on the result or error of `work`,
   * once all events due at that time have run.
   *
   * @param process the process that does the work. The work does not move the clock during a pause that only
   * `resume` ends.
   */
  async drive<T>(work: Promise<T>, abandoned?: Promise<unknown>, process?: SimProcess): Promise<T> {
    const driver = { process, number: ++this.#driverCount };
    this.#drivers.add(driver);
    this.wake();
    await (abandoned === undefined ? work : Promise.race([work, abandoned])).catch(() => {});
    this.#drivers.delete(driver);
    await new Promise<void>((resolve) => {
      this.#idleCallbacks.push(() => {
        // If the test has begun a later wait, this promise resumes background work, such as a retry loop.
        const isLaterWait = (each: Driver) => each.process === undefined && each.number > driver.number;
        if (![...this.#drivers].some(isLaterWait)) this.#isWokenByTime = false;
        resolve();
      });
      this.wake();
    });
    return await (process === undefined ? work : this.whenResumed(process, () => work));
  }

  /**
   * Moves the clock until a read or a write settles, unless the passage of time has woken its caller. Such a
   * call comes from a timer, like the renewal of a lock. If it moved the clock too, an isolated node's
   * retries would keep the clock moving forever.
   */
  driveCall<T>(call: Promise<T>, abandoned: Promise<unknown>, process: SimProcess): Promise<T> {
    const end = (): void => {
      this.pendingCalls -= 1;
    };
    this.pendingCalls += 1;
    Promise.race([call, abandoned]).then(end, end);
    return this.#isWokenByTime ? call : this.drive(call, abandoned, process);
  }

  /**
   * Runs work that uses real I/O, after any earlier such work. No event runs meanwhile, so a seed still
   * replays exactly.
   */
  hold<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#realWork?.then(work) ?? work();
    const end = (): void => {
      if (this.#realWork === held) this.#realWork = null;
    };
    const held = result.then(end, end);
    this.#realWork = held;
    return result;
  }

  /** Runs the events that are due, unless that is already happening. */
  wake(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    // The events of all processes run in this loop, whichever process or request has woken it.
    void runDetached(() => this.#run());
  }

  get #isDriven(): boolean {
    for (const { process } of this.#drivers)
      if (process === undefined || this.#pauses.get(process)?.timer !== null) return true;
    return false;
  }

  async #run(): Promise<void> {
    const { simulation } = this;
    try {
      for (;;) {
        await simulation.settle();
        if (this.#realWork !== null) await this.#realWork;
        else if (simulation.nextAt <= simulation.now) simulation.step();
        else if (this.#processesToResume.size > 0) this.#endPauses();
        else if (this.#idleCallbacks.length > 0) {
          for (const callback of this.#idleCallbacks.splice(0)) callback();
        } else if (this.#isDriven && (this.skipper?.step() || simulation.step())) this.#isWokenByTime = true;
        else return;
      }
    } finally {
      this.#isRunning = false;
      this.#isWokenByTime = false;
    }
  }

  #endPauses(): void {
    for (const process of this.#processesToResume) {
      const pause = this.#pauses.get(process);
      this.#pauses.delete(process);
      pause?.timer?.cancel();
      if (process.alive) pause?.end();
      process.resume();
    }
    this.#processesToResume.clear();
  }
}

function newPause(): Pause {
  let end = (): void => {};
  const ended = new Promise<void>((resolve) => {
    end = resolve;
  });
  return { ended, end, timer: null };
}
