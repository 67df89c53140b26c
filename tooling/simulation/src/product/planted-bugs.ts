import { type Bug, bugsFor } from '../bugs/bug.ts';
import type { Plan, Shape } from './plan.ts';

const CLAIM = 'packages/collections/src/locks/claim.ts';
const HELD = 'packages/collections/src/locks/held.ts';
const SHUTDOWN = 'packages/collections/src/waiting/shutdown.ts';
const LOCAL_WAITERS = 'packages/collections/src/locks/waiters.ts';
const ITERATOR = 'packages/core/src/building-blocks/closable-iterator.ts';
const TURN = 'packages/collections/src/locks/contention-turn.ts';
const LEASES = 'packages/keyspace/src/types/locks/leases.ts';
const WAITERS = 'packages/keyspace/src/types/locks/waiters.ts';
const CHANGES = 'packages/keyspace/src/storage/changes/changes.ts';
const TYPED_CALLS = 'packages/node/src/gateway/typed-calls.ts';
const GATEWAY = 'packages/node/src/gateway/gateway.ts';
const CALLS = 'packages/client/src/calls.ts';
const LINK = 'packages/client/src/link.ts';
const SUBSCRIPTIONS = 'packages/client/src/subscriptions.ts';
const CONNECTION = 'packages/server/src/client/client-connection.ts';

const MEMBERS: Shape = {
  durable: 3,
  ephemeral: 0,
  clients: 0,
  isEmbedded: true,
  machineVersion: null,
  tuning: 'quick',
  hasArchive: false,
  maxDelayMs: 10,
  hasBalancer: false,
  credential: undefined,
  hasGreedyHolder: false,
  hasMemoryLimit: false,
  hasQueueControls: false,
};
const CLIENTS: Partial<Shape> = { clients: 3, isEmbedded: false };
const SLOW_COMMANDS: Partial<Shape> = { tuning: 'small', hasSlowCommands: true };

/**
 * Returns a run whose plan is given instead of drawn, so that its first seeds reach the bug, and a new workload or fault changes none of
 * them. A solo fault is injected as often as it is listed.
 */
function forced(workloads: string[], faults: string[], shape: Partial<Shape> = {}, rest: Partial<Plan> = {}) {
  const plan = {
    workloads,
    faults,
    shape: { ...MEMBERS, ...shape },
    lanes: 1,
    isLiveness: false,
    restores: false,
  };
  return async (seed: number): Promise<string[]> => {
    const { violation } = await (await import('./run.ts')).runPlan({ ...plan, ...rest, seed });
    return violation === null ? [] : [`${violation.promise}: ${violation.text}`];
  };
}

const batches = forced(['batches'], ['crash'], { clients: 2 });

