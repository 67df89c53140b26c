import { MAX_TRACE_BYTES } from './job-notes.ts';

/**
 * The origin of a job's value records which schema the value has passed:
 *
 * - `raw`: its producer had no schema.
 * - `checked`: it is the output of a trusted producer's schema.
 * - `claimed`: its producer held a ticket, and says that it is the output of a schema.
 * - `untrusted`: its producer held a ticket and set no mark, so it may or may not have applied a schema.
 */
export type ValueOrigin = 'raw' | 'checked' | 'claimed' | 'untrusted';

/**
 * The mark is the first character of the job's trace context, which the state machine stores without reading
 * it. The context is JSON, and each mark is white space, so workers of release 0.8.0 ignore it.
 */
const MARKS: Readonly<Record<ValueOrigin, string>> = {
  raw: ' ',
  checked: '\t',
  claimed: '\r',
  untrusted: '\n',
};
const ORIGINS = Object.keys(MARKS) as readonly ValueOrigin[];

/** The bytes of a trace context that fit beside the mark. */
export const MAX_MARKED_TRACE_BYTES = MAX_TRACE_BYTES - 1;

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
export function valueOriginOf(trace: string): ValueOrigin | null {
  return ORIGINS.find((origin) => MARKS[origin] === trace[0]) ?? null;
}

/** Sets or replaces the mark. A context that leaves no space for the mark is dropped. */
export function withValueOrigin(trace: string, origin: ValueOrigin): string {
  const context = valueOriginOf(trace) === null ? trace : trace.slice(1);
  return MARKS[origin] + (context.length > MAX_MARKED_TRACE_BYTES ? '' : context);
}
