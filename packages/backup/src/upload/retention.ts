import {
  type ArchivedCheckpoint,
  type Generation,
  generationNumber,
  manifestKey,
  totalBytes,
} from '../archive/layout.ts';
import type { Segment } from '../archive/log-layout.ts';

export const DAY_MS = 86_400_000;
/** After a jump of time, ages are frozen for this long. */
const AGE_FREEZE_MS = DAY_MS;
/**
 * Later jumps alone also end the hold, or a group that writes only once a day would never delete anything.
 * Each counts as at most this much, so that a second jump of a wrong clock does not end it.
 */
const MAX_JUMP_CREDIT_MS = AGE_FREEZE_MS / 2;
/**
 * The last day's generations, and its log, are thinned out to these multiples of the largest state of that
 * day.
 */
const MAX_RECENT_GENERATION_FACTOR = 30;
const LOG_BUDGET_FACTOR = 10;
/** A checkpoint shows a large drop if it has less than this share of its predecessor's size. */
const SIZE_DROP_RATIO = 0.75;
/** A wall clock may be this far behind the stamps that it gave. */
const CLOCK_TOLERANCE_MS = 3_600_000;

/**
 * These rules decide which generations an archive keeps. A generation is a full copy of the state, with the
 * later checkpoints that were uploaded as increments to that copy. A generation is deleted only if no rule
 * keeps it.
 */
export interface Retention {
  /** How many of the newest complete generations are kept; at least 1. */
  readonly generations: number;
  /**
   * The retention window, in days (UTC) before the newest checkpoint. The last checkpoint of each day in the
   * window is kept, with its generation.
   */
  readonly days: number;
  /**
   * If true, the generations of the last 24 hours are kept too. Some of them are deleted if together they
   * exceed 30 times the state's size. The generations just before and after a sharp drop in the state's size
   * are also kept. That applies to two drops within `days`: the newest and the largest. The option has no
   * effect if `days` is 0. Default: false.
   */
  readonly keepsLastDay?: boolean;
}

export const DEFAULT_RETENTION: Retention = Object.freeze({ generations: 2, days: 7, keepsLastDay: true });

interface Timing {
  /**
   * The present by each clock that can be corrected: the uploader's wall clock, and the group's calendar
   * time.
   */
  readonly dates: readonly number[];
  /** See {@link trustedTime}. */
  readonly maxGapMs: number;
}

/** The objects of one history, as a listing shows them. */
export interface HistoryObjects {
  /**
   * The result of a listing that began after `uploaded` was written. It must contain no generation higher
   * than that of `uploaded`. Every upload that has succeeded or will succeed in a lower generation is then in
   * that listing: otherwise the upload would see the higher generation and move there.
   */
  readonly generations: readonly Generation[];
  readonly uploaded: ArchivedCheckpoint;
  /** In ascending order. */
  readonly segments: readonly Segment[];
  /** Returns the size of a checkpoint's state, or 0 if it is unknown. */
  sizeOf(checkpoint: ArchivedCheckpoint): number;
  /** Nothing is thinned out below this size. */
  readonly minBudgetBytes: number;
}

/**
 * The objects that retention has given up. The generations list only the checkpoints of the uploader's
 * history.
 */
export interface ExpiredObjects {
  readonly generations: readonly Generation[];
  readonly segments: readonly Segment[];
}

/** The checkpoints on one clock, and a time that may be the present on that clock. */
interface ClockView {
  readonly checkpoints: readonly DatedCheckpoint[];
  readonly now: number;
  /** True if the checkpoints after `now` count as recent too. */
  readonly isOpenEnded: boolean;
}

/** Two consecutive checkpoints, of which the second is much smaller. */
type SizeDrop = readonly [ArchivedCheckpoint, ArchivedCheckpoint];

/** A checkpoint, with its time on some clock. */
type DatedCheckpoint = Pick<ArchivedCheckpoint, 'cluster' | 'generation' | 'index' | 'time'>;

/**
 * Returns the time from which ages are measured: that of `newest`, or the earliest time from which the clock
 * has jumped in the last day. A jump is a long gap between two checkpoints, in either direction; an outage
 * cannot be distinguished from a wrong clock. The result depends only on the listing, so it is the same after
 * a restart and on a new leader.
 *
 * @param maxGapMs the longest gap between two checkpoints that is not a jump.
 * @returns also `aroundJumps`, the checkpoints on both sides of the last day's jumps. Later listings show a
 * jump only if these are kept.
 */
