import { type Entry, EntryKind, payloadOf } from '@smalti/core';
import { type CheckpointOutcome, decodeOutcome } from '@smalti/core/checkpoint';

/** A log entry about a checkpoint: either the marker entry that requests the checkpoint, or the entry that records its outcome. */
export interface Mark {
  readonly index: number;
  readonly term: number;
  /** Null if the entry is the marker that requests the checkpoint. */
  readonly outcome: CheckpointOutcome | null;
}

/** Returns the checkpoint marks (marker and outcome entries) in these log entries, in order. */
export function marksIn(entries: readonly Entry[]): Mark[] {
  const marks: Mark[] = [];
  for (const entry of entries) {
    const { index, term, kind } = entry;
    if (kind === EntryKind.marker) marks.push({ index, term, outcome: null });
    if (kind === EntryKind.outcome) marks.push({ index, term, outcome: decodeOutcome(payloadOf(entry)) });
  }
  return marks;
}

/** Returns the checkpoint marker entry that has no outcome entry in `marks`, or null. */
export function openMarker(marks: readonly Mark[]): Mark | null {
  const at = marks.findLastIndex(({ outcome }) => outcome === null);
  const marker = marks[at];
  if (marker === undefined) return null;
  return marks.slice(at).some(({ outcome }) => outcome?.marker === marker.index) ? null : marker;
}
