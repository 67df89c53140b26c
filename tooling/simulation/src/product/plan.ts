import { readdirSync } from 'node:fs';
import { SimRandom } from '@smalti/simulator';
import { drawIndexLimits } from '../limits/draw.ts';
import type { DrawnLimits } from '../limits/limit.ts';
import type { App } from './app.ts';
import type { ArchivePlan } from './archive/seeds.ts';
import type { Cluster } from './cluster.ts';
import type { Entry } from './observed-machine.ts';
import { SERVICE_FAULTS } from './service/faults.ts';

/** The configuration of a simulated cluster. */
export interface Shape {
  /** The members with disks. Without any, three ephemeral members bootstrap the cluster. */
  readonly durable: 0 | 1 | 3 | 5;
  readonly ephemeral: number;
  readonly clients: number;
  /** True if the application also runs inside the members. */
  readonly isEmbedded: boolean;
  /** Set if the log begins at an older state machine version, as that of an older release does. */
  readonly firstVersion?: 1 | 4 | undefined;
  /**
   * `small`: checkpoints are frequent, and the log and the buffers are short. `quick`: elections are quick,
   * and few calls may be in flight.
   */
  readonly tuning: 'default' | 'small' | 'quick';
  readonly hasArchive: boolean;
  readonly maxDelayMs: number;
  /** True if the clients know one address, behind which each dial reaches some node. */
  readonly hasBalancer: boolean;
  /** The clients present this kind of credential. Without one, the nodes admit every client. */
  readonly credential: 'password' | 'ticket' | undefined;
  /** True if a ticket holder uses all that it may, on nodes with few connections. It needs a `credential`. */
  readonly hasGreedyHolder: boolean;
  /** True if the nodes measure their memory, so that it can become full. */
  readonly hasMemoryLimit: boolean;
  /** True if the applications also postpone, cancel, debounce and limit jobs. */
  readonly hasQueueControls: boolean;
  /** True if jobs are put for dates while group time is ahead of the clocks. */
  readonly hasDatedJobs?: boolean;
  /**
   * True if the applications also send slow scripts and large transactions. A log entry then holds only a few
   * kilobytes.
   */
  readonly hasSlowCommands?: boolean;
  /** True if the applications also use batches, steps and deadlines. */
  readonly hasBatches?: boolean;
  /** Set if the nodes run a service from `defineService` instead of the keyspace. */
  readonly service?: ServiceShape;
}

export interface ServiceShape {
  readonly isPaged: boolean;
  /**
   * Before a switch, `defineMachine` stores the first data. A rolling one happens in the fault `switch` or
   * `upgrade`. In an unversioned one, the operator forgets `logWritesSince`, and restarts all nodes at once.
   */
  readonly origin: 'new' | 'rolling switch' | 'unversioned switch';
  /** Set if the service has a map with indexes, whose limits it overrides. */
  readonly indexLimits?: DrawnLimits;
  /** True if the clients also have stores. */
  readonly hasPages?: boolean;
  /** True if the service has an action with a rate, a concurrency and a failure hook. */
  readonly hasMails?: boolean;
}

/** What an application does. Each file in `workloads/` exports one as `workload`. */
export interface Workload {
  /**
   * What the workload counts with `world.count`. The default seeds must reach the first situation, and a
   * thorough run all of them.
   */
  readonly situations: readonly string[];
  /** The workloads and faults that cannot share a cluster with this workload. */
  readonly excludes?: readonly string[];
  /**
   * The solo faults that need the workload's state. Each is in every plan that has the workload and suits it.
   */
  readonly faults?: Readonly<Record<string, Pick<Fault, 'suits'>>>;
  /**
   * If set, the workload is never drawn, and runs in each shape for which this returns true, unless a drawn
   * one excludes it.
   */
  isDemandedBy?(shape: Shape): boolean;
  create(cluster: Cluster): RunningWorkload;
}

