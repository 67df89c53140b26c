import {
  type Cursor,
  type ErrorCode,
  type Index,
  type Member,
  type Outcome,
  type PeerId,
  type Refusal,
  type RejectCommand,
  SmaltiError,
  showCursor,
  type Term,
} from '@smalti/core';
import { brand } from '@smalti/core/internal';
import type { CommandId } from '@smalti/core-internal';
import { abortedError, splitDetails } from '@smalti/core-internal';
import { SKIPPED_REASON } from '../formats/skip.ts';

/** An error from a call on a group. */
export class GroupError extends SmaltiError {
  static {
    brand(GroupError, 'GroupError');
  }

  override readonly name = 'GroupError';
}

const RETRYABLE_CODES: readonly ErrorCode[] = [
  'OFFLINE',
  'OVERLOADED',
  'OVERTAKEN',
  'TIMEOUT',
  'CHECKPOINT_FAILED',
  'DIVERGED',
];

export function callError(code: ErrorCode, message: string, outcome: Outcome, cause?: unknown): GroupError {
  return new GroupError(code, message, { outcome, retryable: RETRYABLE_CODES.includes(code), cause });
}

/**
 * Creates a command's error. If the command may have been applied, `details.id` identifies it for
 * `Group.outcome`.
 */
function commandError(
  code: ErrorCode,
  message: string,
  outcome: Outcome,
  id: CommandId | null,
  cause?: unknown,
): GroupError {
  const details = id === null ? {} : { id };
  return new GroupError(code, message, {
    outcome,
    retryable: RETRYABLE_CODES.includes(code),
    cause,
    details,
  });
}

/**
 * Returns the likely reason why this node has no leader, or null.
 *
 * @param refusal the most recent refused connection.
 * @param bootstrapStatus the condition that bootstrap is waiting for.
 * @param absence a description of the missing voters if too few are connected, and of a catch-up.
 */
export function explainOffline(
  refusal: Refusal | null,
  bootstrapStatus: { readonly why: string } | null,
  absence: string | null = null,
): SmaltiError | null {
  const state =
    bootstrapStatus === null ? absence : `this node does not belong to a cluster yet: ${bootstrapStatus.why}`;
  if (refusal === null) return state === null ? null : new SmaltiError('OFFLINE', state, { retryable: true });
  const { code, detail, address, claimed } = refusal;
  const who = claimed === null ? address : `${claimed} at ${address}`;
  const text = `not connected to ${who}: ${code}, ${detail}`;
  const facts = { retryable: true, details: { ...refusal } };
  return new SmaltiError(code, state === null ? text : `${state}; ${text}`, facts);
}

/** Returns the reason why calls wait on a node that has a leader, but is behind it. */
export function catchingUpReason(text: string): SmaltiError {
  return new SmaltiError('OFFLINE', text, { retryable: true, details: { isCatchingUp: true } });
}

/**
 * Returns the reason why calls wait on a stalled node. It keeps the code and the details of any other reason.
 */
export function stalledReason(text: string, other: SmaltiError | null): SmaltiError {
  if (other === null) return catchingUpReason(text);
  return new SmaltiError(other.code, `${other.message}; ${text}`, {
    retryable: true,
    details: other.details,
  });
}

/** Creates an error, and adds `why` to its message and as its cause. */
export function errorWithCause(
  code: ErrorCode,
  text: string,
  outcome: Outcome,
  why: SmaltiError | null,
): GroupError {
  return why === null
    ? callError(code, text, outcome)
    : callError(code, `${text}; ${why.message}`, outcome, why);
}

export function offlineError(why: SmaltiError | null): GroupError {
  const awaited = why?.details.isCatchingUp === true ? 'this node to catch up' : 'a leader';
  const text = `timed out waiting for ${awaited}; the command was not sent`;
  return errorWithCause('OFFLINE', text, 'not-applied', why);
}

