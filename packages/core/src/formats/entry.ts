import type { Index, Term } from '../vocabulary/cursor.ts';

/**
 * The kinds of log entries. The numbers are stored on disk and sent to peers, so their meaning never changes.
 * A node stops applying at an entry of an unknown kind, because continuing would make its state diverge.
 */
export const EntryKind = {
  /** Entry 1, which bootstraps a cluster. */
  genesis: 1,
  /** Written by every new leader (Raft §8), so that it can commit. No payload. */
  empty: 2,
  /** A command of the state machine. */
  command: 3,
  /** A change of the configuration. Payload: see `Configuration`. */
  configuration: 4,
  /** Bytes that a sync strategy has written to the log with `feedCommand`. */
  sync: 5,
  /** Makes every replica take a checkpoint at this index. */
  marker: 6,
  /** Moves group time and nothing else. */
  tick: 7,
  /** Records the result of a checkpoint. */
  outcome: 8,
  /** Switches the state machine version for all later commands. */
  version: 9,
  /** Makes every replica skip the command in an earlier entry. */
  skip: 10,
  /** Starts the rules of a newer release for all later entries. See {@link ApplyContext.activation}. */
  activation: 11,
} as const;
export type EntryKind = (typeof EntryKind)[keyof typeof EntryKind];

/**
 * One entry of the log. The leader encodes it once, and its `frame` then travels unchanged through the
 * network, storage and state sync. The frame's checksum covers the cluster id, index, term, kind, stamp and
 * payload.
 */
export interface Entry {
  /** The position in the log. The first entry has index 1. */
  readonly index: Index;
  /** The term of the leader that created the entry. */
  readonly term: Term;
  /** Determines how the payload is interpreted. */
  readonly kind: EntryKind;
  /**
   * The entry's timestamp, in milliseconds of [group time](docs/reference/words.md#group-time). It is never
   * less than the previous entry's stamp.
   */
  readonly stamp: number;
  /**
   * The entry's encoded header and payload, as a view into the buffer in which the entry was created or read
   * together with others.
   */
  readonly frame: Uint8Array;
}
