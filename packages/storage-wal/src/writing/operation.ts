import type { GroupId, HardState, SmaltiError } from '@smalti/core';
import type { CopyRecord, OpenRecord, PruneRecord, ResetRecord, WriteRecord } from '../format/records.ts';

/** A submitted change that is waiting to be written. */
export interface Operation {
  readonly group: GroupId;
  /** Null if the operation changes nothing and is queued only to keep callbacks in order. */
  readonly record: WriteRecord | PruneRecord | ResetRecord | OpenRecord | CopyRecord | null;
  /** The frames that the record refers to. */
  readonly frames: readonly Uint8Array[];
  readonly frameBytes: number;
  /** Called once the batch is durable, with the location of the first frame. Runs for the whole batch before any `done`. */
  apply(segment: number, place: number): void;
  /** Called if this operation and all later ones are refused. Runs for all of them before any `done`. */
  revert(): void;
  /** Reports the result to the submitter. */
  done(error: SmaltiError | null): void;
}

/** The hard state that an operation sets, or null. */
export function hardStateOf({ record }: Operation): HardState | null {
  return record?.kind === 'write' || record?.kind === 'reset' ? record.hardState : null;
}
