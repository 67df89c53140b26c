import { SmaltiError } from '@smalti/core';
import { checkOptions, type OptionNames, tagOf } from '@smalti/core-internal';
import { type Duration, isTemporalDuration, isTimestamp, millisecondsOf } from './durations.ts';
import { describeValue } from './stored-text.ts';

/** Checks the value of an option, and returns it in the form that the code uses. */
type Rule = (where: string, option: string, value: unknown) => unknown;

const checkSignal: Rule = (where, option, value) => {
  const given = value as Partial<AbortSignal> & { readonly signal?: unknown };
  if (typeof given.addEventListener === 'function' && typeof given.aborted === 'boolean') return value;
  throw badOption(
    where,
    option,
    value,
    `an AbortSignal${given.signal === undefined ? '' : ': pass controller.signal'}`,
  );
};

const checkTimeout: Rule = (where, option, value) => {
  const ms = toDuration(where, option, value);
  if (Number.isFinite(ms) && ms >= 0) return ms;
  throw badOption(
    where,
    option,
    ms,
    `a finite number of milliseconds, at least 0${rangeAdvice(option, ms, 0)}`,
  );
};

/**
 * The type check for each option name. An option has the same type wherever it occurs in the typed API. The
 * code that uses an option checks its range.
 */
const RULES_BY_OPTION: Readonly<Record<string, Rule>> = {
  signal: checkSignal,
  timeoutMs: checkTimeout,
  consistency: (where, _, value) => {
    const { maxAgeMs } = value as { readonly maxAgeMs?: unknown };
    return isTemporalDuration(maxAgeMs) ? { maxAgeMs: toDuration(where, 'maxAgeMs', maxAgeMs) } : value;
  },
  ttlMs: toDuration,
  delayMs: toDuration,
  leaseMs: toDuration,
  graceMs: toDuration,
  attempts: toNumber,
  maxLostLeases: toNumber,
  concurrency: toNumber,
  permits: toNumber,
  capacity: toNumber,
  cost: toNumber,
  window: toNumber,
  retryMs: (where, option, value) =>
    typeof value === 'function' ? value : checkTimeout(where, option, value),
  onError: checkFunction,
  onProgress: checkFunction,
};

/**
 * The names that BullMQ, Bull and common rate limiters use, where the nearest spelling would suggest nothing,
 * or the wrong option.
 */
const OTHER_LIBRARY_NAMES: Readonly<Record<string, string>> = {
  timeout: 'timeLimitMs',
  jobId: 'dedupKey',
  deduplication: 'dedupKey',
  lockDuration: 'leaseMs',
  maxStalledCount: 'maxLostLeases',
  removeOnComplete: 'keepResultMs',
  removeOnFail: 'keepDead',
  limiter: 'rateLimit',
  globalConcurrency: 'queueConcurrency',
  parent: 'batch',
  children: 'after',
  failParentOnFailure: 'onBatchFailure',
  ignoreDependencyOnFailure: 'onBatchFailure',
  offset: 'startAt',
  startAfter: 'runAt',
  max: 'limit',
  points: 'limit',
  duration: 'windowMs',
  tz: 'timeZone',
};

/** The durations that {@link readOptions} converts to milliseconds. */
type ConvertedOption = 'timeoutMs' | 'ttlMs' | 'delayMs' | 'leaseMs' | 'graceMs' | 'retryMs';

/** Options as {@link readOptions} returns them. */
export type Checked<Options> = {
  [Name in keyof Options]: Name extends ConvertedOption
    ? Exclude<Options[Name], Exclude<Duration, number>>
    : Name extends 'consistency'
      ? Exclude<Options[Name], object> | { readonly maxAgeMs: number }
      : Options[Name];
};

/**
 * Checks the names and types of options. An option that is null counts as not given, and a number may be a
 * string of digits, as environment variables are.
 *
 * @param where identifies, in error messages, the collection that got the options: `queue mails`.
 * @throws SmaltiError `BAD_OPTION` that names the option.
 */
export function readOptions<Options extends object>(
  where: string,
  given: Options,
  known: OptionNames<Options>,
): Checked<Options> {
  checkNames(where, given, known);
  const values = given as Readonly<Record<string, unknown>>;
  const read: Record<string, unknown> = {};
  for (const option in known) {
    if (!(option in values)) continue;
    const value = values[option];
    if (value === null) continue;
    read[option] = value === undefined ? value : (RULES_BY_OPTION[option]?.(where, option, value) ?? value);
  }
  return read as Checked<Options>;
}

function checkNames(where: string, given: object, known: Readonly<Record<string, true>>): void {
  try {
    checkOptions(where, given, known);
  } catch (error) {
    const option = String((error as SmaltiError).details?.option);
    const ours = OTHER_LIBRARY_NAMES[option];
    if (ours === undefined || !Object.hasOwn(known, ours)) throw error;
    const text = `${where}: unknown option ${option}; did you mean ${ours}?`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option } });
  }
}

