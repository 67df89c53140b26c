/*
 * This file finds the state that a history in archive layout 1 had at a calendar time. Clocks can be set back
 * or forward, so a history can reach one time more than once. Each such occasion is a *pass*, in which the
 * clock has either *shown* the time or may have jumped over it. A clock is *stale* if it was set back by
 * mistake, which a later step forward reveals.
 *
 * Passes in which a stale clock was only corrected are ignored. The last remaining pass is chosen if its
 * clock was not stale, and each earlier pass can be a mistaken jump ahead. Otherwise the time is refused as
 * ambiguous. docs/internals/archive-layout-1.md has the exact rules.
 */
import { type Entry, EntryKind, payloadOf, readSafeInteger, SmaltiError } from '@smalti/core';
import { byIndex, type LogPoint } from '../archive/layout.ts';
import type { Segment } from '../archive/log-layout.ts';
import { ambiguousTimeError, type StateAtTime } from '../download/history-part.ts';

/**
 * A period counts as stale once the clock has been set forward again by this share of the step by which it
 * was set back.
 */
const CORRECTED_SHARE = 0.9;
/** Calendar time follows the clocks to within this many milliseconds. */
const CLOCK_TOLERANCE_MS = 1_000;
/** A tick's payload begins with the jump of group time that it logs. */
const TIME_JUMP_FIELD_BYTES = 8;

/** A position in a log with its group time, and the calendar offset. */
export interface DatedPoint extends LogPoint {
  readonly leadMs: number;
}

/** A step from one point to the next, in which the calendar reached the wanted time. */
interface TimeCrossing {
  /** The position of the step's first point. */
  readonly at: number;
  /** The last entry before the time, with its calendar time. */
  readonly before: LogPoint;
  /** False if the entries that follow `before` are not archived, so the state at the time is unknown. */
  readonly isKnown: boolean;
  /**
   * True if the clock showed the time. Otherwise it may have jumped over it, as it also does in an outage.
   */
  readonly isShown: boolean;
  /**
   * True if a logged jump is too small to explain the pass, so the clock may have run on to the time before
   * it jumped.
   */
  readonly mayPrecedeJump?: boolean;
  /** The term of the first entry after the time, if that was read. */
  readonly term?: number;
  /**
   * The error of a segment that cannot be read. Such a pass counts as shown, so that no other is taken in its
   * place.
   */
  readonly damage?: SmaltiError;
}

/** A period in which the clock may have been stale, as the positions of two points. */
interface StalePeriod {
  /** The last point before the clock was set back. */
  readonly start: number;
  /** The first point at which the calendar offset of that step has been given back. */
  readonly end: number;
}

/** The dates of one history. */
export class Timeline {
  readonly #segments: readonly Segment[];
  /** The first and the last entry of each segment, and the checkpoints, in ascending order. */
  readonly #points: readonly DatedPoint[];
  readonly #readSegment: (segment: Segment) => Promise<readonly Entry[]>;

  constructor(
    segments: readonly Segment[],
    checkpoints: readonly DatedPoint[],
    read: (segment: Segment) => Promise<readonly Entry[]>,
  ) {
    const ends = segments.flatMap(({ first, firstTime, last, lastTime, leadMs }) => [
      { index: first, time: firstTime, leadMs },
      { index: last, time: lastTime, leadMs },
    ]);
    const points = new Map([...checkpoints, ...ends].map((each) => [each.index, each]));
    this.#segments = segments;
    this.#points = [...points.values()].sort(byIndex);
    this.#readSegment = read;
  }

