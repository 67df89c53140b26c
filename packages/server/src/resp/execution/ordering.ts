/**
 * Holds back the commands that would overtake a blocked client or their own connection's messages, or that
 * lack memory until a checkpoint has ended.
 */
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import type { KvCommand } from '@smalti/keyspace';
import { type KvStep, READ_BARRIER } from '@smalti/keyspace/internal';
import type { Call, Render } from '../context/command.ts';
import type { ConnectionState } from '../context/connection-state.ts';
import { errorReply } from '../protocol/error-reply.ts';
import { emptyResultOf, isEmptyResult, readsPending, restrictToKeys, wantsOf } from './pop-demand.ts';

/**
 * A script may extend a lock, so it waits for a checkpoint only this long. That slows down a series of
 * scripts, and the gateway then admits each beyond the memory limit.
 */
const SCRIPT_WAIT_MS = 250;

/** Sends a command to the group at once. Returns an error reply if the command is refused. */
export type Send = (call: Call, command: KvCommand, render: Render) => string | null;

/** A command that does not block, and the means to answer it. */
interface Request {
  readonly call: Call;
  readonly command: KvCommand;
  readonly render: Render;
  readonly plain: Parameters<Render>[1];
  readonly send: Send;
}

/** Returns false if the command can be sent at once, which is the usual case. */
export function mustWait(connection: ConnectionState, command: KvCommand): boolean {
  return (
    mayOvertakeMessages(connection, command) ||
    competesWithWaiters(connection, command) ||
    connection.server.gateway.awaitsCheckpoint(command)
  );
}

/**
 * Sends a command for which {@link mustWait} is true, once it can overtake nothing. The connection's later
 * requests wait until then.
 */
export function sendInTurn(request: Request): null {
  const { call, command } = request;
  const { connection } = call;
  const resume = connection.link.pause();
  const proceed = (): void => {
    if (competesWithWaiters(connection, command)) takeInTurn(request, resume);
    else {
      sendUnchanged(request);
      resume();
    }
  };
  const waitMs = hasScript(command) ? SCRIPT_WAIT_MS : DEFAULT_CALL_TIMEOUT_MS;
  afterMessages(connection, command, () =>
    connection.server.gateway.afterCheckpoint(command, false, waitMs, proceed),
  );
  return null;
}

/**
 * Calls `done` once this node has applied the connection's earlier writes, and all writes that were
 * acknowledged anywhere. Only then does the node's state show which items there are for whom.
 */
export function afterBarrier(connection: ConnectionState, done: (errorReply: string | null) => void): void {
  connection.handle?.ask(READ_BARRIER, (error, found) => done(found === null ? errorReply(error) : null));
}

export function hasScript(command: KvCommand): boolean {
  return command.op === 'transaction' ? command.steps.some(({ op }) => op === 'eval') : command.op === 'eval';
}

/** Returns true if the command's log entry can hold a message. */
export function mayPublish(command: KvCommand | KvStep): boolean {
  if (command.op === 'transaction') return command.steps.some(mayPublish);
  return command.op === 'publish' || (command.op === 'eval' && command.mode === 'write');
}

/**
 * Returns true if a message or a keyspace notification of the command could overtake the connection's earlier
 * direct messages.
 */
function mayOvertakeMessages(
  { published, server: { broker } }: ConnectionState,
  command: KvCommand,
): boolean {
  return published !== 'nothing' && (mayPublish(command) || broker.notifiesPeers);
}

function competesWithWaiters({ server: { waitQueues } }: ConnectionState, command: KvCommand): boolean {
  const wants = wantsOf(command);
  return wants.length > 0 && waitQueues.isContended(wants);
}

/**
 * The log could reach another node before a message that travels directly, so the message must arrive before
 * the command is sent.
 */
export function afterMessages(connection: ConnectionState, command: KvCommand, done: () => void): void {
  if (!mayOvertakeMessages(connection, command)) {
    done();
    return;
  }
  const { published, weakReads, server } = connection;
  connection.published = 'nothing';
  if (published === 'delayed') weakReads.read(() => server.broker.whenReceived(done));
  else server.broker.whenReceived(done);
}

function sendUnchanged({ call, command, render, send }: Request): void {
  const refusal = call.connection.hasEnded ? '' : send(call, command, render);
  if (refusal !== null) replyRefused(call, refusal);
}

/** Answers a command that waited, and was then not sent. The prefix says that its number is unused. */
export function replyRefused(call: Call, refusal: string): void {
  call.reply(call.number === undefined ? refusal : refusal.replace(/^-ERR/, '-NOEXEC ERR'));
}

/**
 * Waits until the earlier clients have taken their items. A pop is then sent only for the keys that have an
 * item for it, or answered without a log entry if all are empty: otherwise it could take an item that is
 * pushed meanwhile. A transaction, and a command with a sequence number, must be logged exactly once and
 * unchanged.
 */
function takeInTurn(request: Request, resume: () => void): void {
  const { call, command, render, plain, send } = request;
  const { connection } = call;
  const { waitQueues } = connection.server;
  const finish = (reply: string | null): void => {
    waitQueues.leave(position);
    if (reply !== null) call.reply(reply);
    resume();
  };
  const settle: Render = (result) => {
    if (isEmptyResult(result)) waitQueues.wait(position, true);
    else finish(render(result, plain));
    return null;
  };
  const attempt = (): void => {
    const { free, reserved, invalid } = waitQueues.examine(position);
    const keys = new Set([...free, ...invalid]);
    const isWhole = command.op === 'transaction' || call.number !== undefined;
    if (reserved.size > 0 && (isWhole || keys.size === 0)) return;
    if (isWhole || connection.hasEnded) {
      sendUnchanged(request);
      finish(null);
    } else if (keys.size > 0 || readsPending(command)) {
      waitQueues.take(position);
      const refusal = send(withErrorReply(call, finish), restrictToKeys(command, keys), settle);
      if (refusal !== null) finish(refusal);
    } else finish(render(emptyResultOf(command), plain));
  };
  const position = waitQueues.join(wantsOf(command), attempt);
  if (connection.hasEnded) finish('');
  else
    afterBarrier(connection, (error) => (error === null ? waitQueues.wait(position, true) : finish(error)));
}

/** Returns a call on the same connection whose error replies go to `reply`. */
export function withErrorReply({ words, connection }: Call, reply: (text: string) => void): Call {
  return { words, connection, weigh() {}, hold() {}, hangUp() {}, reply };
}
