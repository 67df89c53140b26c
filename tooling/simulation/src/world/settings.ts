import type { Lane } from '@smalti/core';
import type { CheckpointFormat } from '@smalti/core/checkpoint';
import type { LogReplayOptions } from '@smalti/log-replay';
import type { Limits } from '@smalti/raft';
import type { SnapshotSyncOptions } from '@smalti/snapshot-sync';
import type { ChunksOptions } from '@smalti/storage-chunks';
import type { DrawnLimits } from '../limits/limit.ts';
import type { MachineQuirks } from './kv-machine.ts';

/** The Raft timing of every run, in milliseconds. */
export const TIMING = { heartbeatMs: 100, electionMinMs: 500, electionMaxMs: 1_000 } as const;

/** The user-configurable limits and their values in this run. */
export interface Bounds {
  /** The maximum bytes queued in each lane of a link. */
  readonly queueBytes: Readonly<Record<Lane, number>>;
  /** The size of a log segment. It is small, so that a run has many segments. */
  readonly segmentBytes: number;
  /**
   * The group's limits on each node. `maxInflightBytes` also bounds what a node buffers from the leader while
   * catching up.
   */
  readonly group: Partial<Limits> & Pick<Limits, 'maxInflightBytes'>;
  /** The options of the checkpoint stores. */
  readonly chunks: ChunksOptions;
  /** The options of snapshot sync. */
  readonly snapshots: SnapshotSyncOptions;
  /** The options of log replay. */
  readonly entries: LogReplayOptions;
}

/** The default limits, used unless a run samples others. */
export const DEFAULT_BOUNDS: Bounds = {
  queueBytes: { control: 4 * 1024 * 1024, bulk: 256 * 1024 },
  segmentBytes: 64 * 1024,
  group: { maxInflightBytes: 64 * 1024, maxUncommitted: 200 },
  chunks: {},
  snapshots: {},
  entries: {},
};

/**
 * The maximum number of entries by which a leader is ahead of the commit index. It allows for one forwarded
 * batch that exceeds the leader's limit. Such a batch can hold everything that a follower's clients have
 * queued during ten seconds without a leader.
 */
export const MAX_UNCOMMITTED = 1_200;

/** The delays before automatic membership changes, in milliseconds. They are short because runs are short. */
export const AUTOPILOT_DELAYS = { promoteAfterMs: 400, replaceAfterMs: 5_000, forgetAfterMs: 8_000 } as const;

/** The checkpoint settings. Checkpoints are far more frequent than in production, because runs are short. */
export interface CheckpointSettings {
  readonly everyEntries: number;
  readonly everyMs: number;
  readonly keepBytes: number;
  readonly abandonMs: number;
  /** A format with chunks so small that a state has a few dozen of them. */
  readonly format: CheckpointFormat;
  /** For each node, how many bytes of state it splits into chunks per second. */
  readonly cutBytesPerSecond: readonly number[];
  /** The nodes that use small pack files. */
  readonly smallPacks: readonly string[];
  /** If true, the sync strategy is chosen by cost; otherwise strategies are tried in order. */
  readonly auto: boolean;
}

/** The settings for poison commands, on which state machines fail, and for the operator's response. */
export interface PoisonSettings {
  /** The nodes whose programs fail on poison commands until they are replaced. */
  readonly nodes: readonly string[];
  /**
   * If true, the operator occasionally deploys a corrected program to a node. If false, the operator does so
   * only as a last resort.
   */
  readonly mends: boolean;
}

/**
 * Which nodes get the bootstrap flag at every start. `first`: only n1. `all`: every node. `nobody`: none, so
 * nodes with identical peers bootstrap automatically. `alone`: n1 with no peers, and the others join it.
 */
export type BootstrapMode = 'first' | 'all' | 'nobody' | 'alone';

/** The settings for third-party sync strategies, which run alongside the built-in ones. */
export interface PluginSettings {
  /** If true, the third-party strategies are tried before the built-in ones. */
  readonly first: boolean;
  /**
   * Some runs compose all sync strategies into one. This sets whether the composed strategy chooses among
   * them by cost or by order.
   */
  readonly choose: 'cheapest' | 'first';
}

