import type { ArchivePlan } from '../../product/archive/seeds.ts';
import type { Plan, Shape } from '../../product/plan.ts';

const DEFAULT_SHAPE: Shape = {
  durable: 3,
  ephemeral: 0,
  clients: 0,
  isEmbedded: true,
  tuning: 'quick',
  hasArchive: false,
  maxDelayMs: 10,
  hasBalancer: false,
  credential: undefined,
  hasGreedyHolder: false,
  hasMemoryLimit: false,
  hasQueueControls: false,
};
export const CLIENTS: Partial<Shape> = { clients: 3, isEmbedded: false };
export const SLOW_COMMAND_SHAPE: Partial<Shape> = { tuning: 'small', hasSlowCommands: true };

/**
 * Returns a run whose plan is given instead of drawn, so that its first seeds reach the bug, and a new
 * workload or fault changes none of them. A solo fault is injected as often as it is listed.
 */
export function forced(
  workloads: string[],
  faults: string[],
  shape: Partial<Shape> = {},
  rest: Partial<Plan> = {},
) {
  const plan = {
    workloads,
    faults,
    shape: { ...DEFAULT_SHAPE, ...shape },
    lanes: 1,
    isLiveness: false,
    restores: false,
  };
  return async (seed: number): Promise<string[]> => {
    if (shape.service?.indexLimits !== undefined) await import('../../limits/load.ts');
    return await findProblems({ ...plan, ...rest, seed });
  };
}

async function findProblems(plan: Plan): Promise<string[]> {
  const { violation } = await (await import('../../product/run.ts')).runPlan(plan);
  return violation === null ? [] : [`${violation.promise}: ${violation.text}`];
}

/**
 * Returns the run of an archive seed with a sole voter and this kind of fork. Without `service`, it runs the
 * keyspace.
 */
export function archiveSeed(fork: ArchivePlan['fork'], service?: Shape['service']) {
  const shape = { durable: 1, isEmbedded: false, tuning: 'default', hasArchive: true } as const;
  return forced([], [], { ...shape, ...(service && { service }) }, { restores: true, archive: { fork } });
}
