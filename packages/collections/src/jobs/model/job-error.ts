import { type ErrorCode, SmaltiError } from '@smalti/core';

/** The error of a failed job, as plain data. Long texts are cut off. */
export interface JobError {
  readonly name: string;
  /** For a thrown value that is not an `Error`, this is the value as JSON or as text. */
  readonly message: string;
  readonly stack?: string;
  readonly code?: string | number;
  readonly cause?: JobError;
  /** The first errors of an `AggregateError`. */
  readonly errors?: readonly JobError[];
}

/**
 * A handler throws this to move its job to the dead-letter queue at once, without further attempts. An action
 * of a service throws it to fail its task at once.
 */
export class UnrecoverableError extends Error {
  override name = 'UnrecoverableError';
}

/** The description of why an attempt failed. */
export interface Failure {
  readonly reason: string;
  readonly error: JobError | undefined;
  /** True if the job must not be retried. */
  readonly isUnrecoverable: boolean;
  /**
   * Set if the attempt failed only because the group lacked memory, a quorum, or the machine version for a
   * step. The attempt is then not counted.
   */
  readonly refusal?: SmaltiError | undefined;
}

/** These limits bound the size of a dead job. Nested errors get a quarter of each length limit. */
const MAX_MESSAGE_LENGTH = 1_000;
const MAX_STACK_LENGTH = 2_000;
const MAX_NAME_LENGTH = 100;
const MAX_NESTED_ERRORS = 7;

/**
 * The errors of a call that found no leader, or whose leader lost its majority. A client drops its link to a
 * node without a leader.
 */
const NO_QUORUM_CODES: readonly ErrorCode[] = ['OFFLINE', 'OVERTAKEN', 'UNKNOWN_OUTCOME', 'LINK_LOST'];

/**
 * The refusals for the machine version that steps or their effects have thrown. Elsewhere in a handler, such
 * a refusal is a failure.
 */
const stepVersionErrors = new WeakSet<SmaltiError>();

/**
 * Describes any thrown value. It never throws, even for a revoked proxy, a throwing getter or a circular
 * cause.
 */
export function toFailure(thrown: unknown): Failure {
  const error = toJobError(thrown, 1, { left: MAX_NESTED_ERRORS });
  let reason = isError(thrown) ? tryOr(() => String(thrown), error.message) : error.message;
  // Node.js reports a failed connection with an `AggregateError` that has no message of its own.
  const inner = error.message === '' ? (error.errors?.[0] ?? error.cause) : undefined;
  if (inner !== undefined) reason += `: ${inner.message}`;
  const isUnrecoverable = isUnrecoverableError(thrown);
  const refusal = isUnrecoverable ? undefined : findRefusal(thrown);
  return { reason: reason.slice(0, MAX_MESSAGE_LENGTH), error, isUnrecoverable, refusal };
}

/** It checks the name too, to recognize errors from another copy of this package. It never throws. */
export function isUnrecoverableError(thrown: unknown): boolean {
  return (
    safeProperty(thrown, 'name') === 'UnrecoverableError' ||
    tryOr(() => thrown instanceof UnrecoverableError, false)
  );
}

/** Returns the failure for a reason that the caller has given as text. */
export function failureFromReason(reason: string): Failure {
  return { reason: reason.slice(0, MAX_MESSAGE_LENGTH), error: undefined, isUnrecoverable: false };
}

/**
 * Returns true if the error, or one of its causes, comes from an aborted signal or from this process closing.
 */
export function isInterruption(thrown: unknown, reason: unknown): boolean {
  let error = thrown;
  for (
    let depth = 0;
    depth <= MAX_NESTED_ERRORS && error != null;
    depth++, error = safeProperty(error, 'cause')
  ) {
    const code = safeProperty(error, 'code');
    if (error === reason || safeProperty(error, 'name') === 'AbortError') return true;
    if (code === 'ABORTED' || code === 'GROUP_CLOSED' || code === 'LOCK_LOST') return true;
  }
  return false;
}

/**
 * Returns true if a call was refused because its machine version is not active. Released nodes state that
 * only in the message.
 */
