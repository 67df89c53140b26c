import { brand } from './brand.ts';

/**
 * The outcome of the commands that an error concerns:
 * - `not-applied`: nothing changed, because they were refused, or are not in the log and never will be;
 * - `unknown`: they may or may not have been applied, or may still be;
 * - `none`: the error is not about commands.
 */
export type Outcome = 'not-applied' | 'unknown' | 'none';

/** The structured fields of a `SmaltiError`. */
export interface ErrorFacts {
  /** True if the same call may succeed later without any change by the caller. */
  readonly retryable?: boolean;
  /** Becomes {@link SmaltiError.outcome}. */
  readonly outcome?: Outcome;
  /** The underlying error. */
  readonly cause?: unknown;
  /** Machine-readable details, such as a file, offset, flag or peer. */
  readonly details?: Readonly<Record<string, unknown>>;
}

/**
 * The base class of all expected errors. Bugs throw `InvariantError` instead. `code` is stable across
 * releases. The message describes what failed, where, and what to do. Its text may change between releases.
 */
export class SmaltiError extends Error {
  static {
    brand(SmaltiError, 'SmaltiError');
  }

  override readonly name: string = 'SmaltiError';
  /** Identifies the kind of failure. The [list of errors](docs/reference/errors.md) explains each code. */
  readonly code: ErrorCode;
  /** True if the same call may succeed later. Check `outcome` before you repeat a write. */
  readonly retryable: boolean;
  /**
   * Shows whether a failed write took effect. After `not-applied`, nothing has changed. After `unknown`, the
   * write may have been applied or may still be, so repeating it could apply it twice. The value is `none` if
   * the error concerns no write.
   */
  readonly outcome: Outcome;
  /**
   * Values that describe the failure, for programs. The fields depend on the
   * [code](docs/reference/errors.md).
   */
  readonly details: Readonly<Record<string, unknown>>;

  constructor(code: ErrorCode, message: string, facts: ErrorFacts = {}) {
    super(
      shortenMessage(message, facts.cause),
      facts.cause === undefined ? undefined : { cause: facts.cause },
    );
    this.code = code;
    this.retryable = facts.retryable ?? false;
    this.outcome = facts.outcome ?? 'none';
    this.details = facts.details ?? {};
  }
}

/** No message is longer than this, unless it quotes a caller's name or value, which can have any size. */
const MAX_MESSAGE_LENGTH = 10_000;
/**
 * A longer message keeps this much of its start, which names the failure, and of its end, with the remedy.
 */
const KEPT_MESSAGE_LENGTH = 400;
/** This text stands for the middle of a message that was too long. */
export const OMISSION = ' [… omitted …] ';

function shortenMessage(message: string, cause: unknown): string {
  // The text of a rejection is a result of the state machine, which the caller gets whole.
  const resultLength = cause instanceof RejectCommand ? cause.message.length : 0;
  if (!(message?.length > MAX_MESSAGE_LENGTH + resultLength)) return message;
  return message.slice(0, KEPT_MESSAGE_LENGTH) + OMISSION + message.slice(-KEPT_MESSAGE_LENGTH);
}

/** All error codes. The [reference](docs/reference/errors.md) gives the meaning of each, and what to do. */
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
  | 'DENIED'
  | 'SESSION_UNKNOWN'
  | 'OUT_OF_ORDER'
  | 'REPLY_GONE'
  | 'CHECKPOINT_FAILED'
  | 'DIVERGED'
  | 'ARCHIVE_FAILED'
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
 * Thrown by a state machine to reject a command, before it changes any state. A rejection is an ordinary
 * result: every replica produces it, and applying continues.
 *
 * @example
 * ```ts
 * import { RejectCommand } from 'smalti';
 *
 * // Part of a hand-written state machine.
 * export class Account {
 *   #balance = 100;
 *
 *   apply({ withdraw }: { withdraw: number }): number {
 *     if (withdraw > this.#balance) throw new RejectCommand('NO_FUNDS', `the balance is only ${this.#balance}`);
 *     this.#balance -= withdraw;
 *     return this.#balance;
 *   }
 * }
 * ```
 */
export class RejectCommand extends Error {
  static {
    brand(RejectCommand, 'RejectCommand');
  }

  override readonly name = 'RejectCommand';
  /** A short, stable code for programs to test. The error's message is for people. */
  readonly reason: string;

  constructor(reason: string, message: string = reason) {
    super(message);
    this.reason = reason;
  }
}

/** Returns the message of a thrown value, which may be an error of another realm. */
export function messageOf(error: unknown): string {
  const message: unknown =
    typeof error === 'object' && error !== null ? Reflect.get(error, 'message') : error;
  return String(message ?? 'no reason was given');
}
