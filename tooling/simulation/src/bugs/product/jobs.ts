import { type Bug, bugsFor } from '../bug.ts';
import { CLIENTS, forced } from './forced-plan.ts';

/** Bugs in queues and schedules. */
export const JOB_BUGS: readonly Bug[] = [
  ...bugsFor(
    forced(['jobs'], ['bad-line', 'lagging-nodes', 'lagging-nodes'], { ...CLIENTS, maxDelayMs: 80 }),
    /^one-job-holder:/,
    {
      'node-frees-granted-job': {
        what: 'A node gives back the jobs of a worker that still waits for them',
        marks: { 'keeps-granted-job': "(leaseMs = 0, 'back')" },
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
        seed: 4,
        marks: { 'job-is-trusted': 'true' },
        symptom: /(healthy|flaky) job \d+ is in the dead-letter queue/,
      },
      'lost-lease-is-failure': {
        what: 'A lost lease is charged as a failure',
        seed: 2,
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
  ...bugsFor(forced(['jobs'], ['partition']), /an unfinished job was acknowledged/, {
    'stopped-job-completes': {
      what: 'A handler that returns at its aborted signal completes its job',
      seed: 29,
      marks: { 'may-have-stopped': 'false' },
    },
  }),
  ...bugsFor(forced(['jobs'], ['partition']), /^one-job-holder:/, {
    'job-lease-is-short': {
      what: 'The group grants a shorter job lease than the worker assumes',
      seed: 6,
      file: 'packages/keyspace/src/types/jobs/take.ts',
      find: 'rules.leaseMs(job))',
      replace: 'Math.ceil(rules.leaseMs(job) / 10))',
    },
  }),
  ...bugsFor(
    forced(['job-limits'], ['woken-worker', 'woken-worker', 'woken-worker'], { ...CLIENTS, durable: 1 }),
    /^turns-pass-on:/,
    {
      'paused-worker-keeps-turn': {
        what: 'A worker that was woken and does not act is never passed over',
        marks: { 'pass-over-time': '60_000' },
      },
    },
  ),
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
      seed: 7,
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
      seed: 12,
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
      seed: 7,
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
      what: 'A job keeps the group time of its date when the calendar offset shrinks',
      marks: { 'drops-date': 'true' },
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
      seed: 12,
      marks: { 'schedule-is-paused': 'false' },
      symptom: /while it was paused/,
    },
    'fires-after-pause': {
      what: 'Resuming puts the jobs of the pause',
      seed: 12,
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
];