export function isVersionError(error: unknown): boolean {
  return (
    error instanceof SmaltiError &&
    error.code === 'REJECTED' &&
    / needs version \d+ of the state machine/.test(error.message)
  );
}

/**
 * Records that a step or its effect has thrown, so that a refusal for the machine version costs no attempt.
 */
export function noteStepError(thrown: unknown): void {
  const refusal = findCause(thrown, isVersionError);
  if (refusal !== undefined) stepVersionErrors.add(refusal);
}

/** Returns the error, or the first of its causes, that is a refusal: see {@link Failure.refusal}. */
export function findRefusal(thrown: unknown): SmaltiError | undefined {
  return findCause(thrown, (error) => isRefusal(error) || stepVersionErrors.has(error));
}

function findCause(thrown: unknown, matches: (error: SmaltiError) => boolean): SmaltiError | undefined {
  let error = thrown;
  for (
    let depth = 0;
    depth <= MAX_NESTED_ERRORS && error != null;
    depth++, error = safeProperty(error, 'cause')
  )
    if (tryOr(() => error instanceof SmaltiError && matches(error), false)) return error as SmaltiError;
  return undefined;
}

function isRefusal({ code, outcome, details }: SmaltiError): boolean {
  // A mirror that exceeds its own `maxBytes` has this code too, but no outcome.
  if (code === 'OUT_OF_MEMORY') return outcome === 'not-applied';
  // Most timeouts, such as that of a lock which others hold, have nothing to do with the group.
  return code === 'TIMEOUT' ? details.reason === 'unanswered' : NO_QUORUM_CODES.includes(code);
}

function toJobError(thrown: unknown, share: number, budget: { left: number }): JobError {
  const [name, stack, code, cause, errors] = ['name', 'stack', 'code', 'cause', 'errors'].map((key) =>
    safeProperty(thrown, key),
  );
  const message = isError(thrown) ? safeString(safeProperty(thrown, 'message') ?? '') : safeString(thrown);
  const nested = (values: readonly unknown[]): JobError[] =>
    values.flatMap((each) => (budget.left-- > 0 ? [toJobError(each, 1 / 4, budget)] : []));
  const [described] = cause === undefined ? [] : nested([cause]);
  const all = nested(tryOr(() => (Array.isArray(errors) ? errors.slice(0, MAX_NESTED_ERRORS) : []), []));
  // A stack trace begins with the message. A long message must not push the stack frames past the length
  // limit.
  const frames =
    typeof stack === 'string' ? stack.replace(message, () => message.slice(0, MAX_NAME_LENGTH)) : null;
  return {
    name: (typeof name === 'string' ? name : typeof thrown).slice(0, MAX_NAME_LENGTH),
    message: message.slice(0, share * MAX_MESSAGE_LENGTH),
    ...(frames === null ? {} : { stack: frames.slice(0, share * MAX_STACK_LENGTH) }),
    ...(typeof code === 'string'
      ? { code: code.slice(0, MAX_NAME_LENGTH) }
      : Number.isFinite(code)
        ? { code: code as number }
        : {}),
    ...(described === undefined ? {} : { cause: described }),
    ...(all.length === 0 ? {} : { errors: all }),
  };
}

/** Errors of other realms fail `instanceof`, so a value with a stack trace also counts as an error. */
function isError(value: unknown): boolean {
  return tryOr(() => value instanceof Error, false) || typeof safeProperty(value, 'stack') === 'string';
}

function safeString(value: unknown): string {
  const text = tryOr(() => String(value), '[object Object]');
  if (text !== '[object Object]') return text;
  const message = safeProperty(value, 'message');
  const json = tryOr(() => JSON.stringify(value) as string | undefined, undefined);
  if (json !== undefined && json !== '{}' && json.length <= MAX_MESSAGE_LENGTH) return json;
  return typeof message === 'string' ? message : (json ?? 'an object that cannot be converted to text');
}

function safeProperty(value: unknown, name: string): unknown {
  return tryOr(() => (value as Readonly<Record<string, unknown>> | undefined)?.[name], undefined);
}

function tryOr<T>(get: () => T, otherwise: T): T {
  try {
    return get();
  } catch {
    return otherwise;
  }
}
