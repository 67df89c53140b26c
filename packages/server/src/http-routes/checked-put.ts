/** The commands of a `PUT`, which must not replace a collection with a string. */
import type { KvCommand, KvPlainCommand, KvResult } from '@smalti/keyspace';
import { WRONG_TYPE } from '@smalti/keyspace/internal/wire';
import { HttpError } from '../http-requests/http-error.ts';

export type SetCommand = Extract<KvPlainCommand, { readonly op: 'set' }>;

/**
 * Returns a command that stores the value unless the key holds a collection. With `get`, the `set` itself
 * checks the type, which is cheapest. A client session would store the old value as the result, so a numbered
 * write checks the type in a separate step.
 */
export function checkedSet(set: SetCommand, isNumbered: boolean): KvCommand {
  if (!isNumbered) return { ...set, get: true };
  return { op: 'transaction', whole: true, conditions: [], steps: [{ op: 'strlen', key: set.key }, set] };
}

/**
 * Checks the result of a `PUT`. A resent request gets the result of the command that was logged first, which
 * may have another form, so only an error counts.
 *
 * @throws HttpError 409 if the key holds a collection.
 */
export function throwIfNotStored(result: KvResult): void {
  const last = result.kind === 'results' ? result.results.at(-1) : result;
  if (last?.kind !== 'error') return;
  if (WRONG_TYPE.kind === 'error' && last.message === WRONG_TYPE.message) throw holdsCollection();
  throw new Error(`unexpected error from the state machine: ${last.message}`);
}

export function holdsCollection(): HttpError {
  const message = 'the key holds a collection: use another key, or delete the collection first';
  return new HttpError(409, 'WRONG_TYPE', message, 'not-applied');
}