/**
 * A strong read has timed out.
 * @param awaited completes "waiting for".
 */
export function readTimedOut(awaited: string, why: SmaltiError | null): GroupError {
  const text = `timed out waiting for ${awaited}; try again${why === null ? '' : `; ${why.message}`}`;
  const details = { reason: 'unanswered' };
  return new GroupError('TIMEOUT', text, { retryable: true, cause: why ?? undefined, details });
}

export function waitTimeoutError(timeoutMs: number, why: SmaltiError | null): GroupError {
  return errorWithCause('TIMEOUT', `timed out after ${timeoutMs} ms waiting for the condition`, 'none', why);
}

export function unknownOutcome(id: CommandId | null, why: SmaltiError | null): GroupError {
  const how =
    id === null
      ? 'read the state to check whether it was applied'
      : 'call group.outcome to check whether it was applied';
  const text = `timed out after the command was sent: it may have been applied, or may still be; ${how}`;
  const reason = why === null ? '' : `; ${why.message}`;
  return commandError('UNKNOWN_OUTCOME', `${text}${reason}`, 'unknown', id, why ?? undefined);
}

export function commandOvertaken(term: Term, at: Cursor): GroupError {
  const text = `the command went to the leader of term ${term}, but ${showCursor(at)} was committed without it: it was not applied`;
  return callError('OVERTAKEN', text, 'not-applied');
}

/**
 * The read needed the state from before a later command of the same handle, but installing a checkpoint
 * skipped past that state.
 */
export function readOvertaken(): GroupError {
  const text = 'a checkpoint replaced the state that would have served the read; try again';
  return callError('OVERTAKEN', text, 'none');
}

/**
 * The command's outcome was requested before the command arrived. That request consumed the command's
 * sequence number.
 */
export function sequenceConsumed(id: CommandId | null, runsOnLeader = false): GroupError {
  const hint = runsOnLeader
    ? '. That happens after two lost leaders, because the command may have crashed them: see the logs of the nodes before you retry'
    : '';
  const text = `sequence number ${id?.sequence} of the client session was cancelled before this command arrived: it was not applied${hint}`;
  return commandError('OVERTAKEN', text, 'not-applied', id);
}

export function replyGoneError(id: CommandId | null): GroupError {
  const text = `sequence number ${id?.sequence} of the client session was already used, and its reply has been discarded`;
  return commandError('REPLY_GONE', text, 'unknown', id);
}

/** The command has taken effect, so the caller must not resend it under a new sequence number. */
export function unreadableResult(cause: unknown, id: CommandId | null): GroupError {
  const why = cause instanceof Error ? cause.message : String(cause);
  const text = `the command was applied, but the result codec rejected its result: ${why}`;
  return commandError('ENCODING', text, 'unknown', id, cause);
}

export function unreadableOnLeader(reason: string, outcome: Outcome, id: CommandId | null): GroupError {
  const text = `the leader refused the command, so check that all members run the same code: ${reason}`;
  if (outcome !== 'unknown') return callError('ENCODING', text, outcome);
  // `ENCODING` with an unknown outcome would promise that the command was applied.
  return commandError('UNKNOWN_OUTCOME', `${text}. An earlier leader may have logged it`, outcome, id);
}

export function outOfOrderError(next: number, outcome: Outcome, id: CommandId | null): GroupError {
  const effect = outcome === 'unknown' ? 'send the lower numbers first' : 'the command was not applied';
  const text = `the client session expects sequence number ${next}, but got ${id?.sequence}: ${effect}`;
  return commandError('OUT_OF_ORDER', text, outcome, id);
}

/** An outcome was requested for a sequence number that the session's handle has not assigned yet. */
export function sequenceUnassigned(last: number, id: CommandId): GroupError {
  const text = `no command has sequence number ${id.sequence} in the client session: the last one is ${last}`;
  return commandError('OUT_OF_ORDER', text, 'unknown', id);
}

