/*
 * This file selects the epochs that a leader may delete. A program that is started often would otherwise
 * make each listing longer for ever. Only the beginning of a line can go, because an epoch that is missing
 * from its middle would split the history in two.
 */
import type { ArchivedEpoch } from './epoch-objects.ts';
import type { Line } from './lines.ts';

/** A line keeps this many epochs, which cost one page of a listing, so that most groups never delete any. */
const MIN_KEPT_EPOCHS = 256;
/** An upload deletes at most this many epochs, because each deletion must wait for the one before. */
const MAX_PRUNED_EPOCHS = 200;

/**
 * Returns the first epochs of a line that end before `neededIndex`, oldest first. The caller must delete them
 * in that order, and only if the archive has no other history.
 * @param neededIndex the lowest index that an object names, or whose epoch the log still remembers.
 */
export function findPrunableEpochs({ epochs }: Line, neededIndex: number): readonly ArchivedEpoch[] {
  const needed = epochs.findLastIndex(({ first }) => first <= neededIndex);
  const maxCount = Math.min(needed, epochs.length - MIN_KEPT_EPOCHS);
  // If the clock was set back, the earlier epochs are the evidence that it has shown some times twice. So
  // every kept epoch must begin after the last date that the deleted ones have shown.
  const earliestDates = epochs.map(({ time, leadMs }) => time - leadMs);
  for (let i = epochs.length - 2; i >= 0; i--)
    earliestDates[i] = Math.min(earliestDates[i] as number, earliestDates[i + 1] as number);
  let [count, lastShown] = [0, 0];
  for (let i = 1; i <= maxCount; i++) {
    const { time, jumpMs, previousLeadMs } = epochs[i] as ArchivedEpoch;
    lastShown = Math.max(lastShown, time - jumpMs - previousLeadMs);
    if (lastShown <= (earliestDates[i] as number)) count = i;
  }
  return epochs.slice(0, Math.min(count, MAX_PRUNED_EPOCHS));
}
