/** How long all sliced work together may hold the event loop in one turn, in milliseconds. */
const SLICE_MS = 4;
/** How long {@link inSlices} works before it gives up, in milliseconds. */
const MAX_WAIT_MS = 1_000;

/** The steps that wait, in order. There is one queue for the process, as there is one event loop. */
const queue = new Set<() => void>();
let scheduled = false;

/**
 * Runs a short step of some long work, once, when its turn comes. A step that has more to do schedules itself again. All steps share one time
 * slice in each turn of the event loop, so many large reads delay other clients no more than one does.
 */
export function scheduleStep(step: () => void): void {
  queue.add(step);
  if (scheduled) return;
  scheduled = true;
  setImmediate(runSlice);
}

function runSlice(): void {
  const end = performance.now() + SLICE_MS;
  try {
    // The iteration also reaches the steps that are added during it.
    for (const step of queue) {
      queue.delete(step);
      step();
      if (performance.now() >= end) break;
    }
  } finally {
    scheduled = queue.size > 0;
    if (scheduled) setImmediate(runSlice);
  }
}

/** Calls `work` in time slices, until it returns true or a second has passed. */
export function inSlices(work: () => boolean): Promise<void> {
  const end = performance.now() + MAX_WAIT_MS;
  return new Promise((resolve) => {
    const step = (): void => (work() || performance.now() >= end ? resolve() : scheduleStep(step));
    scheduleStep(step);
  });
}
