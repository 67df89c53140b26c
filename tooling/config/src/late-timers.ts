/*
 * In a plain simulation, a timer of 0 ms fires before any I/O can complete. In Node.js it takes at least a
 * millisecond, and longer in a busy process, so whole round trips can overtake it.
 */

const LATE_SHARE = 1 / 2;
const MIN_LATE_MS = 1;
const MAX_LATE_MS = 10;
/** Separates two held timers, whose order would otherwise depend on rounding. */
const GAP_MS = 1e-4;

/** The part of a `Simulation` that schedules events. The timers of a node have the label `NAME timer`. */
interface SchedulingSimulation {
  readonly now: number;
  schedule(delayMs: number, label: string, run: () => void): unknown;
}

/**
 * Makes half of the timers of 0 ms fire late. As in Node.js, none is overtaken by a timer that its node sets
 * afterwards.
 *
 * @param random should be a stream of its own, so that the run's other choices stay the same.
 */
export function delayZeroTimers(simulation: SchedulingSimulation, random: { next(): number }): void {
  const schedule = simulation.schedule.bind(simulation);
  const heldUntil = new Map<string, number>();
  simulation.schedule = (delayMs, label, run) => {
    if (!label.endsWith(' timer')) return schedule(delayMs, label, run);
    const { now } = simulation;
    const held = heldUntil.get(label) ?? Number.NEGATIVE_INFINITY;
    const isBehindHeld = now + Math.max(0, delayMs) < held;
    if (!isBehindHeld && (delayMs > 0 || random.next() >= LATE_SHARE)) return schedule(delayMs, label, run);
    const at = isBehindHeld ? held + GAP_MS : now + MIN_LATE_MS + random.next() * (MAX_LATE_MS - MIN_LATE_MS);
    heldUntil.set(label, at);
    return schedule(at - now, label, run);
  };
}
