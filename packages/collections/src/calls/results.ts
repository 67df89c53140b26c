import { type Cursor, type ErrorCode, SmaltiError } from '@smalti/core';
import {
  inexactSumIn,
  type KvCondition,
  type KvResult,
  type KvScored,
  OUT_OF_MEMORY,
} from '@smalti/keyspace/internal/wire';
import { toText } from './stored-text.ts';

/** A result, with the log position at which it was computed. */
export interface Placed {
  readonly result: KvResult;
  readonly at: Cursor;
}

/**
 * A condition requires that a value is the same as when it was read, that a collection is unchanged, or that
 * a lock or a job is still held. Pass it in {@link TransactionOptions.if}. Signatures also call this type
 * `KvCondition`.
 */
export type Condition = KvCondition;

/**
 * A value that was read, with a transaction condition that holds whenever the stored value equals it. Unlike
 * Redis's `WATCH`, the condition holds again if the value is changed and then changed back. For a cell, the
 * expiry must be the same too.
 */
export interface Seen<V> {
  /** The read includes all writes up to this log index. */
  readonly at: number;
  /** Undefined if there was no value. */
  readonly value: V | undefined;
  readonly unchanged: Condition;
}

/** The result of a write. */
export interface Changed {
  /** The log index of the write. Pass it to `reaches` to wait for the write in another process. */
  readonly at: number;
  /** False if the write had no effect, or its condition failed. */
  readonly changed: boolean;
}

/** The result of `compareExchange`. */
export interface Exchanged<V> {
  /** The log index of the write, or of the state in which the comparison failed. */
  readonly at: number;
  /**
   * True if the write was made. `compareExchange` compares by deep equality, and also accepts `expected` in
   * the form in which it would be stored. So a class instance equals the plain object with its properties.
   */
  readonly exchanged: boolean;
  /** The value after the call. */
  readonly current: V | undefined;
}

/** @throws SmaltiError `REJECTED` if the result is an error. */
export function throwIfError(result: KvResult, where: string): KvResult {
  if (result.kind !== 'error') return result;
  if (result.message === OUT_OF_MEMORY.message) {
    // The result does not show what takes the voter's memory.
    const advice =
      'If the data takes its memory, delete keys, or let workers drain the queues (see smalti queues). Otherwise look for a leak in its application, or give the nodes more memory';
    throw new SmaltiError(
      'OUT_OF_MEMORY',
      `${where}: a voter has too little memory left for this call. ${advice}`,
      { outcome: 'not-applied' },
    );
  }
  const sum = inexactSumIn(result);
  if (sum !== null) throw inexactSumError(`${where}: the counter`, sum, false);
  const hasWrongType = isWrongType(result);
  const text = hasWrongType ? 'the name is in use by another type of collection' : toText(result.message);
  const reason = hasWrongType ? 'wrong-type' : 'refused';
  throw new SmaltiError('REJECTED', `${where}: ${text}`, { outcome: 'not-applied', details: { reason } });
}

/**
 * Returns the error for an increment whose sum a number cannot hold.
 * @param counter names the value in the message.
 */
export function inexactSumError(counter: string, sum: string, isStored: boolean): SmaltiError {
  const text = `${counter} ${isStored ? 'is now' : 'would become'} ${sum}, which a JavaScript number cannot hold exactly; keep counters below 2^53, or open the collection with { codec: textCodec }, which reads the stored digits, and add to them as a BigInt in update`;
  return new SmaltiError('ENCODING', text, {
    outcome: isStored ? 'unknown' : 'not-applied',
    details: { sum },
  });
}

const FINAL_CODES: ReadonlySet<ErrorCode> = new Set([
  'ABORTED',
  'BAD_OPTION',
  'DENIED',
  'ENCODING',
  'GROUP_CLOSED',
  'MACHINE_FAILED',
  'REJECTED',
  'REMOVED',
  'STOPPED',
  'VERSION_MISMATCH',
  'WRONG_CLUSTER',
]);

/** Returns true if repeating the call would fail in the same way. */
export function isFinalError(error: unknown): boolean {
  return !(error instanceof SmaltiError) || FINAL_CODES.has(error.code);
}

/**
 * Returns the error with which a client has given up, or a member has stopped; null while the process runs,
 * and after `close()`.
 */
export function processFailure({ ended }: { readonly ended: AbortSignal }): SmaltiError | null {
  return ended.reason instanceof SmaltiError && ended.reason.code !== 'GROUP_CLOSED' ? ended.reason : null;
}

/**
 * Must be called when a loop ends. It throws if this process has failed, unless the caller has stopped the
 * loop with one of `stops`.
 */
export function throwIfFailed(
  client: { readonly ended: AbortSignal },
  ...stops: readonly (AbortSignal | undefined)[]
): void {
  const failure = processFailure(client);
  if (failure !== null && !stops.some((stop) => stop?.aborted)) throw failure;
}

/**
 * Returns a function that throws once the client's ticket has another subject than now. Work of several steps
 * calls it after each wait, so that no step runs as another user. A remote client marks the change by
 * aborting and replacing `ended`.
 */
export function subjectGuard(client: { readonly ended: AbortSignal }): () => void {
  const { ended } = client;
  return () => {
    if (client.ended !== ended) ended.throwIfAborted();
  };
}

/** Returns true if the key holds a different type than the operation expects. */
export function isWrongType(result: KvResult): boolean {
  return result.kind === 'error' && result.message.startsWith('WRONGTYPE');
}

export function integerOf(result: KvResult): number {
  return result.kind === 'integer' ? Number(result.value) : 0;
}

/** Converts the result of a command that counts its changes. */
export function toChanged({ result, at }: Placed): Changed {
  return { at: at.index, changed: integerOf(result) > 0 };
}

export function valuesOf(result: KvResult): readonly (string | null)[] {
  return result.kind === 'values' ? result.values : [];
}

export function textIn(result: KvResult): string | null {
  return result.kind === 'value' ? result.value : null;
}

export function scoredOf(result: KvResult): readonly (KvScored | null)[] {
  return result.kind === 'scored' ? result.members : [];
}

/** Parses the result of a query that answers with JSON. */
export function parseJson<T>(result: KvResult): T {
  return JSON.parse(textIn(result) ?? 'null');
}
