import { decodeJob, encodeJob, type JobHeader } from '../jobs/job-record.ts';
import { originFromNumber, originToNumber, type ValueOrigin } from '../jobs/value-origin.ts';

/** The job that each occurrence of a stored schedule copies. */
export interface Template {
  readonly header: JobHeader;
  readonly payload: string;
  /** The origin of the payload; null if it was set before the activation, or by a client of release 0.8.0. */
  readonly origin: ValueOrigin | null;
}

/** Encodes a template as a job record, whose unused attempt count holds the origin's number. */
export function encodeTemplate({ header, payload, origin }: Template): string {
  return encodeJob({ id: '', token: 0, attempt: originToNumber(origin), header, payload });
}

export function decodeTemplate(text: string): Template {
  const { header, payload, attempt: originNumber } = decodeJob('', text);
  return { header, payload, origin: originFromNumber(originNumber) };
}
