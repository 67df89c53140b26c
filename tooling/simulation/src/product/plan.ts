import { readdirSync } from 'node:fs';
import { SimRandom } from '@smalti/simulator';
import type { TestNodeConfig } from 'smalti/internal';
import type { App } from './app.ts';
import type { Cluster } from './cluster.ts';

/** The configuration of a simulated cluster. */
export interface Shape {
  /** The members with disks. Without any, three ephemeral members bootstrap the cluster. */
  readonly durable: 0 | 1 | 3 | 5;
  readonly ephemeral: number;
  readonly clients: number;
  /** True if the application also runs inside the members. */
  readonly isEmbedded: boolean;
  /** The state machine version of the nodes until their first deploy; null for the newest. */
  readonly machineVersion: number | null;
  /** True if checkpoints are frequent, and the log and the buffers are short. */
  readonly hasSmallLimits: boolean;
  readonly hasArchive: boolean;
  readonly maxDelayMs: number;
  /** True if the clients know one address, behind which each dial reaches some node. */
  readonly hasBalancer?: boolean;
  /** The clients present this kind of credential. Without one, the nodes admit every client. */
  readonly credential?: 'password' | 'ticket' | undefined;
  /** True if a ticket holder uses all that it may, on nodes with few connections. It needs a `credential`. */
  readonly hasGreedyHolder?: boolean;
  /** True if the nodes measure their memory, so that it can become full. */
  readonly hasMemoryLimit?: boolean;
  /** True if the applications also postpone, cancel, debounce and limit jobs. */
  readonly hasQueueControls?: boolean;
  /** Further options of every node. */
  readonly options?: TestNodeConfig['options'];
}

/** What an application does. Each file in `workloads/` exports one as `workload`. */
export interface Workload {
  /** The workloads that cannot share a cluster with this one. */
  readonly excludes?: readonly string[];
  /** If set, the workload is never drawn, and runs in each shape for which this returns true. */
  isDemandedBy?(shape: Shape): boolean;
  /** Returns the workload's state for one cluster. */
  create(cluster: Cluster): {
    /** Runs in each application process, from its start. */
    run(app: App): Promise<unknown>;
    /** Runs in a new process, once the faults have ended and all loops have stopped. */
    check(app: App): Promise<void>;
  };
}

/** Something that goes wrong, or that an operator does. Each file in `faults/` exports one as `fault`. */
export interface Fault {
  /** Returns false for a shape in which the fault is impossible, or loses data by design. Default: all shapes. */
  suits?(shape: Shape): boolean;
  /** Returns true for a shape that is so exposed to the fault that every plan has it, whatever `suits` returns. */
  threatens?(shape: Shape): boolean;
  /** Injects the fault, waits with `cluster.hold`, and ends it. */
  inject(cluster: Cluster): Promise<void>;
}

/** Everything that a seed decides before its run starts. */
export interface Plan {
  readonly seed: number;
  readonly shape: Shape;
  readonly workloads: readonly string[];
  readonly faults: readonly string[];
  /** The number of faults that may overlap. */
  readonly lanes: number;
  /** In liveness mode, only a majority is healed at first, and all other faults stay. */
  readonly isLiveness: boolean;
  /** True if the cluster is destroyed at the end, and a second one runs from a backup. */
  readonly restores: boolean;
}

export const WORKLOADS = await load<Workload>('workloads', 'workload');
export const FAULTS = await load<Fault>('faults', 'fault');

async function load<T>(folder: string, exported: string): Promise<ReadonlyMap<string, T>> {
  const url = new URL(`${folder}/`, import.meta.url);
  const loaded = new Map<string, T>();
  for (const file of readdirSync(url).sort())
    loaded.set(file.replace(/\.ts$/, ''), (await import(new URL(file, url).href))[exported]);
  return loaded;
}

/** Draws a plan. Each uses few workloads and faults (swarm testing), so that rare combinations occur often. */
export function drawPlan(seed: number): Plan {
  const random = new SimRandom(`plan ${seed}`);
  const isLiveness = seed % 4 === 0;
  // A majority of ephemeral members can be gone for good, so no fixed one can be healed.
  const durable = random.pick(isLiveness ? ([3, 3, 5] as const) : ([0, 1, 3, 3, 5] as const));
  const ephemeral = durable === 0 ? 3 + random.below(3) : durable === 3 ? random.pick([0, 2, 4]) : 0;
  // Clients know fixed addresses, which ephemeral members do not have.
  const clients = durable === 0 ? 0 : random.pick([0, 2, 3, 4]) || (durable === 1 ? 2 : 0);
  const access = new SimRandom(`access ${seed}`);
  const hasBalancer = clients > 0 && access.chance(0.35);
  const credential = clients > 0 ? access.pick([undefined, 'password', 'ticket'] as const) : undefined;
  const hasGreedyHolder = credential !== undefined && access.chance(0.3);
  const shape: Shape = {
    durable,
    ephemeral,
    // One more client then only watches.
    clients: hasBalancer || credential !== undefined ? clients + 1 : clients,
    isEmbedded: clients === 0 || random.chance(0.5),
    machineVersion: random.chance(0.15) ? 4 : null,
    hasSmallLimits: random.chance(0.6),
    hasArchive: random.chance(0.4),
    maxDelayMs: random.pick([1, 1, 10, 40]),
    hasBalancer,
    credential,
    hasGreedyHolder,
    // A greedy holder's nodes report a memory of their own.
    hasMemoryLimit: seed % 8 === 7 && durable > 0 && !hasGreedyHolder,
    // The many processes of the largest shapes would only lengthen the backlog.
    hasQueueControls: seed % 3 === 1 && ephemeral < 4,
  };
  const workloads: string[] = [];
  const excludes = (a: string, b: string) => WORKLOADS.get(a)?.excludes?.includes(b) === true;
  const drawable = [...WORKLOADS].flatMap(([name, { isDemandedBy }]) => (isDemandedBy ? [] : [name]));
  for (const name of random.shuffle(drawable).slice(0, 1 + random.below(4)))
    if (!workloads.some((other) => excludes(name, other) || excludes(other, name))) workloads.push(name);
  for (const [name, { isDemandedBy }] of WORKLOADS) if (isDemandedBy?.(shape)) workloads.push(name);
  const suitable = [...FAULTS].flatMap(([name, { suits }]) => (suits?.(shape) === false ? [] : [name]));
  const drawn = random.shuffle(suitable).slice(0, 1 + random.below(4));
  const threats = [...FAULTS.keys()].filter((name) => FAULTS.get(name)?.threatens?.(shape));
  return {
    seed,
    shape,
    workloads,
    faults: [...new Set([...drawn, ...threats])],
    lanes: durable === 0 ? 1 : 1 + random.below(3),
    isLiveness,
    restores: shape.hasArchive && durable > 0 && random.chance(0.6),
  };
}
