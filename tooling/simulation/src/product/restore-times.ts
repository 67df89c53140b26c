/** Checks restores by time against the true clock, which no node knows. */
import type { ArchivedHistory, LogPoint, RestorableRange } from '@smalti/backup';
import type { SmaltiError } from '@smalti/core';
import { NEVER_ABORTED } from './backups.ts';
import type { Cluster } from './cluster.ts';
import { MAX_SKEW_MS } from './faults/wrong-clock.ts';

/** An entry counts as rightly dated if it was applied at most this long after its calendar time. */
const MAX_DELAY_MS = 1_000;
/** A wrong clock that showed a time this close before a right one may have run on to that time before its next entry. */
const MAX_WRONG_RUN_MS = 120_000;
/** A service has no calendar time. Its archive estimates dates, which can repeat, once group time is this far ahead of the leader's clock. */
const MIN_ESTIMATED_LEAD_MS = 60_000;
/** The archive takes a jump for the correction of a stale clock only until this share of the step is given back. */
const CORRECTED_SHARE = 0.9;
const SAMPLE_COUNT = 12;

/** An applied entry, with its calendar time. */
export interface DatedEntry extends LogPoint {
  /** The true time at which a node first applied the entry. */
  readonly appliedAt: number;
  /** How far group time was ahead of calendar time. */
  readonly leadMs: number;
}

/**
 * Asks for the times of rightly dated entries. Each must select its entry, and none that was written later. It may be refused only if a
 * wrong clock has shown it too, or if the archive cannot rule that out. Returns the times that were accepted.
 */
export async function checkTimes(
  { world, datedEntries, shape, maxClockErrorMs }: Cluster,
  history: ArchivedHistory,
): Promise<number[]> {
  const ranges = history.ranges();
  const offered = datedEntries.filter(
    ({ index, time, appliedAt }) =>
      time <= appliedAt + 1 &&
      appliedAt - time < MAX_DELAY_MS &&
      ranges.some(({ from, to }) => from.index <= index && index < to.index),
  );
  // A skewed clock adds to the lead that an earlier error has left.
  const areDatesEstimated =
    shape.service !== undefined && maxClockErrorMs + MAX_SKEW_MS >= MIN_ESTIMATED_LEAD_MS;
  const accepted: number[] = [];
  for (const { index, time } of world.sim.random.fork('times').shuffle(offered).slice(0, SAMPLE_COUNT)) {
    const later = datedEntries.filter((each) => each.index > index);
    const next = later.find((each) => each.time !== time)?.index ?? Number.POSITIVE_INFINITY;
    const isRight = (point: { index: number } | null) =>
      point !== null && index <= point.index && point.index < next;
    const fail = (text: string) => world.fail('backups-restore', `the time of entry ${index} ${text}`);
    if (later.some((each) => each.time < time)) world.count('restore to a time before a clock was set back');
    try {
      const point = await history.find({ time }, NEVER_ABORTED);
      if (!isRight(point)) fail(`selects ${point === null ? 'nothing' : `index ${point.index}`}`);
      accepted.push(time);
    } catch (error) {
      const points = (error as SmaltiError).details?.points as readonly LogPoint[] | undefined;
      if (points === undefined) throw error;
      const isShownTwice =
        datedEntries.some(
          (each) =>
            each.index < index && each.time > time - MAX_WRONG_RUN_MS && each.time > each.appliedAt + 1,
        ) ||
        later.some((each) => each.index >= next && each.time <= time && each.time > time - MAX_WRONG_RUN_MS);
      if (
        !areDatesEstimated &&
        !isShownTwice &&
        !mayRepeatInGap(datedEntries, ranges, time) &&
        !looksLikeSuspension(datedEntries, index, time) &&
        !(await looksLikeOutage(history, later, time))
      )
        fail('is refused as ambiguous, although no wrong clock has shown it');
      if (!points.some(isRight) && !(areDatesEstimated && (await isMisdated(history, index))))
        fail('is refused without naming that entry');
      world.count('ambiguous time');
    }
  }
  world.count('restore by time', accepted.length);
  return accepted;
}

/**
 * Returns true if an entry with a right time was archived with an estimated lead, as when the leader's clock fell behind before the upload.
 * The promise asks for a restore by index then.
 */
async function isMisdated(history: ArchivedHistory, index: number): Promise<boolean> {
  for await (const { entries, leadMs } of history.log(NEVER_ABORTED, () => {}))
    if (entries.some((each) => each.index === index)) return leadMs >= MIN_ESTIMATED_LEAD_MS;
  return false;
}

/** Returns true if the lead grew across a later gap, by more than lies between `time` and that gap. */
function mayRepeatInGap(
  dates: readonly DatedEntry[],
  ranges: readonly RestorableRange[],
  time: number,
): boolean {
  return ranges.some(({ to }, i) => {
    const end = ranges[i + 1]?.from.index ?? 0;
    const leadAt = (at: number): number => dates.findLast(({ index }) => index <= at)?.leadMs ?? 0;
    const backMs = leadAt(end) - leadAt(to.index);
    return end > to.index && backMs > 0 && time <= to.time && to.time - backMs <= time;
  });
}

/**
 * Returns true if the clock was set back over `time` after entry `index`, and jumped over it again although that step is never corrected, or
 * already was. A suspension after a clock that was ahead leaves the same log.
 */
function looksLikeSuspension(dates: readonly DatedEntry[], index: number, time: number): boolean {
  let correctedMs = 0;
  for (const [i, after] of dates.entries()) {
    const before = dates[i - 1];
    if (before === undefined || before.index < index || before.time < time === after.time < time) continue;
    if (after.time < time) correctedMs = after.leadMs - CORRECTED_SHARE * (after.leadMs - before.leadMs);
    else if (after.leadMs < before.leadMs) {
      const isCorrection =
        before.leadMs > correctedMs && dates.slice(i).some(({ leadMs }) => leadMs <= correctedMs);
      if (!isCorrection) return true;
    }
  }
  return false;
}

/** Returns true if a stale clock was corrected over `time` in a later term. An outage after a clock that was ahead leaves the same log. */
async function looksLikeOutage(
  history: ArchivedHistory,
  later: readonly DatedEntry[],
  time: number,
): Promise<boolean> {
  const terms = new Map<number, number>();
  for await (const { entries } of history.log(NEVER_ABORTED, () => {}))
    for (const { index, term } of entries) terms.set(index, term);
  let stale: DatedEntry | undefined;
  for (const each of later) {
    if (each.time < time) stale ??= each;
    else if (stale !== undefined) {
      const term = terms.get(each.index);
      if (term === undefined || term !== terms.get(stale.index)) return true;
      stale = undefined;
    }
  }
  return false;
}
