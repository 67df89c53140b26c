import {
  type Correction,
  type Fired,
  MAX_COUNTED_OCCURRENCES,
  type ScheduleView,
} from '@smalti/keyspace/internal/wire';
import { toText } from '../../calls/stored-text.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import type { FiringPlan } from './plans.ts';
import type { Spec } from './schedule-types.ts';

/** Runs pile up when this many have not ended. */
export const PILED_UP_RUNS = 3;
/** During a deploy, an older declaration is superseded for a short time without a warning. */
const MAX_SUPERSEDED_MS = 120_000;
/**
 * Overlaps and piled-up runs that come and go are one condition, until they have been absent for this long.
 */
const QUIET_PERIOD_MS = 600_000;

/** Describes the occurrences of a firing that got no job of their own. `count` must be at least 1. */
export function missedText({ at, missed }: FiringPlan, count: number): string {
  const number = `${(missed?.[2] ?? 0) >= MAX_COUNTED_OCCURRENCES ? 'at least ' : ''}${count}`;
  if (missed === null)
    return `the occurrence at ${formatIso(at)} was missed, and is skipped because missed is 'skip'`;
  if (count > missed[2])
    return `${number} occurrences from ${formatIso(at)} to ${formatIso(missed[1])} were missed, and are skipped because missed is 'skip'`;
  return `the occurrence at ${formatIso(at)} and ${number} more until ${formatIso(missed[1])} were missed, and one run makes up for them`;
}

export function overlapText(overlap: Spec['overlap']): string {
  return `occurrences are skipped while an earlier run has not ended, because overlap is '${overlap}'`;
}

/**
 * Returns true if the occurrence after a firing is due already. The schedule then enqueues its runs at once,
 * so this firing and the next find a pile although the workers are fine. `now` is calendar time.
 */
export function isNextOccurrenceDue({ next }: FiringPlan, now: number): boolean {
  return next !== null && next[0] <= now;
}

export function pileUpText(unfinished: number): string {
  return `runs pile up: ${unfinished} have not ended. Check that a worker takes them and that none hangs, or set overlap to 'skip' or 'latest'`;
}

/**
 * Describes the effect of a correction; null if it has none that deserves a warning. `now` is calendar time.
 */
export function correctionText({ ms, isLarge, after }: Correction, now: number): string | null {
  if (ms === 0 || (!isLarge && after <= now)) return null;
  const effect = isLarge
    ? 'starts again from the present, and occurrences may repeat'
    : `continues after ${formatIso(after)}, which has already run`;
  return `the clocks were set back by ${Math.round(ms / 1_000)} s, so the schedule ${effect}`;
}

function formatIso(time: number): string {
  return new Date(time).toISOString();
}

/**
 * Logs the warnings of one process about a declared schedule. A lasting condition is logged when it starts.
 */
export class ScheduleWarnings {
  readonly #storedKey: StoredKey;
  readonly #spec: Spec;
  /** The firing in flight. */
  #firing: FiringPlan | null = null;
  #warnedOffsetMs = 0;
  #backlogLimit = PILED_UP_RUNS;
  /** The group times of the last firings that found piled-up runs, and an overlap. */
  #backlogSeenAt = Number.NEGATIVE_INFINITY;
  #overlappedAt = Number.NEGATIVE_INFINITY;
  #isOverlapping = false;
  /** True if the last firing left an occurrence that was already due. */
  #wasBehind = false;
  /** The group time since which a newer declaration applies. It is infinite once that was logged. */
  #supersededAt: number | null = null;

  constructor(at: StoredKey, spec: Spec) {
    this.#storedKey = at;
    this.#spec = spec;
  }

  corrected(correction: Correction, leadMs: number, now: number): void {
    const text = correctionText(correction, now);
    if (text === null || leadMs === this.#warnedOffsetMs) return;
    this.#warnedOffsetMs = leadMs;
    this.#warn(text);
  }

  /** @param newer the text of the newer declaration that applies, if there is one. */
  superseded(newer: string | undefined, time: number): void {
    this.#supersededAt = newer === undefined ? null : (this.#supersededAt ?? time);
    if (newer === undefined || time - (this.#supersededAt ?? time) < MAX_SUPERSEDED_MS) return;
    this.#supersededAt = Number.POSITIVE_INFINITY;
    this.#warn(
      `"${this.#spec.expression}" does not apply while a process makes the newer declaration ${toText(newer)}; if the two are different schedules, give each its own name`,
    );
  }

  firing(plan: FiringPlan): void {
    this.#firing = plan;
  }

  /** Receives the result of each command. */
  answered({ time, leadMs = 0, fired }: ScheduleView): void {
    const plan = this.#firing;
    if (plan === null) return;
    this.#firing = null;
    const missed = fired?.missed ?? 0;
    if (missed > 0) this.#warn(missedText(plan, missed));
    const isBehind = isNextOccurrenceDue(plan, time - leadMs);
    const isCatchingUp = isBehind || this.#wasBehind;
    this.#wasBehind = isBehind;
    if (fired !== undefined) this.#warnAfterFiring(isCatchingUp ? { ...fired, unfinished: 0 } : fired, time);
  }

  #warnAfterFiring({ overlapped, unfinished }: Fired, time: number): void {
    if (overlapped > 0) {
      if (!this.#isOverlapping) this.#warn(overlapText(this.#spec.overlap));
      [this.#isOverlapping, this.#overlappedAt] = [true, time];
    } else if (time - this.#overlappedAt >= QUIET_PERIOD_MS) this.#isOverlapping = false;
    if (unfinished >= PILED_UP_RUNS) this.#backlogSeenAt = time;
    else if (time - this.#backlogSeenAt >= QUIET_PERIOD_MS) this.#backlogLimit = PILED_UP_RUNS;
    if (unfinished < this.#backlogLimit || this.#spec.overlap !== 'queue') return;
    this.#backlogLimit = 10 * unfinished;
    this.#warn(pileUpText(unfinished));
  }

  #warn(text: string): void {
    this.#storedKey.client.logger.warn(`${this.#storedKey.where}: ${text}`);
  }
}
