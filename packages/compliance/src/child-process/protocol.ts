import {
  type ErrorCode,
  type ErrorFacts,
  InvariantError,
  type LogStore,
  type PeerId,
  SmaltiError,
  type SnapshotStore,
} from '@smalti/core';

/** The arguments of a child process. */
export interface ChildOptions {
  readonly directory: string;
  readonly node: PeerId;
  readonly options: unknown;
}

/** The target of requests to a log store's node record. */
export const RECORD_TARGET = -1;
/** The target of requests to a snapshot store's clock. */
export const CLOCK_TARGET = -2;

/** A request to an object in the child. Target 0 is the store, and higher targets are its logs or leases. */
export interface Request {
  readonly id: number;
  readonly target: number;
  /** `get` reads a member, `call` calls it, and `submit` calls it with a callback as the last argument. */
  readonly kind: 'get' | 'call' | 'submit';
  readonly name: string;
  readonly args: readonly unknown[];
  /** If true, the child kills itself in the callback that reports success. */
  readonly isLast: boolean;
  /** True if the harness makes the child's I/O fail. */
  readonly isDiskFailing: boolean;
}

/** An error serialized for another process. */
export interface PackedError {
  readonly name: string;
  readonly message: string;
  readonly code?: ErrorCode;
  readonly facts?: ErrorFacts;
}

/** The constant properties of a log store. They stay available after the child has exited. */
export interface LogStoreFacts {
  readonly properties: Pick<LogStore, 'descriptor' | 'identity' | 'durable'>;
  readonly hasRecord: boolean;
}

/** The constant properties of a snapshot store, and the optional methods that it has. */
export interface SnapshotStoreFacts {
  readonly properties: Pick<SnapshotStore, 'descriptor' | 'durable' | 'checkpointVersion'>;
  readonly supportsGetNow: boolean;
  readonly supportsGetMany: boolean;
  readonly supportsHasTree: boolean;
}

/**
 * A message from the child, such as the outcome of opening, a reply to a request, or the result of a
 * callback.
 */
export type Reply =
  | {
      readonly type: 'opened';
      readonly facts: LogStoreFacts | SnapshotStoreFacts;
      readonly pid: number;
    }
  | { readonly type: 'refused'; readonly error: PackedError }
  | {
      readonly type: 'answer';
      readonly id: number;
      readonly error: PackedError | null;
      readonly value: unknown;
    }
  | {
      readonly type: 'done';
      readonly id: number;
      readonly error: PackedError | null;
      readonly value: unknown;
    }
  | { readonly type: 'fault'; readonly error: PackedError }
  /** The child has an uncaught exception or an unhandled rejection. */
  | { readonly type: 'threw'; readonly text: string }
  /** `how` continues the sentence "the child process …". */
  | { readonly type: 'exited'; readonly how: string };

export function packError(error: unknown): PackedError {
  if (error instanceof SmaltiError) {
    const { name, message, code, retryable, outcome, details } = error;
    return { name, message, code, facts: { retryable, outcome, details } };
  }
  const { name, message } = error instanceof Error ? error : new Error(String(error));
  return { name, message };
}

export function unpackError({ name, message, code, facts }: PackedError): Error {
  if (code !== undefined) return new SmaltiError(code, message, facts);
  if (name === 'InvariantError') return new InvariantError(message);
  return Object.assign(new Error(message), { name });
}

/** The maximum size of a reply that the parent waits for synchronously. */
export const MAX_REPLY_BYTES = 4 * 1024 * 1024;

/** The states of a mailbox. `exited` is final, so that a request to a child that has exited does not wait. */
export const MailboxState = { waiting: 0, answered: 1, exited: 2 } as const;

/**
 * The memory shared by the parent and its bridge thread: its `MailboxState`, the reply's length, and the
 * reply.
 */
export interface Mailbox {
  readonly state: Int32Array;
  readonly bytes: Uint8Array;
}

export function openMailbox(shared: SharedArrayBuffer): Mailbox {
  return { state: new Int32Array(shared, 0, 2), bytes: new Uint8Array(shared, 8) };
}
