import { type Bug, bugsFor } from '@smalti/simulation/bug';

const QUEUE_FILE = 'packages/keyspace/src/types/jobs/stored-queue.ts';

/** The models report a difference with a failed assertion. No other error counts. */
const ASSERTION_ERROR = /^AssertionError/;
const collectErrors = (test: Promise<unknown>) =>
  test.then(
    () => [],
    (error: Error) => [String(error)],
  );
const runQueueSeed = (seed: number) =>
  collectErrors(import('./queue-run.ts').then(({ QueueRun }) => new QueueRun(seed).run()));
const runBatchSeed = (seed: number) =>
  collectErrors(import('./batch-run.ts').then(({ BatchRun }) => new BatchRun(seed).run()));

/** Bugs in the state machine of queues, which the model tests must find. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(runQueueSeed, ASSERTION_ERROR, {
    'index-at-version-3': { what: 'Every lease is indexed', marks: { 'indexes-lease': 'true' } },
    'counters-at-version-3': { what: 'Every job is counted', seed: 3, marks: { 'skips-counters': 'false' } },
    'dead-keeps-slot': {
      what: 'A job that dies keeps its slot',
      seed: 3,
      marks: { 'buried-job': '{ ...job, header: { ...job.header, hasSlot: false } }' },
    },
    'take-ignores-pause': { what: 'A take ignores the pause', marks: { 'queue-is-paused': 'false' } },
    'backoff-frees-slot': {
      what: 'A job in backoff is overtaken',
      seed: 22,
      marks: { 'ordered-concurrency': '-1' },
    },
    'hand-back-frees-slot': {
      what: 'A job that is handed back frees its slot',
      seed: 2,
      file: QUEUE_FILE,
      find: '{ ...this.#endLease(job), attempt',
      replace: '{ ...this.#releaseSlot(this.#endLease(job)), attempt',
    },
    'reaps-only-at-the-head': {
      what: 'An expired lease waits behind the backlog',
      marks: { 'reaps-leases': 'undefined' },
    },
    'jump-ends-job-leases': {
      what: 'A jump of group time ends leases',
      seed: 2,
      file: 'packages/keyspace/src/types/jobs/take.ts',
      find: 'end + ms',
      replace: 'end',
    },
    'due-ignores-rate': {
      what: 'Workers poll while the rate is used up',
      file: QUEUE_FILE,
      find: 'this.rate.blockedUntil ?? 0',
      replace: '0',
    },
    'due-ignores-delayed': {
      what: 'Workers sleep through a delayed job',
      file: QUEUE_FILE,
      find: "firstOf(this.part('delayed')), ",
      replace: '',
    },
    'admitted-job-jumps-the-queue': {
      what: 'A saturated key starves the others',
      file: QUEUE_FILE,
      find: 'as JobRecord, { hasSlot: true }), this.time)',
      replace: 'as JobRecord, { hasSlot: true }), createdAt(id))',
    },
    'dedup-without-id-check': {
      what: "A job releases another job's deduplication key",
      marks: { 'dedup-holder': 'id' },
    },
    'revives-a-duplicate': {
      what: 'A dead job is requeued without its deduplication key',
      marks: { 'revived-key': 'id' },
    },
    'result-without-token': {
      what: 'A worker that has lost its lease stores a result',
      file: QUEUE_FILE,
      find: 'job?.token === token ? job : null',
      replace: 'token && job?.token ? job : null',
    },
    'alarm-at-version-4': { what: 'Alarms are set at every version', marks: { 'sets-no-alarm': '5' } },
    'refresh-overlaps': {
      what: 'A job runs beside the started job with its deduplication key',
      seed: 5,
      marks: { 'waits-for-started': 'false' },
    },
    'cancelled-job-returns': {
      what: 'A running job that was cancelled is retried',
      seed: 4,
      marks: { 'stays-cancelled': 'false' },
    },
    'debounce-keeps-slot': {
      what: 'A job that is replaced keeps the slot of its old key',
      marks: { 'replaced-job-frees-slot': 'undefined' },
    },
    'front-stays': {
      what: 'A key stops when the job that waits for its rate loses its slot',
      marks: { 'front-leaves': 'undefined' },
    },
    'unlimited-queue': {
      what: 'A take ignores the concurrency of the queue',
      marks: { 'queue-slots': 'count' },
    },
    'date-in-group-time': { what: 'A date is taken for a group time', seed: 2, marks: { 'job-date': 'at' } },
    'drains-running-jobs': {
      what: 'Draining removes running jobs',
      seed: 2,
      marks: { 'drain-spares': 'false' },
    },
    'pause-is-shortened': { what: 'A short pause ends a longer one', marks: { 'longest-pause': 'pauseEnd' } },
    'polls-for-suspects': {
      what: 'Workers poll for a suspect that may not start',
      marks: { 'suspect-due': '0' },
    },
    'cancelled-job-keeps-key': {
      what: 'A running job that was cancelled keeps its deduplication key',
      seed: 5,
      marks: { 'cancel-frees-key': 'false' },
    },
    'delay-counts-as-waiting': {
      what: 'A job that waits for another counts its delay as waiting',
      seed: 4,
      marks: { 'blocked-job-waits': 'createdAt(job.id)' },
    },
    'run-counts-as-waiting': {
      what: 'A job whose lease has expired counts its run as waiting',
      seed: 2,
      marks: { 'recovered-job-waits': 'undefined' },
    },
    'started-job-still-waits': {
      what: 'A job counts as waiting after its start',
      marks: { 'start-ends-wait': 'undefined' },
    },
    'fixed-rate-window': {
      what: 'The rate has fixed windows',
      file: 'packages/keyspace/src/types/jobs/rate-log.ts',
      find: 'this.#time - this.#windowMs + 1',
      replace: 'this.#time - (this.#time % this.#windowMs)',
    },
  }),
  ...bugsFor(runBatchSeed, /held-jobs-wait:/, {
    'release-before-last-member': {
      what: 'A job is released while one member is unfinished',
      marks: { 'awaited-members': '(unfinished <= 1 || isCancelling === 1)' },
    },
    'release-ignores-failures': {
      what: 'A job is released although a member has failed',
      marks: { 'failed-members': '0' },
    },
    'late-member-joins': {
      what: 'A run accepts a member after it has released its held job',
      seed: 2,
      marks: { 'refuses-late-member': 'false' },
    },
    'retry-releases': { what: 'Retrying a held job releases it', marks: { 'retry-keeps-hold': 'true' } },
    'requeue-skips-hold': { what: 'A requeued job is not held again', marks: { 'requeue-holds': 'false' } },
    'cancelled-run-holds': {
      what: 'An opened run accepts a held job after its cancellation',
      seed: 2,
      marks: { 'refuses-after': '0' },
    },
    'hour-ends-hold': {
      what: 'A run in use gets the alarm for its expiry',
      seed: 27,
      marks: { 'run-references': '0' },
    },
  }),
  ...bugsFor(runBatchSeed, /a valid put to \w+ was refused/, {
    'release-recorded-early': {
      what: 'Late members are refused before the activation',
      seed: 2,
      marks: { 'records-release-since': '6' },
    },
    'requeued-member-cannot-add': {
      what: 'A run stays closed to the jobs of a requeued member',
      seed: 13,
      marks: { 'requeue-reopens': 'RELEASED' },
    },
  }),
  ...bugsFor(runBatchSeed, /jobs-are-released-once:/, {
    'release-for-each-attempt': {
      what: 'A failed attempt makes a released job wait again',
      seed: 4,
      marks: {
        'retried-job':
          'job.header.hasAfter ? this.holdForBatch(this.#releaseSlot(waiting), 0, 0) : this.enqueue(waiting, this.time + delayMs)',
      },
    },
    'debounce-holds-again': {
      what: 'A debounced put holds a released job again',
      seed: 2,
      marks: { 'debounce-keeps-hold': 'true' },
    },
  }),
  ...bugsFor(runBatchSeed, /held-jobs-move-on:/, {
    'cancel-strands': {
      what: 'A cancelled member stays unfinished',
      marks: { 'removed-job-links': 'job.header.hasAfter && this.links.removed(job.id)' },
    },
    'drain-strands': {
      what: 'A drained member stays unfinished',
      marks: {
        'drained-job': 'queue.cancel({ ...found.job, header: { ...found.job.header, isMember: false } })',
      },
    },
    'destroy-strands': {
      what: 'A destroyed member stays unfinished',
      marks: { 'destroyed-links': 'undefined' },
    },
    'death-strands': {
      what: 'A dead member stays unfinished',
      marks: { 'dead-job-links': 'job.header.hasAfter && this.links.died(job.id)' },
    },
    'deadline-strands': {
      what: 'A member that passes its deadline stays unfinished',
      marks: { 'late-job': '{ ...job, header: { ...job.header, isMember: false } }' },
    },
    'keep-dead-strands': {
      what: 'A dead member that is deleted becomes unfinished',
      marks: { 'deleted-job-links': 'this.#queue.links.requeued(id)' },
    },
    'requeue-strands': {
      what: 'No tick decides on a job that is held again',
      marks: { 'hold-sets-alarm': 'undefined' },
    },
  }),
  ...bugsFor(runBatchSeed, /nothing-is-left:/, {
    'deleted-job-keeps-run': {
      what: 'A dead job that is deleted keeps its run',
      marks: { 'deleted-job-links': 'undefined' },
    },
    'run-leaves-members': {
      what: 'An expired run leaves its members behind',
      marks: { 'removes-members': 'undefined' },
    },
  }),
  ...bugsFor(runBatchSeed, /batches-are-counted:/, {
    'cancelled-run-goes-on': {
      what: 'A cancelled run takes in the next members of its name',
      marks: { 'cancel-ends-run': '-1' },
    },
    'run-ends-between-puts': {
      what: 'A put by name does not keep a decided run open',
      seed: 3,
      marks: { 'put-reopens-run': 'void 0' },
    },
    'run-expires-early': {
      what: 'A run is kept for a second instead of an hour',
      marks: { 'run-retention': '1_000' },
    },
    'opened-run-expires-early': {
      what: 'An opened run is kept for an hour at most',
      marks: { 'opened-retention': 'Math.min(keepMs, KEEP_RUN_MS)' },
    },
    'open-joins-old-run': {
      what: 'Opening a batch continues its newest run',
      marks: {
        'opened-run': 'BatchRun.find(system, { name, run: 0 }) ?? BatchRun.start(system, name, keepMs)',
      },
    },
    'final-cancel-at-version-6': {
      what: 'A cancelled run ignores puts at version 6',
      seed: 4,
      marks: { 'final-cancel-since': '6' },
    },
    'drops-needed-results': {
      what: 'A run to which a job refers loses its results',
      marks: { 'needed-results': '0' },
    },
  }),
  ...bugsFor(runBatchSeed, /cancelled-runs-stop:/, {
    'cancelled-run-grows': { what: 'A cancelled run accepts members', marks: { 'final-cancel-since': '8' } },
    'strict-put-is-silent': {
      what: "A cancelled run drops a producer's jobs without an error",
      seed: 3,
      marks: { 'strict-put': '() => NO' },
    },
  }),
  ...bugsFor(runBatchSeed, /deadlines-hold:/, {
    'late-job-starts': {
      what: 'A take ignores the deadline',
      seed: 2,
      marks: { 'take-checks-deadline': 'false' },
    },
    'late-job-stays': { what: 'A deadline gets no tick', marks: { 'deadline-alarm': 'undefined' } },
  }),
  ...bugsFor(runBatchSeed, /steps-are-kept:/, {
    'requeue-drops-steps': {
      what: 'A requeued job loses its steps',
      seed: 3,
      marks: { 'requeued-notes': "{ ...notes, errors: [], steps: '' }" },
    },
    'step-without-lease': {
      what: 'A worker that has lost its lease records a step',
      marks: { 'step-lease': 'queue.find(id)' },
    },
  }),
];
