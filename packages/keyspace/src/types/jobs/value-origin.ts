import { MAX_TRACE_BYTES } from './job-notes.ts';

/**
 * The origin of a job's value decides what a worker's schema does with the value:
 *
 * - `raw`: it is an input. Its producer had no schema, or one that would leave the value as it is.
 * - `deferred`: it is the input of a ticket holder, whose schema has left its transformation to the worker.
 * - `checked`: it is the output of a trusted producer's schema, which must not run on it again.
 * - `claimed`: its producer held a ticket, and says that it is the output of a schema.
 * - `untrusted`: its producer held a ticket and set no mark, so it may or may not have applied a schema.
 */
export type JobOrigin = ValueOrigin | 'deferred';

/** The origins that a stored schedule can record. */
export type ValueOrigin = 'raw' | 'checked' | 'claimed' | 'untrusted';

/**
 * The mark precedes the job's trace context, which the state machine stores without reading it. The context
 * is JSON, which may begin with white space. A reader that knows only the marks of one character takes
 * `deferred` for `raw`.
 */
const MARKS: Readonly<Record<JobOrigin, string>> = {
  deferred: ' \t',
  raw: ' ',
  checked: '\t',
  claimed: '\r',
  untrusted: '\n',
};
const ORIGINS = Object.keys(MARKS) as readonly JobOrigin[];

/** The bytes of a trace context that fit beside any mark. */
export const MAX_MARKED_TRACE_BYTES = MAX_TRACE_BYTES - MARKS.deferred.length;

/**
 * A stored schedule records the origin of its value by its index in this list, in the log and in its
 * template. So origins may only be appended.
 */
const NUMBERED_ORIGINS = [null, 'raw', 'checked', 'claimed', 'untrusted'] as const;

/** Returns the stored number of an origin, which is 0 for none. */
export function originToNumber(origin: ValueOrigin | null): number {
  return NUMBERED_ORIGINS.indexOf(origin);
}

/** Returns null for 0, and for a number that no origin has. */
export function originFromNumber(number: number): ValueOrigin | null {
  return NUMBERED_ORIGINS[number] ?? null;
}

/** Returns the origin of a ticket holder's value. `raw` stays, because it asks for the whole schema. */
export function distrustOrigin(origin: ValueOrigin | null): ValueOrigin {
  if (origin === 'raw') return origin;
  return origin === 'checked' ? 'claimed' : 'untrusted';
}

/**
 * Returns null for a job of a producer of release 0.8.0 or older, of a declared schedule, or of a stored
 * schedule without an origin.
 */
export function valueOriginOf(trace: string): JobOrigin | null {
  return ORIGINS.find((origin) => trace.startsWith(MARKS[origin])) ?? null;
}

/** Sets or replaces the mark. A context that leaves no space for the mark is dropped. */
export function withValueOrigin(trace: string, origin: JobOrigin): string {
  const before = valueOriginOf(trace);
  const context = before === null ? trace : trace.slice(MARKS[before].length);
  return MARKS[origin] + (MARKS[origin].length + context.length > MAX_TRACE_BYTES ? '' : context);
}
