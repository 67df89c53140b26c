import { type Entry, EntryKind, payloadOf } from '@smalti/core';
import { type CheckpointOutcome, decodeOutcome } from '@smalti/core-internal';

/**
 * A log entry about a checkpoint: either the marker entry that requests the checkpoint, or the entry that
 * records its outcome.
 */
export interface CheckpointEntry {
  readonly index: number;
  readonly term: number;
  /** Null if the entry is the marker that requests the checkpoint. */
  readonly outcome: CheckpointOutcome | null;
}

/** Returns the checkpoint marker and outcome entries in these log entries, in order. */
export function checkpointEntriesIn(entries: readonly Entry[]): CheckpointEntry[] {
  const found: CheckpointEntry[] = [];
  for (const entry of entries) {
    const { index, term, kind } = entry;
    if (kind === EntryKind.marker) found.push({ index, term, outcome: null });
    if (kind === EntryKind.outcome) found.push({ index, term, outcome: decodeOutcome(payloadOf(entry)) });
  }
  return found;
}

/** Returns the checkpoint marker entry that has no outcome entry in `found`, or null. */
export function findOpenMarker(found: readonly CheckpointEntry[]): CheckpointEntry | null {
  const at = found.findLastIndex(({ outcome }) => outcome === null);
  const marker = found[at];
  if (marker === undefined) return null;
  return found.slice(at).some(({ outcome }) => outcome?.marker === marker.index) ? null : marker;
}
