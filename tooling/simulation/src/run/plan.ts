import { SimRandom } from '@smalti/simulator';
import { EXCLUSIVE_FAULTS, FAULTS, LONG_FAULTS, STAGED_FAULTS } from '../faults/catalogue.ts';
import { catchUpFromFaultyPeers } from '../faults/catch-up-from-faulty-peers.ts';
import { changedStrategies } from '../faults/changed-strategies.ts';
import { congestedLinks } from '../faults/congested-links.ts';
import { downgrade } from '../faults/downgrade.ts';
import type { Fault, FaultParams } from '../faults/fault.ts';
import { faultyStrategy } from '../faults/faulty-strategy.ts';
import { invalidMessages } from '../faults/invalid-messages.ts';
import { invalidStrategies } from '../faults/invalid-strategies.ts';
import { LOAD_FAULTS } from '../faults/loads.ts';
import { lostReplies } from '../faults/lost-replies.ts';
import { slowElections } from '../faults/slow-elections.ts';
import { slowLeader } from '../faults/slow-leader.ts';
import { drawBounds, drawLimits, expiresLiveSessions } from '../limits/draw.ts';
import { WORKLOADS } from '../workloads/catalogue.ts';
import type { MachineQuirks } from '../world/kv-machine.ts';
import {
  type CheckpointSettings,
  DEFAULT_BOUNDS,
  nodeIds,
  type PoisonSettings,
  type Settings,
} from '../world/settings.ts';

/** One fault of a plan. */
export interface PlannedFault {
  /** Milliseconds after the cluster was ready. */
  readonly at: number;
  readonly fault: string;
  readonly params: FaultParams;
  /** Milliseconds until the fault is undone; 0 if there is nothing to undo. */
  readonly forMs: number;
}

/** Everything that determines a run. A plan is sampled from a seed, and can be printed and shrunk. */
export interface Plan {
  readonly settings: Settings;
  readonly workloads: readonly string[];
  readonly faults: readonly PlannedFault[];
  /** The period during which faults may occur, in milliseconds. */
  readonly lengthMs: number;
}

/** The options for sampling a plan. */
export interface PlanOptions {
  readonly nodes?: number;
  readonly lengthMs?: number;
  /** If false, the plan is left as it is before slow loads and their faults are added. Default true. */
  readonly hasSlowLoads?: boolean;
}

/** The number of nodes that may join later. */
const JOINER_COUNT = 3;

export function drawCheckpoints(random: SimRandom, nodes: number): CheckpointSettings {
  const targetBytes = random.pick([512, 1024, 2048]);
  return {
    everyEntries: random.pick([50, 150, 500]),
    everyMs: random.pick([1_000, 5_000, 3_600_000]),
    keepBytes: random.pick([0, 4_000, 64_000]),
    abandonMs: random.pick([5_000, 15_000]),
    format: { version: 1, minBytes: targetBytes / 2, targetBytes, maxBytes: 2 * targetBytes },
    cutBytesPerSecond: Array.from({ length: nodes }, () => 256 * 1024 * random.pick([1, 1, 4, 16])),
    smallPacks: nodeIds({ nodes, others: 0 }).filter(() => random.chance(0.5)),
    auto: random.chance(0.5),
  };
}

/** The fraction of runs whose nodes make no checkpoints and keep their whole logs. */
const NO_CHECKPOINTS_SHARE = 1 / 12;

/** The fraction of runs with a node that prefers not to lead. */
const RELUCTANT_LEADER_FRACTION = 1 / 4;

/** The fraction of runs with a rolling upgrade. */
const UPGRADE_SHARE = 1 / 4;

/** Plans one restart of each initial member with the new program, in addition to the run's other faults. */
function drawUpgrade(random: SimRandom, nodes: number, lengthMs: number): readonly PlannedFault[] {
  if (!random.chance(UPGRADE_SHARE)) return [];
  const targets = random.shuffle(nodeIds({ nodes, others: 0 }));
  const everyMs = (random.between(0.2, 0.9) * lengthMs) / nodes;
  return targets.map((target, i) => ({
    at: Math.round((i + random.next()) * everyMs),
    fault: 'kill',
    params: { target },
    forMs: Math.round(random.between(50, 1_000)),
  }));
}

/** The fraction of runs with a persistently slow majority or link. */
const LONG_FAULT_SHARE = 1 / 4;

