import { feedMonitors } from './commands/monitor.ts';
import { refuseWhileSubscribed } from './commands/pubsub.ts';
import { trackSentinelUse } from './commands/sentinel.ts';
import { TABLE } from './commands/table.ts';
import { abortTransaction, queueCommand } from './commands/transactions.ts';
import { type Call, type ClientCall, word } from './context/command.ts';
import { findRefusal, NO_AUTH } from './execution/refusals.ts';
import { keepUnsentScript } from './execution/script-calls.ts';
import { unsupportedCommand } from './execution/unsupported.ts';
import { failure } from './protocol/reply.ts';

/**
 * An HTTP request, including its body, would be parsed as inline commands, so a web page could send commands
 * to any node that the browser can reach. Every request that a page can make starts with `POST` or has a
 * `Host:` header before any line that the page controls.
 */
const HTTP_WORDS: ReadonlySet<string> = new Set(['post', 'host:']);

/**
 * Starts a request. Returns its reply or error if that is known immediately, and otherwise null.
 *
 * @param limitError the parser's reason to refuse an oversized request, or null.
 */
export function runCommand(call: ClientCall, limitError: string | null): string | null {
  const name = word(call, 0).toLowerCase();
  const reply =
    limitError === null ? startCommand(call, name) : refuseCommand(call, failure(`ERR ${limitError}`));
  if (reply !== null) keepUnsentScript(call, name);
  return reply;
}

function startCommand(call: ClientCall, name: string): string | null {
  const command = TABLE.get(name);
  if (command === undefined) {
    const http = refuseHttp(call, name);
    if (http !== null) return http;
    // Redis returns NOAUTH here for the commands that it knows, and it knows many commands that are unknown
    // to Smalti.
    if (!call.connection.authenticated) return NO_AUTH;
    return refuseCommand(call, failure(unsupportedCommand(word(call, 0)) ?? unknownCommand(call.words)));
  }
  const { connection } = call;
  call.command = command;
  connection.lastCommand = command.name;
  const refusal = findRefusal(call, command) ?? refuseWhileSubscribed(call, name);
  if (refusal !== null) return refuseCommand(call, refusal);
  call.accepted = true;
  trackSentinelUse(connection, name);
  if (connection.server.monitors.size > 0) feedMonitors(call, command);
  const queued = connection.transaction.open && command.inTransaction !== 'now';
  return queued ? queueCommand(call, command) : command.run(call);
}

/** Refuses a request with `reply` without running it. An open transaction is aborted. */
function refuseCommand(call: Call, reply: string): string {
  return call.connection.transaction.open
    ? abortTransaction(call, word(call, 0).toLowerCase(), reply)
    : reply;
}

/** Returns Redis's message for an unknown command, with up to 128 characters of its arguments. */
function unknownCommand(words: readonly string[]): string {
  let args = '';
  for (let at = 1; at < words.length && args.length < 128; at++) {
    args += `'${(words[at] ?? '').slice(0, 128 - args.length)}' `;
  }
  return `ERR unknown command '${(words[0] ?? '').slice(0, 128)}', with args beginning with: ${args}`;
}

/**
 * Closes the connection if the request is a line of HTTP, as Redis does. Returns the error reply, or null for
 * other requests.
 */
function refuseHttp(call: Call, name: string): string | null {
  if (!HTTP_WORDS.has(name)) return null;
  const { server, client, service } = call.connection;
  server.httpWarning.report(client);
  call.hangUp();
  // Keep this wording: the CLI of every release extracts the HTTP address from this message.
  return failure(
    `ERR this port speaks the Redis protocol, and no HTTP: that is spoken at ${service.node.http}`,
  );
}
