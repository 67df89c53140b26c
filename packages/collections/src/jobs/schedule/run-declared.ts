import { SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import { withSignal } from '@smalti/core-internal';
import { badOption } from '../../calls/option-checks.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { JOB_OPTIONS, type JobOptions } from '../model/job-options.ts';
import { checkHandler, type ProcessWorkers, type WorkOptions } from '../worker/worker.ts';
import type { Interval, ScheduleOptions } from './schedule-types.ts';
import { Scheduler } from './scheduler.ts';
import { resolveTiming, TIMING_OPTIONS, type Timing } from './timing.ts';

const SCHEDULE_OPTIONS: OptionNames<ScheduleOptions> = {
  ...JOB_OPTIONS,
  ...TIMING_OPTIONS,
  onTimeLimit: true,
  signal: true,
};

/** A call of `schedule`. */
export interface ScheduleCall {
  readonly at: StoredKey;
  readonly name: string;
  readonly expression: string | Interval;
  readonly options: ScheduleOptions;
  readonly handler: unknown;
  /** Returns the function that runs the handler as a worker of the schedule's queue. */
  readonly workerOf: (options: JobOptions) => (options: WorkOptions) => Promise<void>;
  readonly onStored: () => void;
}

interface RunningCall {
  readonly name: string;
  readonly timing: Timing;
  readonly handler: unknown;
  readonly stop: AbortSignal;
}

/** The calls of `schedule` that have not returned, for each process. */
const runningCalls = new WeakMap<ProcessWorkers, Set<RunningCall>>();

/** Declares a schedule and works off its queue, until the call's signal aborts or the process closes. */
export async function runDeclared(call: ScheduleCall, workers: ProcessWorkers): Promise<void> {
  const { at, name, expression, handler } = call;
  if (typeof expression !== 'string' && typeof expression !== 'object')
    throw badOption(
      at.where,
      'the expression',
      expression,
      'a string or { everyMs }: call schedule(name, expression, handler)',
    );
  checkHandler(at.where, handler as () => void);
  const options = at.options(call.options, SCHEDULE_OPTIONS);
  const { timeZone, graceMs, missed, overlap, onTimeLimit = 'wait', signal, ...jobOptions } = options;
  // The worker would check this too late: an invalid call must not supersede the declaration of other
  // processes.
  if (onTimeLimit !== 'wait' && onTimeLimit !== 'abandon')
    throw badOption(at.where, 'onTimeLimit', onTimeLimit, "'wait' or 'abandon'");
  const timing = resolveTiming(`schedule ${name}`, expression, options);
  const work = call.workerOf(jobOptions);
  const calls = runningCalls.get(workers) ?? new Set();
  runningCalls.set(workers, calls);
  const failed = new AbortController();
  await withSignal([signal, workers.shutdown.closing, failed.signal], async (stop) => {
    const own = { name, timing, handler, stop };
    refuseSameName(own, calls);
    calls.add(own);
    const worker = work({ signal: stop, onTimeLimit }).catch((error) => failed.abort(error));
    const scheduler = new Scheduler(at, timing)
      .run(stop, call.onStored)
      .catch((error) => failed.abort(error));
    await Promise.all([worker, scheduler]);
    calls.delete(own);
  });
  failed.signal.throwIfAborted();
}

/** @throws SmaltiError `BAD_OPTION` */
function refuseSameName(own: RunningCall, others: Iterable<RunningCall>): void {
  for (const { name, timing, handler, stop } of others) {
    const isSame = timing.text === own.timing.text;
    if (name !== own.name || stop.aborted || (isSame && handler === own.handler)) continue;
    const other = isSame ? 'another handler' : `another declaration ("${timing.spec.expression}")`;
    const text = `schedule ${name}: this process already runs a schedule of this name with ${other}; give each schedule its own name, or abort the signal of the first`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option: 'name' } });
  }
}
