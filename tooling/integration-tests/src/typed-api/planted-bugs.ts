import { type Bug, foundBy } from '@smalti/simulation/bug';
import type { BackendName } from './app-cluster.ts';
import type { WorkloadName } from './rounds.ts';

const CLAIM = 'packages/collections/src/locks/claim.ts';
const HELD = 'packages/collections/src/locks/held.ts';
const SHUTDOWN = 'packages/collections/src/waiting/shutdown.ts';
const LOCAL_WAITERS = 'packages/collections/src/locks/waiters.ts';
const TURN = 'packages/collections/src/transaction/turn.ts';
const ITERATOR = 'packages/core/src/iterators/closable-iterator.ts';
const LEASES = 'packages/keyspace/src/types/locks/leases.ts';
const WAITERS = 'packages/keyspace/src/types/locks/waiters.ts';
const CHANGES = 'packages/keyspace/src/storage/changes/changes.ts';
const TYPED_CALLS = 'packages/node/src/gateway/typed-calls.ts';
const CALLS = 'packages/client/src/calls.ts';
const LINK = 'packages/client/src/link.ts';
const SUBSCRIPTIONS = 'packages/client/src/subscriptions.ts';

const rounds = (workload: WorkloadName, backend: BackendName) => async (seed: number) => {
  const { violation } = await (await import('./rounds.ts')).runRounds(workload, seed, backend);
  return violation === null ? [] : [violation.text];
};

