import { type Bug, bugsFor } from '../bug.ts';
import { forced } from './forced-plan.ts';

const runBatchSeed = forced(['batches'], ['crash'], { clients: 2 });

/** Bugs in batches and steps. */
export const BATCH_BUGS: readonly Bug[] = [
  ...bugsFor(runBatchSeed, /^held-jobs-wait:/, {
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
  ...bugsFor(runBatchSeed, /^jobs-are-released-once:/, {
    'release-for-each-attempt': {
      what: 'A failed attempt makes a released job wait again',
      marks: {
        'retried-job':
          'job.header.hasAfter ? this.holdForBatch(this.#releaseSlot(waiting), 0, 0) : this.enqueue(waiting, this.time + delayMs)',
      },
    },
  }),
  ...bugsFor(runBatchSeed, /^held-jobs-move-on:/, {
    'cancel-strands': {
      what: 'A cancelled member stays unfinished',
      marks: { 'removed-job-links': 'job.header.hasAfter && this.links.removed(job.id)' },
    },
    'drain-strands': {
      what: 'A drained member stays unfinished',
      seed: 4,
      marks: {
        'drained-job': 'queue.cancel({ ...found.job, header: { ...found.job.header, isMember: false } })',
      },
    },
    'destroy-strands': {
      what: 'A destroyed member stays unfinished',
      seed: 2,
      marks: { 'destroyed-links': 'undefined' },
    },
    'deadline-strands': {
      what: 'A member that passes its deadline stays unfinished',
      seed: 2,
      marks: { 'late-job': '{ ...job, header: { ...job.header, isMember: false } }' },
    },
    'keep-dead-strands': {
      what: 'A dead member that is deleted becomes unfinished',
      marks: { 'deleted-job-links': 'this.#queue.links.requeued(id)' },
    },
  }),
  ...bugsFor(runBatchSeed, /^batches-are-counted:/, {
    'run-expires-early': {
      what: 'A run is kept for a second instead of an hour',
      marks: { 'run-retention': '1_000' },
    },
  }),
  ...bugsFor(forced(['batches'], ['crash'], { clients: 2 }), /^cancelled-runs-stop:/, {
    'cancelled-run-grows': {
      what: 'A cancelled run accepts members',
      seed: 3,
      marks: { 'final-cancel-since': '8' },
    },
  }),
  ...bugsFor(runBatchSeed, /^deadlines-hold:/, {
    'late-job-starts': {
      what: 'A take ignores the deadline',
      seed: 2,
      marks: { 'take-checks-deadline': 'false' },
    },
  }),
  ...bugsFor(runBatchSeed, /^steps-are-kept:/, {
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
      marks: { 'suspends-job': 'false' },
    },
  }),
];