function drawLongFaults(
  random: SimRandom,
  nodes: readonly string[],
  lengthMs: number,
): readonly PlannedFault[] {
  if (!random.chance(LONG_FAULT_SHARE)) return [];
  const fault = random.pick(LONG_FAULTS);
  const params = fault.draw(random, nodes);
  const forMs = Math.round(random.between(...(fault.durationMs ?? [0, 0])));
  return [{ at: Math.round(random.between(0, lengthMs / 2)), fault: fault.name, params, forMs }];
}

/** The share of runs that begin with a slow leader, and the time for which no other fault interferes. */
const SLOW_LEADER_SHARE = 1 / 16;
const SLOW_LEADER_AT_MS = 1_000;
const UNDISTURBED_MS = 15_000;

function withSlowLeader(plan: Plan): Plan {
  const random = new SimRandom(`slow leader ${plan.settings.seed}`);
  if (!random.chance(SLOW_LEADER_SHARE) || plan.lengthMs <= UNDISTURBED_MS) return plan;
  const forMs = Math.round(random.between(...(slowLeader.durationMs ?? [0, 0])));
  const slow = {
    at: SLOW_LEADER_AT_MS,
    fault: slowLeader.name,
    params: slowLeader.draw(random, []),
    forMs,
  };
  return {
    ...plan,
    // Omit the `members` workload, whose operator would transfer leadership before the slow leader does so
    // itself.
    workloads: plan.workloads.filter((name) => name !== 'members'),
    faults: [slow, ...plan.faults.filter(({ at }) => at >= UNDISTURBED_MS)],
  };
}

/** Among the runs with checkpoints, the share whose nodes load them slowly after they have connected. */
const SLOW_LOADS_SHARE = 3 / 4;
/**
 * Under many faults a group seldom agrees on a checkpoint. So some runs with slow loads concentrate on them:
 * they have all faults of a load and few others, and keep a short log. The rest have few faults of a load.
 */
const LOAD_RUNS_SHARE = 1 / 5;
const FEW_FAULTS_SHARE = 1 / 5;

/** @param allows returns true if the run survives the fault with this name. */
function withSlowLoads(plan: Plan, allows: (name: string) => boolean): Plan {
  const { settings, lengthMs } = plan;
  const { seed, nodes, checkpoints } = settings;
  const random = new SimRandom(`slow loads ${seed}`);
  if (!random.chance(SLOW_LOADS_SHARE) || checkpoints === undefined) return plan;
  const loads = { maxMs: random.pick([50, 500, 1_500]) };
  const isLoadRun = random.chance(LOAD_RUNS_SHARE);
  const isKept = (): boolean => random.chance(FEW_FAULTS_SHARE);
  const run = { nodes: nodeIds({ nodes, others: 0 }), lengthMs: 0.7 * lengthMs };
  const added = LOAD_FAULTS.filter(({ like }) => (isLoadRun || isKept()) && allows(like)).flatMap((fault) =>
    drawRepeated(random, fault, 1, run),
  );
  return {
    ...plan,
    settings: { ...settings, loads, ...(isLoadRun && { checkpoints: { ...checkpoints, keepBytes: 0 } }) },
    faults: [...(isLoadRun ? plan.faults.filter(isKept) : plan.faults), ...added].sort((a, b) => a.at - b.at),
  };
}

/**
 * The fraction of runs that include each staged fault (a scripted multi-step scenario), and how many times
 * the fault occurs in such a run.
 */
const STAGED_SHARE = 1 / 2;
const STAGED_REPEATS = 3;

/** Each staged fault has its own random source, so that runs without it are unaffected. */
function drawStagedFaults(seed: number | string, nodes: readonly string[], lengthMs: number): PlannedFault[] {
  return STAGED_FAULTS.flatMap((fault) => {
    const random = new SimRandom(`${fault.name} ${seed}`);
    if (!random.chance(STAGED_SHARE)) return [];
    return Array.from({ length: 1 + random.below(STAGED_REPEATS) }, () => {
      const forMs = Math.round(random.between(...(fault.durationMs ?? [0, 0])));
      const at = Math.round(random.between(0, Math.max(0, lengthMs - forMs)));
      return { at, fault: fault.name, params: fault.draw(random, nodes), forMs };
    });
  });
}

/**
 * The fraction of runs with one of the faults that need undamaged disks, and how many times that fault occurs
 * in such a run.
 */
const EXCLUSIVE_FRACTION = 1 / 4;
const EXCLUSIVE_REPEATS = 3;

/** The fraction of runs whose links are repeatedly saturated while a node catches up. */
const CONGESTED_SHARE = 1 / 4;

