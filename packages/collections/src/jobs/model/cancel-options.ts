import { CALL_OPTIONS, type CallOptions, pickCallOptions } from '../../calls/call-options.ts';
import { readOptions, toBoolean } from '../../calls/option-checks.ts';

/** The options of `cancel`, on a queue and on a batch. */
export interface CancelOptions extends CallOptions {
  /** Also cancels a running job: `job.signal` aborts, and the job is not run again. Default false. */
  readonly running?: boolean;
}

/** @throws SmaltiError `BAD_OPTION` */
export function readCancelOptions(
  where: string,
  options: CancelOptions,
): { running: boolean; call: CallOptions } {
  const read = readOptions(where, options, { ...CALL_OPTIONS, running: true });
  return { running: toBoolean(where, 'running', read.running ?? false), call: pickCallOptions(read) };
}
