import type { Bug } from '../bugs/bug.ts';
import type { Plan } from './plan.ts';
import type { PromiseName } from './promises.ts';

/** Runs generated seeds, but skips those whose plan cannot reach the bug. @param changes replaces parts of each plan. */
function seedsWith(
  canReach: (plan: Plan) => boolean,
  changes: Partial<Plan> = {},
): Pick<Bug, 'run' | 'maxSeeds'> {
  const run = async (seed: number): Promise<string[]> => {
    const [{ drawPlan }, { runPlan }] = [await import('./plan.ts'), await import('./run.ts')];
    const plan = { ...drawPlan(seed), ...changes };
    const violation = canReach(plan) ? (await runPlan(plan)).violation : null;
    return violation === null ? [] : [`${violation.promise}: ${violation.text}`];
  };
  return { run, maxSeeds: 1_000 };
}

/** Bugs in queues, by id: what goes wrong, the promise that it breaks, and the mark with its replacement. */
const QUEUE_BUGS: Record<string, [what: string, PromiseName, marks: Record<string, string>, seed?: number]> =
  {
    'postponed-job-is-due': ['a postponed job runs at once', 'postponing-is-free', { postponement: '0' }],
    'timed-pause-is-shortened': [
      'a short pause ends a longer one',
      'timed-pauses-hold',
      { 'longest-pause': 'pauseEnd' },
    ],
    'cancelled-job-is-retried': [
      'a cancelled job runs again',
      'cancelled-jobs-stop',
      { 'stays-cancelled': 'false' },
    ],
    'cancellation-wakes-nobody': [
      'a handler never learns of a cancellation',
      'cancelled-jobs-stop',
      { 'wakes-handlers': "'dead'" },
    ],
    'date-ignores-calendar': [
      'a date is taken for a group time',
      'jobs-run-at-their-date',
      { 'job-date': 'at' },
    ],
    'debounce-keeps-first-value': ['a debounced put is dropped', 'last-value-runs', { debounces: 'false' }],
    'refreshes-overlap': [
      'a job runs beside the started one',
      'refreshes-never-overlap',
      { 'waits-for-started': 'false' },
    ],
    'job-ids-are-reversed': [
      'jobIds are in another order',
      'transactions-name-jobs',
      { 'job-ids': 'jobIdsOf(result.results, written).reverse()' },
    ],
    'queue-has-no-limit': [
      'a take ignores queueConcurrency',
      'queue-concurrency-holds',
      { 'queue-slots': 'count' },
      12,
    ],
    'key-is-not-charged': [
      'starts do not count against the rate of their key',
      'keys-keep-their-rate',
      { 'charges-key': 'undefined' },
    ],
    'drain-takes-running-jobs': [
      'a drain removes running jobs',
      'drains-empty-queues',
      { 'drain-spares': 'false' },
    ],
    'destroy-keeps-jobs': [
      'a deleted queue keeps its jobs',
      'destroyed-queues-are-gone',
      { 'deleted-parts': 'parts.slice(1)' },
    ],
    'dead-jobs-stay': ['a job that dies displaces none', 'dead-jobs-are-trimmed', { 'trims-dead-jobs': '0' }],
    'errors-are-overwritten': [
      'a job has only its last error',
      'jobs-keep-errors',
      { 'earlier-errors': '{ ...queue.notesOf(job.id), errors: [] }' },
    ],
    'idle-counts-stand-still': ['queues set no alarms', 'counts-are-true', { 'sets-no-alarm': '0' }],
  };

