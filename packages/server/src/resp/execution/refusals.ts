import { type Call, fitsArity, type RespCommand, wrongArity } from '../context/command.ts';
import { failure } from '../protocol/reply.ts';

/** The reply to a client that has not authenticated. */
export const NO_AUTH = failure('NOAUTH Authentication required.');

/** Returns an error reply if the arity is wrong or the client has not authenticated; otherwise null. */
export function findRefusal({ words, connection }: Call, { name, arity, flags }: RespCommand): string | null {
  if (!fitsArity(arity, words)) return failure(wrongArity(name));
  return connection.authenticated || flags.includes('no_auth') ? null : NO_AUTH;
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
