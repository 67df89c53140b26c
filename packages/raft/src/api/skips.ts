import type { Cursor, PeerId } from '@smalti/core';
import type { AdminOperationOptions } from './admin-operations.ts';

/** Options for `Group.skip`. */
export interface SkipOptions extends AdminOperationOptions {
  /**
   * The operator's reason, which is stored in the log and reported on every node. 1 to 1,024 bytes of UTF-8.
   */
  readonly reason: string;
}

/** A command that no replica applies. */
export interface SkippedCommand {
  /**
   * The entry that holds the command. If it is the last entry of an atomic run (`executeMany`), the whole run
   * is skipped.
   */
  readonly entry: Cursor;
  /** The entry that records the skip. */
  readonly at: Cursor;
  /** The node on which the skip was requested. */
  readonly by: PeerId;
  readonly reason: string;
}

/** Describes where this node's state machine failed. */
export interface MachineFailureStatus {
  /** The entry at which the state machine failed. Neither this entry nor any later one is applied. */
  readonly at: Cursor;
  /**
   * True if the state machine failed at a command, which can be skipped. False if, for example, the entry
   * needs a newer program.
   */
  readonly skippable: boolean;
  /**
   * The index and term of the committed entry that skips the command; null if this node knows none. Once it
   * is set, restarting the node lets it continue past the command.
   */
  readonly skippedBy: Cursor | null;
}