export function trustedTime(
  checkpoints: readonly DatedCheckpoint[],
  newest: DatedCheckpoint,
  maxGapMs: number,
): { readonly time: number; readonly aroundJumps: readonly DatedCheckpoint[] } {
  const older = checkpoints.filter(({ index }) => index < newest.index).sort((a, b) => a.index - b.index);
  const aroundJumps: DatedCheckpoint[] = [];
  let later = newest;
  let steadyMs = 0;
  let jumpedMs = 0;
  for (const earlier of older.reverse()) {
    if (Math.max(steadyMs, jumpedMs) >= AGE_FREEZE_MS) break;
    const gapMs = Math.abs(later.time - earlier.time);
    // Where generations are missing, retention itself has removed up to a day of checkpoints.
    const thinnedMs = generationNumber(later) - generationNumber(earlier) > 1 ? DAY_MS : 0;
    if (gapMs > maxGapMs + thinnedMs) {
      jumpedMs += Math.min(gapMs, MAX_JUMP_CREDIT_MS);
      aroundJumps.push(earlier, later);
    } else steadyMs += gapMs;
    later = earlier;
  }
  return { time: Math.min(newest.time, ...aroundJumps.map(({ time }) => time)), aroundJumps };
}

/**
 * Returns the generations and segments that may be deleted. Any node may act on the result at any later time,
 * also after it has lost leadership. A checkpoint is too old only if all clocks agree.
 */
export function expiredObjects(
  holdings: HistoryObjects,
  retention: Retention,
  timing: Timing,
): ExpiredObjects {
  const { generations, uploaded, sizeOf, minBudgetBytes } = holdings;
  // A manifest can arrive after another writer has deleted its generation's packs. It must not displace a
  // checkpoint that can be restored.
  const complete = generations.filter(({ checkpoints, packs }) => checkpoints.length > 0 && packs.size > 0);
  const checkpoints = complete.flatMap((each) => each.checkpoints).sort((a, b) => a.index - b.index);
  const { views, aroundJumps } = clockViews(complete, uploaded, timing);
  const since = (ms: number): number => firstIndexWithin(views, ms, uploaded.index);
  const kept = new Set([
    ...[...complete.slice(-retention.generations), ...aroundJumps].map(({ generation }) => generation),
    ...views.flatMap((view) => dailyGenerations(view, retention.days)),
  ]);
  // A restore to the beginning of the last day starts at the checkpoint before it.
  const lastDay = checkpoints.slice(Math.max(0, lastBefore(checkpoints, since(DAY_MS))));
  const stateBytes = lastDay.reduce((max, each) => Math.max(max, sizeOf(each)), 0);
  const budgetOf = (factor: number): number => Math.max(minBudgetBytes, factor * stateBytes);
  const keepsLastDay = retention.keepsLastDay === true && retention.days > 0;
  const drops = keepsLastDay
    ? /* mark: kept-drops */ findSizeDrops(checkpoints, sizeOf, since(retention.days * DAY_MS))
    : [];
  for (const { generation } of drops.flat()) kept.add(generation);
  if (keepsLastDay) {
    const recent = new Set(/* mark: last-day */ lastDay.map(({ generation }) => generation));
    const stay = complete.filter(({ generation }) => kept.has(generation) || recent.has(generation));
    for (const { generation } of thinToBudget(stay, kept, budgetOf(MAX_RECENT_GENERATION_FACTOR)))
      kept.add(generation);
  }
  const expired = generations.filter(
    (each) =>
      each.generation < uploaded.generation &&
      // Compare the log indexes too: a deposed leader may have uploaded a checkpoint that is older than one
      // in a lower generation.
      each.checkpoints.every(({ index }) => index <= /* mark: uploaded-index */ uploaded.index) &&
      /* mark: is-expired */ !kept.has(each.generation),
  );
  const gone = new Set(expired.map(({ generation }) => generation));
  const starts = checkpoints.filter(
    ({ generation, index }) => !gone.has(generation) && index <= uploaded.index,
  );
  const recentStarts = starts.slice(Math.max(0, lastBefore(starts, since(DAY_MS))));
  // A drop's log goes on to the segment that names its second checkpoint. Without that name, it could fit the
  // history of a copy too.
  const keptRanges = drops.map(([before, after]) => {
    const outcome = holdings.segments.findLast(({ agreed }) => agreed?.index === after.index);
    return { from: before.index, to: outcome?.last ?? after.index };
  });
  const segments = holdings.segments.filter(
    ({ first, last }) => !keptRanges.some(({ from, to }) => last > from && first <= to),
  );
  return {
    generations: expired,
    segments: expiredSegments(segments, recentStarts, budgetOf(LOG_BUDGET_FACTOR)),
  };
}

