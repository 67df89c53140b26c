import type { CheckpointFormat, Lane } from '@smalti/core';
import type { LogReplayOptions } from '@smalti/log-replay';
import type { Limits } from '@smalti/raft';
import type { SnapshotSyncOptions } from '@smalti/snapshot-sync';
import type { ChunksOptions } from '@smalti/storage-chunks';
import type { DrawnLimits } from '../limits/limit.ts';
import type { Habits } from './kv-machine.ts';

/** Times of consensus in every run, in milliseconds. */
export const TIMING = { heartbeatMs: 100, electionMinMs: 500, electionMaxMs: 1_000 } as const;

/** What users can bound, and what it is in this run. */
export interface Bounds {
  /** Bytes that may wait in each lane of a link. */
  readonly queueBytes: Readonly<Record<Lane, number>>;
  /** Bytes of a segment of each node's log: few, so that a run has many. */
  readonly segmentBytes: number;
  /** Of the group on each node. `maxInflightBytes` is what is kept, too, of what a leader sends to one that catches up. */
  readonly group: Partial<Limits> & Pick<Limits, 'maxInflightBytes'>;
  /** Of stores of checkpoints. */
  readonly chunks: ChunksOptions;
  /** Of catching up by parts of a checkpoint. */
  readonly parts: SnapshotSyncOptions;
  /** Of catching up by entries. */
  readonly entries: LogReplayOptions;
}

/** What they are where a run has drawn nothing else. */
export const BOUNDS: Bounds = {
  queueBytes: { control: 4 * 1024 * 1024, bulk: 256 * 1024 },
  segmentBytes: 64 * 1024,
  group: { maxInflightBytes: 64 * 1024, maxUncommitted: 200 },
  chunks: {},
  parts: {},
  entries: {},
};

/**
 * Entries by which a leader ever is ahead of what is committed: one forward goes beyond its bound, with all that clients of a follower
 * have waiting after ten seconds without a leader.
 */
export const MAX_AHEAD = 1_200;

/** Times after which leaders change the members by themselves, in milliseconds: short, as runs are. */
export const AUTOPILOT = { promoteAfterMs: 400, replaceAfterMs: 5_000, forgetAfterMs: 8_000 } as const;

/** How a cluster makes its checkpoints: far more often than anybody would, as runs are short. */
export interface CheckpointSettings {
  readonly everyEntries: number;
  readonly everyMs: number;
  readonly keepBytes: number;
  readonly abandonMs: number;
  /** Of parts so small that a state has some dozens. */
  readonly format: CheckpointFormat;
  /** Bytes of state that each node cuts in a second, node by node. */
  readonly cutBytesPerSecond: readonly number[];
  /** Nodes whose packs of parts are small. */
  readonly smallPacks: readonly string[];
  /** Which way a session follows is chosen by cost; otherwise the ways are tried in turn. */
  readonly auto: boolean;
}

/** Commands at which machines fail, and what an operator does about them. */
export interface PoisonSettings {
  /** Nodes whose programs fail at them, until they are given others. */
  readonly nodes: readonly string[];
  /** Now and then nodes are given one that can apply them; otherwise only if nothing else helps. */
  readonly mends: boolean;
}

/**
 * Who is told to found the cluster, at every start: `first` tells n1 alone, `all` everybody, `nobody` leaves it to those with
 * equal peers. `alone` is n1 by itself, which names nobody, and the others join it.
 */
export type FoundingFlags = 'first' | 'all' | 'nobody' | 'alone';

/** Ways to catch up that others have written, beside the product's. */
export interface PluginSettings {
  /** They are tried before the product's. */
  readonly first: boolean;
  /** Where one way is made of all of them: whether it asks what each costs. */
  readonly choose: 'cheapest' | 'first';
}

/** How one cluster is set up: drawn from the seed. */
export interface Settings {
  readonly seed: number | string;
  /** Those that found it. */
  readonly nodes: number;
  /** Default `first`. */
  readonly founding?: FoundingFlags;
  /** Those that may join it later; the last of them observes. */
  readonly others: number;
  /** One of those that found it, which would rather not lead. Default: nobody. */
  readonly reluctant?: string;
  /** Leaders change the members by themselves. */
  readonly autopilot: boolean;
  /** Milliseconds that a message takes. */
  readonly delay: readonly [min: number, max: number];
  readonly bytesPerMs: number;
  /** Milliseconds that a sync takes. */
  readonly syncMs: readonly [min: number, max: number];
  /** Bytes of entries that a leader keeps in memory: with few, whoever lags has to catch up by a session. */
  readonly windowBytes: number;
  readonly maxAppendBytes: number;
  /** Bytes that a session holds of what it has fetched. Default: as many as sessions hold by default. */
  readonly sessionBytes?: number;
  /** How long clients wait for an answer, in milliseconds. Default 1,500. */
  readonly timeoutMs?: number;
  /** Default: {@link BOUNDS}. */
  readonly bounds?: Partial<Bounds>;
  /** Constants of the product that are others in this run, on all nodes. Default: none. */
  readonly limits?: DrawnLimits;
  /** Bytes that a store writes at a time, at least one write: with few, each write is synced by itself. */
  readonly maxBatchBytes: number;
  /** Leaders answer strong reads by leases. Default: no. */
  readonly leases?: boolean;
  /** Default: none are made. */
  readonly checkpoints?: CheckpointSettings;
  /** Nodes that are started again have newer code of the machine; with `atOnce` it has a bug. Default: they have not. */
  readonly upgrades?: { readonly atOnce: boolean };
  /** In the end all nodes but one are gone for good, and another cluster is founded with what that one has. Default false. */
  readonly succeeds?: boolean;
  /** The same nodes have another group, in which little happens. No disk may be lost for good. Default false. */
  readonly quiet?: boolean;
  /** Default: all ways to catch up are the product's. */
  readonly plugins?: PluginSettings;
  /** Of the machine. Default: none. */
  readonly habits?: Habits;
  /** Default: no command is poison. */
  readonly poison?: PoisonSettings;
}

/** What users can bound, in such a run. */
export function boundsOf({ bounds }: Pick<Settings, 'bounds'>): Bounds {
  return { ...BOUNDS, ...bounds };
}

/** Every node that there is or may be: n1, n2, ... */
export function idsOf({ nodes, others }: Pick<Settings, 'nodes' | 'others'>): readonly string[] {
  return Array.from({ length: nodes + others }, (_, i) => `n${i + 1}`);
}
