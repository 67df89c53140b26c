import { decodePlain } from '@smalti/client/internal';
import { BARRIER, type FeedSubject } from '@smalti/collections/internal/backend';
import { type Codec, SmaltiError } from '@smalti/core';
import { TOO_MANY_VALUES } from '@smalti/core-internal';
import type { KvCommand, KvQuery, KvResult } from '@smalti/keyspace';
import {
  type KvTransaction,
  kvCommands,
  kvQueries,
  kvResults,
  MAX_ANSWER_BYTES,
} from '@smalti/keyspace/internal';
import { type NodeService, usesKeyspace } from '@smalti/node/internal';
import { hasTooManyCustomValues } from './custom-values.ts';
import { isOverLimit } from './query-limiter.ts';

/**
 * The maximum size of a subscription request, which a node keeps for as long as the subscription lasts. A
 * request names only one collection, lock or queue.
 */
const MAX_SUBSCRIPTION_BYTES = 16 * 1024;

/** A decoder's error message is cut to this length, because it may quote a value of any size. */
const MAX_REASON_LENGTH = 300;

const FEED_TYPES: ReadonlySet<unknown> = new Set(['string', 'hash', 'list', 'set', 'zset']);

/**
 * These errors describe a fault of this node and not of the call. The client repeats the call on another
 * connection.
 */
const NODE_FAULT_CODES: ReadonlySet<string> = new Set([
  'GROUP_CLOSED',
  'STOPPED',
  'REMOVED',
  'MACHINE_FAILED',
  'OFFLINE',
  'TIMEOUT',
  'UNKNOWN_OUTCOME',
  'OUT_OF_ORDER',
  'OVERLOADED',
]);

export function isNodeFault(error: SmaltiError): boolean {
  return NODE_FAULT_CODES.has(error.code) && !isOverLimit(error);
}

/** Converts an error of a call. The query of a custom state machine may throw anything. */
export function toCallError(error: unknown): SmaltiError {
  if (error instanceof SmaltiError) return error;
  const message = error instanceof Error ? error.message : String(error);
  return new SmaltiError('REJECTED', message, { cause: error });
}

/** @throws SmaltiError `ENCODING`, like the other decoders in this file. */
export function decodeCommand(service: NodeService, bytes: Uint8Array): unknown {
  if (!usesKeyspace(service)) return decodeCustom(service, 'commands', bytes);
  return decodeOrThrow('command', () => {
    const command = decodePlain(bytes) as KvCommand;
    if (command.limits !== undefined) throw new RangeError('a client may not set the limits of a command');
    return normalize(kvCommands, command);
  });
}

export function decodeQuery(service: NodeService, bytes: Uint8Array): unknown {
  if (!usesKeyspace(service)) return decodeCustom(service, 'queries', bytes);
  return decodeOrThrow('query', () => normalize(kvQueries, decodePlain(bytes) as KvQuery));
}

/** Decodes conditions into a transaction that checks them and has no steps. */
export function decodeConditions(bytes: Uint8Array): KvTransaction {
  return decodeOrThrow('list of conditions', () => {
    const given = { op: 'transaction', conditions: decodePlain(bytes), steps: [BARRIER] } as KvCommand;
    return normalize(kvCommands, given) as KvTransaction;
  });
}

export function decodeObservedQuery(service: NodeService, bytes: Uint8Array): KvQuery {
  decodeOrThrow('subscription', () => checkSubscriptionSize(bytes));
  return decodeQuery(service, bytes) as KvQuery;
}

export function decodeFeedSubject(bytes: Uint8Array): FeedSubject {
  return decodeOrThrow('subscription', () => {
    checkSubscriptionSize(bytes);
    const { key, type, content } = decodePlain(bytes) as FeedSubject;
    if (typeof key !== 'string' || !FEED_TYPES.has(type)) throw new RangeError('it names no collection');
    return { key, type, content: normalize(kvQueries, content) };
  });
}

function checkSubscriptionSize({ length }: Uint8Array): void {
  if (length > MAX_SUBSCRIPTION_BYTES)
    throw new RangeError(`it has ${length} bytes, but the limit is ${MAX_SUBSCRIPTION_BYTES}`);
}

/**
 * Encodes a result of the keyspace. A query can name one large value many times, so its result is measured
 * before it is copied.
 * @throws SmaltiError `ENCODING` if the result is too large.
 */
export function encodeKvResult(result: KvResult): Uint8Array {
  const bytes =
    result.kind === 'values' ? result.values.reduce((sum, each) => sum + (each?.length ?? 0), 0) : 0;
  if (bytes <= MAX_ANSWER_BYTES) return kvResults.encode(result);
  const text = `the result has ${bytes} bytes, but the limit is ${MAX_ANSWER_BYTES}: read fewer values at once`;
  throw new SmaltiError('ENCODING', text, { outcome: 'none' });
}

/** The codec validates every field, and drops unknown ones. */
function normalize<T>(codec: Codec<T>, value: T): T {
  return codec.decode(codec.encode(value));
}

function decodeCustom(
  { checkedMachine }: NodeService,
  codec: 'commands' | 'queries',
  bytes: Uint8Array,
): unknown {
  const subject = codec === 'commands' ? 'command' : 'query';
  if (hasTooManyCustomValues(checkedMachine.inner[codec], bytes)) throw invalid(subject, TOO_MANY_VALUES);
  return decodeOrThrow(subject, () => checkedMachine[codec].decode(new Uint8Array(bytes)), true);
}

/** @param isCustom keeps the exception as the cause, which hides its text from a ticket holder. */
function decodeOrThrow<T>(subject: string, decode: () => T, isCustom = false): T {
  try {
    return decode();
  } catch (error) {
    throw invalid(
      subject,
      toCallError(error).message.slice(0, MAX_REASON_LENGTH),
      isCustom ? error : undefined,
    );
  }
}

function invalid(subject: string, reason: string, cause?: unknown): SmaltiError {
  const outcome = subject === 'command' ? 'not-applied' : 'none';
  return new SmaltiError('ENCODING', `invalid ${subject}: ${reason}`, { outcome, cause });
}
