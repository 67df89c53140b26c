import { SimRandom } from '@smalti/simulator';
import { corruptChunk } from '../faults/corrupt-chunk.ts';
import { crashAtInstall } from '../faults/crash-at-install.ts';
import { fullDisk } from '../faults/full-disk.ts';
import { isolation } from '../faults/isolation.ts';
import { kill } from '../faults/kill.ts';
import { corruptView, crashWhilePaging, formatDeploy, PAGING_FAULTS } from '../faults/paging.ts';
import { damageEverywhere, droppedVersion } from '../faults/repairs.ts';
import { stateBitFlip } from '../faults/state-bit-flip.ts';
import { CONVERSION_POINTS } from '../world/crash-points.ts';
import { nodeIds, type Settings } from '../world/settings.ts';
import { draw, drawCheckpoints, drawRepeated, type Plan, type PlannedFault } from './plan.ts';

const KIB = 1024;
const SEED_PREFIX = 'paged-';

/** These workloads need the keyspace in the state machine, or test parts that have no group. */
const UNFIT_WORKLOADS: ReadonlySet<string> = new Set([
  'collections',
  'lone programs',
  'checkpoints by themselves',
  'client sessions by themselves',
  'checkpoints mixed up',
  'flood',
]);

/** A sole voter survives only the faults that leave its data intact. */
const SOLE_VOTER_FAULTS: ReadonlySet<string> = new Set([
  'slow disk',
  'hanging sync',
  'full disk',
  'kill',
  'pause',
  'clock jump',
  'crash at a disk operation',
  'failed read of a view',
  'crash while paging',
]);

/** These faults would use up the budget for damage before a fault of repairs gets its turn. */
const DAMAGING_FAULTS: ReadonlySet<string> = new Set(
  [corruptView, corruptChunk, stateBitFlip].map(({ name }) => name),
);

/**
 * In this format, many inner nodes end because their ninth child does not fit, and it would if its entry were
 * a byte shorter.
 */
const OVERFLOWING_FORMAT = { version: 1, minBytes: 256, targetBytes: 315, maxBytes: 316 };

/**
 * Returns the name of the paged seed with this number. Such seeds are apart from the others, which draw no
 * paging.
 */
export function pagedSeed(number: number | string): string {
  return `${SEED_PREFIX}${number}`;
}

export function isPagedSeed(seed: number | string): boolean {
  return String(seed).startsWith(SEED_PREFIX);
}

/** Samples an ordinary plan, and adds paging and its faults. */
export function drawPaged(seed: string, lengthMs = 15_000): Plan {
  const random = new SimRandom(`paging ${seed}`);
  const nodes = random.pick([1, 3, 3, 3, 3, 5]);
  const plan = draw(seed, { nodes, lengthMs, hasSlowLoads: false });
  const isSole = nodes === 1;
  const checkpoints = drawCheckpoints(random, nodes + plan.settings.others);
  const { bounds } = plan.settings;
  const settings: Settings = {
    ...plan.settings,
    ...(isSole ? { founding: 'first' } : {}),
    quiet: false,
    // By default the collector does not run in the first minute of a process.
    bounds: { ...bounds, chunks: { ...bounds?.chunks, graceMs: 0 } },
    checkpoints: {
      ...checkpoints,
      ...(random.chance(1 / 5) ? { format: OVERFLOWING_FORMAT } : {}),
      smallPacks: nodeIds(plan.settings).filter(() => random.chance(0.8)),
    },
    paging: {
      share: isSole ? 0.9 : random.pick([0.5, 0.8, 1]),
      cacheBytes: [0, 8 * KIB, 32 * KIB, 32 * KIB, 256 * KIB],
      overlayBytes: random.pick([[4 * KIB, 16 * KIB], [4 * KIB, 16 * KIB, 64 * KIB, 256 * KIB], [128 * KIB]]),
    },
  };
  const run = { nodes: nodeIds({ nodes, others: 0 }), lengthMs };
  const added = [...PAGING_FAULTS, fullDisk, kill, isolation, crashAtInstall, stateBitFlip].flatMap((fault) =>
    drawRepeated(random, fault, random.pick(PAGING_FAULTS.includes(fault) ? [0, 3, 8] : [0, 1, 2]), run),
  );
  // With all the ordinary faults, the nodes would seldom live long enough to page.
  const share = random.pick([0, 0.3, 1]);
  const ordinary = plan.faults.filter(() => random.chance(share));
  const repairFault = isSole ? null : random.pick([null, null, damageEverywhere, droppedVersion]);
  if (repairFault !== null)
    added.push(...drawRepeated(random, repairFault, 1, { ...run, lengthMs: lengthMs / 3 }));
  const upgrades = repairFault === droppedVersion ? { upgrades: { atOnce: false } } : {};
  const faults = [...ordinary, ...added]
    .filter(({ fault }) => !isSole || SOLE_VOTER_FAULTS.has(fault))
    .filter(({ fault }) => repairFault === null || !DAMAGING_FAULTS.has(fault))
    .sort((a, b) => a.at - b.at);
  const workloads = [...new Set([...plan.workloads, 'weak reads', 'refusals'])].filter(
    (name) => !UNFIT_WORKLOADS.has(name) && name !== 'quiet group' && !(isSole && name === 'members'),
  );
  return drawFormat({
    settings: drawInitialState({ ...settings, ...upgrades }),
    workloads,
    faults,
    lengthMs,
  });
}