/** The settings of a run with paged nodes. Each start of a node draws its own options from them. */
export interface PagingSettings {
  /** The probability that a start is paged. */
  readonly share: number;
  readonly cacheBytes: readonly number[];
  readonly overlayBytes: readonly number[];
  /** The number of records with which each state machine is created. Default: 0. */
  readonly initialRecords?: number;
}

/** The settings of a run whose nodes are upgraded from `CheckpointSettings.format` to checkpoint format 2. */
export interface FormatSwitchSettings {
  /** The option `format` of an upgraded node, or null for the default. */
  readonly format: CheckpointFormat | null;
}

/** The setup of one cluster, sampled from the seed. */
export interface Settings {
  readonly seed: number | string;
  /** The number of initial members. */
  readonly nodes: number;
  /** Which nodes get the bootstrap flag. Default `first`. */
  readonly founding?: BootstrapMode;
  /** The number of nodes that may join later. The last of them is an observer. */
  readonly others: number;
  /** An initial member that prefers not to lead. Default: none. */
  readonly reluctant?: string;
  /** Whether leaders make membership changes automatically. */
  readonly autopilot: boolean;
  /** The range of message delays, in milliseconds. */
  readonly delay: readonly [min: number, max: number];
  readonly bytesPerMs: number;
  /** The range of fsync latencies, in milliseconds. */
  readonly syncMs: readonly [min: number, max: number];
  /**
   * The bytes of entries that a leader keeps in memory. A small window forces lagging nodes into a sync
   * session.
   */
  readonly windowBytes: number;
  readonly maxAppendBytes: number;
  /** The bytes of fetched data that a sync session may buffer. Defaults to the product's default. */
  readonly sessionBytes?: number;
  /** How long clients wait for an answer, in milliseconds. Default 1,500. */
  readonly timeoutMs?: number;
  /** The user-configurable limits of this run. Default: {@link DEFAULT_BOUNDS}. */
  readonly bounds?: Partial<Bounds>;
  /** Overrides of product constants for this run, on all nodes. Default: none. */
  readonly limits?: DrawnLimits;
  /**
   * The maximum size of a store's write batch, which holds at least one write. If it is small, each write
   * gets its own fsync.
   */
  readonly maxBatchBytes: number;
  /** Whether leaders use leases for linearizable reads. Default false. */
  readonly leases?: boolean;
  /** Default: no checkpoints. */
  readonly checkpoints?: CheckpointSettings;
  /**
   * Nodes defer the load of every checkpoint, and a load takes up to `maxMs` milliseconds. Default: they load
   * before they connect.
   */
  readonly loads?: { readonly maxMs: number };
  /** Restarted nodes run a newer state machine, which has a bug if `atOnce` is set. Default: no upgrades. */
  readonly upgrades?: { readonly atOnce: boolean };
  /**
   * At the end, all nodes but one are lost and a new cluster is recovered from the survivor. Default false.
   */
  readonly succeeds?: boolean;
  /** The nodes also run a second, mostly idle group. No disk may then be lost permanently. Default false. */
  readonly quiet?: boolean;
  /** Default: only the built-in sync strategies. */
  readonly plugins?: PluginSettings;
  /** The state machine's optional behaviours. Default: none. */
  readonly habits?: MachineQuirks;
  /** Default: no poison commands. */
  readonly poison?: PoisonSettings;
  /** This needs `checkpoints`, and gives all nodes a state machine that can be paged. Default: no paging. */
  readonly paging?: PagingSettings;
  /** This needs `paging`. Default: the format never changes. */
  readonly formatSwitch?: FormatSwitchSettings;
}

/** Returns the user-configurable limits of a run. */
export function boundsOf({ bounds }: Pick<Settings, 'bounds'>): Bounds {
  return { ...DEFAULT_BOUNDS, ...bounds };
}

/** Returns the ids of all current and potential nodes: n1, n2, ... */
export function nodeIds({ nodes, others }: Pick<Settings, 'nodes' | 'others'>): readonly string[] {
  return Array.from({ length: nodes + others }, (_, i) => `n${i + 1}`);
}
