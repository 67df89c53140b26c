import { type KvCommand, type KvQuery, type KvResult, needsMemory } from '@smalti/keyspace';
import { errorReply } from '../error-reply.ts';
import { bulk, double, failure, integer, nil, OK, type Protocol, sharingArray } from '../reply.ts';
import type { Answered } from '../steps.ts';
import type { Call, Render } from './command.ts';

export const LOADING = failure('LOADING this node is opening its log; try again in a moment');

/** In Redis' words. What is refused was not sent: a number that the client gave it is not used up by that. */
const OUT_OF_MEMORY = "OOM command not allowed when used memory > 'maxmemory'.";

/** Sends a command to the group. */
export function submit(call: Call, command: KvCommand, render: Render = asItIs): null | string {
  if (call.collect !== undefined && command.op !== 'transaction') {
    call.collect(command, render);
    return null;
  }
  const { connection } = call;
  const { service, run } = connection;
  if (!connection.isServed) return LOADING;
  if (service.memory != null && service.memory.full.length > 0 && needsMemory(command)) {
    service.metrics?.meter.count('group.errors', 1, { code: 'OUT_OF_MEMORY' });
    const aborted = command.op === 'transaction' ? 'EXECABORT Transaction discarded because of: ' : '';
    return failure(aborted + OUT_OF_MEMORY);
  }
  const numbered = call.number !== undefined;
  const answered: Answered = (error, result) => {
    answer(call, result === null ? errorReply(error, numbered) : render(result, rendererOf(call)));
  };
  if (numbered || !run.take(command, call.words, answered)) connection.submit(command, answered, call.number);
  return null;
}

/**
 * Asks the state: after all that was acknowledged anywhere, or on a connection with `READONLY` what this node has.
 * `render` is called at the very position that the answer is of.
 */
export function ask(call: Call, query: KvQuery, render: Render = asItIs): null | string {
  if (call.collect !== undefined && query.op !== 'scan') {
    call.collect(query, render);
    return null;
  }
  const { connection } = call;
  const { handle } = connection;
  if (handle === null) return LOADING;
  if (connection.readonly) {
    connection.weakReads.read(() => {
      const reply = render(connection.service.machine.query(query), rendererOf(call));
      // A promise tells too late what to render; this one tells whether the node may answer at all.
      handle.query({ op: 'dbsize' }, 'weak').then(
        () => answer(call, reply),
        (error: unknown) => answer(call, errorReply(error)),
      );
    });
    return null;
  }
  handle.ask(query, (error, found) => {
    answer(call, found === null ? errorReply(error) : render(found.result, rendererOf(call)));
  });
  return null;
}

function answer(call: Call, reply: string | null): void {
  if (reply !== null) call.reply(reply);
}

const asItIs: Render = (result, plain) => plain(result);

/** Of a query for several, where one was asked for. */
export const onlyValue: Render = (result, plain) => {
  return plain(result.kind === 'values' ? { kind: 'value', value: result.values[0] ?? null } : result);
};

/** What has one form only, in the protocol of the connection. */
export function rendererOf({ connection }: Call): (result: KvResult) => string {
  return (result) => renderPlain(result, connection.protocol, connection.server.maxReplyBytes);
}

/** A result as Redis puts it. */
function renderPlain(result: KvResult, protocol: Protocol, maxBytes: number): string {
  switch (result.kind) {
    case 'ok':
      return OK;
    case 'value':
      return result.value === null ? nil(protocol) : bulk(result.value);
    case 'values':
      return renderAll(result.values, protocol, maxBytes);
    case 'integer':
      return integer(result.value);
    case 'float':
      return double(result.value, protocol);
    case 'error':
      return failure(result.message);
    default:
      throw new Error(`nothing is rendered of a ${result.kind} by itself`);
  }
}

function renderAll(values: readonly (string | null)[], protocol: Protocol, maxBytes: number): string {
  let bytes = 0;
  for (const value of values) bytes += value?.length ?? 0;
  if (bytes > maxBytes) return tooLong(maxBytes);
  return sharingArray(values.map((value) => (value === null ? nil(protocol) : bulk(value))));
}

/** The reply in place of one that this server does not put together. */
export function tooLong(maxBytes: number): string {
  return failure(`ERR the reply would be longer than ${maxBytes} bytes: ask for less at a time`);
}