/** The state of a workload in one cluster. */
export interface RunningWorkload {
  /** The process whose failure matters most now, such as the holder of a lock. */
  readonly target?: App | undefined;
  /** Injects each of the workload's `faults`. They are gentle: see {@link Fault.solo}. */
  readonly faults?: Readonly<Record<string, () => Promise<void>>>;
  /** Runs once before the first fault. */
  prepare?(): Promise<void>;
  /** Runs in each application process, from its start. */
  run(app: App): Promise<unknown>;
  /** Receives each committed entry once, in log order. */
  observe?(entry: Entry): void;
  /** Runs when a fault has called `close()` of a process, and again when that has resolved. */
  checkClose?(app: App, hasResolved: boolean): void;
  /** Runs once the faults have ended, while the loops still run. */
  checkProgress?(): Promise<void>;
  /** Runs in a new process, once all loops have stopped. */
  check(app: App): Promise<void>;
}

/**
 * Something that goes wrong, or that an operator does. A file in `faults/` exports one as `fault`, or several
 * by name as `faults`.
 */
export interface Fault {
  /**
   * A solo fault runs alone, and starts in a cluster that has recovered. During a `gentle` one the cluster
   * stays calm, so the liveness checks apply, except in the parts that it passes to `cluster.calm.suspend`.
   * Faults without this field overlap.
   */
  readonly solo?: 'gentle' | 'rough';
  /**
   * Returns false for a shape in which the fault is impossible, or loses data by design. Default: all shapes.
   */
  suits?(shape: Shape): boolean;
  /**
   * Returns true for a shape that is so exposed to the fault that every plan has it, whatever `suits`
   * returns.
   */
  isMandatoryFor?(shape: Shape): boolean;
  /**
   * Injects the fault, waits with `cluster.hold`, and ends it. It resolves to false if other faults have left
   * it nothing to do.
   */
  inject(cluster: Cluster): Promise<unknown>;
}

/** Everything that a seed decides before its run starts. */
export interface Plan {
  readonly seed: number | string;
  readonly shape: Shape;
  readonly workloads: readonly string[];
  readonly faults: readonly string[];
  /** The number of faults that may overlap. */
  readonly lanes: number;
  /** In liveness mode, only a majority is healed at first, and all other faults stay. */
  readonly isLiveness: boolean;
  /** True if the cluster is destroyed at the end, and a second one runs from a backup. */
  readonly restores: boolean;
  /** True if a copy of the data directories runs for a while after the faults, with the same archive. */
  readonly copies?: boolean;
  /** True if members restart with slow loads of their checkpoints, after the other faults. */
  readonly hasSlowLoads?: boolean;
  /** True if I/O may overtake a timer of 0 ms. */
  readonly hasLateTimers?: boolean;
  /** Set for a seed `archive-N`, which has its own course instead of workloads and faults. */
  readonly archive?: ArchivePlan;
}

export const WORKLOADS = await importFolder<Workload>('workloads', 'workload');
const GENERAL_FAULTS = await importFolder<Fault>('faults', 'fault');
/** All faults, including those of the workloads. */
export const FAULTS = new Map(GENERAL_FAULTS);
for (const [name, fault] of [...WORKLOADS.values()].flatMap(({ faults = {} }) => Object.entries(faults))) {
  const inject = async ({ workloads }: Cluster) => {
    for (const { faults } of workloads) await faults?.[name]?.();
  };
  FAULTS.set(name, { ...fault, solo: 'gentle', inject });
}

async function importFolder<T>(folder: string, exported: string): Promise<ReadonlyMap<string, T>> {
  const url = new URL(`${folder}/`, import.meta.url);
  const loaded: Record<string, T> = {};
  for (const file of readdirSync(url).sort()) {
    const module = await import(new URL(file, url).href);
    Object.assign(loaded, module[`${exported}s`] ?? { [file.replace(/\.ts$/, '')]: module[exported] });
  }
  return new Map(Object.entries(loaded));
}

/**
 * Draws a plan. Each uses few workloads and faults (swarm testing), so that rare combinations occur often.
 */
