import { type ByteWriter, type Index, SmaltiError, type Term } from '@smalti/core';
import { type CommandId, type SessionKey, sessionIdOf, toClientSessionId } from '@smalti/core-internal';
import { type GroupLimits, largeCommandBytes } from '../api/defaults.ts';
import { callError } from '../api/errors.ts';
import { encodeEnvelope, MAX_RUN_PARTS, type SessionPlace } from '../formats/command-envelope.ts';
import { type ClientSession, OwnSession, type Waiter } from './client-sessions.ts';
import type { HandleCalls } from './handle-calls.ts';

/** The results of a request's commands, and their position in the log. */
export interface Settlement {
  readonly results: readonly unknown[];
  readonly first: Index;
  readonly last: Index;
  readonly term: Term;
}

/**
 * Called exactly once. Both arguments are null for a sequence number that was consumed without effect, or
 * that only opened a session.
 */
export type Settle = (error: SmaltiError | null, settlement: Settlement | null) => void;

export type RequestKind =
  /** A command in the handle's own session, which assigns its sequence number when it is sent. */
  | { readonly type: 'session' }
  /** A command without a session. It settles once it is appended, without waiting for the commit. */
  | { readonly type: 'feed' }
  /** A command with an id that the caller assigned. */
  | { readonly type: 'given'; readonly id: CommandId; readonly through: number; readonly first?: boolean }
  /** Consumes a sequence number without effect. Sequence number 0 opens a session. */
  | { readonly type: 'fill'; readonly id: CommandId; readonly opening: Index | null }
  /** Closes a session. */
  | { readonly type: 'close'; readonly session: SessionKey };

const NO_ENVELOPES: readonly Uint8Array[] = [];
/** Commands up to this size are encoded into a shared buffer. */
const MAX_POOLED_COMMAND_BYTES = 1024;

/** A pending request from this node. Only `Commands` modifies it. */
export class Request implements Waiter {
  /** Requests are sent in this order. */
  readonly number: number;
  readonly kind: RequestKind;
  /** Emptied when the caller gives up. The request then only consumes its sequence number. */
  commands: readonly Uint8Array[];
  /** The state of the sending handle, or null if there is none. */
  readonly calls: HandleCalls | null;
  /** The request's approximate size, including envelopes. */
  bytes: number;
  readonly settle: Settle;
  /**
   * The request's number among the handle's commands, and how many of the handle's reads must be answered
   * before the request is applied.
   */
  readonly writeNumber: number;
  readonly readsBefore: number;
  /**
   * `queued`: waiting on this node. `sent`: may have reached a leader. `placed`: has an index in a leader's
   * log.
   */
  state: 'queued' | 'sent' | 'placed' | 'done' = 'queued';
  /** The encoded payloads; empty until the request is first dequeued. */
  envelopes = NO_ENVELOPES;
  /** The number of entries in the last attempt. */
  entryCount = 0;
  /** Null until the request has a sequence number. */
  session: ClientSession | null = null;
  sequence = 0;
  /**
   * True unless the request is still, or again, in the queue. Handlers run before `state` changes, and may
   * abort a call of their round.
   */
  isDequeued = false;
  /** True if an earlier copy may be in flight even though the request is queued. */
  mayHaveCopyInFlight = false;
  /** True if the leader must prepare or split the command. */
  unprepared = false;
  /** The number of leaders that were lost after they may have begun to prepare the command. */
  lostLeaders = 0;
  /** The term of the last leader counted in `lostLeaders`. */
  lostTerm = 0 as Term;
  /** True once the caller has received a result or an error. */
  isSettled = false;
  /** The term in which the request was sent or placed. */
  term = 0 as Term;
  deadline = Number.POSITIVE_INFINITY;
  unlisten: (() => void) | null = null;
  /** The next request that waits for the same sequence number. */
  nextWaiter: Request | null = null;

  constructor(
    number: number,
    kind: RequestKind,
    commands: readonly Uint8Array[],
    calls: HandleCalls | null,
    bytes: number,
    settle: Settle,
  ) {
    this.number = number;
    this.kind = kind;
    this.commands = commands;
    this.calls = calls;
    this.bytes = bytes;
    this.settle = settle;
    this.writeNumber = calls?.registerWrite() ?? 0;
    // A command with a caller-assigned id (`as`) may already be in the log, ahead of the handle's earlier
    // reads.
    this.readsBefore = kind.type === 'given' && !kind.first ? 0 : (calls?.readCount ?? 0);
  }
}