export function sessionUnknown(outcome: Outcome, id: CommandId | null): GroupError {
  const text = `client session ${id?.session} not found: it was never opened, or it expired`;
  return commandError('SESSION_UNKNOWN', text, outcome, id);
}

/**
 * If only some commands of an atomic batch were rejected, the others took effect, and a retry would apply
 * them twice.
 */
export function rejectedError(reason: RejectCommand, refused: readonly number[], of: number): GroupError {
  const whole = refused.length === of;
  const { cause, details } = splitDetails(reason);
  const text = whole
    ? cause.message
    : `${cause.message} (part ${refused.join(', ')} of a batch of ${of} commands; the others took effect)`;
  const outcome = whole ? 'not-applied' : 'unknown';
  const code = reason.reason === SKIPPED_REASON ? 'COMMAND_SKIPPED' : 'REJECTED';
  return new GroupError(code, text, { outcome, cause, details: { refused, of, ...details } });
}

/** The machine-readable reason why a request to skip a command was refused. */
export type SkipRefusal =
  /** This node is not the leader. Use the address of the leader that the message names. */
  | 'not-leader'
  /**
   * The leader's state machine is working, or failed at another entry. Check the status of all nodes. If the
   * leader's state machine works, deploy the leader's program to the other nodes.
   */
  | 'not-failed'
  /**
   * The entry is not a command, or holds the writes of a service, or the program is too old to read it.
   * Upgrade the program.
   */
  | 'not-a-command'
  /** A membership change is in progress. Try again. */
  | 'changing'
  /**
   * A majority has already applied the entry, as a later agreed checkpoint shows. Run the program that the
   * nodes were running when they applied it.
   */
  | 'applied'
  /**
   * The listed members may have applied the entry, or may still do so. Start any that are down and wait until
   * they fail too, or remove them if they are gone for good. If a member has applied the entry, deploy that
   * member's program to the other nodes.
   */
  | 'not-all-failed'
  /** Another leader was elected in the meantime. Try again. */
  | 'overtaken'
  /** The node does not belong to a cluster yet. */
  | 'blank';

const TRANSIENT_SKIP_REFUSALS: readonly SkipRefusal[] = [
  'not-leader',
  'changing',
  'not-all-failed',
  'overtaken',
  'blank',
];

export function skipRefused(
  reason: SkipRefusal,
  message: string,
  details: { readonly members?: readonly string[] } = {},
): GroupError {
  const retryable = TRANSIENT_SKIP_REFUSALS.includes(reason);
  return new GroupError('SKIP_REFUSED', message, { retryable, details: { reason, ...details } });
}

/**
 * The range of `retryAfterMs`. An earlier retry would find nothing changed, and a longer estimate would be
 * unreliable.
 */
const MIN_RETRY_MS = 10;
const MAX_RETRY_MS = 5_000;

/** Clamps an estimated wait to the range of `retryAfterMs`. */
export function clampRetryAfterMs(waitMs: number): number {
  return Math.ceil(Math.min(Math.max(waitMs, MIN_RETRY_MS), MAX_RETRY_MS));
}

/** Describes which limit was reached, and when to retry. */
export interface OverloadFacts {
  /**
   * The name of the limit: `maxPending`, `maxPendingBytes`, `maxHandlePending` or `maxHandleBytes`. It is
   * `maxUncommitted` or `maxUncommittedBytes` if clients write faster than a majority can store. It is
   * `commitsWithinTimeout` if more commands wait than the group, at its recent rate, commits within the
   * timeout.
   */
  readonly bound: string;
  /**
   * The effective limit for this call, in calls or bytes. It is below the configured value if the handle
   * already has pending calls, or if the configured amount could not be committed in time.
   */
  readonly limit: number;
  /** How much of the limit was in use, in calls or bytes. */
  readonly inUse: number;
  /** The estimated milliseconds until there is capacity, from the recent rate of completions: 10 to 5,000. */
  readonly retryAfterMs: number;
}