export function drawPlan(seed: number): Plan {
  const random = new SimRandom(`plan ${seed}`);
  const isLiveness = seed % 4 === 0;
  let shape = drawShape(random, isLiveness);
  const threats = () => namesWhere(GENERAL_FAULTS, ({ isMandatoryFor }) => isMandatoryFor?.(shape) === true);
  const excludes = (a: string, b: string) => WORKLOADS.get(a)?.excludes?.includes(b) === true;
  const draw = (names: string[], count: number) => random.shuffle(names).slice(0, count);

  const workloads: string[] = [];
  const drawable = namesWhere(WORKLOADS, ({ isDemandedBy }) => !isDemandedBy);
  for (const name of draw(drawable, 1 + random.below(4)))
    if (![...workloads, ...threats()].some((other) => excludes(name, other) || excludes(other, name)))
      workloads.push(name);
  shape = { ...shape, ...drawExtras(new SimRandom(`features ${seed}`), shape, workloads) };
  for (const name of namesWhere(WORKLOADS, ({ isDemandedBy }) => isDemandedBy?.(shape) === true))
    if (!workloads.some((other) => excludes(other, name))) workloads.push(name);

  const fits = (name: string) =>
    FAULTS.get(name)?.suits?.(shape) !== false && !workloads.some((each) => excludes(each, name));
  const faults = [
    ...draw(namesWhere(GENERAL_FAULTS, ({ solo }) => solo === undefined).filter(fits), 1 + random.below(4)),
    ...draw(namesWhere(GENERAL_FAULTS, ({ solo }) => solo !== undefined).filter(fits), random.below(7)),
    ...workloads.flatMap((name) => Object.keys(WORKLOADS.get(name)?.faults ?? {})).filter(fits),
  ];
  return {
    seed,
    shape,
    workloads,
    faults: [...new Set([...faults, ...threats()])],
    ...drawPhases(random, shape, isLiveness),
    hasLateTimers: seed % 3 === 2,
    hasSlowLoads: drawSlowLoads(seed, shape, faults),
  };
}

/**
 * Draws the plan of the seed `service-N` or `paged-service-N`. It has every fault of services that suits its
 * shape.
 */
export function drawServicePlan(number: number, isPaged: boolean): Plan {
  const seed = `${isPaged ? 'paged-' : ''}service-${number}`;
  const random = new SimRandom(`plan ${seed}`);
  const isLiveness = number % 4 === 0;
  const drawn = drawShape(random, isLiveness);
  const origin =
    drawn.ephemeral > 0 ? 'new' : random.pick(['new', 'rolling switch', 'unversioned switch'] as const);
  const shape: Shape = {
    ...drawn,
    // Few processes keep a run cheap.
    ephemeral: Math.min(drawn.ephemeral, drawn.durable === 0 ? 3 : 1),
    clients: Math.min(drawn.clients, 3),
    firstVersion: undefined,
    credential: drawn.clients > 0 && random.chance(0.3) ? 'ticket' : drawn.credential,
    // The greedy holder comes before the faults, and so before a rolling switch.
    hasGreedyHolder: drawn.hasGreedyHolder && origin !== 'rolling switch',
    hasQueueControls: false,
    service: {
      ...(number % 4 !== 1 && { indexLimits: drawIndexLimits(new SimRandom(`indexes ${seed}`)) }),
      isPaged,
      origin,
      hasPages: number % 2 === 0,
      hasMails: [0, 6, 7, 8].includes(number % 10),
    },
  };
  const fits = ({ suits }: Fault) => suits?.(shape) !== false;
  const draw = (isSolo: boolean, count: number) =>
    random
      .shuffle(namesWhere(GENERAL_FAULTS, (fault) => fits(fault) && isSolo === (fault.solo !== undefined)))
      .slice(0, count);
  const faults = [
    ...draw(false, 1 + random.below(4)),
    ...draw(true, random.below(5)),
    ...namesWhere(GENERAL_FAULTS, ({ isMandatoryFor }) => isMandatoryFor?.(shape) === true),
    ...namesWhere(new Map(Object.entries(SERVICE_FAULTS)), fits),
  ];
  const phases = drawPhases(random, shape, isLiveness);
  // Liveness mode could freeze a switch halfway.
  if (origin === 'rolling switch') faults.push(!isLiveness && random.chance(0.8) ? 'switch' : 'upgrade');
  else if (shape.ephemeral === 0 && random.chance(0.2)) faults.push('upgrade');
  const lanes = Math.max(phases.lanes, faults.includes('switch') ? 2 : 1);
  return {
    seed,
    shape,
    workloads: [],
    faults: [...new Set(faults)],
    ...phases,
    lanes,
    hasLateTimers: number % 3 === 1,
    hasSlowLoads: drawSlowLoads(seed, shape, faults),
  };
}

