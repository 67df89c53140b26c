/* Ends a waiting call at each of its steps in a simulation, by its signal and by its timeout. */
import { getEventListeners } from 'node:events';
import { THOROUGH } from './thorough.ts';

/**
 * A signal aborts this many microtask turns after an event. With 0 it precedes the promise continuations of
 * the event. The moment after them is covered too, by the next event that does not concern the call.
 */
const MICROTASK_TURNS = THOROUGH ? [0, 1, 2, 3, 4, 6, 8, 12] : [0];
/** The time by which a timeout precedes a step. */
const JUST_BEFORE_MS = 0.25;

/** A call beside the victim. It waits for the same thing, and is never aborted. */
export interface Neighbour {
  /** True if it is made by the victim's process. */
  readonly isLocal: boolean;
  /** How long after the victim it starts; negative if it starts first. */
  readonly afterMs: number;
}

/** The places that a victim can have among other waiters. */
export const WAITER_POSITIONS: Readonly<Record<string, readonly Neighbour[]>> = {
  alone: [],
  'behind a waiter of its process': [{ isLocal: true, afterMs: -1 }],
  'ahead of a waiter of its process': [{ isLocal: true, afterMs: 1 }],
  'behind a waiter of another process': [{ isLocal: false, afterMs: -1 }],
  'ahead of a waiter of another process': [{ isLocal: false, afterMs: 1 }],
  'between waiters of both processes': [
    { isLocal: true, afterMs: -7 },
    { isLocal: true, afterMs: 0 },
    { isLocal: false, afterMs: 1 },
  ],
};

/** The places that differ for a call that waits only behind the calls of its own process. */
export const LOCAL_WAITER_POSITIONS = Object.entries(WAITER_POSITIONS).filter(
  ([, all]) => THOROUGH || all.length !== 1 || all[0]?.isLocal,
);

/** The part of a `Simulation` that a trial observes. */
export interface SteppedSimulation {
  readonly now: number;
  step(): boolean;
}

/** The options for a call. */
export interface Limits {
  readonly signal: AbortSignal;
  readonly timeoutMs?: number;
}

/** How the call of a scenario can be ended. */
export interface Abortable {
  /** False if the call has no `timeoutMs`. */
  readonly hasTimeout?: boolean;
  /** How long the call may take to settle after its abort or timeout. Default 0. */
  readonly graceMs?: number;
  /**
   * The same for a timeout, if that differs. It does not apply to a timeout of 0, with which some calls make
   * one request.
   */
  readonly timeoutGraceMs?: number;
}

/**
 * The point at which a trial ends the victim's call. Without `turns`, the abort is an event of its own, which
 * precedes the step. Step -1 precedes the call.
 */
type AbortPoint = { readonly step: number; readonly turns?: number } | { readonly timeoutMs: number };

/** One run of a scenario, in which one call is the victim. */
export class Trial {
  /** The time of each step of the victim's call, counted from its start. */
  readonly stepTimes: number[] = [];
  /** How long after its abort or timeout the victim's call has settled. */
  lateMs = 0;
  readonly #abortPoint: AbortPoint | null;
  readonly #victimController = new AbortController();
  readonly #neighbourController = new AbortController();

  constructor(ending: AbortPoint | null) {
    this.#abortPoint = ending;
  }

  /** The options for the calls beside the victim. Their signal never aborts. */
  get neighbour(): Limits {
    return { signal: this.#neighbourController.signal };
  }

  /** The number of listeners on the signals of this trial. */
  get listeners(): number {
    return [this.#victimController, this.#neighbourController].flatMap(({ signal }) =>
      getEventListeners(signal, 'abort'),
    ).length;
  }

  /**
   * Makes the victim's call. Every event of the simulation is a step of that call, until it has settled.
   * Resolves with the call's value, or with the `outcome` of the error that the trial has caused. Any other
   * error is passed on.
   */
  async victim<T>(
    simulation: SteppedSimulation,
    call: (limits: Limits) => Promise<T>,
  ): Promise<{ readonly value: T } | { readonly outcome: string }> {
    const [ending, { signal }, startedAt] = [this.#abortPoint ?? {}, this.#victimController, simulation.now];
    const {
      step: abortStep,
      turns,
      timeoutMs,
    } = ending as Partial<Record<'step' | 'turns' | 'timeoutMs', number>>;
    let endedAt = startedAt + (timeoutMs ?? Number.POSITIVE_INFINITY);
    const abort = async (): Promise<void> => {
      endedAt = simulation.now;
      for (let turn = 0; turn < (turns ?? 0); turn++) await undefined;
      this.#victimController.abort();
    };
    const { step } = simulation;
    simulation.step = () => {
      const isDue = abortStep === this.stepTimes.length && !signal.aborted;
      if (!isDue || turns !== undefined) {
        if (!step.call(simulation)) return false;
        this.stepTimes.push(simulation.now - startedAt);
      }
      if (isDue) void abort();
      return true;
    };
    if (abortStep === -1) void abort();
    try {
      return { value: await call(timeoutMs === undefined ? { signal } : { signal, timeoutMs }) };
    } catch (error) {
      const { code, outcome } = error as { readonly code: string; readonly outcome: string };
      const isTimeout = timeoutMs !== undefined && ['TIMEOUT', 'UNKNOWN_OUTCOME'].includes(code);
      if (isTimeout || (signal.aborted && code === 'ABORTED')) return { outcome };
      throw error;
    } finally {
      simulation.step = step;
      this.lateMs = Math.max(0, simulation.now - endedAt);
    }
  }
}

/**
 * Runs a scenario undisturbed, to count the steps of its victim, and then once for each point at which that
 * call can end. The scenario must be deterministic, and throws if one of its checks fails. This function
 * checks that the call ends in time, and leaves no abort listener.
 */
export async function abortAtEachStep(
  { hasTimeout = true, graceMs = 0, timeoutGraceMs = graceMs }: Abortable,
  scenario: (trial: Trial) => Promise<void>,
): Promise<void> {
  const run = async (ending: AbortPoint | null, maxLateMs = graceMs): Promise<Trial> => {
    const trial = new Trial(ending);
    try {
      await scenario(trial);
      if (trial.lateMs > maxLateMs) throw new Error(`the call has settled ${trial.lateMs} ms late`);
      if (trial.listeners > 0) throw new Error(`${trial.listeners} abort listeners remain`);
      return trial;
    } catch (cause) {
      const point = ending === null ? 'undisturbed' : `ended at ${JSON.stringify(ending)}`;
      throw new Error(`${point}: ${(cause as Error).message}`, { cause });
    }
  };
  const { stepTimes } = await run(null);
  if (stepTimes.length === 0) throw new Error('the call of the victim did not wait');
  await run({ step: -1 });
  for (const step of stepTimes.keys()) {
    if (THOROUGH) await run({ step });
    for (const turns of MICROTASK_TURNS) await run({ step, turns });
  }
  if (!hasTimeout) return;
  const timeouts = stepTimes.flatMap((ms) => (THOROUGH ? [ms - JUST_BEFORE_MS, ms] : ms - JUST_BEFORE_MS));
  await run({ timeoutMs: 0 }, Number.POSITIVE_INFINITY);
  for (const timeoutMs of new Set(timeouts)) if (timeoutMs > 0) await run({ timeoutMs }, timeoutGraceMs);
}
