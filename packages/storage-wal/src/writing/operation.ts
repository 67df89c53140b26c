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
  /**
   * Called once the batch is durable, with the location of the first frame. It is called for every operation
   * of the batch before any `done` is called.
   */
  apply(segment: number, place: number): void;
  /**
   * Called if this operation and all later ones are refused. It is called for every refused operation before
   * any `done` is called.
   */
  revert(): void;
  /** Reports the result to the submitter. */
  done(error: SmaltiError | null): void;
}

/** The hard state that an operation sets, or null. */
export function hardStateOf({ record }: Operation): HardState | null {
  return record?.kind === 'write' || record?.kind === 'reset' ? record.hardState : null;
}
