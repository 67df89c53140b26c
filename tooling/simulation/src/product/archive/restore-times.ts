/**
 * Checks a restore by time against the promise: a time selects the state at which the cluster's clock showed
 * it, a time that it showed twice is refused, and a time that it jumped over gets a warning. The check finds
 * the clock's steps by comparing each entry with the true time of its creation. It reads neither epochs nor
 * logged jumps.
 */
import type { ArchivedCheckpoint, ArchivedHistory, LogPoint } from '@smalti/backup';
import type { Entry, SmaltiError } from '@smalti/core';

/**
 * A leader needs a moment to notice a step of the clocks, so a time this close to the step counts as either
 * shown or jumped over.
 */
const STEP_MARGIN_MS = 2_500;
/** A clock has run steadily between two entries if it has gained less than this on the true time. */
const MAX_STEADY_GAIN_MS = 50;
const { signal: NEVER_ABORTED } = new AbortController();

/** A committed entry, and the moment of its creation by a correct clock and by the cluster's clock. */
export interface DatedPoint {
  readonly entry: Entry;
  readonly trueTime: number;
  readonly calendarTime: number;
  /**
   * Set if neither the entry's leader nor a majority with the previous entry has kept running since that
   * entry: the longest period in between without a total outage. The clock resumes at the previous entry
   * after each outage, so it cannot have run further than this.
   */
  readonly maxRunMs?: number | undefined;
}

/** An archived history, and the true log behind it. */
export interface DatedHistory {
  readonly history: ArchivedHistory;
  readonly whole: readonly ArchivedCheckpoint[];
  /** The point of entry `i` is at `i - 1`. */
  readonly points: readonly DatedPoint[];
  /**
   * The index of the first checkpoint that was ever archived in layout 2. Retention and gaps must hide no
   * step after it.
   */
  readonly firstIndex: number;
}

/** A state in which the cluster's clock passed a time. */
interface Pass {
  readonly index: number;
  /**
   * The lowest index that is as right as `index`, because the entries between them have exactly that time.
   */
  readonly minIndex: number;
  /**
   * A time is `either` close to a step, or if the nodes that may have shown it stopped before they logged
   * another entry.
   */
  readonly kind: 'shown' | 'jumped' | 'either';
  /**
   * False for a pass before the first backup or after the last, and for one that a step back may have cut
   * short.
   */
  readonly mustBeKnown: boolean;
}

type Answer = 'selected' | 'warned' | 'refused' | 'missing';

/**
 * Asks the archive for a time, and returns the kind of its answer.
 * @param logs the true logs that have all states of the history. There are several while it offers only their
 * common past.
 * @throws Error if the answer breaks the promise for each of them.
 */
export function checkTime(
  history: Omit<DatedHistory, 'points'>,
  logs: readonly Pick<DatedHistory, 'points'>[],
  time: number,
): Promise<Answer> {
  return Promise.any(logs.map(({ points }) => checkAgainstLog({ ...history, points }, time))).catch(
    ({ errors }: AggregateError) => Promise.reject(errors[0]),
  );
}