/** @throws SmaltiError `BAD_OPTION` if the value is neither a number nor a string that holds one. */
export function toNumber(where: string, option: string, value: unknown): number {
  if (typeof value === 'number') return value;
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : Number.NaN;
  if (Number.isNaN(number)) throw badOption(where, option, value, 'a number');
  return number;
}

/**
 * Returns the milliseconds of a duration.
 * @throws SmaltiError `BAD_OPTION` if the value is no {@link Duration}, or is a timestamp.
 */
export function toDuration(where: string, option: string, value: unknown): number {
  const given = millisecondsOf(value);
  const ms = typeof given === 'string' && given.trim() !== '' ? Number(given) : given;
  if (typeof ms !== 'number' || (Number.isNaN(ms) && typeof given === 'string'))
    throw badOption(
      where,
      option,
      value,
      `a number of milliseconds or a Temporal.Duration${typeAdvice(option, value)}`,
    );
  if (!isTimestamp(ms) || isTemporalDuration(value)) return ms;
  const expected = `a duration, not the timestamp of ${new Date(ms).toISOString()}: subtract Date.now(), or for "forever", omit the option or write a century`;
  throw badOption(where, option, ms, expected);
}

/**
 * Rounds a duration up to whole milliseconds.
 * @throws SmaltiError `BAD_OPTION` if it is less than `min`, or too long to be stored.
 */
export function wholeMs(where: string, option: string, ms: number, min: number): number {
  const whole = Math.ceil(ms);
  if (Number.isSafeInteger(whole) && whole >= min) return whole === 0 ? 0 : whole;
  throw badOption(
    where,
    option,
    whole,
    `a whole number of at least ${min}${rangeAdvice(option, whole, min)}`,
  );
}

function typeAdvice(option: string, value: unknown): string {
  if (isTemporalDuration(value)) return ' without months and years, whose length varies: use days';
  if (!/^(Date|Temporal\..*)$/.test(tagOf(value))) return '';
  return option === 'delayMs' ? ': for a time, use runAt' : ': subtract the current time';
}

function rangeAdvice(option: string, ms: number, min: number): string {
  if (ms > min) return ': for "forever", write a century, or omit an option that has no limit by default';
  if (Number.isNaN(ms)) return '';
  const other = option === 'delayMs' ? ', or pass the time as runAt' : '';
  return `: if it counts to a time that may have passed, use Math.max(${min}, …)${other}`;
}

/**
 * @throws SmaltiError `BAD_OPTION` if the value is not a whole number of at least `min`. It returns 0 for -0.
 */
export function wholeNumber(where: string, option: string, value: number, min: number): number {
  if (Number.isSafeInteger(value) && value >= min) return value === 0 ? 0 : value;
  throw badOption(
    where,
    option,
    value,
    `a whole number${min === Number.MIN_SAFE_INTEGER ? '' : ` of at least ${min}`}`,
  );
}

/** @throws SmaltiError `BAD_OPTION` */
export function checkFunction<T>(where: string, option: string, value: T): T {
  if (typeof value === 'function') return value;
  throw badOption(where, option, value, 'a function');
}

/**
 * Returns true for an array, a `Set`, a generator and the like. A string does not count, although its
 * characters can be iterated.
 */
export function isIterable(value: unknown): value is Iterable<unknown> {
  return typeof value === 'object' && value !== null && Symbol.iterator in value;
}

/**
 * @throws SmaltiError `BAD_OPTION` unless {@link isIterable} holds.
 * @param items describes the items, for the message.
 */
export function checkIterable<T>(
  where: string,
  option: string,
  value: Iterable<T>,
  items: string,
): Iterable<T> {
  if (isIterable(value)) return value;
  throw badOption(where, option, value, `an array or another iterable of ${items}`);
}

/**
 * Returns the items of an argument that is one item or an array. The holes of a sparse array become
 * undefined, so that they are checked too.
 */
export function toList<T>(given: T | readonly T[]): T[] {
  return Array.isArray(given) ? Array.from(given) : [given as T];
}

/** @param expected the phrase that follows "must be" in the error message. */
export function badOption(where: string, option: string, value: unknown, expected: string): SmaltiError {
  const text = `${where}: ${option} is ${typeof value === 'number' ? value : describeValue(value)}, but must be ${expected}`;
  return new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option } });
}

/** @throws SmaltiError `BAD_OPTION` if the value is not a boolean. */
export function toBoolean(where: string, option: string, value: unknown): boolean {
  if (typeof value === 'boolean') return value;
  throw badOption(where, option, value, 'true or false');
}

/**
 * Refuses a call of `compareExchange` that omits `next`, which would otherwise delete the value.
 * @throws SmaltiError `BAD_OPTION`
 */
export function checkNextGiven(where: string, isGiven: boolean): void {
  if (isGiven) return;
  const text = `${where}: compareExchange lacks its argument next: pass the new value, or undefined to delete the old one`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'next' } });
}
