import { failure } from '../protocol/reply.ts';
import { type Call, fitsArity, type RespCommand, wrongArity } from '../state/command.ts';
import { LOADING } from './writes.ts';

/** The reply to a client that has not authenticated. */
export const NO_AUTH = failure('NOAUTH Authentication required.');

/**
 * Returns an error reply if the arity is wrong, the client has not authenticated, or the active state machine version is too old;
 * otherwise null.
 */
export function refusalOf(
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
  // A node that is still replaying its log reports an old version, so only an online node may blame the group.
  if (connection.handle === null || !connection.service.online) return LOADING;
  return failure(
    `ERR ${what} needs version ${since} of the state machine: upgrade all members first; see machineVersion in /status`,
  );
}