async function checkAgainstLog(dated: DatedHistory, time: number): Promise<Answer> {
  const { history, whole, points } = dated;
  const ranges = history.ranges(whole);
  const passes = findPasses(dated, time);
  const known = passes.filter(({ mustBeKnown }) => mustBeKnown);
  const shown = known.filter(({ kind }) => kind === 'shown');
  const demand = (holds: boolean, text: string): void => {
    if (holds) return;
    const truth = passes.map(({ kind, index }) => `${kind} at ${index}`).join(', ');
    throw new Error(`the time ${time} (${truth || 'never passed'}) ${text}`);
  };
  const isInRange = ({ index }: Pass) =>
    ranges.some(({ from, to }) => from.index <= index && index < to.index);
  const isAt = (pass: Pass, index: number) =>
    index === pass.index ||
    (pass.minIndex <= index && index < pass.index && ranges.some(({ to }) => to.index === index));
  // The entries of a gap are lost, so an earlier index stands for a pass there.
  const names = ({ index }: LogPoint, pass: Pass) =>
    isInRange(pass) ? isAt(pass, index) : index <= pass.index;
  const areNamed = (some: readonly Pass[], named: readonly LogPoint[]) =>
    some.every((pass) => named.some((each) => names(each, pass)));
  const areTrue = (named: readonly LogPoint[], some: readonly Pass[]) =>
    named.every((each) => some.some((pass) => names(each, pass)));
  const isUndone = ({ index }: Pass) =>
    points.slice(index, history.end.index).some(({ calendarTime }) => calendarTime < time);
  const choices =
    shown.length > 0 ? shown : passes.filter((pass) => pass.kind !== 'jumped' || !isUndone(pass));

  const answer = await history.find({ time }, NEVER_ABORTED, whole).catch((error: SmaltiError) => {
    if (error.details?.points === undefined) throw error;
    return error.details.points as LogPoint[];
  });
  if (Array.isArray(answer)) {
    const possible = passes.filter(({ kind }) => kind !== 'jumped');
    demand(possible.length > 1, 'is refused, although the clock has not shown it twice');
    demand(
      answer.length > 1 && areNamed(shown, answer) && areTrue(answer, possible),
      `is refused with the wrong indexes ${answer.map(({ index }) => index)}`,
    );
    return 'refused';
  }
  const text = `selects ${answer === null ? 'nothing' : `index ${answer.index}`}`;
  demand(shown.length < 2, `${text}, although the clock has shown it twice`);
  if (answer === null) {
    const isCertain = shown.length > 0 || choices.some((pass) => pass.mustBeKnown && !isUndone(pass));
    demand(!isCertain || !choices.every(isInRange), text);
    return 'missing';
  }
  const chosen = choices.find((pass) => isAt(pass, answer.index));
  demand(chosen !== undefined, text);
  const { skipped } = answer;
  const jumps = known.filter((pass) => pass !== chosen || pass.kind === 'jumped');
  demand(areNamed(jumps, skipped), `${text} without a warning of each jump`);
  const possible = passes.filter(({ kind }) => kind !== 'shown');
  demand(areTrue(skipped, possible), `${text}, and warns of jumps at ${skipped.map(({ index }) => index)}`);
  return skipped.length > 0 ? 'warned' : 'selected';
}

function findPasses({ history, points, firstIndex }: DatedHistory, time: number): Pass[] {
  const endIndex = history.end.index;
  const passes: Pass[] = [];
  for (const [at, point] of points.entries()) {
    const next = points[at + 1];
    const kind = kindOfPass(point, next, time);
    if (kind === null) continue;
    const { index } = point.entry;
    let minIndex: number = index;
    while (point.calendarTime === time && points[minIndex - 2]?.calendarTime === time) minIndex -= 1;
    const isPassed = kind === 'shown' || time < (next?.calendarTime ?? 0);
    passes.push({ index, minIndex, kind, mustBeKnown: isPassed && firstIndex <= index && index < endIndex });
  }
  return passes;
}

/** Returns how the clock passed a time between two consecutive entries; null if it did not. */
function kindOfPass(point: DatedPoint, next: DatedPoint | undefined, time: number): Pass['kind'] | null {
  const afterMs = time - point.calendarTime;
  if (afterMs < 0 || (afterMs === 0 && next?.calendarTime === time)) return null;
  if (afterMs === 0) return 'shown';
  if (next === undefined) return 'either';
  const trueMs = next.trueTime - point.trueTime;
  const stampMs = next.entry.stamp - point.entry.stamp;
  // The clock runs on into the millisecond of the entry that sets it back.
  const reachedMs = Math.max(stampMs, next.calendarTime - point.calendarTime);
  if (afterMs > reachedMs || (afterMs === reachedMs && time === next.calendarTime)) return null;
  if (afterMs > (next.maxRunMs ?? trueMs) + STEP_MARGIN_MS) return 'jumped';
  if (next.maxRunMs !== undefined) return 'either';
  const isSteady = reachedMs - trueMs < MAX_STEADY_GAIN_MS;
  return isSteady || afterMs < Math.min(trueMs, stampMs) - STEP_MARGIN_MS ? 'shown' : 'either';
}
