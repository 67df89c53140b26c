/**
 * A promise is one row of docs/reference/guarantees.md. Its texts are Markdown, with links relative to that
 * page.
 */
interface ProductPromise {
  /** The page lists the promise under this heading. */
  readonly subject:
    | 'Data'
    | 'Availability'
    | 'Locks'
    | 'Jobs'
    | 'Schedules'
    | 'Full memory'
    | 'Clients and tickets'
    | 'Services';
  readonly text: string;
  /** These conditions and limits apply besides those that the page states for every promise. */
  readonly conditions: string;
}

/**
 * The whole-product simulation checks these promises, each under the name of its check. Run `pnpm generate`
 * after a change.
 */
export const PROMISES = {
  linearizable: {
    subject: 'Data',
    text: 'An acknowledged write is on the disks of a majority, and is never lost. A read on any node sees every write that was acknowledged before it began. A write is applied at most once, even if it is resent after a failover. An error reports whether the write may have been applied.',
    conditions:
      "`peek`, mirrors, reads with the consistency `weak` or `{ maxAgeMs }`, and Redis's `READONLY` may return stale data. [Lease reads](../api/group.md#interface-leaseoptions), which are off by default, need clocks that run at the same rate. `openSmalti` and `connectSmalti` resend safely by themselves. Redis and HTTP clients need a [client session](words.md#client-session) to resend a write whose [outcome](errors.md) is unknown.",
  },
  'calls-keep-order': {
    subject: 'Data',
    text: 'The calls of a process take effect in call order. Its weak reads and mirrors never go back in time.',
    conditions: '',
  },
  serializable: {
    subject: 'Data',
    text: 'A [transaction](../guides/transactions.md) sees one state, and applies all of its writes or none.',
    conditions: 'Its reads and writes go through `tx`. Its function can run several times.',
  },
  'replicas-agree': {
    subject: 'Data',
    text: 'All replicas hold the same state.',
    conditions:
      'A [custom state machine](../services/define-machine.md) other than a service must be deterministic.',
  },
  'watches-miss-nothing': {
    subject: 'Data',
    text: 'A [watch](../guides/watches.md) yields every change in order, also when it is resumed.',
    conditions:
      "A watcher that falls behind gets the collection's whole content instead of the missed changes. Several changes of a vec can arrive as one event. A resumed watch must start from the `position` of an event.",
  },
  'topics-keep-order': {
    subject: 'Data',
    text: 'A [topic](../guides/topics.md) delivers a message at most once, and the messages of one member in order.',
    conditions:
      'Messages can be lost. When a client moves to another node, its messages can overtake each other.',
  },
  'backups-restore': {
    subject: 'Data',
    text: 'The [archive](../operating/backup.md) receives every acknowledged write, and each point that the archive lists restores to the state at that index or time, in the [history](words.md#history) to which the point belongs.',
    conditions:
      "The writes of the last 10 seconds, plus the duration of one upload, may be missing. Outages of the object store can leave gaps. A restore to a time that the cluster's clock showed twice is refused, and a restore to a time that the clock jumped over gets a warning. Copied data directories have [limits](../internals/archive.md#limits), and [layout 1](../internals/archive-layout-1.md#limits) has more limits.",
  },
  'majority-makes-progress': {
    subject: 'Availability',
    text: 'A connected majority of the voters commits writes, whatever happens to the other members.',
    conditions:
      'Writes wait during an election, usually for less than two seconds. A member whose own link to the leader is cut is offline, even if it reaches a majority. Without a majority, writes and linearizable reads fail; stale reads still work. One voter whose [memory is full](memory.md) makes the group refuse writes that need more memory, unless it is [crowded](memory.md#crowded-voters) by its own application and the other voters are a majority with free memory. A crowded voter can therefore run out of memory and crash, even without a leak.',
  },
  'members-recover': {
    subject: 'Availability',
    text: 'After the faults end, every member catches up, and every client is served.',
    conditions: 'You must restart crashed processes, and [replace](../operating/members.md) lost machines.',
  },
  'no-unexpected-error': {
    subject: 'Availability',
    text: 'A network fault, crash or pause causes only the documented [errors](errors.md) of an outage, and stops no other node.',
    conditions: 'A node whose own disk fails can stop, and reports the reason.',
  },
  'calls-succeed': {
    subject: 'Availability',
    text: 'Without a fault, no call fails, even during bursts of calls and graceful restarts.',
    conditions:
      'A restart can fail a read with `OVERTAKEN`. Calls can time out behind a burst, behind a call that awaits an upgrade, or when many processes contend for one key.',
  },
  'durable-members-vote': {
    subject: 'Availability',
    text: 'A durable member is made a voter in preference to an ephemeral one.',
    conditions: 'The membership policy is the default one.',
  },
  'close-ends': {
    subject: 'Availability',
    text: '`close()` finishes, with or without a majority.',
    conditions:
      'Without a majority it can take [about four seconds longer](../api/smalti.md#closeoptionstimeoutms) than its `timeoutMs`. A member that is ephemeral or hands over its voter role can wait [up to a minute](members.md#scaling-down) more.',
  },
  'close-drains': {
    subject: 'Availability',
    text: '`close()` waits for the functions that run under locks and for job handlers, and releases no lock or job while its function or handler runs.',
    conditions: 'It waits for `timeoutMs` at most.',
  },
  'nothing-is-left': {
    subject: 'Availability',
    text: 'Ended work leaves no memory reservation, lease, waiter or subscription behind.',
    conditions: 'A lease that is left over from a fault or a sync session stays until it expires.',
  },
  'one-lock-holder': {
    subject: 'Locks',
    text: 'A [lock](../guides/locks.md) is granted only while fewer than `permits` holders still pass `held.check()`.',
    conditions:
      'All processes use the same `permits`, and their clocks run at about the same rate. A holder can be paused right after the check, so only [fencing](../guides/locks.md#fencing-tokens) protects a resource.',
  },
  'fencing-tokens-increase': {
    subject: 'Locks',
    text: "Each holder's fencing token is greater than the tokens of all earlier holders of that lock.",
    conditions:
      "Fencing needs a lock with one permit. After a restore, the clocks must be correct, and the old cluster's [group time](words.md#group-time) must not have been ahead of those clocks.",
  },
  'leases-last': {
    subject: 'Locks',
    text: 'A wrong wall clock does not shorten a lease.',
    conditions:
      'A holder treats its lease as valid for only nine tenths of the TTL. Locks that Redis clients build from expiring keys can end early.',
  },
  'leases-are-kept': {
    subject: 'Locks',
    text: 'Without a fault, no lock or job loses its lease.',
    conditions: '`close()` has not timed out.',
  },
  'runs-report-losses': {
    subject: 'Locks',
    text: '`lock.run` rejects with `LOCK_LOST` if another holder may have had its permit while its function ran. It resolves after a loss if no other holder has had the lock.',
    conditions:
      'It also rejects if the loss may have cut the function short, if the lease ended over an hour ago, or if the process has not noticed the loss before its release. The effects of the function are not undone. If the function throws, `run` rejects with that error.',
  },
  'locks-are-fair': {
    subject: 'Locks',
    text: 'Waiters get a lock in order of arrival.',
    conditions: 'A fault can change the order.',
  },
  'locks-are-freed': {
    subject: 'Locks',
    text: 'A lock is freed when its holder releases it, or stops renewing it for its TTL.',
    conditions:
      'Time during which the whole group is down does not count towards the TTL, except in a single process without ports.',
  },
  'jobs-run': {
    subject: 'Jobs',
    text: 'An acknowledged [job](../guides/jobs.md) runs until it completes, and a job whose put was refused never runs.',
    conditions:
      'A job can run more than once. It is dead once it has used up `attempts` or `maxLostLeases`, or after an `UnrecoverableError`. `cancel`, `drain` and `destroy` also end a job.',
  },
  'turns-pass-on': {
    subject: 'Jobs',
    text: 'If the process that is woken for a job or a lock is paused or dead, another one takes its turn.',
    conditions:
      'One such worker delays a job by up to 0.3 s, and each such waiter delays a lock by about 1.3 s.',
  },
  'one-job-holder': {
    subject: 'Jobs',
    text: 'A job has one lease at a time.',
    conditions: 'A handler can outlive its lease.',
  },
  'jobs-complete-once': {
    subject: 'Jobs',
    text: 'The writes of a transaction with `tx.done(job)` are applied at most once.',
    conditions: "The handler's other effects can repeat.",
  },
  'jobs-die-for-cause': {
    subject: 'Jobs',
    text: "Only a handler's own errors count as failures.",
    conditions: 'Lost leases are counted separately.',
  },
  'transactions-name-jobs': {
    subject: 'Jobs',
    text: "A transaction's `jobIds` are the ids of its jobs, in call order.",
    conditions: 'The transaction was applied.',
  },
  'jobs-keep-limits': {
    subject: 'Jobs',
    text: 'The jobs of a [key](../guides/jobs.md#order-and-rate-limits) keep their order, the jobs of different keys take turns, and `rateLimit` is not exceeded.',
    conditions: 'Order needs a `keyConcurrency` of 1.',
  },
  'queue-concurrency-holds': {
    subject: 'Jobs',
    text: 'At most `queueConcurrency` jobs of a queue run at a time.',
    conditions: 'The limit counts leases, and a handler can outlive its lease.',
  },
  'keys-keep-their-rate': {
    subject: 'Jobs',
    text: 'At most `limit` jobs of a key start within any window of `keyRateLimit`.',
    conditions: "A changed rate applies from the next start of one of the key's jobs.",
  },
  'jobs-keep-options': {
    subject: 'Jobs',
    text: 'Priorities, deduplication and time limits hold, and results and events match the jobs.',
    conditions:
      'A handler that ignores its `signal` cannot be stopped. Results and events are retained within limits.',
  },
  'last-value-runs': {
    subject: 'Jobs',
    text: 'A debounced job runs with the value of its last put.',
    conditions: 'A put after the job has started leads to one more run.',
  },
  'refreshes-never-overlap': {
    subject: 'Jobs',
    text: 'The next job of a `dedupKey` waits until the job of that key that has already started has ended.',
    conditions: 'The jobs have no `afterMs`.',
  },
  'jobs-run-at-their-date': {
    subject: 'Jobs',
    text: 'A job runs at its `runAt`, even if the clocks were once wrong.',
    conditions:
      "The voters' clocks must be right from just before the put onwards, and must not jump ahead after it.",
  },
  'postponing-is-free': {
    subject: 'Jobs',
    text: '`giveBack(delayMs)` postpones a job for that long, without using an attempt.',
    conditions: "Delays end early if the voters' clocks jump ahead.",
  },
  'timed-pauses-hold': {
    subject: 'Jobs',
    text: 'No job starts during `pause({ forMs })`, and a later, shorter pause does not end the longer one early.',
    conditions: "`resume()` ends a pause, and a forward jump of the voters' clocks shortens it.",
  },
  'cancelled-jobs-stop': {
    subject: 'Jobs',
    text: 'The `signal` of a cancelled job aborts, and the job does not run again.',
    conditions:
      'Pass `{ running: true }` to `cancel`. If the handler returns despite the abort, the job counts as completed.',
  },
  'drains-empty-queues': {
    subject: 'Jobs',
    text: '`drain()` removes all waiting and delayed jobs, and no running one.',
    conditions: 'It removes 1,000 jobs at a time, so it is not atomic.',
  },
  'destroyed-queues-are-gone': {
    subject: 'Jobs',
    text: '`destroy()` removes all jobs of a queue, and ends their leases.',
    conditions: "A running job's `signal` aborts at the next renewal of its lease.",
  },
  'dead-jobs-are-trimmed': {
    subject: 'Jobs',
    text: 'The dead jobs beyond the limits of `keepDead` are deleted.',
    conditions: 'Without `keepDead`, all dead jobs are retained.',
  },
  'jobs-keep-errors': {
    subject: 'Jobs',
    text: 'A job has the errors of its earlier attempts.',
    conditions: 'A job keeps its last ten errors. While memory is full, some errors may not be stored.',
  },
  'counts-are-true': {
    subject: 'Jobs',
    text: 'A due job, and a job whose lease has expired, count as waiting, even in an idle group.',
    conditions: 'The counts can lag by 250 ms.',
  },
  'held-jobs-wait': {
    subject: 'Jobs',
    text: 'A [held](words.md#batch) job starts only after a moment at which all members of the batch that it waits for had finished, and none had failed.',
    conditions: "`onBatchFailure: 'run'` allows failed members.",
  },
  'jobs-are-released-once': {
    subject: 'Jobs',
    text: 'A held job is released at most once for each put or requeue.',
    conditions: 'It can still have several attempts.',
  },
  'held-jobs-move-on': {
    subject: 'Jobs',
    text: 'A held job is released or dies, however the members of the batch that it waits for end.',
    conditions: 'Batches that wait for each other in a cycle wait forever.',
  },
  'batches-are-counted': {
    subject: 'Jobs',
    text: 'A batch counts each of its jobs once, and its results are those of its jobs.',
    conditions:
      'A [run](words.md#run) is deleted an hour after the last live or dead job has stopped referring to it. A run from `batch.open()` is kept for `keepMs` instead, until a held job has stopped waiting for the run or the run is cancelled. A stored result is dropped only if no job refers to its run.',
  },
  'cancelled-runs-stop': {
    subject: 'Jobs',
    text: 'A cancelled run of a batch gains no member.',
    conditions: 'A put that gives only the name of the batch starts a new run.',
  },
  'steps-are-kept': {
    subject: 'Jobs',
    text: 'An attempt that starts after the result of a step was recorded does not run that step again.',
    conditions: 'If the worker crashes before the result is recorded, the step runs again.',
  },
  'steps-are-ordered': {
    subject: 'Jobs',
    text: 'No step starts once its attempt has failed. A `Promise.race` of steps has the same winner in every attempt.',
    conditions:
      'A step that is still running can start nested steps after the failure. The handler must call the racing steps together.',
  },
  'steps-move-on': {
    subject: 'Jobs',
    text: 'A step that is refused during an upgrade costs its job no attempt. Steps that wait for memory do not stop their queue.',
    conditions:
      'At least one job must be able to start under the limits of its queue, and to finish within the memory reserve.',
  },
  'deadlines-hold': {
    subject: 'Jobs',
    text: 'A job that has not started by its deadline dies.',
    conditions: 'A job starts when first taken. Requeuing clears the deadline.',
  },
  'one-job-per-occurrence': {
    subject: 'Schedules',
    text: 'Each occurrence of a [schedule](../guides/schedules.md) becomes exactly one job.',
    conditions:
      "It must be possible to enqueue the job within `graceMs` of the occurrence, and `overlap` must be `'queue'`. Occurrences may repeat if the voters' clocks are set back by more than three hours.",
  },
  'intervals-do-not-drift': {
    subject: 'Schedules',
    text: 'The occurrences of an [interval](../guides/schedules.md#intervals) are whole intervals apart.',
    conditions: 'Its `everyMs` and `startAt` stay the same.',
  },
  'paused-schedules-put-no-jobs': {
    subject: 'Schedules',
    text: "An occurrence during a schedule's [pause](../guides/schedules.md#edit-and-pause) never gets a job.",
    conditions: 'The clocks are not set back.',
  },
  'schedules-follow-clocks': {
    subject: 'Schedules',
    text: "A schedule runs on time once the voters' clocks are right.",
    conditions:
      "If a schedule's last run lies up to three hours ahead of the corrected clocks, the schedule first pauses until the clocks pass that time.",
  },
  'full-memory-drains': {
    subject: 'Full memory',
    text: 'While memory is full, jobs whose transactions free memory still complete.',
    conditions:
      'The handler writes only in a transaction with `tx.done(job)`. Unless those writes are [much smaller than the job](memory.md), the [memory reserve](memory.md#the-reserve) must have room for them.',
  },
  'refusals-cost-no-attempt': {
    subject: 'Full memory',
    text: 'A refusal for lack of memory or of a quorum costs a job no attempt.',
    conditions:
      'The handler must throw the error of the refusal, or an error that has it as a cause. An outage that outlasts the lease counts as a lost lease.',
  },
  'reserve-is-bounded': {
    subject: 'Full memory',
    text: 'While memory is full, the state grows by no more than the [memory reserve](memory.md#the-reserve) allows.',
    conditions:
      'All kinds of writes together can add up to 1¾ times the reserve, plus what other nodes have in flight.',
  },
  'clients-move-on': {
    subject: 'Clients and tickets',
    text: 'A [client](../guides/client.md) leaves a node that stops, is silent or has no leader.',
    conditions:
      "At least one of the client's addresses must lead to a working node. A client with a single address dials that address again, because it may be a load balancer.",
  },
  'clients-keep-trying': {
    subject: 'Clients and tickets',
    text: 'A client gives up only when the nodes have refused every attempt.',
    conditions:
      '[How long it keeps trying](client.md#when-a-client-gives-up) depends on the kind of refusal.',
  },
  'tickets-expire': {
    subject: 'Clients and tickets',
    text: 'A node ends a connection when its [ticket](../guides/tickets.md) expires.',
    conditions: "The node's own clock decides. A ticket cannot be revoked earlier.",
  },
  'shares-hold': {
    subject: 'Clients and tickets',
    text: 'Ticket holders cannot use up the resources that members and clients with a password need.',
    conditions: '[Shares](access.md#shares) lists the resources and the exceptions.',
  },
  'one-run-takes-effect': {
    subject: 'Services',
    text: 'One run of a handler takes effect for each successful call, and the caller gets the result of that run. The run sees all earlier writes. Random numbers, later changes to the code and damaged chunks change no committed outcome.',
    conditions:
      'A handler can run again after a leader change, so it must have no effects outside the state. After a switch from `defineMachine`, you must not edit a handler while a log still holds calls from before the switch.',
  },
  'failed-calls-store-nothing': {
    subject: 'Services',
    text: "A rejection, an exception, an endless loop, invalid input or too large a write fails only its call, and undoes that call's writes and tasks. The caller learns of the failure once the failure is committed.",
    conditions:
      "An endless loop also fails that caller's further calls of the same handler [for 10 seconds](services.md#limits).",
  },
  'slow-calls-take-turns': {
    subject: 'Services',
    text: "A quick call waits for a few runs of another caller's slow handler, and not for that caller's whole backlog.",
    conditions:
      'The quick call must use another handler, and another client or handle. See [slow calls](services.md#slow-calls).',
  },
  'members-share-the-leader': {
    subject: 'Services',
    text: 'If the leader and a follower both have a backlog of commands, neither starves the other.',
    conditions:
      'The leader alternates between its own commands and the forwarded ones, which it takes in order of arrival.',
  },
  'callers-are-verified': {
    subject: 'Services',
    text: "A client's `caller` comes from its ticket. A client cannot send raw writes in place of a command, or call an internal command, an action, or a name that its ticket does not grant. A ticket holder never gets the text of an exception, or a live result that was computed for another caller.",
    conditions:
      'Members are trusted, and may name any caller. In a group that has switched from `defineMachine`, `caller` can be null until every member has `oldestVersion`.',
  },
  'scheduled-commands-run-once': {
    subject: 'Services',
    text: 'A scheduled command takes effect exactly once and never early, unless it is cancelled or replaced.',
    conditions:
      'Delays count in group time, which jumps ahead if the clocks do. A failed task does not run again until `scheduled.retry` is called.',
  },
  'actions-run': {
    subject: 'Services',
    text: 'A scheduled action runs at least once and never early, unless it is cancelled or replaced. It is repeated with backoff, under the same `id`, until it succeeds.',
    conditions:
      'After `maxAttempts` attempts, including those lost with a leader, the task does not run again until `scheduled.retry` is called.',
  },
  'one-attempt-for-each-key': {
    subject: 'Services',
    text: 'A leader runs at most one attempt for each task key at a time, also after the task was replaced or cancelled.',
    conditions:
      'An attempt stops counting when its signal aborts. Attempts of different leaders can overlap, and so can the occurrences of a repeating task, whose keys differ.',
  },
  'actions-give-back': {
    subject: 'Services',
    text: 'After `giveBack`, a task stays pending, has used no attempt, and waits for the delay.',
    conditions: 'The leader must record the result before it stops. `runNow` ends the wait.',
  },
  'actions-call': {
    subject: 'Services',
    text: "An action's commands take effect at most once, and its queries see its earlier commands. A call that is made after the attempt was aborted has no effect.",
    conditions:
      'Each attempt makes its own calls, so a command must tolerate a second call for the same task.',
  },
  'actions-keep-limits': {
    subject: 'Services',
    text: 'At most `limit` attempts of an action start in any `windowMs`, including retries and `runNow`, also across a failover. A leader runs at most `concurrency` attempts of it at a time.',
    conditions:
      "The leader's code must declare the limits. Windows count in group time, which jumps ahead if the clocks do. An attempt stops counting towards `concurrency` when its signal aborts.",
  },
  'failures-are-reported': {
    subject: 'Services',
    text: "An action's `onFailure` command takes effect exactly once for each final failure, including a timeout, a lost last attempt and an `UnrecoverableError`. A cancellation never calls it. After an `UnrecoverableError`, the task is deleted, and after any other final failure it stays.",
    conditions:
      "The leader's code must declare `onFailure`. The command runs as a task, which can fail or be cancelled. An occurrence, or a task from before that declaration, fails without the command if its input is too large or too deeply nested.",
  },
  'ids-are-unique': {
    subject: 'Services',
    text: 'The results of `id()` in committed commands are distinct, and ascend in the order of the log.',
    conditions:
      'After a restore, new ids can sort before lost ones if group time was ahead of the clocks. Six random characters then keep them distinct.',
  },
  'repeating-tasks-recur': {
    subject: 'Services',
    text: 'A repeating task keeps running after failures, failovers and changes to the code. No occurrence becomes a task twice, or early.',
    conditions:
      "The leader's code must declare the repeating task. Occurrences can repeat after the clocks were set back by more than three hours.",
  },
  'indexes-equal-scans': {
    subject: 'Services',
    text: 'An index returns what a scan of the same state would, also after a restore, or a rollback of the code or the release.',
    conditions:
      'While an index is being built, or is stale, a read of a map with more than 2,000 rows, or of a paged map with more than 8 MiB, is rejected with `index-not-ready`.',
  },
  'cursors-are-opaque': {
    subject: 'Services',
    text: "A page's cursor is encrypted, and stays valid through failovers, rebuilds and restores.",
    conditions:
      'A group with older data issues plain cursors until its leader has stored a secret. A restore to an earlier time makes later cursors invalid.',
  },
  'unique-values-stay-unique': {
    subject: 'Services',
    text: 'No command gives a row the values that another row has in a unique index, and no other command is rejected as a duplicate.',
    conditions:
      'No leader enforces this before `logWritesSince`. Older duplicates stay, and `smalti status` reports them.',
  },
  'indexes-recover': {
    subject: 'Services',
    text: "The leader's declared indexes become ready, and old entries are deleted. Only an operator drops an index or its uniqueness. A scheduled command waits for an index without using an attempt.",
    conditions: 'The entries must fit in memory and in a command.',
  },
  'live-queries-follow': {
    subject: 'Services',
    text: 'A live query yields only committed results, never goes back in time, and reaches the newest result, also after a failover.',
    conditions:
      'It may skip results in between. After two abrupt losses of a connection in a row, a client waits up to 2 s before it resends the query. Further losses raise that wait to 4 s, 30 s and 2 minutes.',
  },
  'pages-agree': {
    subject: 'Services',
    text: "Together, the results of a client's stores are those of one committed state, also after a failover.",
    conditions:
      'A store that the client withholds after repeated losses of its connection keeps its old result. [Live stores](services.md#how-stores-move-together) lists all limits.',
  },
  'lists-agree': {
    subject: 'Services',
    text: 'A live list shows the first rows of one committed state, without a gap or a duplicate, and reaches the newest state.',
    conditions: 'It keeps its last rows until all of its pages have answered on one connection.',
  },
  'pages-show-own-writes': {
    subject: 'Services',
    text: "When a client's command resolves, the client's stores show its writes, or a later state.",
    conditions:
      'A reply waits at most one second for the stores, and not for one that is withheld or awaits a retry.',
  },
} satisfies Record<string, ProductPromise>;

export type PromiseName = keyof typeof PROMISES;

/** Returns the text of a promise for a terminal, without the targets of its links. */
export function formatPromise(name: PromiseName): string {
  return PROMISES[name].text.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, '$1');
}

/** A broken promise. */
export interface Violation {
  readonly promise: PromiseName;
  readonly text: string;
}
