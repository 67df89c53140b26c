import { SmaltiError } from '@smalti/core';
import type { EpochHistory } from '../ancestry/epoch-history.ts';
import type { Bridge } from '../ancestry/epoch-objects.ts';
import { datedLogOf } from '../ancestry/survey.ts';
import { type Crossings, findCrossings, selectState } from '../ancestry/time-search.ts';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { byIndex, type LogPoint } from '../archive/layout.ts';
import { endOfParts, type StateAtTime } from '../download/history-part.ts';
import type { InferredHistory } from './inferred-history.ts';

/**
 * Returns the state at a calendar time in a history that has a part in layout 1. The rules of that layout
 * apply up to the first epoch.
 */
export async function findOldStateAt(
  client: ArchiveClient,
  { old, current }: { readonly old: InferredHistory; readonly current: EpochHistory | undefined },
  time: number,
  signal: AbortSignal,
): Promise<StateAtTime | null> {
  // After an unfinished handover, an older release may have continued the old log without recording epochs.
  if (current === undefined || endOfParts([old]).index > current.line.tip.index)
    return await old.timeline(client, signal).momentAt(time);
  const past = old.upTo((current.bridges.find(({ name }) => old.namesCheckpoint(name)) as Bridge).index);
  const log = datedLogOf(client, { old, current }, signal);
  if (past.checkpoints.length === 0) return selectState(await findCrossings(log, time), time);
  const starts = current.line.epochs.map((each) => ({ index: each.first, time: each.time - each.leadMs }));
  const pastEnd = [endOfParts([past]), ...starts].sort(byIndex)[0] as LogPoint;
  const later = await findCrossings({ ...log, firstIndex: pastEnd.index }, time);
  const { showings, jumps } = await findOldCrossings(past.timeline(client, signal), pastEnd, time);
  return selectState(
    { ...later, showings: [...showings, ...later.showings], jumps: [...jumps, ...later.jumps] },
    time,
  );
}

/** Returns the crossings of a time before `end`, which is at most the timeline's last point. */
async function findOldCrossings(
  timeline: ReturnType<InferredHistory['timeline']>,
  end: LogPoint,
  time: number,
): Promise<Crossings> {
  const isOld = ({ index }: LogPoint): boolean => index < end.index;
  const passes = (await timeline.passesOf(time)).filter(({ before }) => isOld(before));
  // The timeline cannot decide on a later time, because it would take its own end for the end of the archive.
  if (time >= end.time) {
    return {
      showings: passes.flatMap(({ before, isShown, damage }) =>
        isShown ? [{ point: before, isExact: damage === undefined }] : [],
      ),
      jumps: passes.flatMap(({ before, isShown }) => (isShown ? [] : [before])),
    };
  }
  try {
    const state = await timeline.momentAt(time);
    const chosen = state === null ? passes.at(-1) : passes.find(({ before }) => before.index === state.index);
    return {
      showings: chosen ? [{ point: chosen.before, isExact: state !== null }] : [],
      jumps: state?.skipped.filter(isOld) ?? [],
    };
  } catch (error) {
    const points =
      error instanceof SmaltiError ? (error.details.points as LogPoint[] | undefined) : undefined;
    if (points === undefined) throw error;
    return {
      showings: points
        .filter(isOld)
        .map((point) => ({ point, isExact: false, damage: error as SmaltiError })),
      jumps: [],
    };
  }
}