/** The fraction of runs with a series of elections on slow disks. */
const SLOW_ELECTIONS_SHARE = 1 / 6;

/** Divides the run into equal periods and plans the fault once in each, at a random time. */
export function drawRepeated(
  random: SimRandom,
  { name: fault, draw: drawParams, durationMs = [0, 0] }: Fault,
  times: number,
  { nodes, lengthMs }: { readonly nodes: readonly string[]; readonly lengthMs: number },
): readonly PlannedFault[] {
  return Array.from({ length: times }, (_, i) => ({
    at: Math.round(((i + random.next()) * lengthMs) / times),
    fault,
    params: drawParams(random, nodes),
    forMs: Math.round(random.between(...durationMs)),
  }));
}

/**
 * The fraction of runs with poison commands, and the fraction of those in which only one node fails on them.
 */
const POISON_SHARE = 1 / 4;
const ONE_NODE_POISON_SHARE = 1 / 5;

function drawPoison(random: SimRandom, nodes: number): PoisonSettings | null {
  if (!random.chance(POISON_SHARE)) return null;
  const alone = random.chance(ONE_NODE_POISON_SHARE);
  const mends = random.chance(0.5);
  const initialIds = nodeIds({ nodes, others: 0 });
  return { nodes: alone ? [random.pick(initialIds)] : nodeIds({ nodes, others: JOINER_COUNT }), mends };
}

function drawQuirks(random: SimRandom): MachineQuirks {
  return { alarms: random.chance(0.5), batches: random.chance(0.5) };
}

/** The bootstrap modes, with more likely modes listed several times. */
const BOOTSTRAP_MODES = ['first', 'first', 'first', 'all', 'all', 'nobody', 'nobody', 'alone'] as const;

/**
 * The faults allowed when n1 is configured to bootstrap alone. If n1 lost its disk while no member could
 * reach it, it would bootstrap a second cluster, and nothing could prevent that.
 */
const SOLO_BOOTSTRAP_FAULTS: ReadonlySet<string> = new Set([
  'slow disk',
  'kill',
  'power loss',
  'crash at a disk operation',
  'crash at a message',
  'clock jump',
  'clock drift',
  'unmounted volume',
]);

/** The fraction of runs that end by recovering a new cluster from one surviving node. */
const DISASTER_RECOVERY_SHARE = 1 / 4;

/** The fraction of runs with a second group on the same nodes. */
const IDLE_GROUP_SHARE = 1 / 6;
/** The fraction of runs in which nodes send impossible messages, and how many times that occurs. */
const INVALID_MESSAGES_SHARE = 1 / 6;
const INVALID_MESSAGES_REPEATS = 4;

/**
 * The share of runs in which nodes are restarted with different sync strategies, and the number of such
 * restarts.
 */
const STRATEGY_CHANGE_SHARE = 1 / 8;
const STRATEGY_CHANGE_REPEATS = 12;

/** The fraction of runs with third-party sync strategies, and how many times they misbehave. */
const PLUGINS_SHARE = 1 / 8;
const FAULTY_STRATEGY_REPEATS = 10;
const INVALID_STRATEGIES_REPEATS = 2;
/** All sync strategies may fail at once. Retry them soon, because runs are short. */
const QUICK_RETRY_LIMITS = { 'raft/bounds:MAX_PAUSE_MS': 500 };
/**
 * Among runs with third-party sync strategies, the fraction in which nodes quickly abandon a sync session
 * that only claims to make progress.
 */
const SHORT_STALL_SHARE = 1 / 4;
const SHORT_STALL_LIMITS = {
  'raft/sync-host:DEFAULT_STALL_MS': 4_000,
  'raft/bounds:UNSTORED_PROGRESS_FACTOR': 1,
};

/** The faults allowed when all disks are needed: none of them destroys or corrupts a disk. */
const DISK_PRESERVING_FAULTS: ReadonlySet<string> = new Set([
  'slow network',
  'slow peer',
  'loss',
  'one-way cut',
  'partition',
  'isolation',
  'ring',
  'flapping',
  'reset',
  'slow disk',
  'hanging sync',
  'full disk',
  'power loss',
  'blackout',
  'kill',
  'pause',
  'clock jump',
  'clock drift',
  'crash at a disk operation',
  'crash at a message',
  'crash at an install',
]);

