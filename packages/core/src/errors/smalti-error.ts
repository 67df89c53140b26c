import { brand } from './brand.ts';

/**
 * What is known about the commands that an error concerns:
 * - `not-applied`: they are not in the log and never will be, or they were refused: nothing changed;
 * - `unknown`: they may or may not have been applied, or may still be;
 * - `none`: the error is not about commands.
 */
export type Outcome = 'not-applied' | 'unknown' | 'none';

/** What every error of Smalti tells besides its text. */
export interface ErrorFacts {
  /** True if the same call may succeed later without any change by the caller. */
  readonly retryable?: boolean;
  readonly outcome?: Outcome;
  readonly cause?: unknown;
  /** Machine-readable particulars: file, offset, flag, peer. */
  readonly details?: Readonly<Record<string, unknown>>;
}

/**
 * The base of every error that can happen (what cannot is an `InvariantError`). `code` is stable across versions;
 * the message says what was wrong, where, and what to do, and may change.
 */
export class SmaltiError extends Error {
  static {
    brand(SmaltiError, 'SmaltiError');
  }

  override readonly name: string = 'SmaltiError';
  readonly code: ErrorCode;
  readonly retryable: boolean;
  readonly outcome: Outcome;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(code: ErrorCode, message: string, facts: ErrorFacts = {}) {
    super(message, facts.cause === undefined ? undefined : { cause: facts.cause });
    this.code = code;
    this.retryable = facts.retryable ?? false;
    this.outcome = facts.outcome ?? 'none';
    this.details = facts.details ?? {};
  }
}

/**
 * Every code there is. `ERROR_CATALOGUE` of `@smalti/core/errors` has what each means, and what to do.
 */
export type ErrorCode =
  | 'NO_COMMANDS'
  | 'COMMAND_TOO_LARGE'
  | 'ENCODING'
  | 'OFFLINE'
  | 'TIMEOUT'
  | 'UNKNOWN_OUTCOME'
  | 'OVERTAKEN'
  | 'ABORTED'
  | 'OVERLOADED'
  | 'OUT_OF_MEMORY'
  | 'GROUP_CLOSED'
  | 'MACHINE_FAILED'
  | 'REJECTED'
  | 'COMMAND_SKIPPED'
  | 'STOPPED'
  | 'REMOVED'
  | 'MEMBERSHIP_REFUSED'
  | 'SKIP_REFUSED'
  | 'INDEX_PASSED'
  | 'LOCK_LOST'
  | 'SESSION_UNKNOWN'
  | 'OUT_OF_ORDER'
  | 'REPLY_GONE'
  | 'CHECKPOINT_FAILED'
  | 'DIVERGED'
  | 'PLUGIN_MISMATCH'
  | 'ALREADY_BORN'
  | 'TWO_BOOTSTRAPS'
  | 'NOT_BLANK'
  | 'BAD_GENESIS'
  | 'BAD_OPTION'
  | 'STORAGE_LOCKED'
  | 'STORAGE_FOREIGN'
  | 'STORAGE_VERSION'
  | 'STORAGE_CORRUPT'
  | 'STORAGE_FULL'
  | 'STORAGE_FAILED'
  | 'STORAGE_CLOSED'
  | 'STORAGE_RANGE'
  | 'STORAGE_ACCESS'
  | 'STORAGE_AHEAD'
  | 'BAD_HANDSHAKE'
  | 'UNKNOWN_GROUP'
  | 'BAD_PROOF'
  | 'HANDSHAKE_TIMEOUT'
  | 'ALREADY_BONDED'
  | 'WRONG_CLUSTER'
  | 'WRONG_NETWORK'
  | 'VERSION_MISMATCH'
  | 'TOO_MANY'
  | 'FRAME_TOO_LARGE'
  | 'BAD_MESSAGE'
  | 'LINK_LOST'
  | 'DEPARTED'
  | 'ADDRESS_IN_USE'
  | 'CANNOT_SYNC'
  | 'CONTEXT_REVOKED'
  | 'SYNC_REFUSED';

/**
 * Thrown by a state machine, before it changes anything, to refuse a command by its own rules. It is a result like
 * another: every replica gives it, and going on is safe.
 */
export class RejectCommand extends Error {
  static {
    brand(RejectCommand, 'RejectCommand', isReleased);
  }

  override readonly name = 'RejectCommand';
  /** A short, stable word for programs; the message is for people. */
  readonly reason: string;

  constructor(reason: string, message: string = reason) {
    super(message);
    this.reason = reason;
  }
}

/** Of release 0.1.0. Not to know one would stop a machine for good. */
function isReleased(value: object): boolean {
  return value instanceof Error && value.name === 'RejectCommand' && 'reason' in value;
}
