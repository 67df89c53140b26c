/** The promises that the whole-product simulation checks, by the name of their check. docs/reference/guarantees.md lists each with its conditions. */
export const PROMISES = {
  linearizable:
    'Reads and writes are linearizable, an acknowledged write is never lost, and a write is applied at most once.',
  'calls-keep-order':
    'The calls of a process take effect in call order, and its weak reads and mirrors never go back in time.',
  'calls-succeed':
    'Without a fault, no call fails, even beside bursts, up to three processes that contend for a key, and graceful restarts.',
  serializable: 'A transaction sees one state, and applies all of its writes or none.',
  'one-lock-holder':
    'A lock is not granted while as many holders as it has permits still pass `held.check()`.',
  'fencing-tokens-increase': "Each holder's fencing token is greater than all before.",
  'leases-last': 'A wrong wall clock does not shorten a lease.',
  'locks-are-freed': 'A lock is freed when its holder releases it, or stops renewing it for its TTL.',
  'leases-are-kept': 'Without a fault, no lock and no job loses its lease.',
  'locks-are-fair': 'Waiters get a lock in order of arrival, and a dead waiter delays them only briefly.',
  'jobs-run': 'An acknowledged job runs until it completes, and a refused one never runs.',
  'one-job-holder': 'A job does not start while another handler of it still holds its lease.',
  'jobs-complete-once': 'The writes of a transaction with `tx.done(job)` are applied at most once.',
  'jobs-die-for-cause':
    "Only a handler's own errors count as failures, and only a job that fails or kills its worker every time dies.",
  'jobs-keep-limits': 'The keys of a queue keep their order and take turns, and no rate is exceeded.',
  'jobs-keep-options':
    'Priorities, deduplication and time limits hold, and results and events match the jobs.',
  'postponing-is-free': '`giveBack(delayMs)` postpones a job for that long, without using an attempt.',
  'timed-pauses-hold': 'No job starts during `pause({ forMs })`, and a shorter pause does not end it.',
  'cancelled-jobs-stop':
    'The signal of a running job that is cancelled aborts, and the job does not run again.',
  'jobs-run-at-their-date':
    'A job that is put while the clocks are right runs at its `runAt`, even if they were once wrong.',
  'last-value-runs': 'A debounced job runs with the value of its last put.',
  'refreshes-never-overlap': 'The next job of a `dedupKey` waits until the started one has ended.',
  'transactions-name-jobs': "A transaction's `jobIds` are the ids of its jobs, in call order.",
  'queue-concurrency-holds': 'At most `queueConcurrency` jobs of a queue hold a lease at a time.',
  'keys-keep-their-rate': 'At most `limit` jobs of a key start within any window of `keyRateLimit`.',
  'drains-empty-queues': '`drain()` removes all waiting and delayed jobs, and no running one.',
  'destroyed-queues-are-gone': '`destroy()` removes all jobs of a queue, and ends their leases.',
  'dead-jobs-are-trimmed': 'The dead jobs beyond the limits of `keepDead` are deleted.',
  'jobs-keep-errors': 'A job has the errors of its earlier attempts. Only full memory leaves some out.',
  'counts-are-true': 'A due job and a job whose lease has expired count as waiting, also if nobody writes.',
  'held-jobs-wait': 'A held job starts only after its batch has had no unfinished member, and no failed one.',
  'jobs-are-released-once': 'A held job is released at most once for each put or requeue.',
  'held-jobs-move-on': 'A held job is released or dies, however its members end.',
  'batches-are-counted': 'The counts and results of a batch match its members.',
  'steps-are-kept': 'An attempt that starts after a step was recorded does not run it.',
  'deadlines-hold': 'A job that has not started by its deadline dies.',
  'refusals-cost-no-attempt': 'A refusal for lack of memory or of a quorum costs a job no attempt.',
  'full-memory-drains': 'While memory is full, jobs whose transactions free memory still complete.',
  'reserve-is-bounded': 'While memory is full, the state grows by no more than the reserve.',
  'one-job-per-occurrence': 'Each occurrence of a schedule within its `graceMs` becomes exactly one job.',
  'intervals-do-not-drift': 'The occurrences of an interval are whole intervals apart.',
  'paused-schedules-put-no-jobs': 'An occurrence during the pause of a schedule never gets a job.',
  'schedules-follow-clocks': 'A schedule runs on time once the clocks of the voters are right.',
  'watches-miss-nothing':
    'A watch yields every change in order, or `lagged` with the whole content, also when it is resumed.',
  'topics-keep-order': 'A message arrives at most once, and the messages of one member arrive in order.',
  'replicas-agree': 'All replicas hold the same state.',
  'backups-restore':
    'The archive receives every acknowledged write, and each listed point restores to the state at its index or time, in its own history.',
  'durable-members-vote': 'A durable member outranks an ephemeral one for a vote.',
  'majority-makes-progress':
    'A connected majority of the voters commits writes, whatever happens to the other members.',
  'members-recover': 'After the faults end, every member catches up, and every client is served.',
  'clients-move-on':
    'A client leaves a node that stops, is silent or has no leader, and dials a single address again.',
  'clients-keep-trying':
    'A client gives up only when the nodes have refused every attempt for the stated time.',
  'tickets-expire': "At the expiry of a ticket, by the node's clock, the node ends the connection.",
  'shares-hold': 'Ticket holders cannot take what members and clients with a password need.',
  'close-ends': '`close()` ends, with or without a majority.',
  'close-drains':
    '`close()` waits for the work under locks and jobs until its timeout, and gives nothing back while that work runs.',
  'nothing-is-left':
    'Work that has ended leaves no memory reservation, lease, waiter or subscription behind.',
  'no-unexpected-error': 'A fault causes only the documented errors of an outage, and stops no node.',
} as const;

export type PromiseName = keyof typeof PROMISES;

/** A broken promise. */
export interface Violation {
  readonly promise: PromiseName;
  readonly text: string;
}
