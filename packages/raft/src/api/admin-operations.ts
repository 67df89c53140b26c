import type { SmaltiError } from '@smalti/core';
import type { CallOptions } from './options.ts';

/** Options for an administrative operation, which affects all members. */
export interface AdminOperationOptions extends CallOptions {
  /** The name of the requester, which is passed to `JoinOptions.ordered`. Default: `the program`. */
  readonly by?: string;
}

/** An administrative operation that was requested on this node, and its result. */
export interface AdminOperation {
  /** The kind of operation: a membership change, a leadership transfer or a skip. */
  readonly order: 'members' | 'transfer' | 'skip';
  /** A description, such as `remove n3`. */
  readonly detail: string;
  readonly by: string;
  /** Null if the operation succeeded. */
  readonly error: SmaltiError | null;
}

/** The audit callback for administrative operations on this node, or null. */
export type AuditCallback = ((order: AdminOperation) => void) | null;
