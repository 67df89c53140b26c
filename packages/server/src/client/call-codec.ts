import { decodePlain } from '@smalti/client/internal';
import { BARRIER, type FeedSubject } from '@smalti/collections/backend';
import { type Codec, RejectCommand, SmaltiError } from '@smalti/core';
import { type KvCommand, type KvCondition, type KvQuery, kvCommands, kvQueries } from '@smalti/keyspace';
import { type NodeService, usesKeyspace } from '@smalti/node/internal';

const FEED_TYPES: ReadonlySet<unknown> = new Set(['string', 'hash', 'list', 'set', 'zset']);

/** These errors describe this node and not the call. The client repeats the call on another connection. */
const NODE_FAULTS: ReadonlySet<string> = new Set([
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

export function isNodeFault({ code }: SmaltiError): boolean {
  return NODE_FAULTS.has(code);
}

/** Converts an error of a call. The query of a custom machine may throw anything. */
export function callErrorOf(error: unknown): SmaltiError {
  if (error instanceof SmaltiError) return error;
  const message = error instanceof Error ? error.message : String(error);
  return new SmaltiError('REJECTED', message, { cause: error instanceof RejectCommand ? error : undefined });
}

/** @throws SmaltiError `ENCODING`, like the other decoders in this file. */
export function decodeCommand(service: NodeService, bytes: Uint8Array): unknown {
  return decoded('command', () => {
    if (!usesKeyspace(service)) return service.machine.commands.decode(new Uint8Array(bytes));
    const command = decodePlain(bytes) as KvCommand;
    if (command.limits !== undefined) throw new RangeError('only a node may set its limits');
    return normalized(kvCommands, command);
  });
}

export function decodeQuery(service: NodeService, bytes: Uint8Array): unknown {
  return decoded('query', () =>
    usesKeyspace(service)
      ? normalized(kvQueries, decodePlain(bytes) as KvQuery)
      : service.machine.queries.decode(new Uint8Array(bytes)),
  );
}

export function decodeConditions(bytes: Uint8Array): readonly KvCondition[] {
  return decoded('list of conditions', () => {
    const given = { op: 'transaction', conditions: decodePlain(bytes), steps: [BARRIER] } as KvCommand;
    const command = normalized(kvCommands, given);
    return command.op === 'transaction' ? command.conditions : [];
  });
}

export function decodeSubject(bytes: Uint8Array): FeedSubject {
  return decoded('subscription', () => {
    const { key, type, content } = decodePlain(bytes) as FeedSubject;
    if (typeof key !== 'string' || !FEED_TYPES.has(type)) throw new RangeError('it names no collection');
    return { key, type, content: normalized(kvQueries, content) };
  });
}

/** The codec validates every field, and drops unknown ones. */
function normalized<T>(codec: Codec<T>, value: T): T {
  return codec.decode(codec.encode(value));
}

function decoded<T>(subject: string, decode: () => T): T {
  try {
    return decode();
  } catch (error) {
    const text = `invalid ${subject}: ${error instanceof Error ? error.message : String(error)}`;
    throw new SmaltiError('ENCODING', text, { outcome: subject === 'command' ? 'not-applied' : 'none' });
  }
}