/** Returns the outcome of a request that has not settled. */
export function outcomeOf(request: Request): 'not-applied' | 'unknown' {
  if (request.kind.type === 'fill' || request.isDequeued) return 'unknown';
  return request.state === 'queued' && !request.mayHaveCopyInFlight ? 'not-applied' : 'unknown';
}

/**
 * Returns the outcome of a request whose client session is not in the session table. A handle knows that its
 * own commands were not applied, unless a checkpoint install may have hidden the session's end.
 */
export function outcomeWithoutSession({ kind, session }: Request): 'not-applied' | 'unknown' {
  const isOwn = kind.type === 'session' && session instanceof OwnSession;
  return isOwn && !session.mayHaveExpired ? 'not-applied' : 'unknown';
}

/** Returns the id for `Group.outcome`, if the request has a sequence number. */
export function commandIdOf(request: Request): CommandId | null {
  const { session, sequence } = request;
  if (session === null || sequence === 0) return null;
  return { session: sessionIdOf(session.key), sequence };
}

/** The approximate overhead of an envelope. */
export const ENVELOPE_BYTES = 24;
/** The maximum overhead of an envelope in a message. */
const CARRIED_ENVELOPE_BYTES = 64;

/** Encodes a run of commands without a session, identified by origin and request number. */
export function encodePlainRun(
  origin: string,
  request: number,
  commands: readonly Uint8Array[],
): Uint8Array[] {
  const of = commands.length;
  return commands.map((command, part) =>
    encodeEnvelope({ type: 'plain', origin, request, part, of, command }),
  );
}

/**
 * Encodes a run of session commands under one sequence number.
 *
 * @param writer the shared buffer for small commands.
 */
export function encodeSessionRun(
  { session, sequence, through, opening }: SessionPlace,
  commands: readonly Uint8Array[],
  writer: ByteWriter,
): Uint8Array[] {
  const of = commands.length;
  return commands.map((command, part) =>
    encodeEnvelope(
      { type: 'command', session, sequence, through, opening, part, of, command },
      command.length > MAX_POOLED_COMMAND_BYTES ? undefined : writer,
    ),
  );
}

/**
 * Validates commands against the size limits, and returns the bytes to count while they are pending.
 *
 * @throws SmaltiError `NO_COMMANDS` or `COMMAND_TOO_LARGE`.
 */
export function checkAndCountBytes(
  commands: readonly Uint8Array[],
  kind: RequestKind,
  limits: Pick<GroupLimits, 'maxCommandBytes' | 'carriedBytes'>,
  large = false,
): number {
  if (commands.length === 0 && kind.type !== 'fill')
    throw callError('NO_COMMANDS', 'no commands were given', 'not-applied');
  if (commands.length > MAX_RUN_PARTS) {
    const text = `${commands.length} commands in one call, at most ${MAX_RUN_PARTS} are allowed: split them into several calls`;
    throw callError('COMMAND_TOO_LARGE', text, 'not-applied');
  }
  let bytes = 0;
  for (const command of commands) bytes += command.length;
  const max = large ? largeCommandBytes(limits) : limits.maxCommandBytes;
  if (bytes > max) {
    const text = `${bytes} bytes of commands in one call, at most ${max} are allowed (maxCommandBytes)`;
    throw callError('COMMAND_TOO_LARGE', text, 'not-applied');
  }
  // The commands of one call must fit into one message.
  if (commands.length > 1 && bytes + CARRIED_ENVELOPE_BYTES * commands.length > limits.carriedBytes) {
    const text = `${commands.length} commands of ${bytes} bytes in one call exceed the transport's message size: split them into several calls`;
    throw callError('COMMAND_TOO_LARGE', text, 'not-applied');
  }
  return bytes + ENVELOPE_BYTES * Math.max(1, commands.length);
}

/** @throws SmaltiError `BAD_OPTION` if the id or `through` is invalid. */
export function checkedId(id: CommandId, through = 0): CommandId {
  const { session, sequence } = id ?? {};
  const bad = (text: string): SmaltiError =>
    new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { session, sequence, through } });
  try {
    toClientSessionId(session);
  } catch (error) {
    throw bad((error as Error).message);
  }
  if (!Number.isSafeInteger(sequence) || sequence < 1) {
    throw bad(`invalid sequence number ${sequence}: must be an integer of at least 1`);
  }
  if (!Number.isSafeInteger(through) || through < 0 || through >= sequence) {
    throw bad(`invalid last read reply ${through}: must be an integer from 0 to less than ${sequence}`);
  }
  return { session, sequence };
}
