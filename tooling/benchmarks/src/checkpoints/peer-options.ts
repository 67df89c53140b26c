import type { CheckpointOptions, Limits, Timing } from '@smalti/raft';
import type { SnapshotSyncOptions } from '@smalti/snapshot-sync';
import type { Counts } from './counted-sync.ts';
import type { Held } from './loop-watch.ts';
import type { Memory } from './memory.ts';
import type { Latencies } from './write-load.ts';

/** The startup options of a benchmark node, passed as JSON. */
export interface PeerOptions {
  readonly id: string;
  readonly port: number;
  readonly directory: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly bootstrap: boolean;
  readonly join: readonly string[];
  readonly checkpoints: Omit<CheckpointOptions, 'store'>;
  readonly sync: SnapshotSyncOptions;
  readonly limits: Partial<Limits>;
  readonly timing: Partial<Timing>;
  /** Whether the group makes membership changes automatically. */
  readonly autopilot: boolean;
}

/** The last progress report of a sync session. */
export interface SessionView {
  readonly strategy: string;
  readonly phase: string;
  readonly done: number;
  readonly total: number | null;
  readonly peers: readonly string[];
}

export interface PeerStatus {
  readonly role: string;
  readonly voter: boolean;
  readonly leader: string | null;
  readonly applied: number;
  readonly committed: number;
  readonly first: number;
  readonly last: number;
  readonly logBytes: number;
  /** The process's CPU time since it started, in milliseconds. */
  readonly cpuMs: number;
  /** The number of keys in the state. */
  readonly keys: number;
  /** The agreed checkpoints that this node stores. */
  readonly kept: readonly { readonly index: number; readonly bytes: number }[];
  readonly cutting: boolean;
  readonly session: SessionView | null;
  readonly failure: string | null;
  readonly trouble: string | null;
  readonly sources: Readonly<Record<string, number>>;
  readonly counts: Counts;
}

/** The calls that a node process accepts from its parent. Each result is sent back as a message. */
export interface PeerCalls {
  status(): PeerStatus;
  applied(): number;
  /** Fills the state through a leader. Resolves when everything is applied. */
  fill(first: number, count: number, step: number, valueBytes: number, version: number): void;
  /** Commits a command that changes nothing. */
  touch(): void;
  /** Takes a checkpoint and returns its index. */
  take(): number;
  transfer(): void;
  promote(id: string): void;
  /** Measures a leader's peak writes per second with `inFlight` concurrent writes. */
  top(ms: number, inFlight: number, keys: number): number;
  /** Starts a steady write load that overwrites existing keys. `keys` is the number of keys to write. */
  load(perSecond: number, keys: number): void;
  /** Returns the load's latencies since the previous call. */
  latencies(): Latencies;
  endLoad(): void;
  /** Returns the event loop delays since the previous call. The first call has no data. */
  loop(): Held;
  /** See {@link memoryAfter}. */
  memory(collections: number, all?: boolean): Memory;
  /**
   * Returns the peak off-heap memory (`external`) since the previous call. The first call starts sampling that memory every few
   * milliseconds.
   */
  maxExternal(): number;
  end(): void;
}
