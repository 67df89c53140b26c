/** The clock offset of the imitated other host: 40 days. */
const CLOCK_OFFSET_MS = 40 * 86_400_000;

/**
 * Runs `work` as if on another host, by shifting every global clock that code could read without going
 * through the `Clock` port.
 */
export function withShiftedClocks<T>(work: () => T): T {
  const world = globalThis as unknown as { Date: DateConstructor; performance?: { now(): number } };
  const { Date: here, performance } = world;
  const now = performance?.now;
  class There extends here {
    constructor(...given: ConstructorParameters<DateConstructor> | []) {
      if (given.length === 0) super(here.now() + CLOCK_OFFSET_MS);
      else super(...(given as ConstructorParameters<DateConstructor>));
    }

    static override now(): number {
      return here.now() + CLOCK_OFFSET_MS;
    }
  }
  world.Date = There as unknown as DateConstructor;
  if (performance !== undefined && now !== undefined)
    performance.now = () => now.call(performance) + CLOCK_OFFSET_MS;
  try {
    return work();
  } finally {
    world.Date = here;
    if (performance !== undefined && now !== undefined) performance.now = now;
  }
}
