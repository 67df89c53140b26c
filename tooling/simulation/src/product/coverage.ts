/**
 * Chooses the seeds of the default test run: cheap ones that together have every workload, fault and kind of
 * cluster.
 */
import { type Candidate, coverFeatures } from '../seed-cover.ts';
import { canBeCalm } from './calm.ts';
import { drawPlan, FAULTS, type Plan, type Shape, WORKLOADS } from './plan.ts';

type Feature = readonly [name: string, isIn: (plan: Plan) => boolean];

const SEARCHED_SEEDS = 100_000;

/**
 * The workloads and faults that are left to the fresh seeds of a thorough run. They need small buffers, whose
 * seeds are the costliest.
 */
export const THOROUGH_ONLY: readonly string[] = ['slow-commands', 'interrupted-split'];
/** Only services are upgraded, and they have seeds of their own. */
export const KEYSPACE_FAULTS = new Map([...FAULTS].filter(([name]) => name !== 'upgrade'));
const inDefaultRun = (all: ReadonlyMap<string, unknown>) =>
  [...all.keys()].filter((name) => !THOROUGH_ONLY.includes(name));

/**
 * Each workload must meet the fault that most of its checks need, in a cluster in which the liveness checks
 * apply.
 */
const WORKLOAD_FAULT_PAIRS = [
  ['locks', 'close'],
  ['jobs', 'hasty-close'],
  ['registers', 'lost-replies'],
  ['registers', 'lagging-nodes'],
  ['watches', 'compaction'],
  ['imports', 'crash'],
] as const;

/** The values that each field of a shape must take. The type demands a row for a new field. */
const SHAPE_VALUES: { readonly [Key in keyof Shape]-?: readonly Shape[Key][] } = {
  durable: [0, 1, 3, 5],
  isEmbedded: [true, false],
  firstVersion: [1, 4],
  tuning: ['default', 'small', 'quick'],
  credential: ['password', 'ticket'],
  hasArchive: [true],
  hasBalancer: [true],
  hasGreedyHolder: [true],
  hasMemoryLimit: [true],
  hasQueueControls: [true],
  hasDatedJobs: [true],
  hasBatches: [true],
  // See `THOROUGH_ONLY`.
  hasSlowCommands: [],
  // Other features demand ephemeral members and clients, in any number.
  ephemeral: [],
  clients: [],
  // This changes only the timing of a run.
  maxDelayMs: [],
  // Services have seeds of their own.
  service: [],
};

/** A workload counts only in a cluster with several voters, although a sole voter would be cheaper. */
const FEATURES: readonly Feature[] = [
  ...inDefaultRun(WORKLOADS).map(
    (name): Feature => [
      `the workload ${name}`,
      ({ workloads, shape }) => workloads.includes(name) && shape.durable !== 1,
    ],
  ),
  ...inDefaultRun(KEYSPACE_FAULTS).map(
    (name): Feature => [`the fault ${name}`, ({ faults }) => faults.includes(name)],
  ),
  ...WORKLOAD_FAULT_PAIRS.map(
    ([workload, fault]): Feature => [
      `${workload} with ${fault}`,
      ({ workloads, faults, shape }) =>
        workloads.includes(workload) && faults.includes(fault) && canBeCalm(shape) && shape.durable >= 3,
    ],
  ),
  ...Object.entries(SHAPE_VALUES).flatMap(([key, values]) =>
    values.map(
      (value): Feature => [
        `a cluster with ${key} = ${value}`,
        ({ shape }) => shape[key as keyof Shape] === value,
      ],
    ),
  ),
  ...['batches', 'job-features', 'topics'].map(
    (name): Feature => [
      `${name} on clients`,
      ({ workloads, shape }) => workloads.includes(name) && shape.clients > 0,
    ],
  ),
  [
    'locks with pause on clients',
    ({ workloads, faults, shape }) =>
      workloads.includes('locks') && faults.includes('pause') && shape.clients > 0,
  ],
  [
    'a deploy beside ephemeral members that stay',
    ({ shape, faults }) =>
      shape.ephemeral > 0 &&
      faults.includes('deploy') &&
      !faults.some((name) => ['scale', 'rollout', 'lost-replicas'].includes(name)),
  ],
  ['batches on members', ({ shape }) => shape.hasBatches === true && shape.isEmbedded],
  ['batches with full memory', ({ shape }) => shape.hasBatches === true && shape.hasMemoryLimit],
  ['a burst on a member', ({ shape, faults }) => shape.clients === 0 && faults.includes('burst')],
  ['queue controls on several nodes', ({ shape }) => shape.hasQueueControls && shape.durable !== 1],
  ['overlapping faults', ({ lanes }) => lanes > 1],
  ['liveness mode', ({ isLiveness }) => isLiveness],
  ['copied data directories', ({ copies }) => copies === true],
  ['slow loads', ({ hasSlowLoads, shape }) => hasSlowLoads === true && shape.tuning !== 'default'],
  ['a restore of several voters', ({ restores, shape }) => restores && shape.durable >= 3],
];

/** Returns the names of the features that none of the seeds draws. */
export function missingFeatures(seeds: readonly number[]): string[] {
  const plans = seeds.map(drawPlan);
  return FEATURES.flatMap(([name, isIn]) => (plans.some(isIn) ? [] : [name]));
}

/** Estimates the processor time of a run, in arbitrary units. */
function estimateCost({ shape, workloads, faults, restores }: Plan): number {
  const nodes = shape.durable + shape.ephemeral + (faults.includes('scale') ? 3 : 0);
  const load =
    1 + workloads.length + (workloads.includes('locks') ? 2 : 0) + (workloads.includes('imports') ? 2 : 0);
  const run = (2 + nodes) * load * (12 + faults.length) * (shape.tuning === 'small' ? 1.5 : 1);
  return (run + (shape.hasGreedyHolder ? 100 * nodes : 0)) * (restores ? 2 : 1);
}

function drawCandidate(seed: number): Candidate {
  const plan = drawPlan(seed);
  return {
    seed,
    cost: estimateCost(plan),
    features: FEATURES.flatMap(([name, isIn]) => (isIn(plan) ? [name] : [])),
  };
}

/**
 * Returns seeds that draw every feature that the `pinned` ones lack. It keeps those of `current` that still
 * add a feature.
 */
export function chooseSeeds(pinned: readonly number[], current: readonly number[]): number[] {
  const candidates = Array.from({ length: SEARCHED_SEEDS }, (_, i) => drawCandidate(i + 1));
  return coverFeatures(missingFeatures(pinned), candidates, current.map(drawCandidate));
}