  /**
   * Returns the last entry up to a calendar time, or null if the archive does not have that moment.
   * @throws SmaltiError `BAD_OPTION` if the time is ambiguous, with the states that it may mean in
   * `details.points`; the errors of `read`.
   */
  async momentAt(time: number): Promise<StateAtTime | null> {
    const passes = await this.passesOf(time);
    if (!passes.some(({ isKnown }) => isKnown)) return null;
    const possible: TimeCrossing[] = [];
    for (const pass of passes) if (!(await this.#isClockCorrection(pass, time))) possible.push(pass);
    const chosen = possible.pop();
    const mayBeginStale = chosen !== undefined && this.#mayBeginStale(chosen, time);
    const staleSince = mayBeginStale ? 0 : chosen && (await this.#findReadjustedStep(chosen, time));
    const isCertain =
      chosen?.isKnown === true &&
      staleSince === undefined &&
      (chosen.isShown || chosen === passes.at(-1)) &&
      possible.every((each) => this.#isJumpAhead(each, chosen)) &&
      !(await this.#mayClockBeStale(chosen, time, possible.at(-1)));
    if (isCertain && chosen !== undefined) {
      if (chosen.damage !== undefined) throw chosen.damage;
      return { index: chosen.before.index, skipped: possible.map(({ before }) => before) };
    }
    const meant = passes.flatMap((pass) => {
      const period = this.#findStalePeriod(pass, time);
      return period === null ? [pass.before] : [pass.before, inCalendar(this.#pointAt(period.start))];
    });
    if (staleSince !== undefined) meant.push(inCalendar(this.#pointAt(staleSince)));
    throw ambiguousTimeError(time, meant);
  }

  /**
   * Returns the steps in which the calendar reached a time. The last point counts as one for every later
   * time.
   */
  async passesOf(time: number): Promise<TimeCrossing[]> {
    const passes: TimeCrossing[] = [];
    for (const [at, point] of this.#points.entries()) {
      const next = this.#points[at + 1];
      // Before the clock was set back, it ran on with the old calendar offset.
      const end = next === undefined ? Infinity : next.time - Math.min(point.leadMs, next.leadMs);
      if ((dateOf(point) <= time && time < end) || this.#mayRepeatInGap(at, time))
        passes.push(await this.#findTimeCrossing(at, time));
    }
    return passes;
  }

  /**
   * Returns true if a clock that was ahead at `time` may have been set back, and have shown it again, in a
   * gap after a position. A gap shows only the sum of its steps, so the clock may have been ahead by all of
   * it.
   */
  #mayRepeatInGap(at: number, time: number): boolean {
    if (!this.#isGapAfter(at)) return false;
    const [point, next] = [this.#pointAt(at), this.#pointAt(at + 1)];
    return point.time - next.leadMs <= time && time < dateOf(next);
  }

  /** Returns true if entries are missing between a position and the next. */
  #isGapAfter(at: number): boolean {
    const [{ index }, next] = [this.#pointAt(at), this.#points[at + 1]];
    return next !== undefined && next.index > index + 1 && !this.#segmentWith(index + 1, next.index);
  }

  async #findTimeCrossing(at: number, time: number): Promise<TimeCrossing> {
    const [point, next] = [this.#pointAt(at), this.#points[at + 1]];
    const segment = next && this.#segmentWith(point.index + 1, next.index);
    if (next === undefined || segment === undefined) {
      const isShown = dateOf(point) === time;
      return { at, before: inCalendar(point), isKnown: isShown || next?.index === point.index + 1, isShown };
    }
    const entries = await this.#readEntries(segment);
    if (entries instanceof SmaltiError) {
      // The state at the end of a segment needs none of the next.
      const isNeeded = point.index >= segment.first;
      return {
        at,
        before: inCalendar(point),
        isKnown: true,
        isShown: true,
        ...(isNeeded && { damage: entries }),
      };
    }
    const after = entries.find(
      ({ index, stamp }) => index > point.index && (index === next.index || stamp - point.leadMs > time),
    ) as Entry;
    const { stamp = point.time } = entries[after.index - 1 - segment.first] ?? {};
    const before = { index: after.index - 1, time: stamp - point.leadMs };
    const jumpMs = loggedJumpOf(after);
    // A new term begins with an empty entry, and may follow an outage. Only an estimated calendar offset
    // changes without a tick.
    const hasJumped =
      after.kind === EntryKind.tick
        ? jumpMs > 0
        : after.kind === EntryKind.empty || next.leadMs !== point.leadMs;
    const isShown = before.time === time || (!hasJumped && time < after.stamp - point.leadMs);
    const mayPrecedeJump = jumpMs > 0 && time < after.stamp - jumpMs - point.leadMs;
    return { at, before, isKnown: true, isShown, mayPrecedeJump, term: after.term };
  }

  /**
   * Returns true if a stale clock was set forward over the time. Between two terms, an outage would look the
   * same.
   */
  async #isClockCorrection(pass: TimeCrossing, time: number): Promise<boolean> {
    if (pass.isShown || pass.mayPrecedeJump || this.#mayBeStaleSinceGap(pass, time)) return false;
    const period = this.#findStalePeriod(pass, time);
    return period !== null && (await this.#hasTerm(period.start + 1, pass.term));
  }

  /**
   * Returns true if `pass` lies in a stale period that began in a gap. That step back has no known term, and
   * the clock may have been right for a part of the gap. So a jump in `pass` proves neither a correction nor
   * a clock that went ahead.
   */
  #mayBeStaleSinceGap(pass: TimeCrossing, time: number): boolean {
    const period = this.#findStalePeriod(pass, time);
    return period !== null && this.#isGapAfter(period.start);
  }

  /**
   * Returns true if the clock may be stale in `pass`. It is not if it jumped over the time in the `previous`
   * pass, was set back in the same term, and has then shown the time: that clock was ahead, and a later
   * outage gives its calendar offset back.
   */
  async #mayClockBeStale(
    pass: TimeCrossing,
    time: number,
    previous: TimeCrossing | undefined,
  ): Promise<boolean> {
    const period = this.#findStalePeriod(pass, time);
    if (period === null) return false;
    if (previous === undefined || this.#mayBeStaleSinceGap(previous, time)) return true;
    const wasAhead =
      pass.isShown && !previous.mayPrecedeJump && (await this.#hasTerm(period.start + 1, previous.term));
    return !wasAhead || [undefined, previous.term].includes(await this.#termAt(period.end));
  }

  /**
   * Returns true if `pass` may lie in a stale period that began before the archive. The first point's
   * calendar offset counts as the step back. Only a segment shows that it is given back, because a checkpoint
   * whose record is lost has no offset.
   */
  #mayBeginStale({ at, isShown }: TimeCrossing, time: number): boolean {
    const [first, point] = [this.#pointAt(0), this.#pointAt(at)];
    const correctedMs = (1 - CORRECTED_SHARE) * first.leadMs;
    if (first.leadMs < CLOCK_TOLERANCE_MS || point.leadMs <= correctedMs) return false;
    const end = this.#segments.find(({ leadMs }) => leadMs <= correctedMs)?.first;
    if (end === undefined || end <= point.index) return false;
    return isShown ? time < first.time : end === this.#pointAt(at + 1).index || dateOf(point) < first.time;
  }

  /**
   * Returns the position of a step back before `pass`, if the same term later sets the clock forward by a
   * part of it, as when a first correction has missed. The clock may be stale by that part. A suspension
   * looks the same, so this never rules out a pass.
   */
  async #findReadjustedStep({ at, isShown }: TimeCrossing, time: number): Promise<number | undefined> {
    const point = this.#pointAt(at);
    const steps = this.#points
      .slice(1)
      .map(({ leadMs }, from) => ({ from, backMs: leadMs - this.#pointAt(from).leadMs }));
    const back = steps.slice(0, at).filter(({ backMs }) => backMs >= CLOCK_TOLERANCE_MS);
    const forward = steps.slice(at).filter(({ backMs }) => -backMs >= CLOCK_TOLERANCE_MS);
    for (const { from: start } of back.reverse()) {
      const remainingMs = point.leadMs - this.#pointAt(start).leadMs;
      if (remainingMs < CLOCK_TOLERANCE_MS) continue;
      let forwardMs = 0;
      for (const { from, backMs } of forward) {
        forwardMs -= backMs;
        const reached = this.#pointAt(start + 1).time - point.leadMs + Math.min(forwardMs, remainingMs);
        if (!(isShown ? time < reached : from === at || dateOf(point) < reached)) continue;
        if (await this.#hasTerm(start + 1, await this.#termAt(from + 1))) return start;
        break;
      }
    }
    return undefined;
  }

  /**
   * Returns true if the clock may have jumped ahead in `pass` by mistake. Its correction then cannot go back
   * to before that jump.
   */
  #isJumpAhead(pass: TimeCrossing, later: TimeCrossing): boolean {
    const between = this.#points.slice(pass.at + 1, later.at + 1);
    return !pass.isShown && between.every((each) => dateOf(each) >= pass.before.time - CLOCK_TOLERANCE_MS);
  }

  /**
   * Returns the period around `pass` that begins with a step back, and ends when that calendar offset is
   * given back, as when the clock is set forward again. Returns null if there is none, or if the clock has
   * made up for the step by `time`.
   */
  #findStalePeriod({ at, isShown }: TimeCrossing, time: number): StalePeriod | null {
    const [point, later] = [this.#pointAt(at), this.#points.slice(at + 1)];
    const minOffsetMs = later.reduce((min, { leadMs }) => Math.min(min, leadMs), Infinity);
    for (let start = at - 1; start >= 0; start--) {
      const [before, after] = [this.#pointAt(start), this.#pointAt(start + 1)];
      const stepMs = after.leadMs - before.leadMs;
      const correctedMs = after.leadMs - CORRECTED_SHARE * stepMs;
      if (stepMs < CLOCK_TOLERANCE_MS || point.leadMs <= correctedMs || minOffsetMs > correctedMs) continue;
      const end = at + 1 + later.findIndex(({ leadMs }) => leadMs <= correctedMs);
      const reached = after.time - before.leadMs;
      if (isShown ? time < reached : end === at + 1 || dateOf(point) < reached) return { start, end };
    }
    return null;
  }

  /** Returns true if the entry at a position can be read, and has this term. */
  async #hasTerm(position: number, term: number | undefined): Promise<boolean> {
    return term !== undefined && (await this.#termAt(position)) === term;
  }

  /** Returns the term of the entry at a position, or undefined if that entry cannot be read. */
  async #termAt(position: number): Promise<number | undefined> {
    const { index } = this.#pointAt(position);
    const segment = this.#segmentWith(index, index);
    const entries = segment && (await this.#readEntries(segment));
    return Array.isArray(entries) ? entries.find((each) => each.index === index)?.term : undefined;
  }

  #readEntries(segment: Segment): Promise<readonly Entry[] | SmaltiError> {
    return this.#readSegment(segment).catch((error: unknown) => {
      if (!(error instanceof SmaltiError) || error.retryable) throw error;
      return error;
    });
  }

  #pointAt(position: number): DatedPoint {
    return this.#points[position] as DatedPoint;
  }

  #segmentWith(from: number, to: number): Segment | undefined {
    return this.#segments.find(({ first, last }) => first <= from && to <= last);
  }
}

function loggedJumpOf(entry: Entry): number {
  const payload = payloadOf(entry);
  if (entry.kind !== EntryKind.tick || payload.length < TIME_JUMP_FIELD_BYTES) return 0;
  return readSafeInteger(new DataView(payload.buffer, payload.byteOffset), 0);
}

function dateOf({ time, leadMs }: DatedPoint): number {
  return time - leadMs;
}

function inCalendar(point: DatedPoint): LogPoint {
  return { index: point.index, time: dateOf(point) };
}