/** Bugs that the whole-product simulation must find. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(
    forced(['locks'], ['close', 'hasty-close', 'close', 'hasty-close']),
    /while its work was running/,
    {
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
      'close-releases-at-once': {
        what: 'A call of close() releases locks while their work drains',
        marks: { 'stops-at-close': '() => void this.release()' },
      },
      'close-stops-renewals': {
        what: 'Locks are not renewed during close()',
        seed: 2,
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
    },
  ),
  ...bugsFor(
    forced(['locks'], ['burst', 'clock-jump', 'dead-waiter', 'burst', 'dead-waiter']),
    /at once|without a fault/,
    {
      'time-jump-ends-leases': {
        what: 'A leader does not log a jump of group time',
        file: 'packages/raft/src/engine/time/time-jumps.ts',
        find: 'if (stamp <= ceiling) return null;',
        replace: 'if (stamp <= ceiling + 3_600_000) return null;',
      },
      'renewals-queue': {
        what: 'Renewals wait behind a burst',
        marks: { 'renewal-lane': 'this.#ordered.execute(command, options, true)' },
        symptom: /(lost|expired) .*without a fault/,
      },
      'dead-waiter-stays': {
        what: 'A dead waiter is not evicted when its turn comes',
        seed: 2,
        marks: { 'waiter-has-turn': 'false' },
        symptom: /stayed free/,
      },
    },
  ),
  ...bugsFor(
    forced(['locks'], ['pause'], { maxDelayMs: 40 }, { lanes: 3 }),
    /at once|token that is not valid/,
    {
      'counts-from-the-answer': {
        what: 'A holder counts its lease from the answer instead of the request',
        file: CLAIM,
        find: 'this.terms.where), until };',
        replace: 'this.terms.where), until: this.client.clock.now() + this.terms.ttlMs };',
      },
      'renews-what-was-lost': {
        what: 'A late renewal acquires the lock again, with a token that its holder does not know',
        marks: { 'renewal-of-lost-lease': "''" },
        symptom: /a renewal revived/,
      },
    },
  ),
  ...bugsFor(forced(['locks'], ['pause', 'burst', 'burst'], CLIENTS), /at once|token that is not valid/, {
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
  ...bugsFor(
    forced(['locks'], ['wrong-clock'], { ...CLIENTS, durable: 1 }),
    /^(one-lock-holder|leases-last):/,
    {
      'sole-voter-logs-no-jump': {
        what: 'A sole voter that restarts with a wrong clock ends the leases of its clients',
        marks: { 'leases-are-orphaned': 'true' },
      },
    },
  ),
  ...bugsFor(
    forced(['jobs'], ['close', 'hasty-close', 'hasty-close', 'hasty-close', 'hasty-close']),
    /was charged/,
    {
      'close-aborts-jobs': {
        what: 'The signal of a job aborts when close() begins',
        marks: { 'aborts-job': 'shutdown.closing' },
        symptom: /signal of job \d+ aborted/,
      },
      'timeout-frees-jobs': {
        what: 'The close timeout hands a job that still runs to the next worker at once',
        marks: { 'rest-of-lease': '0' },
        symptom: /ran again within its lease/,
      },
      'close-charges-attempt': {
        what: 'A job that a shutdown interrupts is charged an attempt',
        marks: { 'hands-back': "'again'" },
      },
      'close-acknowledges': {
        what: 'A job that the close timeout interrupts is acknowledged',
        marks: { 'interrupted-job': 'lease.done({})' },
        symptom: /unfinished job was acknowledged/,
      },
    },
  ),
  ...bugsFor(
    forced(['jobs'], ['poison-job', 'clock-jump', 'burst', 'burst'], { maxDelayMs: 40 }),
    /was charged/,
    {
      'extensions-queue': {
        what: 'Extensions of job leases wait behind a burst',
        file: 'packages/keyspace/src/machine/client-facts.ts',
        find: "  settle: { renews: { how: 'keep' } },\n",
        replace: '',
        symptom: /without a fault/,
      },
      'no-isolation': {
        what: 'A suspect job runs with its neighbours',
        seed: 2,
        marks: { 'job-is-trusted': 'true' },
        symptom: /(healthy|flaky) job \d+ is in the dead-letter queue/,
      },
      'lost-lease-is-failure': {
        what: 'A lost lease is charged as a failure',
        marks: { 'lost-lease-count': '0' },
      },
      'jump-ends-job-leases': {
        what: 'A jump of group time ends the leases of jobs',
        file: 'packages/keyspace/src/types/jobs/take.ts',
        find: 'end + ms',
        replace: 'end',
        symptom: /without a fault|at once/,
      },
    },
  ),
  ...bugsFor(forced(['jobs'], ['partition']), /^one-job-holder:/, {
    'job-lease-is-short': {
      what: 'The group grants a shorter job lease than the worker assumes',
      seed: 6,
      file: 'packages/keyspace/src/types/jobs/take.ts',
      find: 'rules.leaseMs(job))',
      replace: 'Math.ceil(rules.leaseMs(job) / 10))',
    },
  }),
  ...bugsFor(forced(['transactions'], ['stampede']), /attempts|without a fault/, {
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
  ...bugsFor(forced(['watches'], ['compaction', 'compaction', 'partition']), /the next change in the log/, {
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
      what: 'The return() of a watch waits for the next change',
      file: ITERATOR,
      find: '    this.close();\n    await this.#cleanup;',
      replace: '    await this.#source?.return?.(undefined);\n    this.close();',
      symptom: /return\(\) of a watch/,
    },
  }),
  ...bugsFor(
    forced(['watches'], ['lost-replies'], CLIENTS),
    /the next change in the log is|the log implies/,
    {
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
    },
  ),
  ...bugsFor(
    forced(['watches'], ['pause'], { hasArchive: true }, { restores: true }),
    /^watches-miss-nothing:/,
    {
      'watch-resumes-in-other-history': {
        what: 'A watch resumes after a restore at a position of the old cluster',
        seed: 2,
        marks: { 'position-is-foreign': 'false' },
      },
    },
  ),
  ...bugsFor(
    forced(['registers'], ['wrong-clock'], { hasArchive: true, durable: 1 }),
    /^backups-restore: the time of entry \d+ selects/,
    {
      'stale-clock-hides-time': {
        what: 'A restore to a time ends where a stale clock was corrected, and has the later writes',
        seed: 2,
        marks: { 'is-correction': 'false', 'time-is-certain': 'true' },
      },
    },
  ),
  ...bugsFor(
    forced(['registers'], [], { hasArchive: true }, { copies: true }),
    /the archive shows one history/,
    {
      'fork-inside-segments': {
        what: 'Two logs count as one history if the ends of their segments fit together',
        marks: { 'first-entries': '[]', 'differing-segments': '[]' },
      },
    },
  ),
  ...bugsFor(forced(['imports'], ['crash'], { tuning: 'default' }), /^watches-miss-nothing:/, {
    'watch-resumes-in-dropped-entry': {
      what: 'A watch resumes in the middle of an entry whose first changes the node has dropped',
      marks: { 'lost-moves-forward': 'true' },
    },
  }),
  ...bugsFor(forced(['job-limits'], ['queue-pause', 'queue-pause']), /after the queue was resumed/, {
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
    'limiter-allows-one-more': {
      what: 'The rate limiter ignores the cost of the request',
      marks: { 'cost-of-request': '0' },
      symptom: /rate limiter is wrong/,
    },
    'worker-ignores-its-limits': {
      what: 'A worker takes jobs without storing its rate',
      marks: { 'worker-limits': '[]' },
      symptom: /exceeded the rate/,
    },
  }),
  ...bugsFor(forced(['job-features'], ['crash']), /higher priority/, {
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
  ...bugsFor(
    forced(
      ['registers'],
      ['lost-replies', 'session-eviction', 'session-eviction', 'full-node', 'lagging-nodes', 'bulk-write'],
      CLIENTS,
    ),
    /applied twice/,
    {
      'resent-in-a-new-session': {
        what: 'The writes of an evicted session are sent again in a new one',
        file: CALLS,
        find: "      this.#failByNode(call, new SmaltiError('SESSION_UNKNOWN', message, { outcome: 'unknown' }));\n",
        replace: '      call.lane.waiting.add(call);\n',
      },
      'new-number-on-resend': {
        what: 'A write that is resent is followed by a copy with a new number',
        file: CALLS,
        find: 'for (const call of this.#sent.values()) if (call.lane !== this.#renewals) this.#transmit(call, false);',
        replace: `for (const call of this.#sent.values()) if (call.lane !== this.#renewals) this.#transmit(call, false);
    for (const { spec, sequence } of [...this.#sent.values()]) if (sequence > 0) this.call(spec).catch(() => {});`,
      },
      'timeout-means-not-applied': {
        what: 'A write that is given up after it was sent counts as not applied',
        marks: { 'call-state': "'waiting'" },
        symptom: /failed as not applied/,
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
        seed: 2,
        file: CALLS,
        find: 'const { id, spec, rivals } = call;',
        replace: 'const { id, spec } = call; const rivals = [];',
        symptom: /called after it/,
      },
      'accepts-a-node-that-is-behind': {
        what: 'A client reads from a node that has applied less than the client has seen',
        seed: 2,
        file: LINK,
        find: 'seen: this.seen',
        replace: 'seen: 0',
        also: [{ file: LINK, find: 'if (frame.applied < this.seen) throw', replace: 'if (false) throw' }],
        symptom: /went back in time/,
      },
      'conditions-always-hold': {
        what: 'A read-only transaction does not check that its reads belong to one state',
        seed: 2,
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
    },
  ),
  ...bugsFor(
    forced(['registers'], Array(8).fill('silent-node'), CLIENTS),
    /no write of \S+ succeeds|did not leave a node|without a fault/,
    {
      'no-fill-after-giving-up': {
        what: 'A write that was given up is not resent as a fill, so its number stays unused',
        seed: 3,
        file: CALLS,
        find: "if (kind === 'write') this.#addConflictingWrite(call);",
        replace: "if (kind === 'write' && !call.isSettled) this.#addConflictingWrite(call);",
      },
    },
  ),
  ...bugsFor(forced([], ['silent-node', 'leaderless-node', 'missed-wake'], CLIENTS), /^clients-move-on:/, {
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
      symptom: /a worker to wake/,
    },
  }),
  ...bugsFor(forced(['queue-controls'], ['pause']), /^jobs-run:/, {
    'postponed-job-is-due': {
      what: 'A postponed job runs at once',
      marks: { postponement: '0' },
      symptom: /^postponing-is-free:/,
    },
    'timed-pause-is-shortened': {
      what: 'A short pause ends a longer one',
      marks: { 'longest-pause': 'pauseEnd' },
      symptom: /^timed-pauses-hold:/,
    },
    'cancelled-job-is-retried': {
      what: 'A cancelled job runs again',
      seed: 2,
      marks: { 'stays-cancelled': 'false' },
      symptom: /^cancelled-jobs-stop:/,
    },
    'cancellation-wakes-nobody': {
      what: 'A handler never learns of a cancellation',
      marks: { 'wakes-handlers': "'dead'" },
      symptom: /^cancelled-jobs-stop:/,
    },
    'debounce-keeps-first-value': {
      what: 'A debounced put is dropped',
      marks: { debounces: 'false' },
      symptom: /^last-value-runs:/,
    },
    'refreshes-overlap': {
      what: 'A job runs beside the started one',
      marks: { 'waits-for-started': 'false' },
      symptom: /^refreshes-never-overlap:/,
    },
    'job-ids-are-reversed': {
      what: 'jobIds are in another order',
      marks: { 'job-ids': 'jobIdsOf(result.results, written).reverse()' },
      symptom: /^transactions-name-jobs:/,
    },
    'queue-has-no-limit': {
      what: 'A take ignores queueConcurrency',
      marks: { 'queue-slots': 'count' },
      symptom: /^queue-concurrency-holds:/,
    },
    'key-is-not-charged': {
      what: 'Starts do not count against the rate of their key',
      marks: { 'charges-key': 'undefined' },
      symptom: /^keys-keep-their-rate:/,
    },
    'drain-takes-running-jobs': {
      what: 'A drain removes running jobs',
      marks: { 'drain-spares': 'false' },
      symptom: /^drains-empty-queues:/,
    },
    'destroy-keeps-jobs': {
      what: 'A deleted queue keeps its jobs',
      marks: { 'deleted-parts': 'parts.slice(1)' },
      symptom: /^destroyed-queues-are-gone:/,
    },
    'dead-jobs-stay': {
      what: 'A job that dies displaces none',
      marks: { 'trims-dead-jobs': '0' },
      symptom: /^dead-jobs-are-trimmed:/,
    },
    'dead-jobs-go-early': {
      what: 'A queue retains one dead job fewer than maxJobs',
      marks: { 'retained-dead-jobs': '(deadMaxJobs - 1)' },
      symptom: /^dead-jobs-are-trimmed:/,
    },
    'errors-are-overwritten': {
      what: 'A job has only its last error',
      marks: { 'earlier-errors': '{ ...queue.notesOf(job.id), errors: [] }' },
      symptom: /^jobs-keep-errors:/,
    },
    'idle-counts-stand-still': {
      what: 'Queues set no alarms',
      seed: 2,
      marks: { 'sets-no-alarm': '0' },
      symptom: /^counts-are-true:/,
    },
  }),
  ...bugsFor(forced(['queue-controls'], ['clock-jump']), /^jobs-run-at-their-date:/, {
    'date-ignores-calendar': { what: 'A date is taken for a group time', marks: { 'job-date': 'at' } },
  }),
  ...bugsFor(forced(['queue-controls'], ['clock-jump', 'pause']), /runs before its date/, {
    'keyed-date-ignores-calendar': {
      what: 'The date of a job with a key is taken for a group time',
      marks: { 'job-date': '(keys.length > 0 ? at : groupTimeOf(system, at))' },
    },
  }),
  ...bugsFor(forced(['queue-controls'], ['pause'], { hasMemoryLimit: true }), /^jobs-keep-errors:/, {
    'errors-are-dropped-with-free-memory': {
      what: 'A job loses earlier errors, although the memory of its group has never been full',
      marks: { 'earlier-errors': '{ ...queue.notesOf(job.id), errors: [] }' },
    },
  }),
  ...bugsFor(forced(['dated-jobs'], ['outage']), /^jobs-run-at-their-date:.*still delayed/, {
    'date-is-converted-once': {
      what: 'A job keeps the group time of its date when the lead shrinks',
      marks: { 'drops-date': 'true' },
    },
  }),
  ...bugsFor(forced(['slow-commands'], ['leader-change'], SLOW_COMMANDS), /^linearizable:/, {
    'slow-script-misses-writes': {
      what: 'Other writes commit while a slow script runs, and its effects overwrite them',
      marks: { 'holds-log': 'null', 'fork-is-useless': 'false' },
      also: [
        { file: 'packages/raft/src/engine/engine.ts', find: ' || isPast(core, input.position)', replace: '' },
        { file: 'packages/keyspace/src/machine/machine.ts', find: 'return MISPLACED_EFFECTS;', replace: ';' },
      ],
    },
  }),
  ...bugsFor(forced(['slow-commands'], ['interrupted-split'], SLOW_COMMANDS), /state machine failed/, {
    'split-command-outlives-leader': {
      what: "The first entries of a deposed leader's split command are joined with those of the next leader",
      file: 'packages/raft/src/machine/run-assembly.ts',
      find: 'if (goesOn) return null;',
      replace: 'return null;',
    },
  }),
  ...bugsFor(forced(['schedules'], ['crash']), /^one-job-per-occurrence:/, {
    'fires-without-comparing': {
      what: 'Each process enqueues the occurrence',
      marks: { 'fires-pending-occurrence': 'at' },
      symptom: /has the jobs/,
    },
    'failover-loses-occurrences': {
      what: 'The next occurrence is computed from the current time',
      seed: 2,
      marks: { 'schedule-grace': '0' },
      symptom: /has not run/,
    },
    'latest-replaces-run-by-hand': {
      what: "overlap: 'latest' cancels a run that was requested by hand",
      marks: { 'run-is-occurrence': 'OCCURRENCE' },
    },
  }),
  ...bugsFor(forced(['schedules'], ['crash']), /^intervals-do-not-drift:/, {
    'interval-drifts': {
      what: 'An interval counts from a late firing or a change',
      marks: { 'interval-rounds-down': 'after' },
    },
  }),
  ...bugsFor(forced(['schedules'], []), /^paused-schedules-put-no-jobs:/, {
    'fires-while-paused': {
      what: 'A paused schedule puts jobs',
      seed: 2,
      marks: { 'schedule-is-paused': 'false' },
      symptom: /while it was paused/,
    },
    'fires-after-pause': {
      what: 'Resuming puts the jobs of the pause',
      seed: 2,
      marks: { 'resumed-at': '0' },
      symptom: /has made up for/,
    },
  }),
  ...bugsFor(forced(['schedules'], ['wrong-clock'], { durable: 1 }), /^schedules-follow-clocks:/, {
    'calendar-stays-ahead': {
      what: 'Schedules stay ahead after wrong clocks were corrected',
      seed: 2,
      marks: { 'has-calendar': 'false' },
    },
    'stored-schedules-stay-ahead': {
      what: 'Stored schedules stall after wrong clocks were corrected',
      seed: 2,
      marks: { 'sweeps-corrections': 'false' },
    },
  }),
  ...bugsFor(forced(['schedules'], [], { hasMemoryLimit: true }), /^full-memory-drains:/, {
    'stored-schedules-need-memory': {
      what: 'Stored schedules put no jobs while memory is full',
      marks: { 'bulk-share': '0' },
    },
  }),
  ...bugsFor(forced(['backlog'], [], { hasMemoryLimit: true }), /^full-memory-drains:/, {
    'refusal-costs-attempt': {
      what: 'A job dies because its handler was refused',
      marks: { 'refusal-is-free': 'false' },
      symptom: /^refusals-cost-no-attempt:/,
    },
    'full-memory-stops-workers': {
      what: 'A transaction that completes a job is refused while memory is full',
      marks: { 'frees-memory': 'true' },
    },
    'completions-are-unbounded': {
      what: 'What transactions add is not charged to the reserve',
      marks: { 'counts-transactions': 'false' },
      symptom: /^reserve-is-bounded:/,
    },
  }),
  ...bugsFor(
    forced([], ['deploy'], { ephemeral: 2 }),
    /^(durable-members-vote|members-recover|majority-makes-progress):/,
    {
      'votes-drift': {
        what: 'A restarting durable voter loses its vote to an ephemeral member, and never gets it back',
        marks: {
          'reserve-is-durable': 'true',
          'voter-may-return': 'false',
          'may-yield-vote': 'true',
          'reclaims-vote': 'undefined',
        },
      },
    },
  ),
  ...bugsFor(forced([], ['scale'], { durable: 0, ephemeral: 3 }), /^members-recover:/, {
    'voter-takes-its-vote-along': {
      what: 'An ephemeral voter without a replacement closes with its vote',
      marks: { 'shrinks-voters': 'false' },
    },
  }),
  ...bugsFor(
    forced([], ['cut-scale-down'], { durable: 0, ephemeral: 3, tuning: 'default' }),
    /^members-recover:/,
    {
      'closing-voter-gives-up-at-once': {
        what: 'A closing voter that has lost its connections takes the other voters for stopped',
        marks: { 'absent-have-departed': 'true' },
      },
      'closing-voter-gives-up-on-quorum': {
        what: 'A closing voter waits only briefly for a voter that is cut off',
        seed: 2,
        marks: { 'others-have-departed': 'true' },
      },
    },
  ),
  ...bugsFor(forced([], ['partition'], { ...CLIENTS, hasBalancer: true }), /^clients-move-on:/, {
    'client-stays-without-leader': {
      what: 'A client behind a balancer stays on a node without a leader',
      seed: 2,
      marks: { 'drops-leaderless-node': 'null' },
    },
  }),
  ...bugsFor(forced([], ['bad-credentials'], { ...CLIENTS, credential: 'ticket' }), /^clients-keep-trying:/, {
    'one-refusal-is-final': {
      what: 'A running client gives up at the first refusal',
      marks: { 'refusal-is-final': "this.cluster !== ''" },
    },
    'ticket-never-expires': {
      what: 'A node keeps serving a connection whose ticket has expired',
      marks: { 'ticket-life': '1' },
      symptom: /^tickets-expire:/,
    },
    'subscription-keeps-share': {
      what: "A subscription that has ended still counts against its ticket's share",
      file: 'packages/server/src/client/client-views.ts',
      find: '    subscription?.release?.();\n',
      replace: '',
      symptom: /^nothing-is-left:.* a share of/,
    },
  }),
  ...bugsFor(
    forced([], [], { ...CLIENTS, tuning: 'default', credential: 'password', hasGreedyHolder: true }),
    /^shares-hold:/,
    {
      'holders-have-no-share': {
        what: 'A ticket holder may use as much as a client with a password',
        marks: { 'has-share': 'false' },
      },
    },
  ),
  ...bugsFor(forced(['jobs'], []), /^nothing-is-left:.* the lease ".jobs/, {
    'given-back-job-keeps-lease': {
      what: 'A job that is given back keeps its lease',
      file: 'packages/collections/src/jobs/worker/job-lease.ts',
      find: 'giveBack(delayMs = 0, ready?: Promise<void>): Promise<void> {',
      replace:
        'giveBack(delayMs = 0, ready?: Promise<void>): Promise<void> { return this.#settle(async () => {});',
    },
  }),
  ...bugsFor(forced(['job-features'], [], CLIENTS), /^nothing-is-left:/, {
    'closed-events-observe': {
      what: 'A reader of job events that has ended still observes its queue',
      file: 'packages/collections/src/jobs/queue/events.ts',
      find: 'const unlisten =',
      replace: 'observation.close = () => {};\n  const unlisten =',
      symptom: /^nothing-is-left:.* a subscription to ".features"/,
    },
  }),
  ...bugsFor(forced([], ['burst']), /^nothing-is-left:/, {
    'expired-call-keeps-memory': {
      what: 'A write that times out in the queue of waiting calls keeps its memory reserved',
      file: 'packages/node/src/gateway/call-queue.ts',
      find: '    if (verdict?.refused === null) gateway.release(verdict);\n',
      replace: '',
      symptom: /^nothing-is-left:.* memory reservation/,
    },
    'expired-call-releases-twice': {
      what: 'A write that times out in the queue of waiting calls releases its memory twice',
      file: 'packages/node/src/gateway/call-queue.ts',
      find: 'gateway.release(verdict);',
      replace: 'for (const each of [verdict, verdict]) gateway.release(each);',
      symptom: /^nothing-is-left:.* released twice/,
    },
  }),
  ...bugsFor(forced(['topics', 'job-limits'], []), /^nothing-is-left:/, {
    'release-keeps-bytes': {
      what: 'The gateway does not subtract the memory of a command that has settled',
      file: GATEWAY,
      find: '    this.#reservedBytes -= bytes;\n',
      replace: '',
      symptom: /^nothing-is-left:.* \d+ bytes in the gateway/,
    },
    'release-keeps-command': {
      what: 'The gateway counts a command that has settled as in flight',
      file: GATEWAY,
      find: '    this.#inFlight[kind] -= 1;\n',
      replace: '',
      symptom: /^nothing-is-left:.* \d+ commands in the gateway/,
    },
    'release-keeps-draw': {
      what: 'A command that has settled keeps its draw on the reserve',
      file: GATEWAY,
      find: '    if (draw !== undefined) this.#reserve.release(draw);\n',
      replace: '',
      symptom: /^nothing-is-left:.* \d+ drawnBytes in the gateway/,
    },
    'stopped-worker-counts': {
      what: 'A node counts a worker that has stopped',
      file: 'packages/node/src/peer-queries/worker-counts.ts',
      find: 'if (--queue.observations === 0) this.#queues.delete(digest);',
      replace: '',
      symptom: /^nothing-is-left:.* a worker of/,
    },
    'topic-ignores-signal': {
      what: 'A subscription to a topic ends only when its process closes',
      file: 'packages/collections/src/topics/topic.ts',
      find: 'endWith(subscription, this.#client, call.signal);',
      replace: 'endWith(subscription, this.#client, undefined);',
      symptom: /^nothing-is-left:.* a subscription to a topic/,
    },
  }),
  ...bugsFor(forced(['locks', 'watches'], []), /^nothing-is-left:/, {
    'closing-holder-keeps-lock': {
      what: 'A lock that is released during close() stays in the state',
      file: HELD,
      find: 'void this.#shutdown.track(this.#claim.release()).then(',
      replace: 'void (this.#shutdown.closing.aborted ? Promise.resolve() : this.#claim.release()).then(',
      symptom: /^nothing-is-left:.* the lease "l/,
    },
    'leaving-waiter-stays': {
      what: 'A process that stops waiting for a lock stays registered',
      file: LOCAL_WAITERS,
      find: 'if (isStale && queue.shared.mayExist) {',
      replace: 'if (false) {',
      symptom: /^nothing-is-left:.* a waiter for/,
    },
    'checkpoint-keeps-lease': {
      what: 'A checkpoint that has been stored keeps its chunks leased',
      file: 'packages/raft/src/checkpoints/checkpoint-writer.ts',
      find: '    job.lease?.release();\n    job.captured.release();',
      replace: '    job.captured.release();',
      symptom: /^nothing-is-left:.* a checkpoint lease/,
    },
    'closed-watch-follows': {
      what: 'A watch that has ended still follows its key',
      file: 'packages/collections/src/backend/local-view.ts',
      find: '    this.#unfollow?.();\n',
      replace: '',
      symptom: /^nothing-is-left:.* a subscription to "items"/,
    },
  }),
  ...bugsFor(forced(['watches', 'topics'], ['lost-replies'], CLIENTS), /^nothing-is-left:/, {
    'cancel-skips-views': {
      what: 'A node ignores that a client cancels a watch',
      file: CONNECTION,
      find: 'of [views, this.#topics]',
      replace: 'of [this.#topics]',
      symptom: /^nothing-is-left:.* a subscription to "items"/,
    },
    'cancel-skips-topics': {
      what: 'A node ignores that a client leaves a topic',
      file: CONNECTION,
      find: 'of [views, this.#topics]',
      replace: 'of [views]',
      symptom: /^nothing-is-left:.* a subscription to a topic/,
    },
    'lost-connection-keeps-views': {
      what: 'A connection that has ended keeps its watches',
      file: CONNECTION,
      find: '    this.#views.close();\n',
      replace: '',
      symptom: /^nothing-is-left:.* a subscription to "items"/,
    },
  }),
  ...bugsFor(batches, /^held-jobs-wait:/, {
    'release-before-last-member': {
      what: 'A job is released while one member is unfinished',
      marks: { 'awaited-members': '(unfinished <= 1 || isCancelling === 1)' },
    },
    'release-ignores-failures': {
      what: 'A job is released although a member has failed',
      marks: { 'failed-members': '0' },
    },
    'requeue-skips-hold': { what: 'A requeued job is not held again', marks: { 'requeue-holds': 'false' } },
  }),
  ...bugsFor(batches, /^jobs-are-released-once:/, {
    'release-for-each-attempt': {
      what: 'A failed attempt makes a released job wait again',
      marks: {
        'retried-job':
          'job.header.hasAfter ? this.holdForBatch(this.#releaseSlot(waiting), 0, 0) : this.enqueue(waiting, this.time + delayMs)',
      },
    },
  }),
  ...bugsFor(batches, /^held-jobs-move-on:/, {
    'cancel-strands': {
      what: 'A cancelled member stays unfinished',
      marks: { 'removed-job-links': 'job.header.hasAfter && this.links.removed(job.id)' },
    },
    'drain-strands': {
      what: 'A drained member stays unfinished',
      seed: 2,
      marks: {
        'drained-job': 'queue.cancel({ ...found.job, header: { ...found.job.header, isMember: false } })',
      },
    },
    'destroy-strands': {
      what: 'A destroyed member stays unfinished',
      marks: { 'destroyed-links': 'undefined' },
    },
    'deadline-strands': {
      what: 'A member that passes its deadline stays unfinished',
      marks: { 'late-job': '{ ...job, header: { ...job.header, isMember: false } }' },
    },
    'keep-dead-strands': {
      what: 'A dead member that is deleted becomes unfinished',
      marks: { 'deleted-job-links': 'this.#queue.links.requeued(id)' },
    },
  }),
  ...bugsFor(batches, /^batches-are-counted:/, {
    'run-expires-early': {
      what: 'A run is kept for a second instead of an hour',
      marks: { 'run-retention': '1_000' },
    },
  }),
  ...bugsFor(
    forced(['batches'], ['upgrade', 'crash'], { clients: 2, machineVersion: 6 }),
    /^cancelled-runs-stop:/,
    {
      'cancelled-run-grows': {
        what: 'A cancelled run accepts members after an upgrade',
        marks: { 'final-cancel-since': '8' },
      },
    },
  ),
  ...bugsFor(batches, /^deadlines-hold:/, {
    'late-job-starts': { what: 'A take ignores the deadline', marks: { 'take-checks-deadline': 'false' } },
  }),
  ...bugsFor(batches, /^steps-are-kept:/, {
    'requeue-drops-steps': {
      what: 'A requeued job loses its steps',
      marks: { 'requeued-notes': "{ ...notes, errors: [], steps: '' }" },
    },
    'step-runs-again': {
      what: 'A worker ignores the recorded steps',
      marks: { 'recorded-step': 'undefined' },
    },
  }),
  ...bugsFor(forced(['steps'], ['crash'], { clients: 2 }), /^steps-are-ordered:/, {
    'branch-outlives-failure': {
      what: 'A parallel branch starts a step after its attempt has failed',
      marks: { 'attempt-has-failed': 'false' },
    },
    'race-changes-winner': {
      what: 'A retry has another winner of a race',
      marks: { 'record-position': '0' },
    },
  }),
  ...bugsFor(forced(['steps'], [], { hasMemoryLimit: true }), /^steps-move-on:/, {
    'steps-stop-full-queue': {
      what: 'Steps that wait for memory occupy all workers',
      marks: { 'parks-job': 'false' },
    },
  }),
  ...bugsFor('packages/collections/test/jobs/steps.test.ts', /the end of an attempt/, {
    'step-starts-after-failure': {
      what: 'A step starts while a failed attempt waits for another',
      marks: { 'attempt-has-failed': 'false' },
    },
    'nested-step-is-refused': {
      what: 'A failed attempt refuses a nested step, which repeats the enclosing one',
      marks: { 'nested-step': 'false' },
    },
    'replay-in-call-order': {
      what: 'Recorded steps return in the order of their calls',
      marks: { 'record-position': '0' },
      symptom: /a race keeps its winner/,
    },
    'records-in-parallel': {
      what: 'A step returns before one that was recorded earlier',
      marks: { 'previous-record': 'Promise.resolve()' },
      symptom: /a race keeps its winner/,
    },
    'version-refusal-counts': {
      what: 'A step uses up attempts during an upgrade',
      marks: { 'step-lacks-version': 'null' },
      symptom: /costs no attempt/,
    },
  }),
  ...bugsFor('packages/collections/test/jobs/parked-steps.test.ts', /a backlog drains/, {
    'parked-job-keeps-slot': {
      what: 'A step that waits for memory keeps its slot',
      marks: { 'parks-job': 'false' },
    },
    'no-job-is-turned-away': {
      what: 'New jobs begin their steps ahead of the retries that would free memory',
      marks: { 'turns-away': 'false' },
    },
  }),
];
