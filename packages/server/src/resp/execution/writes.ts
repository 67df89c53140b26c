import type { KvCommand, KvQuery, KvResult } from '@smalti/keyspace';
import { OUT_OF_MEMORY, READ_BARRIER, TOO_MUCH_WORK } from '@smalti/keyspace/internal';
import type { Gateway, Refusal } from '@smalti/node/internal';
import type { OnResult } from '../batching/batch.ts';
import { type Call, OVER_LIMIT_BYTES, type Render } from '../context/command.ts';
import { errorReply } from '../protocol/error-reply.ts';
import { bulk, double, failure, integer, nil, OK, type Protocol, toLatin1 } from '../protocol/reply.ts';
import { ARRAY, encodeList, type Item, itemsOf, type Shape } from '../protocol/shapes.ts';
import { hasScript, mayPublish, mustWait, replyRefused, sendInTurn } from './ordering.ts';

export const LOADING_ERROR = failure('LOADING this node is opening its log; try again in a moment');
/** Precedes the reason for which a transaction is refused. */
export const EXECABORT_PREFIX = 'EXECABORT Transaction discarded because of: ';

/**
 * Returns the operation with the connection's selected database added, unless the operation already names a
 * database.
 */
export function inSelectedDb<Operation extends KvCommand | KvQuery>(
  { connection: { db } }: Pick<Call, 'connection'>,
  operation: Operation,
): Operation {
  return db && operation.op !== 'transaction' ? { db, ...operation } : operation;
}

/** Sends a command to the group. */
export function submit(call: Call, given: KvCommand, render: Render = renderAsIs): null | string {
  const command = inSelectedDb(call, given);
  if (call.collect !== undefined && command.op !== 'transaction') {
    call.collect(command, render);
    return null;
  }
  if (!call.connection.isServed) return LOADING_ERROR;
  const { gateway, uncachedScripts } = call.connection.server;
  if (!gateway.isActivating) return sendOrQueue(call, command, render);
  // The barrier may fail, and a client sends the source of a script only once.
  if (command.op === 'eval') uncachedScripts.beforeSend(command);
  // A node that has not caught up knows only an old machine version, for which the gateway would refuse.
  return afterReadBarrier(call, () => sendOrQueue(call, command, render));
}

function sendOrQueue(call: Call, command: KvCommand, render: Render): null | string {
  if (!mustWait(call.connection, command)) return send(call, command, render);
  return sendInTurn({ call, command, render, plain: defaultRenderer(call), send });
}

/**
 * Calls `run` once this node has caught up, and the connection's earlier commands are answered. Later
 * requests wait for the reply.
 */
export function afterReadBarrier(call: Call, run: () => string | null): string | null {
  const { connection } = call;
  const { handle } = connection;
  if (handle === null) return run();
  call.weigh(OVER_LIMIT_BYTES);
  const letGo = connection.retainHandle();
  handle.ask(READ_BARRIER, (error) => {
    const reply = error === null ? run() : errorReply(error, call.number !== undefined);
    letGo();
    if (reply !== null) replyRefused(call, reply);
  });
  return null;
}

/**
 * Sends a command that names its database, without regard to blocked clients. The node's group must be open.
 */
export function send(call: Call, given: KvCommand, render: Render): null | string {
  const { connection } = call;
  const { gateway, scriptWindow, uncachedScripts } = connection.server;
  const command = uncachedScripts.beforeSend(given);
  const numbered = call.number !== undefined;
  // Each command is admitted separately, before it joins a batch: a refused SET must not make a DEL in the
  // same batch fail.
  const verdict = gateway.admit(command);
  if (verdict.refused !== null) return refusalReply(gateway, command, verdict);
  const leaveWindow = hasScript(command) ? scriptWindow.enter() : null;
  // Later requests also wait for a command that was given a script's source. Otherwise each would carry a
  // copy, and overload the handle.
  if (leaveWindow !== null && (scriptWindow.isFull || command !== given)) call.weigh(OVER_LIMIT_BYTES);
  // A logged `PUBLISH` is not counted, so that a stream of them returns to the direct path.
  const writing = command.op === 'publish' ? 0 : 1;
  const publishing = mayPublish(command) ? writing : 0;
  connection.writingCommands += writing;
  connection.publishingCommands += publishing;
  const answered: OnResult = (error, result) => {
    connection.writingCommands -= writing;
    connection.publishingCommands -= publishing;
    gateway.release(verdict);
    leaveWindow?.();
    if (result !== null) uncachedScripts.afterApply(command, result);
    // `-OOM` promises that the command's sequence number is not used up, which is untrue once the command is
    // in the log.
    if (numbered && result?.kind === 'error' && result.message === OUT_OF_MEMORY.message)
      answer(call, failure(`ERR ${result.message}`));
    else answer(call, result === null ? errorReply(error, numbered) : render(result, defaultRenderer(call)));
  };
  if (numbered || !connection.batcher.tryAdd(verdict.command, call.words, answered))
    connection.submit(verdict.command, answered, call.number);
  return null;
}

/** A refused command was not sent, so its sequence number, if it has one, is not used up. */
function refusalReply(gateway: Gateway, command: KvCommand, refusal: Refusal): string {
  if (refusal.refused === 'version') {
    const error = gateway.errorOf(refusal);
    return error.retryable ? failure(toLatin1(`LOADING ${error.message}`)) : errorReply(error);
  }
  gateway.count(refusal);
  const aborted = command.op === 'transaction' ? EXECABORT_PREFIX : '';
  return failure(aborted + (refusal.refused === 'memory' ? OUT_OF_MEMORY : TOO_MUCH_WORK).message);
}

function answer(call: Call, reply: string | null): void {
  if (reply !== null) call.reply(reply);
}

const renderAsIs: Render = (result, plain) => plain(result);

/** Renders the first value of a query that returns a list. */
export const renderFirstValue: Render = (result, plain) => {
  return plain(result.kind === 'values' ? { kind: 'value', value: result.values[0] ?? null } : result);
};

/** Returns the default renderer for the connection's protocol version. */
export function defaultRenderer({ connection }: Call): (result: KvResult) => string {
  return (result) => renderPlain(result, connection.protocol, connection.server.maxReplyBytes);
}

/** Returns a renderer that encodes a whole list in the given shape. */
export function shapeRenderer({ connection }: Call, shape: Shape, protocol = connection.protocol): Render {
  return (result, plain) => {
    if (result.kind !== 'values' && result.kind !== 'scored') return plain(result);
    return renderList(itemsOf(result), shape, protocol, connection.server.maxReplyBytes);
  };
}

/** Encodes a result that has only one Redis representation. */
function renderPlain(result: KvResult, protocol: Protocol, maxBytes: number): string {
  switch (result.kind) {
    case 'ok':
      return OK;
    case 'value':
      return result.value === null ? nil(protocol) : bulk(result.value);
    case 'values':
      return renderList(result.values, ARRAY, protocol, maxBytes);
    case 'integer':
      return integer(result.value);
    case 'float':
      return double(result.value, protocol);
    case 'error':
      return failure(result.message);
    default:
      throw new Error(`no default reply exists for a result of kind ${result.kind}`);
  }
}

function renderList(items: readonly Item[], shape: Shape, protocol: Protocol, maxBytes: number): string {
  let bytes = 0;
  for (const item of items) bytes += (typeof item === 'string' ? item : item?.member)?.length ?? 0;
  if (bytes <= maxBytes) return encodeList(items, shape, protocol);
  return failure(`ERR the reply would be longer than ${maxBytes} bytes: request less at a time`);
}