/** A plan with crashes suits restarts. A paged member or a sole voter never defers its load. */
function drawSlowLoads(seed: number | string, shape: Shape, faults: readonly string[]): boolean {
  const isPossible = shape.durable >= 3 && shape.service?.isPaged !== true && faults.includes('crash');
  return isPossible && new SimRandom(`slow loads ${seed}`).chance(0.5);
}

function drawPhases(random: SimRandom, shape: Shape, isLiveness: boolean) {
  return {
    lanes: shape.durable === 0 ? 1 : 1 + random.below(3),
    isLiveness,
    restores: shape.hasArchive && shape.durable > 0 && random.chance(0.6),
    copies: shape.hasArchive && shape.durable > 0 && random.chance(0.35),
  };
}

function drawShape(random: SimRandom, isLiveness: boolean): Shape {
  // A majority of ephemeral members can be gone for good, so no fixed one can be healed.
  const durable = random.pick(isLiveness ? ([3, 3, 5] as const) : ([0, 1, 3, 3, 5] as const));
  const ephemeral = durable === 0 ? 3 + random.below(3) : durable === 3 ? random.pick([0, 0, 2, 4]) : 0;
  // Clients know fixed addresses, which ephemeral members do not have.
  const clients = durable === 0 ? 0 : random.pick([0, 2, 3, 4]) || (durable === 1 ? 2 : 0);
  const hasBalancer = clients > 0 && random.chance(0.3);
  const credential =
    clients > 0 ? random.pick([undefined, undefined, 'password', 'ticket'] as const) : undefined;
  const hasGreedyHolder = credential !== undefined && random.chance(0.3);
  // A greedy holder's nodes report a memory of their own. A frozen fault would keep the memory full.
  const hasMemoryLimit = durable > 0 && !hasGreedyHolder && !isLiveness && random.chance(0.17);
  // The many processes of the largest shapes would only lengthen the backlog.
  const hasQueueControls = ephemeral < 4 && random.chance(0.3);
  return {
    durable,
    ephemeral,
    // One more client then only watches.
    clients: hasBalancer || credential !== undefined ? clients + 1 : clients,
    isEmbedded: clients === 0 || random.chance(0.5),
    firstVersion: random.pick([undefined, undefined, 1, 4] as const),
    // The slow links of a greedy holder would outlast a quick election timeout.
    tuning: random.pick([
      'default',
      'small',
      'small',
      ...(hasGreedyHolder ? [] : (['quick', 'quick'] as const)),
    ] as const),
    hasArchive: random.chance(0.4),
    maxDelayMs: random.pick([1, 1, 10, 40]),
    hasBalancer,
    credential,
    hasGreedyHolder,
    hasMemoryLimit,
    hasQueueControls,
  };
}

/**
 * Draws the features that add a workload. They have a random stream of their own, so a seed without them has
 * no trace of them.
 */
function drawExtras(random: SimRandom, shape: Shape, workloads: readonly string[]): Partial<Shape> {
  const { durable, credential, tuning, hasGreedyHolder, hasMemoryLimit } = shape;
  const hasLargeValues = hasGreedyHolder || hasMemoryLimit || workloads.includes('imports');
  return {
    // An outage of the whole group needs disks, and clocks that are ahead would expire every ticket.
    hasDatedJobs: random.chance(0.25) && durable > 0 && credential !== 'ticket',
    // Small buffers spread the entries of a split command over many messages.
    hasSlowCommands: random.chance(0.6) && tuning === 'small' && !hasLargeValues,
    // Few shapes can have full memory, under which batches must go on.
    hasBatches: random.chance(hasMemoryLimit ? 0.6 : 0.3),
  };
}

function namesWhere<T>(all: ReadonlyMap<string, T>, matches: (each: T) => boolean): string[] {
  return [...all].flatMap(([name, each]) => (matches(each) ? [name] : []));
}
