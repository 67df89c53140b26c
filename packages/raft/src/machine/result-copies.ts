import type { RejectCommand, StateMachine } from '@smalti/core';
import { decodeTrusted } from '@smalti/core/internal';
import { callError } from '../api/errors.ts';
import { decodeStoredResults } from '../client-sessions/session-reply.ts';

type Machine<Result> = Pick<StateMachine<never, never, Result>, 'results' | 'freshResults'>;

/** Returns true for a primitive that every codec round-trips. JSON cannot represent -0, NaN or undefined. */
function isPortablePrimitive(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
  return value === null || ['string', 'boolean', 'bigint'].includes(typeof value);
}

function isFrozenPlainData(value: object): boolean {
  if (!Object.isFrozen(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  const isData = prototype === Object.prototype || prototype === Array.prototype;
  return isData && Object.values(value).every(isPortablePrimitive);
}

/** Returns true if a value can be returned to a caller even though the state machine may keep using it. */
function isShareable(value: unknown): boolean {
  return isPortablePrimitive(value) || (typeof value === 'object' && isFrozenPlainData(value as object));
}

/**
 * Returns command results for callers. The results share no mutable data with the state, and equal what a
 * retry would return.
 *
 * @param bytes the encoded results that the session stores.
 * @throws any error from the codec.
 */
export function copyResults<Result>(
  { results: codec, freshResults = false }: Machine<Result>,
  results: readonly (Result | RejectCommand)[],
  bytes: Uint8Array,
): readonly (Result | RejectCommand)[] {
  return freshResults || results.every(isShareable) ? results : decodeStoredResults(bytes, codec);
}

/**
 * Returns a query's answer in a form that shares no mutable data with the state.
 * @throws SmaltiError `ENCODING`.
 */
export function copyAnswer<Result>(
  { results: codec, freshResults = false }: Machine<Result>,
  answer: Result,
): Result {
  if (freshResults || isShareable(answer)) return answer;
  try {
    // The encoded bytes may also be a view of the state.
    return decodeTrusted(codec, codec.encode(answer).slice());
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw callError('ENCODING', `the result codec rejected the query result: ${why}`, 'none', error);
  }
}
