import { NO_AUTH, refusalOf } from '../execution/refusals.ts';
import { unsupportedCommand } from '../execution/unsupported.ts';
import { failure } from '../protocol/reply.ts';
import { type Call, type ClientCall, type RespCommand, word } from '../state/command.ts';
import { bitCommands } from './bits.ts';
import { blockingCommands } from './blocking.ts';
import { clientCommand } from './client.ts';
import { combinedScoreCommands } from './combined-scores.ts';
import { configCommand } from './config.ts';
import { connectionCommands } from './connection.ts';
import { databaseCommands } from './databases.ts';
import { expiryCommands } from './expiry.ts';
import { fieldExpiryCommands } from './field-expiry.ts';
import { hashCommands } from './hashes.ts';
import { refuseHttp } from './http-lines.ts';
import { keyspaceCommands } from './keyspace.ts';
import { listCommands } from './lists.ts';
import { feedMonitors, monitorCommands } from './monitor.ts';
import { pubsubCommands, refuseWhileSubscribed } from './pubsub.ts';
import { chanceCommands } from './random-members.ts';
import { scanCommands } from './scans.ts';
import { scriptCommands } from './scripts.ts';
import { notePurpose, sentinelCommand } from './sentinel.ts';
import { serverCommands } from './server.ts';
import { sessionCommands } from './sessions.ts';
import { setCommands } from './sets.ts';
import { sortCommands } from './sort.ts';
import { sortedSetCommands } from './sorted-sets.ts';
import { streamGroupCommands } from './stream-groups.ts';
import { streamReadCommands } from './stream-reads.ts';
import { streamCommands } from './streams.ts';
import { stringCommands } from './strings.ts';
import { queue, spoil, transactionCommands } from './transactions.ts';

/** Commands by their names, in lower case. */
export const TABLE: ReadonlyMap<string, RespCommand> = new Map(
  [
    ...stringCommands,
    ...bitCommands,
    ...expiryCommands,
    ...keyspaceCommands,
    ...databaseCommands,
    ...sortCommands,
    ...hashCommands,
    ...fieldExpiryCommands,
    ...listCommands,
    ...setCommands,
    ...sortedSetCommands,
    ...combinedScoreCommands,
    ...chanceCommands,
    ...scanCommands,
    ...blockingCommands,
    ...streamCommands,
    ...streamReadCommands,
    ...streamGroupCommands,
    ...transactionCommands,
    ...scriptCommands,
    ...pubsubCommands,
    ...connectionCommands,
    clientCommand,
    ...serverCommands(() => TABLE),
    configCommand,
    ...monitorCommands,
    sentinelCommand,
    ...sessionCommands(() => TABLE),
  ].map((each) => [each.name, each]),
);

/** Starts a request. Returns its reply or error if that is known immediately, and otherwise null. */
export function runCommand(call: ClientCall): string | null {
  const name = word(call, 0).toLowerCase();
  const command = TABLE.get(name);
  if (command === undefined) {
    const http = refuseHttp(call, name);
    if (http !== null) return http;
    // Redis returns NOAUTH here for the commands that it knows, and it knows many commands that are unknown to Smalti.
    if (!call.connection.authenticated) return NO_AUTH;
    return refused(call, name, failure(unsupportedCommand(word(call, 0)) ?? unknownCommand(call.words)));
  }
  const { connection } = call;
  call.command = command;
  connection.lastCommand = command.name;
  const refusal = refusalOf(call, command) ?? refuseWhileSubscribed(call, name);
  if (refusal !== null) return refused(call, name, refusal);
  call.accepted = true;
  notePurpose(connection, name);
  if (connection.server.monitors.size > 0) feedMonitors(call, command);
  const queued = connection.transaction.open && command.inTransaction !== 'now';
  return queued ? queue(call, command) : command.run(call);
}

/** Refuses a request with `reply` without running it. An open transaction is aborted. */
export function refuseCommand(call: Call, reply: string): string {
  return refused(call, word(call, 0).toLowerCase(), reply);
}

function refused(call: Call, name: string, reply: string): string {
  return call.connection.transaction.open ? spoil(call, name, reply) : reply;
}

/** Returns Redis's message for an unknown command, with up to 128 characters of its arguments. */
function unknownCommand(words: readonly string[]): string {
  let args = '';
  for (let at = 1; at < words.length && args.length < 128; at++) {
    args += `'${(words[at] ?? '').slice(0, 128 - args.length)}' `;
  }
  return `ERR unknown command '${(words[0] ?? '').slice(0, 128)}', with args beginning with: ${args}`;
}