/** Gives some runs an initial state that counts as too large to copy, so that its reads can fail. */
function drawInitialState(settings: Settings): Settings {
  const { seed, paging, limits } = settings;
  if (paging === undefined || !new SimRandom(`initial state ${seed}`).chance(1 / 8)) return settings;
  return {
    ...settings,
    paging: { ...paging, initialRecords: 40 },
    limits: { ...limits, 'raft/initial-view:MAX_COPY_BYTES': 0 },
  };
}

/**
 * Keeps a plan in checkpoint format 1, moves it to format 2, or adds a rolling upgrade from one to the other.
 */
function drawFormat(plan: Plan): Plan {
  const { settings } = plan;
  const { checkpoints, paging } = settings;
  const random = new SimRandom(`format ${settings.seed}`);
  const mode = random.pick(['format 1', 'format 2', 'switch', 'switch']);
  if (mode === 'format 1' || checkpoints === undefined || paging === undefined) return plan;
  const format = { ...checkpoints.format, version: 2 };
  if (mode === 'format 2')
    return { ...plan, settings: { ...settings, checkpoints: { ...checkpoints, format } } };
  const smaller = { ...format, minBytes: 256, targetBytes: 300 };
  return {
    ...plan,
    settings: {
      ...settings,
      // A small overlay makes the conversion take several steps.
      paging: { ...paging, overlayBytes: [4 * KIB, 4 * KIB, 16 * KIB] },
      formatSwitch: { format: random.pick([smaller, smaller, smaller, null]) },
    },
    faults: [...plan.faults, ...drawSwitchFaults(random, plan)].sort((a, b) => a.at - b.at),
  };
}

/**
 * Upgrades the nodes, some after a rollback, and crashes nodes in the conversion. One node may stay old until
 * the other faults end.
 */
function drawSwitchFaults(random: SimRandom, { settings, lengthMs }: Plan): PlannedFault[] {
  const plan = (from: number, to: number, fault: string, params: PlannedFault['params']): PlannedFault => ({
    at: Math.round(random.between(from, to) * lengthMs),
    fault,
    params,
    forMs: 0,
  });
  const upgraded = nodeIds(settings).slice(random.chance(1 / 3) ? 1 : 0);
  const deploys = upgraded.flatMap((target) => {
    const deploy = (from: number, to: number, isUpgrade: boolean) =>
      plan(from, to, formatDeploy.name, { target, isUpgrade });
    const rollback = random.chance(1 / 4) ? [deploy(0.05, 0.1, true), deploy(0.15, 0.2, false)] : [];
    return [...rollback, deploy(0.2, 0.5, true)];
  });
  const crashes = CONVERSION_POINTS.flatMap((point) =>
    [0.1, 0.5, 0.7].map((from) =>
      plan(from, from + 0.2, crashWhilePaging.name, { ...crashWhilePaging.draw(random, []), point }),
    ),
  );
  return [...deploys, ...crashes];
}
