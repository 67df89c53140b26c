import type { ServiceHost } from '@smalti/core-internal';
import type { SimProcess } from '@smalti/simulator';
import type { World } from '../world.ts';

/**
 * A call that has timed out bars similar calls for this long, counted from the end of the pause that it
 * causes.
 */
const BAR_MS = 10_000;
/** That pause lasts less than this many time limits, even if it lengthens earlier ones. */
const MAX_PAUSE_LIMITS = 15;

/** The time limit tells calls apart by these fields. */
export interface LimitedCall {
  readonly name: string;
  readonly caller: string | null;
  /** The number of the call, or the origin of the task. */
  readonly id: unknown;
}

/**
 * Lets the handlers of one process use virtual time, and terminates them. Only real time can interrupt
 * JavaScript, so a terminated handler leaves through its next read of a map, and `finally` blocks still run.
 */
export class SimulatedWatchdog {
  readonly #world: World;
  readonly #process: SimProcess;
  readonly #overruns: (LimitedCall & { readonly endedAt: number; readonly isRepeated: boolean })[] = [];
  #maxMs = 0;
  #blockedUntil = 0;
  #watched: { readonly deadline: number; isTerminated: boolean } | null = null;

  constructor(world: World, process: SimProcess) {
    this.#world = world;
    this.#process = process;
  }

  /** Returns a host that has this watchdog, and a clock that moves while a handler blocks. */
  install(host: ServiceHost): ServiceHost {
    const { clock, maxMs } = host;
    this.#maxMs = maxMs;
    return {
      ...host,
      clock: {
        ...clock,
        now: () => this.#now,
        setTimer: (ms, fire) => clock.setTimer(ms + (this.#now - clock.now()), fire),
      },
      watchdog: (ms, work) => {
        const watched = { deadline: this.#now + ms, isTerminated: false };
        this.#watched = watched;
        work();
        this.#watched = null;
        return !watched.isTerminated;
      },
    };
  }

  /** Blocks the process for this part of the time limit. */
  spend(cost: number): void {
    if (cost > 0) this.#blockUntil(this.#now + cost * this.#maxMs);
  }

  /**
   * Blocks the process until the running handler has exceeded its time limit. Returns true if the call has
   * done that here before.
   */
  overrun(call: LimitedCall): boolean {
    const [world, watched] = [this.#world, this.#watched];
    if (watched === null) throw new Error(`${call.name} runs without a watchdog`);
    const earlier = this.#overruns.filter((each) => isSimilar(each, call) && each.id === call.id);
    const hasFailed = earlier.filter(({ endedAt }) => this.#now - endedAt < BAR_MS).length >= 2;
    // A task may have been claimed or retried meanwhile, which makes it another call.
    if (hasFailed && call.name !== 'expire')
      world.fail('failed-calls-store-nothing', `${call.name} ${call.id} runs again after two overruns`);
    watched.isTerminated = world.random.chance(0.5);
    world.count(`service handler that ${watched.isTerminated ? 'the watchdog' : 'a read'} ends`);
    world.note(this.#process.node, `is blocked by ${call.name} ${call.id}`);
    this.#blockUntil(watched.isTerminated ? watched.deadline : this.#now + this.#maxMs + 1);
    this.#overruns.push({ ...call, endedAt: this.#now, isRepeated: earlier.length > 0 });
    return earlier.length > 0;
  }

  /** Returns true if this process may fail the call without a run. */
  mayBar(call: LimitedCall): boolean {
    const since = this.#now - BAR_MS - MAX_PAUSE_LIMITS * this.#maxMs;
    return this.#overruns.some((each) => each.isRepeated && each.endedAt > since && isSimilar(each, call));
  }

  /** Returns true if the latest overrun was a repeated one of this handler. */
  hasTimedOut(name: unknown): boolean {
    const last = this.#overruns.at(-1);
    return last?.isRepeated === true && last.name === name;
  }

  get #now(): number {
    return Math.max(this.#world.sim.now, this.#blockedUntil);
  }

  #blockUntil(time: number): void {
    const { sim } = this.#world;
    this.#blockedUntil = time;
    this.#process.pause();
    sim.schedule(time - sim.now, 'end of a handler', () => {
      if (this.#blockedUntil === time) this.#process.resume();
    });
  }
}

/** Scheduled commands share one key. Other calls without a caller are keyed by their input. */
function isSimilar(a: LimitedCall, b: LimitedCall): boolean {
  if (a.name !== b.name || a.caller !== b.caller) return false;
  return a.caller !== null || a.name === 'expire' || a.id === b.id;
}
