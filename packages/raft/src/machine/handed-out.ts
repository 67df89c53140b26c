import { decodeResults, decodeTrusted, type RejectCommand, type StateMachine } from '@smalti/core';
import { callError } from '../api/errors.ts';

type Machine<Result> = Pick<StateMachine<never, never, Result>, 'results' | 'freshResults'>;

/** Nobody can change it, and any codec gives it back as it was: not so -0, NaN and undefined, of which JSON has no text. */
function isPlain(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
  return value === null || ['string', 'boolean', 'bigint'].includes(typeof value);
}

function isConstant(value: object): boolean {
  if (!Object.isFrozen(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  const isData = prototype === Object.prototype || prototype === Array.prototype;
  return isData && Object.values(value).every(isPlain);
}

/** True if a caller can have it, though the machine may go on using it. */
function isShareable(value: unknown): boolean {
  return isPlain(value) || (typeof value === 'object' && isConstant(value as object));
}

/**
 * What callers get of what commands gave: nothing that is a part of the state, and the same as when they ask again.
 *
 * @param bytes of the results, which the session keeps.
 * @throws what the codec throws.
 */
export function resultsFor<Result>(
  { results: codec, freshResults = false }: Machine<Result>,
  results: readonly (Result | RejectCommand)[],
  bytes: Uint8Array,
): readonly (Result | RejectCommand)[] {
  return freshResults || results.every(isShareable) ? results : repliedResults(bytes, codec);
}

/** What the session has kept. A codec may give views of what it reads: callers would change the session by them. */
export function repliedResults<Result>(
  bytes: Uint8Array,
  codec: Machine<Result>['results'],
): readonly (Result | RejectCommand)[] {
  return decodeResults(bytes.slice(), codec);
}

/** The same of a query. @throws SmaltiError `ENCODING`. */
export function answerFor<Result>(
  { results: codec, freshResults = false }: Machine<Result>,
  answer: Result,
): Result {
  if (freshResults || isShareable(answer)) return answer;
  try {
    // What a codec writes may be a part of the state as well.
    return decodeTrusted(codec, codec.encode(answer).slice());
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw callError('ENCODING', `the machine's codec of results refuses the answer: ${why}`, 'none', error);
  }
}