/**
 * A call was rejected because too many are pending. Nothing was sent. `details` repeats the fields of this
 * error.
 */
export class Overloaded extends GroupError implements OverloadFacts {
  static {
    brand(Overloaded, 'Overloaded');
  }

  readonly bound: string;
  readonly limit: number;
  readonly inUse: number;
  readonly retryAfterMs: number;

  constructor(what: string, facts: OverloadFacts, outcome: Outcome = 'not-applied') {
    const { bound, limit, inUse, retryAfterMs } = facts;
    const text = `${what} is full on this node (${bound}: ${inUse} of ${limit}); try again in ${retryAfterMs} ms`;
    super('OVERLOADED', text, { outcome, retryable: true, details: { ...facts } });
    this.bound = bound;
    this.limit = limit;
    this.inUse = inUse;
    this.retryAfterMs = retryAfterMs;
  }
}

export function machineFailed(cause: unknown, outcome: Outcome, id: CommandId | null = null): GroupError {
  const why = cause instanceof Error ? cause.message : String(cause);
  const text = `the state machine failed on this node and stopped applying entries: ${why}`;
  return commandError('MACHINE_FAILED', text, outcome, outcome === 'unknown' ? id : null, cause);
}

/** The reason why a node's state is quarantined. */
export interface QuarantineReason {
  /**
   * The checkpoint marker entry at which the state diverged, or the marker of the checkpoint that could not
   * be loaded.
   */
  readonly at: Cursor;
  /** The error from reading the checkpoint at `at`, or null if the state diverged. */
  readonly damage: SmaltiError | null;
  /** True if the replay has given another state at the entry `at` than this node had. */
  readonly isReplay?: boolean;
}

export function describeReplayMismatch({ index }: Cursor): string {
  return `the replay of the log has given another state at entry ${index} than this node had before its restart`;
}

const REPLAY_ADVICE =
  'A handler of the state machine was edited, or is not deterministic. Restore the old handler, and add the change under a new `version`. ' +
  'To keep the replayed state instead, as you must if a handler has read the clock, start with the option acceptReplayedState (--accept-replayed-state)';

/** The node stops with this error if a replay has changed its state, and nothing can repair that. */
export function replayMismatchError(at: Cursor, obstacle: string): SmaltiError {
  const text = `${describeReplayMismatch(at)}, and ${obstacle}. ${REPLAY_ADVICE}`;
  return new SmaltiError('DIVERGED', text, { details: { at, reason: 'replay' } });
}

/**
 * The error for a call on a node whose state is quarantined (diverged or unreadable). Other nodes can still
 * answer.
 */
export function quarantinedError(
  { at, damage, isReplay }: QuarantineReason,
  outcome: Outcome,
  id: CommandId | null = null,
): GroupError {
  if (isReplay) {
    const text = `${describeReplayMismatch(at)}, so it serves no requests until the other members have repaired it. ${REPLAY_ADVICE}`;
    return commandError('DIVERGED', text, outcome, outcome === 'unknown' ? id : null);
  }
  if (damage === null) return divergedError(at, outcome, id);
  const text =
    `this node has no state, and serves no requests until the checkpoint at ${showCursor(at)} or a newer one ` +
    `is installed: try another node, if the group has one (${damage.message})`;
  return commandError('OFFLINE', text, outcome, outcome === 'unknown' ? id : null, damage);
}

/** This node's state differs from the majority's. */
export function divergedError(at: Cursor, outcome: Outcome, id: CommandId | null = null): GroupError {
  const text = `this node's state diverged from the majority at ${showCursor(at)}, and it serves no requests until it is repaired: try another node`;
  return commandError('DIVERGED', text, outcome, outcome === 'unknown' ? id : null);
}

