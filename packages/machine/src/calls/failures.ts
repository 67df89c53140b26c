// This file converts whatever a handler throws into a `Failure`, which is plain data of a bounded size that
// can be replicated and returned to the caller. It also reports bugs in handlers and failed tasks to the
// node's logger, at a limited rate.
import { type LogFields, RejectCommand, SmaltiError } from '@smalti/core';
import {
  type DuplicateDetails,
  type InputIssue,
  type ServiceHost,
  ServiceReason,
} from '@smalti/core-internal';
import { type CallKind, outcomeOf, SchemaPromiseError } from '../declaration/call-input.ts';
import { HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import type { ScheduledTask } from '../declaration/service-types.ts';

/** Describes a failed call in plain strings, so that using it runs none of the user's code. */
export interface Failure {
  readonly reason: string;
  readonly message: string;
  /** The issues for which a schema has refused the input. */
  readonly issues?: readonly InputIssue[] | undefined;
  /** The unique index that has refused the call. */
  readonly duplicate?: DuplicateDetails | undefined;
  /**
   * A warning for the leader's log, which may name rows that the caller must not know. It is never
   * replicated. Each `subject` has its own rate limit.
   */
  readonly note?: { readonly subject: string; readonly text: string };
  /**
   * The stack frames of a fault in the user's code, which may be empty. Only failures that have this member
   * are logged as errors.
   */
  readonly frames?: string;
  /** True if the call was not run, because a similar call has timed out. */
  readonly isBarred?: boolean;
  /** True if the call has read an index that is not ready. A handler may use the same reason by itself. */
  readonly awaitsIndex?: boolean;
  /** The promise that a schema returned. Its rejection comes too late for the caller, and is only logged. */
  readonly schemaPromise?: Promise<unknown>;
}

const MAX_TEXT_LENGTH = 1000;
const MAX_FRAMES_LENGTH = 4000;
/** An error with causes is cut to this length, which leaves space for them. */
const MAX_OUTER_TEXT_LENGTH = 300;
const MAX_DESCRIBED_ERRORS = 8;
const MAX_DESCRIBED_MEMBERS = 10;
const UNREADABLE = 'a value that cannot be converted to text';
const LOG_INTERVAL_MS = 1000;
const MAX_REMEMBERED_FAULTS = 256;
/** The failed tasks of one name cause at most this many warnings in each window. */
const MAX_TASK_WARNINGS = 10;
const TASK_WARNING_WINDOW_MS = 60_000;

/** The entry of a firing has this reason if its command must wait for an index. */
export const AWAITS_INDEX = `${HIDDEN_PREFIX}index-not-ready`;

/** Smalti throws this class for its own rejections. */
export class OwnRejection extends RejectCommand {
  readonly facts: Pick<Failure, 'issues' | 'duplicate' | 'note' | 'frames' | 'awaitsIndex'>;

  constructor(reason: string, message: string, facts: OwnRejection['facts'] = {}) {
    super(reason, message);
    this.facts = facts;
  }
}

/**
 * The scheduler, the HTTP statuses and the metrics rely on these reasons. A handler may check its input as
 * well as a schema does.
 */
const RESERVED_REASONS = Object.values<string>(ServiceReason).filter(
  (each) => each !== ServiceReason.invalidInput,
);

/**
 * Names the call, such as `the command pay`, from which an action has received an error. The error itself
 * stays as a member gets it.
 */
export const failedCalls = new WeakMap<Error, string>();

/**
 * Converts any thrown value, and never throws. It may run the user's getters, so it belongs within the time
 * limit.
 */
export function toFailure(subject: string, thrown: unknown): Failure {
  const cut = (text: unknown): string => String(text).slice(0, MAX_TEXT_LENGTH);
  const reason = ServiceReason.exception;
  try {
    if (thrown instanceof RejectCommand) {
      const given = { reason: cut(thrown.reason), message: cut(thrown.message) };
      if (thrown instanceof OwnRejection) return { ...given, ...thrown.facts };
      if (!RESERVED_REASONS.includes(given.reason)) return given;
      const message = `${subject} rejected with the reason ${given.reason}, which is reserved for Smalti: choose another reason`;
      return { reason, message, frames: '' };
    }
    const stack = String((thrown as Error | null)?.stack);
    const start = stack.indexOf('\n    at ');
    const frames = start < 0 ? '' : stack.slice(start, start + MAX_FRAMES_LENGTH);
    if (thrown instanceof SchemaPromiseError)
      return { reason, message: cut(thrown.message), frames, schemaPromise: thrown.promise };
    return { reason, message: cut(`${subject} threw ${describeThrown(thrown, new Set())}`), frames };
  } catch {
    return { reason, message: `${subject} threw ${UNREADABLE}`, frames: '' };
  }
}

/** Describes a thrown value, followed by the `errors` and the `cause` of an error. */
function describeThrown(thrown: unknown, seen: Set<unknown>): string {
  seen.add(thrown);
  let text = UNREADABLE;
  try {
    const call = failedCalls.get(thrown as Error);
    const source = call === undefined ? '' : ` from ${call}`;
    if (thrown instanceof SmaltiError && thrown.cause instanceof RejectCommand) {
      const { reason } = thrown.cause;
      return `the rejection ${reason}${source}${thrown.message === reason ? '' : `: ${thrown.message}`}`;
    }
    text = (call === undefined ? '' : `an error${source}: `) + describeValue(thrown);
    if (isData(thrown)) return text;
    const { errors, cause } = Object(thrown) as Partial<AggregateError>;
    const causes = [...(Array.isArray(errors) ? errors.slice(0, MAX_DESCRIBED_ERRORS) : []), cause].flatMap(
      (each) =>
        each === undefined || seen.has(each) || seen.size >= MAX_DESCRIBED_ERRORS
          ? []
          : describeThrown(each, seen),
    );
    return causes.length === 0
      ? text
      : `${text.slice(0, MAX_OUTER_TEXT_LENGTH)} (caused by ${causes.join('; ')})`;
  } catch {
    return text;
  }
}

/**
 * Shows only top-level primitive fields, because the text is replicated, and nested objects such as a
 * request's headers may hold secrets.
 */
function describeValue(value: unknown): string {
  if (!isData(value)) return String(value).slice(0, MAX_TEXT_LENGTH);
  const isArray = Array.isArray(value);
  const keys = Object.keys(isArray ? value.slice(0, MAX_DESCRIBED_MEMBERS + 1) : value);
  const shown = new Set([
    ...('message' in value ? ['message'] : []),
    ...keys.slice(0, MAX_DESCRIBED_MEMBERS),
  ]);
  const members = [...shown].map((key) => {
    const member: unknown = Reflect.get(value, key);
    return (isArray ? '' : `${key}: `) + (Object(member) === member ? '...' : describeValue(member));
  });
  if (keys.length > shown.size) members.push('...');
  return (isArray ? `[${members.join(', ')}]` : `{ ${members.join(', ')} }`).slice(0, MAX_TEXT_LENGTH);
}

/** Returns true for an array, and for an object that has no text of its own. */
function isData(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  return Array.isArray(value) || typeof value.toString !== 'function' || String(value) === '[object Object]';
}

/** Returns the error for a call that has failed on this node, without a log entry. */
export function toError(kind: CallKind, { reason, message, issues }: Failure): SmaltiError {
  if (kind === 'query' && reason === ServiceReason.timeLimit)
    return new SmaltiError('TIMEOUT', message, { details: { reason: 'query-limit' } });
  return new SmaltiError('REJECTED', message, {
    outcome: outcomeOf(kind),
    cause: new RejectCommand(reason, message),
    details: issues === undefined ? {} : { issues },
  });
}

/**
 * Logs the faults of handlers, and failed tasks. A fault that recurs at the same place is logged once a
 * second, with a count.
 */
export class FaultLog {
  readonly #host: ServiceHost;
  readonly #faults = new Map<string, { loggedAt: number; count: number }>();
  readonly #taskWarnings = new Map<string, { since: number; count: number }>();

  constructor(host: ServiceHost) {
    this.#host = host;
  }

  /** @param task the key of the task for which an action ran. */
  report(handler: string, { reason, message, frames, note, schemaPromise }: Failure, task?: string): void {
    schemaPromise?.catch((thrown: unknown) =>
      this.report(handler, { frames: '', ...toFailure(`a schema in the call of ${handler}`, thrown) }),
    );
    if (note !== undefined) this.#reportNote(handler, reason, note);
    if (frames === undefined) return;
    const count = this.#countRepeats(`${handler} ${reason}${frames}`);
    if (count === 0) return;
    this.#log('error', message, {
      handler,
      ...(task === undefined ? {} : { task }),
      reason,
      count,
      ...(frames === '' ? {} : { stack: message + frames }),
    });
  }

  #reportNote(handler: string, reason: string, { subject, text }: NonNullable<Failure['note']>): void {
    const count = this.#countRepeats(`${handler} ${subject}`);
    if (count > 0)
      this.#log('warn', `the command ${handler} was rejected, because ${text}`, { handler, reason, count });
  }

  reportAbandoned(handler: string): void {
    const count = this.#countRepeats(handler);
    if (count === 0) return;
    const message = `a call of the command ${handler} is not run again, because two leaders were lost while it was pending. If their processes crashed, check whether its handler exhausts the heap or throws in a callback`;
    this.#log('warn', message, { handler, count });
  }

  /** Logs a warning about the tasks, at most once a minute for each subject. */
  warnOfTasks(subject: string, message: string): void {
    const count = this.#countRepeats(`@${subject}`, TASK_WARNING_WINDOW_MS);
    if (count > 0) this.#log('warn', message, { count });
  }

  /**
   * Returns how often a fault has occurred since it was last logged, or 0 if it is too early to log it again.
   */
  #countRepeats(place: string, intervalMs = LOG_INTERVAL_MS): number {
    if (this.#faults.size > MAX_REMEMBERED_FAULTS) this.#faults.clear();
    const fault = this.#faults.get(place);
    const now = this.#host.clock.now();
    if (fault !== undefined && now - fault.loggedAt < intervalMs) {
      fault.count += 1;
      return 0;
    }
    this.#faults.set(place, { loggedAt: now, count: 0 });
    return 1 + (fault?.count ?? 0);
  }

  /** Warns of a task that gets no further attempt. */
  reportFailedTask(
    { key, name, attempts }: Pick<ScheduledTask, 'key' | 'name' | 'attempts'>,
    { reason, message }: Failure,
    advice: string,
  ): void {
    const now = this.#host.clock.now();
    let recent = this.#taskWarnings.get(name);
    if (recent === undefined || now - recent.since >= TASK_WARNING_WINDOW_MS) {
      recent = { since: now, count: 0 };
      this.#taskWarnings.set(name, recent);
    }
    recent.count += 1;
    if (recent.count > MAX_TASK_WARNINGS) return;
    const omission =
      recent.count === MAX_TASK_WARNINGS
        ? '. Further ones in this minute are not logged: smalti tasks --state failed lists the tasks that stay'
        : '';
    this.#log(
      'warn',
      `a task of ${name} has failed, and gets no further attempt: ${advice}${omission}`,
      // A command's first attempt needs no claim, so its reference may count none.
      { task: key, handler: name, attempts: Math.max(1, attempts), reason, detail: message },
    );
  }

  #log(level: 'warn' | 'error', message: string, fields: LogFields): void {
    try {
      this.#host.logger[level](message, fields);
    } catch {
      // The exception of a logger would stop each leader that runs the call.
    }
  }
}
