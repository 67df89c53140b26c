import { SmaltiError } from '../../errors/smalti-error.ts';
import type { Clock, Scheduler } from '../../ports/clock.ts';
import { DiskError } from '../../ports/disk.ts';

/** A coroutine over callbacks. It yields an operation to wait for, and is resumed with the result. */
export type Steps<T> = Generator<Wait, T, unknown>;

/** Starts an operation, which must call `resume` exactly once and never synchronously. */
export type Wait = (resume: (error: Error | null, value: unknown) => void) => void;

/**
 * Passes a callback, `done`, to `submit`, and waits until that callback is called. `Steps` are generators,
 * not promises, because the simulator's disk completes operations inside its own synchronous loop, where
 * promises would never settle.
 */
export function* call<T>(submit: (done: (error: Error | null, value: T) => void) => void): Steps<T> {
  return (yield (resume) => submit(resume)) as T;
}

/** Yields to the event loop between time slices of long work. */
export function* nextTurn(scheduler: Scheduler): Steps<void> {
  yield (resume) => scheduler.nextTurn(() => resume(null, undefined));
}

/**
 * Ends a time slice of background work that took `workedMs`, and waits until the scheduler's pacer allows the
 * next one.
 */
export function* yieldToForeground(clock: Clock, scheduler: Scheduler, workedMs: number): Steps<void> {
  scheduler.pacer?.worked(workedMs);
  const waitMs = scheduler.pacer?.waitMs() ?? 0;
  if (waitMs === 0) yield* nextTurn(scheduler);
  else yield (resume) => clock.setTimer(waitMs, () => resume(null, undefined));
}

/** The limits of one time slice. The scheduler's pacer may extend a slice to a multiple of these limits. */
export interface TimeSliceLimits {
  /**
   * The maximum duration in milliseconds. This limit works for any kind of work, and on a slow machine too.
   */
  readonly ms: number;
  /**
   * The maximum units of work, as the caller counts them. This limit ends the slice even in a simulation,
   * where the virtual clock stands still during the work.
   */
  readonly most: number;
}

/**
 * A time slice, which tracks when long work should yield to the event loop. The scheduler's pacer may extend
 * a slice while the event loop's turns are long.
 */
export class TimeSlice {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #scheduler: Scheduler;
  readonly #limits: TimeSliceLimits;
  #startedAt: number;
  /** When the slice began, or was last extended. */
  #grantedAt: number;
  #unitsLeft: number;
  #isOver = false;

  /** Starts the first slice. */
  constructor(clock: Pick<Clock, 'now'>, scheduler: Scheduler, bounds: TimeSliceLimits) {
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.#limits = bounds;
    this.#startedAt = clock.now();
    this.#grantedAt = this.#startedAt;
    this.#unitsLeft = bounds.most;
  }

  /** Starts a new slice. Call it after the work has waited for something else. */
  begin(): void {
    this.#startedAt = this.#clock.now();
    this.#grantedAt = this.#startedAt;
    this.#isOver = false;
    this.#unitsLeft = this.#limits.most;
  }

  /** The milliseconds since the slice began. */
  get elapsedMs(): number {
    return this.#clock.now() - this.#startedAt;
  }

  /** Records `units` of work. Returns true if it is time to call {@link rest}. */
  did(units: number): boolean {
    if (this.#isOver) return true;
    const { ms, most } = this.#limits;
    const now = this.#clock.now();
    this.#unitsLeft -= units;
    if (this.#unitsLeft > 0 && now < this.#grantedAt + ms) return false;
    // A much longer step has probably waited for I/O, which must not use up the time of other slices.
    const stepMs = Math.min(now - this.#grantedAt, 2 * ms);
    this.#isOver = this.#scheduler.pacer?.extendSlice?.(stepMs, now - this.#startedAt) !== true;
    this.#grantedAt = now;
    this.#unitsLeft = most;
    return this.#isOver;
  }

  /** Yields to the event loop, then starts a new slice. */
  *rest(): Steps<void> {
    yield* nextTurn(this.#scheduler);
    this.begin();
  }
}

/**
 * Runs steps to completion and calls `done` once, synchronously if they never wait. An error other than a
 * DiskError or SmaltiError is a bug, and is thrown to the code that resumed the steps.
 */
export function run<T>(
  steps: Steps<T>,
  done: (error: DiskError | SmaltiError | null, value?: T) => void,
): void {
  const advance = (error: Error | null, value: unknown): void => {
    let next: IteratorResult<Wait, T>;
    try {
      next = error === null ? steps.next(value) : steps.throw(error);
    } catch (thrown) {
      if (!(thrown instanceof DiskError || thrown instanceof SmaltiError)) throw thrown;
      done(thrown);
      return;
    }
    if (next.done === true) done(null, next.value);
    else next.value(advance);
  };
  advance(null, undefined);
}
