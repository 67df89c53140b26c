import { performance, setImmediate } from '@smalti/platform-node/internal';

/** How long all time-sliced work together may hold the event loop in one turn, in milliseconds. */
const SLICE_MS = 4;
/**
 * How long the reads that are answered directly may take together in one event loop turn, in milliseconds.
 */
const MAX_DIRECT_MS = 8;
/** How long {@link inSlices} works before it gives up, in milliseconds. */
const MAX_WAIT_MS = 1_000;

/** The steps that wait, in order. There is one queue for the process, as there is one event loop. */
const waitingSteps = new Set<() => void>();
let isScheduled = false;
/** The time that {@link withinTurn} has measured in this event loop turn; null before its first call. */
let directMs: number | null = null;

/**
 * Runs a short step of some long work, once, when it reaches the head of the queue. A step that has more to
 * do schedules itself again. All steps share one time slice in each turn of the event loop, so many large
 * reads delay other clients no more than one does.
 */
export function scheduleStep(step: () => void): void {
  waitingSteps.add(step);
  if (isScheduled) return;
  isScheduled = true;
  setImmediate(runSlice);
}

function runSlice(): void {
  const end = performance.now() + SLICE_MS;
  try {
    // The iteration also reaches the steps that are added while it runs.
    for (const step of waitingSteps) {
      waitingSteps.delete(step);
      step();
      if (performance.now() >= end) break;
    }
  } finally {
    isScheduled = waitingSteps.size > 0;
    if (isScheduled) setImmediate(runSlice);
  }
}

/**
 * Runs a short piece of work. A pipeline or many clients can request many such pieces at once. `overBudget`
 * is true if such work has used up its time in this turn of the event loop; the work should then continue
 * through {@link scheduleStep}.
 */
export function withinTurn<Result>(work: (overBudget: boolean) => Result): Result {
  if (directMs === null) {
    directMs = 0;
    setImmediate(() => {
      directMs = null;
    });
  }
  const start = performance.now();
  const result = work(directMs >= MAX_DIRECT_MS);
  directMs += performance.now() - start;
  return result;
}

/** Calls `work` in time slices, until it returns true or a second has passed. */
export function inSlices(work: () => boolean): Promise<void> {
  const end = performance.now() + MAX_WAIT_MS;
  return new Promise((resolve) => {
    const step = (): void => (work() || performance.now() >= end ? resolve() : scheduleStep(step));
    scheduleStep(step);
  });
}