export function groupClosedError(outcome: Outcome, id: CommandId | null = null): GroupError {
  const text = 'the group was closed on this node';
  return commandError('GROUP_CLOSED', text, outcome, outcome === 'unknown' ? id : null);
}

export function handleClosedError(): GroupError {
  return callError('GROUP_CLOSED', 'the handle was closed', 'not-applied');
}

/**
 * This node has been removed from the group.
 * @param isRequested true if this node has asked for that.
 */
export function removedError(at: Index, isRequested: boolean): GroupError {
  const text = `this node was removed from the group by entry ${at}: to rejoin, it needs an empty directory and the join option`;
  return new GroupError('REMOVED', text, { outcome: 'none', retryable: false, details: { isRequested } });
}

/** This node runs on an earlier data directory: the group lists its id under the incarnation of `member`. */
export function replacedError({ id, incarnation }: Member): GroupError {
  const text =
    `this node was removed from the group, which now knows ${id} by another data directory (incarnation ${incarnation}): ` +
    'start it with that directory. If that one is lost, start it with an empty directory';
  const details = { isRequested: false, isReplaced: true };
  return new GroupError('REMOVED', text, { outcome: 'none', retryable: false, details });
}

/**
 * Returns false if the group has ended with `why` because this node has closed it, or has asked for its own
 * removal.
 */
export function isUnrequestedEnd(why: SmaltiError): boolean {
  return why.code !== 'GROUP_CLOSED' && why.details?.isRequested !== true;
}

/** The error for a call on a node that has been removed. */
export function callAfterRemovalError(
  why: SmaltiError,
  outcome: Outcome,
  id: CommandId | null = null,
): GroupError {
  return commandError('REMOVED', why.message, outcome, outcome === 'unknown' ? id : null, why);
}

/**
 * The state at the wanted index is unavailable: later entries were applied, or a checkpoint install skipped
 * it.
 */
export function indexPassedError(wanted: Index, { index: applied }: Cursor): GroupError {
  const text = `index ${wanted} has passed: ${applied} is applied, and older states are not kept`;
  return new GroupError('INDEX_PASSED', text, { details: { index: wanted, applied } });
}

export function callAbortedError(outcome: Outcome, id: CommandId | null = null): SmaltiError {
  return abortedError({ outcome, details: outcome === 'unknown' && id !== null ? { id } : {} }, GroupError);
}

export function stoppedError(cause: SmaltiError, outcome: Outcome, id: CommandId | null = null): GroupError {
  const text = `this node has stopped: ${cause.message}`;
  return commandError('STOPPED', text, outcome, outcome === 'unknown' ? id : null, cause);
}

/** The caller aborted a wait on the group. */
export function waitAborted(why: SmaltiError | null): GroupError {
  return errorWithCause('ABORTED', 'the wait was aborted by its caller', 'none', why);
}

/** A peer sees two live processes with this node's data directory, or with copies of it. */
export function startedTwiceError(peer: PeerId, detail: string): SmaltiError {
  const text =
    `${peer} is connected to another process with this node's data directory or a copy of it, so this ` +
    `process has stopped participating: ${detail}`;
  return new SmaltiError('ALREADY_BONDED', text, { details: { peer } });
}

/**
 * A sync strategy failed to start. The node stops, because its peers expect this node to serve every
 * strategy.
 */
export function strategyStartFailed(cause: unknown): SmaltiError {
  const why = cause instanceof Error ? cause.message : String(cause);
  const text = `a sync strategy failed to start on this node: ${why}`;
  return cause instanceof SmaltiError ? cause : new SmaltiError('STOPPED', text, { cause });
}

/**
 * Returns the error for a method that would log a command of a service without running its handler on the
 * leader.
 */
export function unsupportedByService(method: string): SmaltiError {
  const text = `a service does not support ${method}: send each command with execute, and put changes that must be atomic into one handler`;
  return callError('BAD_OPTION', text, 'not-applied');
}