/** Samples a plan: which faults are enabled, how often they occur, and what clients do (swarm testing). */
export function draw(seed: number | string, options: PlanOptions = {}): Plan {
  const { nodes = 5, lengthMs = 30_000, hasSlowLoads = true } = options;
  const random = new SimRandom(`plan ${seed}`);
  const upgrade = drawUpgrade(new SimRandom(`upgrade ${seed}`), nodes, lengthMs);
  const poison = drawPoison(new SimRandom(`poison ${seed}`), nodes);
  const founding = new SimRandom(`founding ${seed}`).pick(BOOTSTRAP_MODES);
  const isAlone = founding === 'alone';
  const initialIds = nodeIds({ nodes, others: 0 });
  const lasting = isAlone ? [] : drawLongFaults(new SimRandom(`lasting ${seed}`), initialIds, lengthMs);
  const run = { nodes: initialIds, lengthMs };
  const crowd = new SimRandom(`crowded ${seed}`);
  const crowded =
    crowd.chance(CONGESTED_SHARE) && !isAlone ? drawRepeated(crowd, congestedLinks, 4, run) : [];
  const voting = new SimRandom(`slow elections ${seed}`);
  const lateVotes =
    voting.chance(SLOW_ELECTIONS_SHARE) && !isAlone ? drawRepeated(voting, slowElections, 1, run) : [];
  const limits = drawLimits(new SimRandom(`limits ${seed}`));
  // For a duplicate command to arrive after its client session has expired, a node must have missed the first
  // response and still be waiting.
  const forgets = expiresLiveSessions(limits) && !isAlone;
  const unheard = forgets ? drawRepeated(new SimRandom(`unheard ${seed}`), lostReplies, 8, run) : [];
  const isQuiet = !isAlone && new SimRandom(`quiet ${seed}`).chance(IDLE_GROUP_SHARE);
  const isUpgraded = upgrade.length > 0 && !isAlone;
  const old = isUpgraded ? drawRepeated(new SimRandom(`old program ${seed}`), downgrade, 4, run) : [];
  const bugs = new SimRandom(`confused ${seed}`);
  const confused = bugs.chance(INVALID_MESSAGES_SHARE)
    ? drawRepeated(bugs, invalidMessages, INVALID_MESSAGES_REPEATS, run)
    : [];
  const others = new SimRandom(`plugins ${seed}`);
  const hasPlugins = !isAlone && others.chance(PLUGINS_SHARE);
  const plugins = { first: others.chance(0.5), choose: others.pick(['first', 'cheapest'] as const) };
  const misbehaving = hasPlugins ? drawRepeated(others, faultyStrategy, FAULTY_STRATEGY_REPEATS, run) : [];
  const wrong = hasPlugins ? drawRepeated(others, invalidStrategies, INVALID_STRATEGIES_REPEATS, run) : [];
  const sessionLimits = {
    ...QUICK_RETRY_LIMITS,
    ...(others.chance(SHORT_STALL_SHARE) ? SHORT_STALL_LIMITS : {}),
  };
  const lone = new SimRandom(`solitary ${seed}`);
  const isExclusive = !isAlone && !isQuiet && lone.chance(EXCLUSIVE_FRACTION);
  const exclusive = isExclusive
    ? drawRepeated(lone, lone.pick(EXCLUSIVE_FAULTS), EXCLUSIVE_REPEATS, run)
    : [];
  const isSpared = isQuiet || isExclusive;
  const rolling = new SimRandom(`other strategies ${seed}`);
  const isRolled = !isAlone && !isSpared && rolling.chance(STRATEGY_CHANGE_SHARE);
  const rolled = isRolled ? drawRepeated(rolling, changedStrategies, STRATEGY_CHANGE_REPEATS, run) : [];
  const reluctance = new SimRandom(`reluctant ${seed}`);
  const reluctant = reluctance.chance(RELUCTANT_LEADER_FRACTION)
    ? { reluctant: reluctance.pick(initialIds) }
    : {};
  const staged =
    isAlone || isSpared ? [] : drawStagedFaults(seed, nodeIds({ nodes, others: JOINER_COUNT }), lengthMs);
  // If the leader keeps few entries in memory, a lagging node has to sync from the lying peers.
  const isSurrounded = staged.some(({ fault }) => fault === catchUpFromFaultyPeers.name);
  const hasToCatchUp = crowded.length > 0 || isSurrounded;
  const isSlow = lasting.some(({ fault }) => fault === 'slow majority');
  const settings: Settings = {
    seed,
    nodes,
    founding,
    others: JOINER_COUNT,
    ...reluctant,
    // Only automatic membership changes promote joining nodes to voters.
    autopilot: random.chance(0.8) || isAlone,
    delay: [0.2, random.pick([1, 5, 5, 20])],
    bytesPerMs: random.pick([2_000, 20_000, 200_000]),
    syncMs: random.pick([
      [0.1, 1],
      [1, 5],
      [2, 12],
    ]),
    windowBytes: Math.min(random.pick([1, 4_000, 64_000, 1_000_000]), hasToCatchUp ? 4_000 : 1_000_000),
    maxAppendBytes: random.pick([400, 4_000, 64_000]),
    // A batch limit of 1 gives each write its own fsync. Only then can a disk be slower than the clients.
    maxBatchBytes: random.chance(0.25) || isSlow ? 1 : 8 * 1024 * 1024,
    // Few runs use leader leases, because they leave less work for the other mechanisms that keep reads
    // fresh.
    leases: new SimRandom(`leases ${seed}`).chance(0.25),
    sessionBytes: new SimRandom(`session bytes ${seed}`).pick([64, 64, 256, 16 * 1024]) * 1024,
    timeoutMs: forgets ? 6_000 : 1_500,
    bounds: drawBounds(new SimRandom(`bounds ${seed}`), DEFAULT_BOUNDS, {
      crowded: crowded.length > 0,
      isSurrounded,
    }),
    limits: hasPlugins ? { ...limits, ...sessionLimits } : limits,
    ...(hasPlugins ? { plugins } : {}),
    quiet: isQuiet,
    succeeds: new SimRandom(`successor ${seed}`).chance(DISASTER_RECOVERY_SHARE),
    habits: drawQuirks(new SimRandom(`habits ${seed}`)),
    ...(new SimRandom(`all logs ${seed}`).chance(NO_CHECKPOINTS_SHARE)
      ? {}
      : { checkpoints: drawCheckpoints(new SimRandom(`checkpoints ${seed}`), nodes + JOINER_COUNT) }),
    ...(upgrade.length > 0 ? { upgrades: { atOnce: false } } : {}),
    ...(poison === null ? {} : { poison }),
  };
  const ids = nodeIds(settings);
  const on = FAULTS.filter(({ name }) =>
    isAlone
      ? SOLO_BOOTSTRAP_FAULTS.has(name)
      : random.chance(0.5) && (!isSpared || DISK_PRESERVING_FAULTS.has(name)),
  );
  const total = on.reduce((sum, { weight = 1 }) => sum + weight, 0);
  const everyMs = random.between(300, 2_500);
  const faults = [
    upgrade,
    lasting,
    staged,
    exclusive,
    crowded,
    lateVotes,
    unheard,
    old,
    confused,
    misbehaving,
    wrong,
    rolled,
  ].flat();
  for (
    let at = random.between(0, everyMs);
    at < lengthMs && on.length > 0;
    at += random.between(0, 2 * everyMs)
  ) {
    const fault = pickWeighted(on, random.between(0, total));
    if (fault === undefined) break;
    const params = fault.draw(random, ids);
    const forMs = fault.durationMs === undefined ? 0 : Math.round(random.between(...fault.durationMs));
    faults.push({ at: Math.round(at), fault: fault.name, params, forMs });
  }
  const workloads = WORKLOADS.filter(({ name, always = false, share, onlyIf }) => {
    if (share === undefined) return onlyIf?.(settings) ?? (random.chance(0.6) || always);
    return onlyIf?.(settings) !== false && new SimRandom(`${name} ${seed}`).chance(share);
  })
    .map(({ name }) => name)
    // Omit membership changes from these runs. If n1 bootstraps alone, its peers must keep dialling it, but
    // they stop dialling removed nodes. Nodes cannot join a second group. And some runs need every disk, but
    // this workload's operators wipe disks.
    .filter((name) => !(isAlone || isSpared) || name !== 'members');
  const plan = { settings, workloads, faults: faults.sort((a, b) => a.at - b.at), lengthMs };
  const allows = (name: string): boolean =>
    isAlone ? SOLO_BOOTSTRAP_FAULTS.has(name) : !isSpared || DISK_PRESERVING_FAULTS.has(name);
  return withSlowLeader(hasSlowLoads ? withSlowLoads(plan, allows) : plan);
}

/** Picks the fault whose interval of the cumulative weights contains `at`. */
function pickWeighted(faults: readonly Fault[], at: number): Fault | undefined {
  let left = at;
  return faults.find(({ weight = 1 }) => {
    left -= weight;
    return left < 0;
  });
}