/** Bugs that the whole-product simulation must find. */
export const BUGS: readonly Bug[] = [
  ...Object.entries(QUEUE_BUGS).map(([id, [what, promise, marks, seed = 10]]) => ({
    id,
    seed,
    // Without other workloads the group becomes idle, and a run is shorter.
    ...seedsWith(({ shape }) => shape.machineVersion === null, {
      workloads: ['queue-controls'],
      restores: false,
    }),
    what,
    marks,
    symptom: new RegExp(`^${promise}:`),
  })),
  {
    id: 'votes-drift',
    seed: 3,
    ...seedsWith(({ shape }) => shape.durable > 0 && shape.ephemeral > 0),
    what: 'a restarting durable voter loses its vote to an ephemeral member, and never gets it back',
    marks: {
      'reserve-is-durable': 'true',
      'voter-may-return': 'false',
      'may-yield-vote': 'true',
      'reclaims-vote': 'undefined',
    },
    symptom: /^(durable-members-vote|members-recover|majority-makes-progress):/,
  },
  {
    id: 'voter-takes-its-vote-along',
    seed: 30,
    ...seedsWith(({ shape, faults }) => shape.durable === 0 && faults.includes('scale')),
    what: 'an ephemeral voter without a replacement closes with its vote',
    marks: { 'shrinks-voters': 'false' },
    symptom: /^members-recover:/,
  },
  {
    id: 'watch-resumes-in-dropped-entry',
    seed: 3,
    ...seedsWith(({ workloads }) => workloads.includes('imports')),
    what: 'a watch resumes in the middle of an entry whose first changes the node has dropped',
    marks: { 'lost-moves-forward': 'true' },
    symptom: /^watches-miss-nothing:/,
  },
  {
    id: 'watch-resumes-in-other-history',
    seed: 34,
    // Few runs reach this bug. Without other workloads they are short, and stay the same when those workloads change.
    ...seedsWith(({ restores }) => restores, { workloads: ['watches'] }),
    what: 'a watch resumes after a restore at a position of the old cluster',
    marks: { 'position-is-foreign': 'false' },
    symptom: /^watches-miss-nothing:/,
  },
  {
    id: 'sole-voter-logs-no-jump',
    seed: 357,
    ...seedsWith(({ shape, workloads }) => shape.durable === 1 && workloads.includes('locks')),
    what: 'a sole voter that restarts with a wrong clock ends the leases of its clients',
    marks: { 'leases-are-orphaned': 'true' },
    symptom: /^(one-lock-holder|leases-last):/,
  },
  {
    id: 'calendar-stays-ahead',
    seed: 90,
    ...seedsWith(
      ({ workloads, faults }) => workloads.includes('schedules') && faults.includes('wrong-clock'),
    ),
    what: 'schedules stay ahead after wrong clocks were corrected',
    marks: { 'has-calendar': 'false' },
    symptom: /^schedules-follow-clocks:/,
  },
  {
    id: 'stored-schedules-stay-ahead',
    seed: 35,
    ...seedsWith(
      ({ workloads, faults }) => workloads.includes('schedules') && faults.includes('wrong-clock'),
    ),
    what: 'stored schedules stall after wrong clocks were corrected',
    marks: { 'sweeps-corrections': 'false' },
    symptom: /^schedules-follow-clocks:/,
  },
  {
    id: 'latest-replaces-run-by-hand',
    seed: 11,
    ...seedsWith(({ workloads }) => workloads.includes('schedules')),
    what: "overlap: 'latest' cancels a run that was requested by hand",
    marks: { 'run-is-occurrence': 'OCCURRENCE' },
    symptom: /^one-job-per-occurrence:/,
  },
  {
    id: 'stored-schedules-need-memory',
    seed: 39,
    ...seedsWith(({ workloads, shape }) => workloads.includes('schedules') && shape.hasMemoryLimit === true),
    what: 'stored schedules put no jobs while memory is full',
    marks: { 'bulk-share': '0' },
    symptom: /^full-memory-drains:/,
  },
  {
    id: 'client-stays-without-leader',
    seed: 58,
    ...seedsWith(({ shape }) => shape.hasBalancer === true),
    what: 'a client behind a balancer stays on a node without a leader',
    marks: { 'drops-leaderless-node': 'null' },
    symptom: /^clients-move-on:/,
  },
  {
    id: 'one-refusal-is-final',
    seed: 13,
    ...seedsWith(({ shape }) => shape.credential !== undefined),
    what: 'a running client gives up at the first refusal',
    marks: { 'refusal-is-final': "this.cluster !== ''" },
    symptom: /^clients-keep-trying:/,
  },
  {
    id: 'ticket-never-expires',
    seed: 2,
    ...seedsWith(({ shape }) => shape.credential === 'ticket'),
    what: 'a node keeps serving a connection whose ticket has expired',
    marks: { 'ticket-life': '1' },
    symptom: /^tickets-expire:/,
  },
  {
    id: 'refusal-costs-attempt',
    seed: 23,
    ...seedsWith(({ shape }) => shape.hasMemoryLimit === true),
    what: 'a job dies because its handler was refused',
    marks: { 'refusal-is-free': 'false' },
    symptom: /^refusals-cost-no-attempt:/,
  },
  {
    id: 'full-memory-stops-workers',
    seed: 23,
    ...seedsWith(({ shape }) => shape.hasMemoryLimit === true),
    what: 'a transaction that completes a job is refused while memory is full',
    marks: { 'frees-memory': 'true' },
    symptom: /^full-memory-drains:/,
  },
  {
    id: 'completions-are-unbounded',
    seed: 15,
    ...seedsWith(({ shape }) => shape.hasMemoryLimit === true),
    what: 'what transactions add is not charged to the reserve',
    marks: { 'counts-transactions': 'false' },
    symptom: /^reserve-is-bounded:/,
  },
  {
    id: 'holders-have-no-share',
    seed: 5,
    ...seedsWith(({ shape }) => shape.hasGreedyHolder === true),
    what: 'a ticket holder may use as much as a client with a password',
    marks: { 'has-share': 'false' },
    symptom: /^shares-hold:/,
  },
];
