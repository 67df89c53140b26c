import { PackedReader, packedText } from '../jobs/packed-text.ts';

/** The id of the schedule that processes declare for a queue. The id of a stored schedule is never empty. */
export const DECLARED_ID = '';

/**
 * The concurrency key of all jobs in the queue of a declared schedule, which keeps its runs from overlapping.
 */
export const DECLARED_KEY = 'schedule';

/** The occurrence for which a job was added. It is stored as `run` of the job's notes. */
export interface RunNote {
  readonly id: string;
  readonly at: number;
}

export function encodeRunNote({ id, at }: RunNote): string {
  return packedText(id, at);
}

export function decodeRunNote(text: string): RunNote {
  const reader = new PackedReader(text);
  return { id: reader.text(), at: reader.number() };
}