function clockViews(
  complete: readonly Generation[],
  uploaded: ArchivedCheckpoint,
  { dates, maxGapMs }: Timing,
): { readonly views: readonly ClockView[]; readonly aroundJumps: readonly DatedCheckpoint[] } {
  const inGroupTime = complete.flatMap(({ checkpoints }) => checkpoints);
  const group = trustedTime(inGroupTime, uploaded, maxGapMs);
  const views: ClockView[] = [
    { checkpoints: inGroupTime, now: group.time, isOpenEnded: true },
    // Group time stays ahead after a wrong clock is corrected, but the checkpoints from before the jump have
    // true dates.
    ...dates.map((now) => ({ checkpoints: inGroupTime, now, isOpenEnded: false })),
  ];
  const storedAt = new Map(complete.flatMap((each) => [...each.storedAt]));
  const dated = (checkpoint: ArchivedCheckpoint): DatedCheckpoint[] => {
    const time = storedAt.get(manifestKey(checkpoint));
    return time === undefined ? [] : [{ ...checkpoint, time }];
  };
  const [newest] = dated(uploaded);
  if (newest === undefined) return { views, aroundJumps: group.aroundJumps };
  // The store's clock can jump too: a local directory has the node's. Either side of a jump may be the true
  // time, so each has a window. The days between the windows are not kept, or a clock that is wrong at every
  // start would stop all deletion.
  const inStoreTime = inGroupTime.flatMap(dated);
  const presents = [newest, ...trustedTime(inStoreTime, newest, maxGapMs).aroundJumps];
  for (const { time } of presents) views.push({ checkpoints: inStoreTime, now: time, isOpenEnded: false });
  return { views, aroundJumps: [...group.aroundJumps, ...presents] };
}

/** Returns the generations that hold the last checkpoint of today or of one of the `days` before. */
function dailyGenerations({ checkpoints, now, isOpenEnded }: ClockView, days: number): string[] {
  // A deposed leader or a second writer can put an older checkpoint into a higher generation.
  const ordered = /* mark: day-order */ checkpoints.toSorted((a, b) => a.index - b.index);
  const byDay = new Map(ordered.map(({ time, generation }) => [dayOf(time), generation]));
  const isKept = (day: number): boolean => day >= dayOf(now) - days && (isOpenEnded || day <= dayOf(now));
  return [...byDay].filter(([day]) => isKept(day)).map(([, generation]) => generation);
}

/** Returns the lowest index of a checkpoint that is at most `ms` old on some clock. */
function firstIndexWithin(views: readonly ClockView[], ms: number, newest: number): number {
  let first = newest;
  for (const { checkpoints, now, isOpenEnded } of views) {
    for (const { index, time } of checkpoints)
      if (time >= now - ms && (isOpenEnded || time <= now + CLOCK_TOLERANCE_MS))
        first = Math.min(first, index);
  }
  return first;
}

function lastBefore(checkpoints: readonly ArchivedCheckpoint[], index: number): number {
  return checkpoints.findLastIndex((each) => each.index < index);
}

/** Returns true if the sizes of two consecutive checkpoints show a large loss. A size of 0 is unknown. */
export function isSizeDrop(beforeBytes: number, afterBytes: number): boolean {
  return afterBytes > 0 && afterBytes < SIZE_DROP_RATIO * beforeBytes;
}

/**
 * Returns the newest and the largest drop in size from an index on. A later small drop must not displace a
 * mistaken `FLUSHALL`.
 */
function findSizeDrops(
  checkpoints: readonly ArchivedCheckpoint[],
  sizeOf: HistoryObjects['sizeOf'],
  from: number,
): SizeDrop[] {
  const drops = checkpoints.flatMap((after, i): SizeDrop[] => {
    const before = checkpoints[i - 1];
    return before && isSizeDrop(sizeOf(before), sizeOf(after)) && after.index >= from
      ? [[before, after]]
      : [];
  });
  const lossOf = ([before, after]: SizeDrop): number => sizeOf(before) - sizeOf(after);
  return [...drops.slice(-1), ...drops.toSorted((a, b) => lossOf(a) - lossOf(b)).slice(-1)];
}

/**
 * Removes generations until those outside `kept` fit the budget. Each time it takes the one that leaves the
 * smallest hole for its age.
 */
function thinToBudget(
  generations: readonly Generation[],
  kept: ReadonlySet<string>,
  budgetBytes: number,
): Generation[] {
  const left = [...generations];
  const timeAt = (i: number): number => (left[i] ?? left[0])?.checkpoints.at(-1)?.time ?? 0;
  const costAt = (i: number): number =>
    (timeAt(i + 1) - timeAt(i - 1)) / (timeAt(left.length - 1) - timeAt(i) + 1);
  for (;;) {
    const optional = left.flatMap(({ generation, bytes }, at) =>
      kept.has(generation) ? [] : [{ at, bytes }],
    );
    if (totalBytes(optional) <= budgetBytes) return left;
    left.splice(optional.reduce((a, b) => (costAt(b.at) < costAt(a.at) ? b : a)).at, 1);
  }
}

/**
 * Returns the segments before the first of `starts` whose log fits the budget. The log after the last one
 * always stays.
 */
function expiredSegments(
  segments: readonly Segment[],
  starts: readonly ArchivedCheckpoint[],
  budgetBytes: number,
): readonly Segment[] {
  let bytes = 0;
  const tooMuch = segments.findLast((each) => {
    bytes += each.bytes;
    return bytes > budgetBytes;
  });
  const start = starts.find(({ index }) => index >= (tooMuch?.last ?? 0)) ?? starts.at(-1);
  return segments.filter(({ last }) => last <= (start?.index ?? 0));
}

function dayOf(time: number): number {
  return Math.floor(time / DAY_MS);
}
