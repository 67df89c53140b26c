import { type Call, fitsArity, type RespCommand, wrongArity } from '../context/command.ts';
import { failure } from '../protocol/reply.ts';
import { LOADING_ERROR } from './writes.ts';

/** The reply to a client that has not authenticated. */
export const NO_AUTH = failure('NOAUTH Authentication required.');

/**
 * The time that a cluster gets to leave machine version 1 if a member may be too old, before a refusal asks
 * for an upgrade.
 */
const VERSION_ACTIVATION_MS = 5_000;

/**
 * Returns an error reply if the arity is wrong, the client has not authenticated, or the active state machine
 * version is too old; otherwise null.
 */
export function findRefusal(
  { words, connection }: Call,
  { name, arity, flags, since }: RespCommand,
): string | null {
  if (!fitsArity(arity, words)) return failure(wrongArity(name));
  if (!connection.authenticated && !flags.includes('no_auth')) return NO_AUTH;
  return since === undefined ? null : refuseVersion({ connection }, name.toUpperCase(), since);
}

/** Returns an error reply if the active state machine version is below `since`; otherwise null. */
export function refuseVersion(
  { connection }: Pick<Call, 'connection'>,
  what: string,
  since: number,
): string | null {
  if (connection.server.machineVersion >= since) return null;
  // A node that is still replaying its log reports an old version, so only an online node may blame the
  // group.
  if (connection.handle === null || !connection.service.online) return LOADING_ERROR;
  // A new cluster is online at version 1 until every member has reported its newest version.
  const { machineVersion, gateway } = connection.server;
  const { onlineMs } = connection.service;
  if (gateway.isActivating || (machineVersion === 1 && onlineMs < VERSION_ACTIVATION_MS))
    return failure(
      `LOADING ${what} needs version ${since} of the state machine, which is not active yet; try again in a moment, or see machineVersion in /status`,
    );
  return failure(
    `ERR ${what} needs version ${since} of the state machine: upgrade all members first; see machineVersion in /status`,
  );
}

/*
 * Commands that change the meaning of a connection's later commands. Many clients pipeline these commands or
 * ignore the reply, so after a refusal their later commands would run with a different meaning. The server
 * therefore sends the error and closes the connection.
 *
 * Other commands also change the connection, but refusing them is harmless, because later commands keep their
 * meaning: `AUTH` and `HELLO` (there is one user, and replies stay in a format that the client can read),
 * `SUBSCRIBE` and `MONITOR` (no data is pushed then), `ASKING` (no node redirects a client) and
 * `CLIENT TRACKING`.
 */
const CLOSE_IF_REFUSED: ReadonlySet<string> = new Set([
  // Writes meant for another database would go to the currently selected database.
  'select',
  // Commands meant to be atomic would run one by one.
  'multi',
  'watch',
  // The client would match replies to the wrong commands.
  'client reply',
]);

/** Returns true if no later command of the connection may run once this one is refused. */
export function endsWhenRefused(words: readonly string[], inTransaction: boolean): boolean {
  const name = words[0]?.toLowerCase() ?? '';
  // The transaction stays open, so later commands are still queued.
  if (inTransaction && (name === 'multi' || name === 'watch')) return false;
  return CLOSE_IF_REFUSED.has(name === 'client' ? `client ${words[1]?.toLowerCase()}` : name);
}
