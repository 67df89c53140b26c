/*
 * This file finds the state that a cluster had at a calendar time, for a point-in-time restore. The cluster's
 * clock may have been set forward or back, so it may have shown that time once, several times or never. Each
 * such step begins an epoch, so the epochs divide the log into periods in which the clock ran evenly, and
 * each period is searched.
 *
 * A time that the clock showed more than once is refused as ambiguous. A time that the clock jumped over
 * selects the last state before the jump.
 */
import { type Entry, SmaltiError } from '@smalti/core';
import { byIndex, type LogPoint } from '../archive/layout.ts';
import { endOf, type Segment } from '../archive/log-layout.ts';
import { ambiguousTimeError, type StateAtTime } from '../download/history-part.ts';
import type { ArchivedEpoch } from './epoch-objects.ts';

/** A smaller jump ahead does not end a period. It would not begin an epoch either, except at an election. */
const MIN_JUMP_MS = 1_000;

/** The search reads these objects of a history. */
export interface DatedLog {
  /** Entries before this index are ignored. */
  readonly firstIndex: number;
  readonly epochs: readonly ArchivedEpoch[];
  readonly segments: readonly Segment[];
  /** The checkpoints, with their calendar times. */
  readonly checkpoints: readonly LogPoint[];
  read(segment: Segment): Promise<readonly Entry[]>;
}

/** A showing is a moment at which the clock showed the wanted time. */
export interface Showing {
  /** The last known entry up to that moment. */
  readonly point: LogPoint;
  /** False if the archive lacks the next entries, which may precede the moment too. */
  readonly isExact: boolean;
  /** The error of the segment that has those entries, if it cannot be read. */
  readonly damage?: SmaltiError;
}

/** The crossings are all occasions on which the clock showed the wanted time, or jumped over it. */
export interface Crossings {
  readonly showings: readonly Showing[];
  /** The states after which the clock jumped over the time. */
  readonly jumps: readonly LogPoint[];
  /** The last of `jumps`, unless the clock has returned to before the time since. */
  readonly finalJump?: LogPoint | undefined;
}

/** A period in which the clock ran without a step. */
interface ClockPeriod {
  /** The entries whose dates are known from object keys, in ascending order. There is at least one. */
  readonly points: readonly LogPoint[];
  readonly lastIndex: number;
  /** The first and the last date that the clock showed. */
  readonly from: number;
  readonly until: number;
}

export async function findCrossings(log: DatedLog, time: number): Promise<Crossings> {
  const periods = splitIntoPeriods(log);
  const [showings, jumps] = [[] as Showing[], [] as LogPoint[]];
  let finalJump: LogPoint | undefined;
  for (const [i, period] of periods.entries()) {
    if (time < period.from) continue;
    finalJump = undefined;
    if (time <= period.until) showings.push(await findShowing(log, period, time));
    else if (time < (periods[i + 1]?.from ?? time)) {
      finalJump = period.points.findLast(({ index }) => index === period.lastIndex) ?? {
        index: period.lastIndex,
        time: period.until,
      };
      jumps.push(finalJump);
    }
  }
  return { showings, jumps, finalJump };
}

/**
 * Returns the state at which the clock showed a time, or the one before the jump over it. Returns null if the
 * archive lacks that moment.
 * @throws SmaltiError `BAD_OPTION` if the clock showed the time more than once; the error of a segment that
 * cannot be read.
 */
export function selectState({ showings, jumps, finalJump }: Crossings, time: number): StateAtTime | null {
  if (showings.length > 1)
    throw ambiguousTimeError(
      time,
      showings.map(({ point }) => point),
    );
  const [showing] = showings;
  if (showing === undefined)
    return finalJump === undefined ? null : { index: finalJump.index, skipped: jumps };
  if (showing.damage !== undefined) throw showing.damage;
  return showing.isExact ? { index: showing.point.index, skipped: jumps } : null;
}

/** Returns the date that the clock showed just before each epoch, by the epoch's first index. */
function findDatesBeforeSteps(epochs: readonly ArchivedEpoch[]): Map<number, number> {
  const dates = new Map<number, number>();
  for (const [i, { first, time, jumpMs, previousLeadMs }] of epochs.entries()) {
    const parent = epochs[i - 1];
    // An election's entry records the jump, but a tick before that entry already has the new time.
    const followsTick = jumpMs > 0 && parent?.first === first - 1 && parent.time === time;
    dates.set(followsTick ? first - 1 : first, time - jumpMs - previousLeadMs);
  }
  return dates;
}

function splitIntoPeriods({ firstIndex, epochs, segments, checkpoints }: DatedLog): ClockPeriod[] {
  const dated = [
    ...epochs.map(({ first, time, leadMs }) => ({ index: first, time: time - leadMs })),
    ...checkpoints,
    ...segments.flatMap((each) => [{ index: each.first, time: each.firstTime - each.leadMs }, endOf(each)]),
  ].filter(({ index }) => index >= firstIndex);
  const all = [...new Map(dated.map((each) => [each.index, each])).values()].sort(byIndex);
  const datesBeforeStep = findDatesBeforeSteps(epochs);
  const periods: ClockPeriod[] = [];
  let start = 0;
  for (const [i, point] of all.entries()) {
    const next = all[i + 1];
    const beforeStep = next === undefined ? point.time : datesBeforeStep.get(next.index);
    if (beforeStep === undefined) continue;
    const until = Math.max(point.time, beforeStep);
    if (next !== undefined && until <= next.time && next.time - beforeStep < MIN_JUMP_MS) continue;
    const lastIndex = next === undefined ? point.index : next.index - 1;
    periods.push({ points: all.slice(start, i + 1), lastIndex, from: (all[start] as LogPoint).time, until });
    start = i + 1;
  }
  return periods;
}

async function findShowing(
  log: DatedLog,
  { points, lastIndex }: ClockPeriod,
  time: number,
): Promise<Showing> {
  const at = points.findLastIndex((each) => each.time <= time);
  const point = points[at] as LogPoint;
  const end = points[at + 1]?.index ?? lastIndex + 1;
  if (end === point.index + 1) return { point, isExact: true };
  let showing: Showing = { point, isExact: point.time === time };
  for (const segment of log.segments.filter(
    ({ first, last }) => first <= point.index && point.index < last,
  )) {
    try {
      const dates = (await log.read(segment)).map(({ index, stamp }) => ({
        index,
        time: stamp - segment.leadMs,
      }));
      return {
        point: dates.findLast((each) => each.index < end && each.time <= time) ?? point,
        isExact: true,
      };
    } catch (error) {
      if (!(error instanceof SmaltiError) || error.retryable) throw error;
      showing = { point, isExact: false, damage: error };
    }
  }
  return showing;
}
