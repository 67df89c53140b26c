/** Chooses the seeds of the default test run: cheap ones that together have every workload, fault and kind of cluster. */
import { canBeCalm } from './calm.ts';
import { drawPlan, FAULTS, type Plan, WORKLOADS } from './plan.ts';

type Feature = readonly [name: string, isIn: (plan: Plan) => boolean];

const SEARCHED_SEEDS = 100_000;
/** The search is repeated with different emphasis on cost, because no single greedy choice is the cheapest. */
const COST_EXPONENTS = [0.5, 0.75, 1, 1.25, 1.5];

/** Each workload must meet the fault that most of its checks need, in a cluster in which the liveness checks apply. */
const PAIRS = [
  ['locks', 'close'],
  ['jobs', 'hasty-close'],
  ['registers', 'lost-replies'],
  ['watches', 'compaction'],
  ['imports', 'crash'],
] as const;

/** A workload counts only in a cluster with several voters, although a sole voter would be cheaper. */
const FEATURES: readonly Feature[] = [
  ...[...WORKLOADS.keys()].map(
    (name): Feature => [
      `the workload ${name}`,
      ({ workloads, shape }) => workloads.includes(name) && shape.durable !== 1,
    ],
  ),
  ...[...FAULTS.keys()].map((name): Feature => [`the fault ${name}`, ({ faults }) => faults.includes(name)]),
  ...PAIRS.map(
    ([workload, fault]): Feature => [
      `${workload} with ${fault}`,
      ({ workloads, faults, shape }) =>
        workloads.includes(workload) && faults.includes(fault) && canBeCalm(shape) && shape.durable >= 3,
    ],
  ),
  ...shapesWith('durable', [0, 1, 3, 5]),
  ...shapesWith('isEmbedded', [true, false]),
  ...shapesWith('machineVersion', [3, 4, null]),
  ...shapesWith('tuning', ['default', 'small', 'quick']),
  ...shapesWith('credential', ['password', 'ticket']),
  ...(['hasArchive', 'hasBalancer', 'hasGreedyHolder', 'hasMemoryLimit'] as const).flatMap((key) =>
    shapesWith(key, [true]),
  ),
  [
    'a deploy beside ephemeral members that stay',
    ({ shape, faults }) =>
      shape.ephemeral > 0 &&
      faults.includes('deploy') &&
      !faults.some((name) => ['scale', 'rollout', 'lost-replicas'].includes(name)),
  ],
  ['a burst on a member', ({ shape, faults }) => shape.clients === 0 && faults.includes('burst')],
  // The workload waits for machine version 5.
  [
    'queue controls at the newest version',
    ({ shape }) => shape.hasQueueControls && shape.machineVersion === null && shape.durable !== 1,
  ],
  ['overlapping faults', ({ lanes }) => lanes > 1],
  ['liveness mode', ({ isLiveness }) => isLiveness],
  ['a restore', ({ restores }) => restores],
];

function shapesWith<Key extends keyof Plan['shape']>(
  key: Key,
  values: readonly Plan['shape'][Key][],
): Feature[] {
  return values.map((value) => [`a cluster with ${key} = ${value}`, ({ shape }) => shape[key] === value]);
}

/** Returns the names of the features that none of the seeds draws. */
export function missingFeatures(seeds: readonly number[]): string[] {
  const plans = seeds.map(drawPlan);
  return FEATURES.flatMap(([name, isIn]) => (plans.some(isIn) ? [] : [name]));
}

/** Estimates the processor time of a run, in arbitrary units. */
function costOf({ shape, workloads, faults, restores }: Plan): number {
  const nodes = shape.durable + shape.ephemeral + (faults.includes('scale') ? 3 : 0);
  const load =
    1 + workloads.length + (workloads.includes('locks') ? 2 : 0) + (workloads.includes('imports') ? 2 : 0);
  const run = (2 + nodes) * load * (12 + faults.length) * (shape.tuning === 'small' ? 1.5 : 1);
  return (run + (shape.hasGreedyHolder ? 100 * nodes : 0)) * (restores ? 2 : 1);
}

/** Returns seeds that together draw every feature, by a greedy search for the most new features per cost. */
export function chooseSeeds(): number[] {
  const candidates = Array.from({ length: SEARCHED_SEEDS }, (_, i) => {
    const plan = drawPlan(i + 1);
    return { seed: plan.seed, cost: costOf(plan), features: FEATURES.filter(([, isIn]) => isIn(plan)) };
  });
  const covers = COST_EXPONENTS.map((exponent) => {
    const [missing, cover] = [new Set(FEATURES), { seeds: [] as number[], cost: 0 }];
    while (missing.size > 0) {
      const gains = candidates.map(
        ({ cost, features }) => features.filter((each) => missing.has(each)).length / cost ** exponent,
      );
      const best = candidates[gains.indexOf(gains.reduce((a, b) => Math.max(a, b)))];
      if (!best?.features.some((each) => missing.has(each)))
        throw new Error(`no seed draws ${[...missing][0]?.[0]}`);
      for (const each of best.features) missing.delete(each);
      cover.seeds.push(best.seed);
      cover.cost += best.cost;
    }
    return cover;
  });
  return covers.reduce((a, b) => (b.cost < a.cost ? b : a)).seeds;
}