/** Bugs in the typed API, in the client and in the endpoint that serves it. */
export const BUGS: readonly Bug[] = [
  ...foundBy(rounds('locks', 'members'), /while its work was running/, {
    'counts-from-the-answer': {
      what: 'A holder counts its lease from the answer instead of the request',
      file: CLAIM,
      find: 'this.terms.where), until };',
      replace: 'this.terms.where), until: this.client.clock.now() + this.terms.ttlMs };',
      symptom: /at once|token that is not valid/,
    },
    'time-jump-ends-leases': {
      what: 'A leader does not log a jump of group time',
      file: 'packages/raft/src/engine/time-jumps.ts',
      find: 'if (stamp <= ceiling) return null;',
      replace: 'if (stamp <= ceiling + 3_600_000) return null;',
      symptom: /at once/,
    },
    'tokens-begin-anew': {
      what: 'Fencing tokens count the holders that a lock has had since it was free',
      marks: { 'new-token': 'holders.size + 1' },
      symptom: /fencing token \d+ came after/,
    },
    'one-too-many': {
      what: 'A lock grants one more permit than it has',
      file: LEASES,
      find: 'holders.size >= permits',
      replace: 'holders.size > permits',
      also: [{ file: WAITERS, find: '?? 0) < permits', replace: '?? 0) <= permits' }],
      symptom: /the log has \d holders/,
    },
    'renews-what-was-lost': {
      what: 'A late renewal acquires the lock again, with a token that its holder does not know',
      marks: { 'renewal-of-lost-lease': "''" },
      symptom: /a renewal revived/,
    },
    'close-releases-at-once': {
      what: 'close() releases locks while their work drains',
      marks: { 'stops-at-close': '() => void this.release()' },
    },
    'close-stops-renewals': {
      what: 'Locks are not renewed during close()',
      file: HELD,
      find: '    this.#checkLease();\n    if (signal.aborted) return;',
      replace: '    this.#checkLease();\n    if (signal.aborted || this.#shutdown.closing.aborted) return;',
      symptom: /(lost|expired) .*without a fault/,
    },
    'timeout-releases': {
      what: 'The close timeout releases the locks of work that still runs',
      file: HELD,
      find: '      shutdown.begin(),',
      replace: '      shutdown.begin(),\n      onAbort([shutdown.timedOut], () => void claim.release()),',
    },
    'drain-has-no-locks': {
      what: 'Draining work cannot take a lock',
      file: SHUTDOWN,
      find: '    this.#closing.abort(reason);',
      replace: '    this.#closing.abort(reason);\n    this.#drained.abort(reason);',
      symptom: /draining work could not use the API/,
    },
    'renewals-queue': {
      what: 'Renewals wait behind a burst',
      marks: { 'renewal-lane': 'this.#ordered.execute(command, options, true)' },
      symptom: /(lost|expired) .*without a fault/,
    },
    'releases-overtake': {
      what: 'A release overtakes the unawaited writes of its holder',
      file: TYPED_CALLS,
      find: "if (priority === 'renewal')",
      replace: "if (priority !== 'normal')",
      symptom: /an unawaited write/,
    },
    'fastest-wins': {
      what: 'A free lock goes to the first request that reaches the log',
      marks: { 'waiter-ahead': 'null' },
      symptom: /overtook|starved/,
    },
    'next-loses-rank': {
      what: 'The second waiter of a process counts as arriving when it becomes the first',
      file: LOCAL_WAITERS,
      find: '    if (!place.isFirst()) await place.untilFirst(deadline);',
      replace:
        '    if (!place.isFirst()) await place.untilFirst(deadline);\n    waiter.since = this.#client.time();',
      symptom: /overtook|starved/,
    },
    'dead-waiter-stays': {
      what: 'A dead waiter is not evicted when its turn comes',
      marks: { 'waiter-has-turn': 'false' },
      symptom: /stayed free/,
    },
  }),
  ...foundBy(rounds('jobs', 'members'), /was charged/, {
    'close-aborts-jobs': {
      what: 'job.signal aborts when close() begins',
      marks: { 'aborts-job': 'shutdown.closing' },
      symptom: /signal of job \d+ aborted/,
    },
    'timeout-frees-jobs': {
      what: 'The close timeout hands a job that still runs to the next worker at once',
      marks: { 'rest-of-lease': '0' },
      symptom: /ran again within its lease/,
    },
    'extensions-queue': {
      what: 'Extensions of job leases wait behind a burst',
      seed: 4,
      file: 'packages/keyspace/src/machine/client-facts.ts',
      find: "  settle: { renews: { how: 'keep' } },\n",
      replace: '',
      symptom: /without a fault/,
    },
    'no-isolation': {
      what: 'A suspect job runs with its neighbours',
      marks: { 'job-is-trusted': 'true' },
      symptom: /(healthy|flaky) job \d+ is in the dead-letter queue/,
    },
    'lost-lease-is-failure': {
      what: 'A lost lease is charged as a failure',
      marks: { 'lost-lease-count': '0' },
    },
    'close-charges-attempt': {
      what: 'A job that a shutdown interrupts is charged an attempt',
      marks: { 'hands-back': "'again'" },
    },
    'close-acknowledges': {
      what: 'A job that the close timeout interrupts is acknowledged',
      seed: 2,
      marks: { 'interrupted-job': 'lease.done({})' },
      symptom: /unfinished job was acknowledged/,
    },
    'jump-ends-job-leases': {
      what: 'A jump of group time ends the leases of jobs',
      file: 'packages/keyspace/src/types/jobs/take.ts',
      find: 'end + ms',
      replace: 'end',
      symptom: /without a fault|at once/,
    },
  }),
  ...foundBy(rounds('transactions', 'members'), /attempts|without a fault/, {
    'conflicts-take-no-lock': {
      what: 'A process that keeps losing a conflict never takes the fair lock',
      marks: { 'conflict-count': '0' },
    },
    'conflicts-do-not-queue': {
      what: 'Transactions of one process that conflict do not take turns',
      file: TURN,
      find: '    await place.untilFirst(this.deadline);\n',
      replace: '',
    },
  }),
  ...foundBy(rounds('watches', 'members'), /the next change in the log/, {
    'at-skips-the-rest': {
      what: 'Resuming from at skips the rest of a write with several changes',
      marks: { 'resumed-write': 'changes.placeAfter(index)' },
    },
    'ordinals-restart': {
      what: 'All changes of one write have the same position',
      file: CHANGES,
      find: 'index === this.#last.index ? this.#last.ordinal + 1 : 0',
      replace: '0',
    },
    'snapshot-goes-unnoticed': {
      what: 'A running watch does not notice that a snapshot has replaced the state',
      marks: { 'first-kept-change': '-Infinity' },
    },
    'resumes-on-a-stale-node': {
      what: 'A watch resumes before its process has applied the position',
      marks: { 'applied-at-resume': 'Infinity' },
      symptom: /the next change in the log|older state/,
    },
    'return-hangs': {
      what: 'return() waits for the next change',
      file: ITERATOR,
      find: '    this.close();\n    await this.#cleanup;',
      replace: '    await this.#source?.return?.(undefined);\n    this.close();',
      symptom: /return\(\) of a watch/,
    },
  }),
  ...foundBy(rounds('jobLimits', 'members'), /after the queue was resumed/, {
    'resume-wakes-nobody': {
      what: 'Workers do not observe the settings of their queue',
      marks: { 'wakes-workers': "'jobs'" },
    },
    'result-wakes-nobody': {
      what: 'Producers do not observe outcomes',
      marks: { 'wakes-producers': "'dead'" },
      symptom: /the awaited results/,
    },
    'admitted-job-keeps-its-place': {
      what: "A key's next job is as old as its put, and overtakes other keys",
      seed: 2,
      file: 'packages/keyspace/src/types/jobs/stored-queue.ts',
      find: 'as JobRecord, { hasSlot: true }), this.time)',
      replace: 'as JobRecord, { hasSlot: true }), createdAt(id))',
      symptom: /starves/,
    },
    'fires-without-comparing': {
      what: 'Each process enqueues the occurrence',
      marks: { 'fires-pending-occurrence': 'at' },
      symptom: /has two jobs/,
    },
    'limiter-allows-one-more': {
      what: 'The rate limiter ignores the cost of the request',
      marks: { 'cost-of-request': '0' },
      symptom: /rate limiter is wrong/,
    },
    'failover-loses-occurrences': {
      what: 'The next occurrence is computed from the current time',
      marks: { 'schedule-grace': '0' },
      symptom: /occurrence was lost/,
    },
    'worker-ignores-its-limits': {
      what: 'A worker takes jobs without storing its rate',
      marks: { 'worker-limits': '[]' },
      symptom: /exceeded the rate/,
    },
  }),
  ...foundBy(rounds('jobFeatures', 'members'), /higher priority/, {
    'ignores-priority': {
      what: 'Jobs are taken in the order in which they were put',
      marks: { 'job-priority': '0' },
    },
    'keeps-dedup-key': {
      what: 'A job that has ended keeps its deduplication key',
      marks: { 'frees-dedup-key': 'null' },
      symptom: /deduplication/,
    },
    'retries-unrecoverable': {
      what: 'An UnrecoverableError is retried',
      marks: { 'is-unrecoverable': 'false' },
      symptom: /is retried after/,
    },
    'late-result-counts': {
      what: 'A handler that returns after its time limit completes the job',
      marks: { 'is-overdue': 'undefined' },
      symptom: /after its time limit/,
    },
    'events-resume-at-the-end': {
      what: 'A reader that resumes skips the events that it has missed',
      marks: { 'first-event': 'last' },
      symptom: /the events/,
    },
  }),
  ...foundBy(rounds('histories', 'clients'), /applied twice/, {
    'resent-in-a-new-session': {
      what: 'The writes of an evicted session are sent again in a new one',
      file: CALLS,
      find: "      this.#fail(call, new SmaltiError('SESSION_UNKNOWN', message, { outcome: 'unknown' }));\n",
      replace: '      call.lane.waiting.add(call);\n',
    },
    'new-number-on-resend': {
      what: 'A write that is resent is followed by a copy with a new number',
      file: CALLS,
      find: 'for (const call of this.#sent.values()) this.#transmit(call, false);',
      replace: `for (const call of this.#sent.values()) this.#transmit(call, false);
    for (const { spec, sequence } of [...this.#sent.values()]) if (sequence > 0) this.call(spec).catch(() => {});`,
    },
    'timeout-means-not-applied': {
      what: 'A write that is given up after it was sent counts as not applied',
      marks: { 'call-state': "'waiting'" },
      symptom: /failed as not applied/,
    },
    'no-fill-after-giving-up': {
      what: 'A write that was given up is not resent as a fill, so its number stays unused',
      file: CALLS,
      find: "if (kind === 'write') later.push(call);",
      replace: "if (kind === 'write' && !call.isSettled) later.push(call);",
      symptom: /timed out waiting for the cluster to recover|did not leave a node|without a fault/,
    },
    'refusal-is-final': {
      what: 'A node that refuses a resent write does not pass on that another node has applied it',
      marks: { 'applied-elsewhere': "outcome.applied && code === 'ABORTED'" },
      symptom: /failed as not applied/,
    },
    'write-passes-read': {
      what: 'A node does not order a write after the earlier reads of its connection',
      marks: { 'write-is-first': 'false' },
      symptom: /called after it/,
    },
    'resent-read-sees-later-write': {
      what: 'A resent read is delivered although a later write has overtaken it',
      file: CALLS,
      find: 'const { id, spec, rivals } = call;',
      replace: 'const { id, spec } = call; const rivals = [];',
      symptom: /called after it/,
    },
    'accepts-a-node-that-is-behind': {
      what: 'A client reads from a node that has applied less than the client has seen',
      file: LINK,
      find: 'seen: this.seen',
      replace: 'seen: 0',
      also: [{ file: LINK, find: 'if (frame.applied < this.seen) throw', replace: 'if (false) throw' }],
      symptom: /went back in time/,
    },
    'conditions-always-hold': {
      what: 'A read-only transaction does not check that its reads belong to one state',
      marks: { 'condition-holds': 'true' },
      symptom: /half of a write/,
    },
    'answer-before-the-mirror': {
      what: 'A write resolves before the mirrors of its client include it',
      marks: { 'is-mirrored': 'true' },
      symptom: /behind its own write/,
    },
    'caught-up-without-credit': {
      what: 'A node reports a feed as caught up while changes wait for credit',
      marks: { 'done-without-credit': 'true' },
      symptom: /behind its own write/,
    },
    'stays-with-a-silent-node': {
      what: 'A client waits for the operating system to report a dead connection',
      marks: { 'drops-silent-node': 'null' },
      symptom: /did not leave a node that is silent/,
    },
    'stays-without-a-leader': {
      what: 'A client stays with a node that has no leader',
      marks: { 'drops-leaderless-node': 'null' },
      symptom: /did not leave a node that has no leader/,
    },
    'observation-starts-empty': {
      what: 'A node sends the state of a queue only once it changes',
      marks: { 'first-state-is-due': 'false' },
      symptom: /did not wake for a job/,
    },
  }),
  ...foundBy(rounds('watches', 'clients'), /the next change in the log is|the log implies/, {
    'watch-resumes-now': {
      what: 'A watch continues from the present after a reconnect',
      marks: { 'watch-starts-now': 'subscriptions.link.isUp' },
    },
    'watch-resumes-at-its-start': {
      what: 'A watch does not record the changes that it has received',
      file: SUBSCRIPTIONS,
      find: 'this.position = { index, ordinal };',
      replace: '',
      also: [
        { file: SUBSCRIPTIONS, find: 'if (index >= this.position.index) this', replace: 'if (false) this' },
      ],
      symptom: /the next change in the log is/,
    },
  }),
  ...foundBy(rounds('locks', 'clients'), /at once|token that is not valid/, {
    'clock-stops-in-sleep': {
      what: 'The time for which a client has slept does not count against its leases',
      marks: { 'slept-time': '0' },
    },
    'renewals-wait-in-line': {
      what: 'A client sends lease renewals behind its other calls',
      marks: { 'is-renewal': 'false' },
      symptom: /(lost|expired).* without a fault/,
    },
  }),
];
