/** One slice may block the event loop for this many milliseconds. */
const SLICE_MS = 4;
const ITEMS_PER_CLOCK_CHECK = 64;

/** The host's clock and timers decide only when a walk yields, never what it returns. */
const host = globalThis as unknown as {
  readonly performance: { now(): number };
  readonly setTimeout: (callback: () => void) => unknown;
  readonly process?: {
    getBuiltinModule?(name: 'node:timers/promises'): { scheduler?: { yield?(): Promise<void> } } | undefined;
  };
};

/** Unlike `setImmediate`, `scheduler.yield` keeps working under fake timers. */
function nextTurn(): Promise<void> {
  const scheduler = host.process?.getBuiltinModule?.('node:timers/promises')?.scheduler;
  return scheduler?.yield?.() ?? new Promise((resolve) => host.setTimeout(resolve));
}

/**
 * Visits each item and yields to the event loop between time slices. If the visitor returns `pause`, the
 * clock is checked at once. If it returns `enough`, the walk ends.
 */
export async function inSlices<Item>(
  items: Iterator<Item>,
  visit: (item: Item) => 'next' | 'pause' | 'enough',
  signal?: AbortSignal,
): Promise<void> {
  let item = items.next();
  while (item.done !== true) {
    const end = host.performance.now() + SLICE_MS;
    do {
      for (let i = 0; i < ITEMS_PER_CLOCK_CHECK && item.done !== true; i++) {
        const step = visit(item.value);
        if (step === 'enough') return;
        if (step === 'pause') i = ITEMS_PER_CLOCK_CHECK;
        item = items.next();
      }
    } while (item.done !== true && host.performance.now() < end);
    if (item.done !== true) await nextTurn();
    signal?.throwIfAborted();
  }
}
