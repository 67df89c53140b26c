import { type Outcome, SmaltiError } from '@smalti/core';
import { editDistance } from '../text/edit-distance.ts';

/** The option names of a type. The compiler rejects a record with a missing or extra name. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/** A known option is suggested if its edit distance is at most this fraction of the longer name. */
const MAX_EDIT_RATIO = 0.4;

/**
 * Rejects unknown options, so that a misspelt one is not silently ignored. Use it only in entry points that
 * have always rejected unknown options, because existing programs may pass extra properties to other entry
 * points.
 *
 * @param where the receiver of the options, for the message, e.g. `map users`. Pass an empty string if it is
 * obvious.
 * @throws SmaltiError `BAD_OPTION` naming the unknown option and the closest known one.
 */
export function checkOptions(where: string, given: object, known: Readonly<Record<string, true>>): void {
  checkOptionsObject(where, given, known);
  // Inherited options are read as well.
  for (const name in given)
    if (!Object.hasOwn(known, name)) throw unknownOptionError(formatPrefix(where), name, Object.keys(known));
}

/**
 * Like {@link checkOptions}, but accepts unknown options.
 *
 * @param outcome the outcome that the error reports.
 * @throws SmaltiError `BAD_OPTION` unless {@link isOptionsObject} holds.
 */
export function checkOptionsObject(
  where: string,
  given: unknown,
  known: Readonly<Record<string, true>>,
  outcome: Outcome = 'not-applied',
): void {
  if (isOptionsObject(given)) return;
  const isObject = typeof given === 'object' && given !== null;
  const got = isObject ? `an instance of ${given.constructor?.name}` : show(given);
  const text = `${formatPrefix(where)}options must be an object with ${Object.keys(known).join(', ')}, but got ${got}`;
  throw new SmaltiError('BAD_OPTION', text, { outcome });
}

/**
 * Returns true for an object that holds its content as properties. A list, a `Map`, a promise or a `Date`
 * would pass for an empty one.
 */
export function isOptionsObject(given: unknown): given is Readonly<Record<string, unknown>> {
  if (typeof given !== 'object' || given === null) return false;
  const isPromise = 'then' in given && !Object.hasOwn(given, 'then');
  return !(isPromise || Symbol.iterator in given || given instanceof Date || given instanceof RegExp);
}

function formatPrefix(where: string): string {
  return where === '' ? '' : `${where}: `;
}

function unknownOptionError(of: string, name: string, known: readonly string[]): SmaltiError {
  const near = findNearestName(name, known);
  const advice = near === null ? `expected one of ${known.join(', ')}` : `did you mean ${near}?`;
  const text = `${of}unknown option ${name}; ${advice}`;
  return new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: name } });
}

function findNearestName(name: string, known: readonly string[]): string | null {
  const [nearest] = known
    .map((each) => ({ each, wrong: editRatio(name.toLowerCase(), each.toLowerCase()) }))
    .filter(({ wrong }) => wrong <= MAX_EDIT_RATIO)
    .sort((a, b) => a.wrong - b.wrong);
  return nearest?.each ?? null;
}

/** Returns the edit distance as a fraction of the longer word. */
function editRatio(a: string, b: string): number {
  return editDistance(a, b) / Math.max(a.length, b.length);
}

function show(value: unknown): string {
  return typeof value === 'string' ? JSON.stringify(value) : String(value);
}
