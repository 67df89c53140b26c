/*
 * An exception may quote any data, so a ticket holder gets its text only with the right to run the code that
 * threw it. Errors and results that can hold such a text pass through this file on their way to a caller. The
 * Redis protocol accepts no tickets.
 */
import { RejectCommand, SmaltiError } from '@smalti/core';
import { OMISSION } from '@smalti/core/internal';
import { ServiceReason } from '@smalti/core-internal';
import type { KvQuery, KvResult } from '@smalti/keyspace';
import type { BatchPage, JobPage, QueueView } from '@smalti/keyspace/internal/wire';
import type { Ticket } from '@smalti/node/internal';

/** A caller without a ticket has the password, or needs none. */
type Caller = Pick<Ticket, 'has'> | null | undefined;

/** The code that has thrown: the handler of a queue's jobs, or code that the nodes run. */
type Thrower = { readonly queue: string } | 'node';

const HIDDEN_JOB_REASON = 'the job has failed, and only a ticket with the grant work may read why';
/** Matches the reasons that the keyspace itself gives a dead job. */
const KEYSPACE_REASON =
  /^(?:(?:lost leases|failures): \d+; the |the job did not start before its deadline$|batch .* failed: \d+ of \d+ members )/s;
/** A message may quote only the start of its cause. */
const QUOTED_LENGTH = 100;
const MAX_CAUSES = 8;

function mayReadException(caller: Caller, thrower: Thrower): boolean {
  return caller == null || (thrower !== 'node' && caller.has('work', thrower.queue));
}

/** Returns the error of a call as the caller may see it. */
export function errorFor(caller: Caller, error: SmaltiError): SmaltiError {
  if (mayReadException(caller, 'node') || !quotesException(error)) return error;
  const { code, outcome, retryable, cause } = error;
  const what = cause instanceof RejectCommand ? 'the service threw' : 'the call has failed with';
  const text = `${what} an exception, whose text a ticket holder may not read: see the logs of the nodes`;
  const rejection = cause instanceof RejectCommand ? new RejectCommand(cause.reason, text) : undefined;
  return new SmaltiError(code, text, { outcome, retryable, cause: rejection });
}

/** A rejection with a reason of the machine's own is meant for the caller. */
function quotesException({ code, message, cause }: SmaltiError): boolean {
  if (code === 'MACHINE_FAILED') return true;
  if (cause instanceof RejectCommand) return cause.reason === ServiceReason.exception;
  let thrown = cause;
  for (let depth = 0; thrown instanceof SmaltiError && depth < MAX_CAUSES; depth++) thrown = thrown.cause;
  if (thrown === undefined || thrown instanceof RejectCommand) return false;
  // A shortened message may have the end of the exception's text without its start.
  if (message.includes(OMISSION)) return true;
  return !(thrown instanceof Error) || message.includes(String(thrown.message).slice(0, QUOTED_LENGTH));
}

/** Returns the result of a query of the keyspace as the caller may see it. */
export function resultFor(caller: Caller, query: KvQuery, result: KvResult): KvResult {
  if (caller == null) return result;
  const mayRead = (queue: string): boolean => mayReadException(caller, { queue });
  switch (query.op) {
    case 'getjobs':
    case 'findjob': {
      if (result.kind !== 'results' || mayRead(query.name)) return result;
      const [page, ...payloads] = result.results as [KvResult, ...KvResult[]];
      const shown = mapJson<JobPage>(page, ({ jobs, next }) => ({
        jobs: jobs.map(({ error, errors, ...job }) => ({
          ...withoutReason(job),
          ...(errors && { errors: errors.map((each) => ({ ...each, reason: HIDDEN_JOB_REASON })) }),
        })),
        next,
      }));
      return { kind: 'results', results: [shown, ...payloads] };
    }
    case 'queuestats':
      if (mayRead(query.name)) return result;
      return mapJson<QueueView>(result, ({ schedule, ...view }) => {
        const runs = schedule?.runs?.map((run) => (run.outcome === 'dead' ? withoutReason(run) : run));
        return { ...view, schedule: schedule && { ...schedule, runs } };
      });
    case 'getbatch':
      return mapJson<BatchPage | null>(
        result,
        (page) =>
          page && {
            ...page,
            members: page.members.map((each) => (mayRead(each.queue) ? each : withoutReason(each))),
          },
      );
    default:
      return result;
  }
}

function withoutReason<View extends { readonly reason?: string | undefined }>(view: View): View {
  return !view.reason || KEYSPACE_REASON.test(view.reason) ? view : { ...view, reason: HIDDEN_JOB_REASON };
}

function mapJson<View>(result: KvResult, change: (view: View) => View): KvResult {
  if (result.kind !== 'value' || result.value === null) return result;
  return { kind: 'value', value: JSON.stringify(change(JSON.parse(result.value))) };
}
