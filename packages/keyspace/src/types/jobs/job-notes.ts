import { PackedReader, packedText } from './packed-text.ts';

/** An attempt that has failed. `time` is group time. */
export interface FailedAttemptView {
  readonly attempt: number;
  readonly time: number;
  readonly reason: string;
}

/**
 * The facts about a job that state machine version 5 added. They are stored beside the job's record. A job
 * keeps its notes until it is neither live nor dead.
 */
export interface JobNotes {
  /**
   * The producer's trace context, after the mark of the value's origin: see `ValueOrigin`. It is empty if
   * there is neither. The state machine never interprets it.
   */
  readonly trace: string;
  /** Identifies the occurrence of a schedule that has added the job; empty for other jobs. */
  readonly run: string;
  /** The last failures, oldest first. */
  readonly errors: readonly FailedAttemptView[];
  /**
   * The recorded steps, from version 6: see {@link decodeSteps}. They come last.
   */
  readonly steps?: string;
}

export const NO_NOTES: JobNotes = Object.freeze({ trace: '', run: '', errors: Object.freeze([]) });

export const MAX_TRACE_BYTES = 1_024;
export const MAX_STEPS = 1_000;
export const MAX_STEP_NAME_BYTES = 256;
export const MAX_STEP_RESULT_BYTES = 256 * 1024;
/** The limit on the names and results of all steps of a job. */
export const MAX_STEPS_BYTES = 1024 * 1024;
const MAX_ERRORS = 10;
const MAX_ERROR_BYTES = 500;

/** Returns an empty text if there is nothing to store. */
export function encodeJobNotes({ trace, run, errors, steps = '' }: JobNotes): string {
  if (trace === '' && run === '' && errors.length === 0 && steps === '') return '';
  const failures = errors.flatMap(({ attempt, time, reason }) => [attempt, time, reason]);
  return packedText(trace, run, errors.length, ...failures) + steps;
}

export function decodeJobNotes(text: string | null | undefined): JobNotes {
  if (!text) return NO_NOTES;
  const reader = new PackedReader(text);
  const notes = {
    trace: reader.text(),
    run: reader.text(),
    errors: Array.from({ length: reader.number() }, () => ({
      attempt: reader.number(),
      time: reader.number(),
      reason: reader.text(),
    })),
  };
  return reader.isAtEnd ? notes : { ...notes, steps: reader.rest() };
}

/** Returns the result of each step by its name. */
export function decodeSteps({ steps = '' }: JobNotes): Map<string, string> {
  const results = new Map<string, string>();
  for (const reader = new PackedReader(steps); !reader.isAtEnd;) results.set(reader.text(), reader.text());
  return results;
}

export function withError(notes: JobNotes, { attempt, time, reason }: FailedAttemptView): JobNotes {
  const error = { attempt, time, reason: truncateReason(reason, MAX_ERROR_BYTES) };
  return { ...notes, errors: [...notes.errors, error].slice(-MAX_ERRORS) };
}

export function truncateReason(reason: string, maxBytes: number): string {
  let end = Math.min(reason.length, maxBytes);
  // The reason is UTF-8, and must not end within a character.
  while (end > 0 && (reason.charCodeAt(end) & 0xc0) === 0x80) end--;
  // A slice would keep the whole reason in memory, so copy the characters.
  return [...reason.slice(0, end)].join('');
}
