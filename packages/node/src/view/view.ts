/**
 * The data of the dashboard. Positions are log indexes, and times are in milliseconds. Nodes of different
 * releases exchange these types, so new fields must be optional, and a change of meaning needs a new
 * {@link REPORT}.
 */

import type { TaskHold, UnhandledTasks } from './work-view.ts';

export type * from './work-view.ts';

/** Everything that the dashboard shows about a cluster, as one node sees it. */
export interface ClusterView {
  /** The node that produced this view. */
  readonly by: string;
  readonly cluster: string | null;
  /** This node's clock, in milliseconds since 1970. */
  readonly time: number;
  readonly leader: string | null;
  readonly term: number;
  readonly members: readonly MemberView[];
  /** The nodes that are connected to this one but are not members. */
  readonly strangers: readonly string[];
  /** The custom state machine that the cluster runs, and its active version; absent for the keyspace. */
  readonly machine?: { readonly name: string; readonly version: number };
  /** True if that machine is a service from `defineService`. */
  readonly isService?: boolean;
  readonly taskHold?: TaskHold | null;
  readonly unhandledTasks?: readonly UnhandledTasks[] | null;
  /** Null if no node is known to have an archive. */
  readonly backups: BackupReport | null;
  /** Null unless `smalti start` runs this node. */
  readonly rehearsal: DemoView | null;
}

/** The state of a cluster's backups to its archive. Its texts may come from the object store. */
export interface BackupReport {
  /**
   * `pending` means that the leader knows no backup yet, and no attempt has failed. `unknown` means that no
   * leader has reported.
   */
  readonly state: 'good' | 'pending' | 'failing' | 'unknown';
  readonly location: string;
  /** The age of the last good backup; null if none is known. */
  readonly ageMs: number | null;
  /** Why the state is `failing` or `unknown`; otherwise null. */
  readonly reason: string | null;
  /** Problems that do not fail the backups but need an operator. */
  readonly warnings: readonly string[];
  /** The name of the leader's history, if it has one. */
  readonly history?: string;
}

/** A node's report on its own archive. The fields are those of `ArchiveStatus`. */
export interface ArchiveReport {
  readonly location: string;
  readonly ageMs: number | null;
  readonly error: string | null;
  readonly warnings: readonly string[];
  readonly history?: string | null;
}

export interface MemberView {
  readonly id: string;
  readonly incarnation: string;
  /** `blank` is used only for the reporting node itself, while it belongs to no cluster. */
  readonly role: 'voter' | 'learner' | 'outgoing' | 'blank';
  readonly preference: string;
  /** The address at which the group reaches the member. */
  readonly address: string;
  /** Null if the member did not answer. */
  readonly report: NodeReport | null;
}

/** The request with which a node asks a peer for its {@link NodeReport}. */
export const REPORT = 'smalti node report 1';

/** A node's report on itself. */
export interface NodeReport {
  readonly id: string;
  readonly incarnation: string;
  readonly version: string;
  /** The node's configured HTTP address, as `host:port`. */
  readonly http: string;
  /** The node's Redis address, as `host:port`; empty if it serves none. */
  readonly resp: string;
  readonly isSecure: boolean;
  /** The uptime of the process. */
  readonly upMs: number;
  readonly role: string;
  readonly term: number;
  readonly leader: string | null;
  /** How long the node has known the current leader. */
  readonly ledMs: number | null;
  readonly online: boolean;
  /** The node's stall, if it has one. */
  readonly stall: { readonly waitsFor: string } | null;
  /** The reason why the node is degraded. */
  readonly trouble: string | null;
  readonly committed: number;
  readonly applied: number;
  /** The number of writes that this process has applied. It is absent for a custom machine. */
  readonly writes?: number;
  readonly log: { readonly first: number; readonly last: number; readonly bytes: number };
  /** The number of keys in the keyspace; 0 for a custom machine. */
  readonly keys: number;
  readonly memory: { readonly used: number; readonly limit: number } | null;
  readonly disk: DiskUse | null;
  readonly commands: CommandReport | null;
  /** The round-trip time to each other node, by its id. */
  readonly roundTrips: Readonly<Record<string, number>>;
  /** A leader's view of the other members. */
  readonly followers: readonly FollowerReport[];
  readonly catchUp: CatchUpReport | null;
  /** The strategy of the last catch-up since the node started, and the bytes that it fetched. */
  readonly lastCatchUp?: { readonly strategy: string; readonly bytes: number };
  readonly checkpoints: CheckpointReport | null;
  /** Null if the node has no archive. */
  readonly archive: ArchiveReport | null;
  /** The recent events, oldest first. */
  readonly events: readonly EventReport[];
  /** The plugins that the node uses. */
  readonly plugins: readonly { readonly kind: string; readonly name: string; readonly version: string }[];
}

/** The size of a node's data directory, and the free and total space of its file system, in bytes. */
export interface DiskUse {
  readonly used: number;
  readonly free: number;
  readonly total: number;
}

export interface FollowerReport {
  readonly id: string;
  readonly incarnation: string;
  /** The index of the last entry that is known to be on the follower's disk. */
  readonly match: number | null;
  readonly heardMs: number | null;
}

/** The latency of a sample of the commands that a node's clients sent recently. */
export interface CommandReport {
  readonly looked: number;
  /** The median latency. */
  readonly halfMs: number;
  /** The 99th percentile of the latency. */
  readonly mostMs: number;
}

/** A sync session, in which a node catches up. */
export interface CatchUpReport {
  readonly strategy: string;
  /** The strategy that a `strategy` such as `auto-sync` has chosen. It is set while the session runs. */
  readonly chosenStrategy?: string;
  readonly phase: string;
  readonly bytesDone: number;
  readonly bytesTotal: number | null;
  readonly partsReused: number;
  /** The peers that it is fetching from now. */
  readonly peers: readonly string[];
  /** The number of entries or chunks received from each peer. */
  readonly sources: Readonly<Record<string, number>>;
  readonly leftMs: number | null;
  readonly tookMs: number;
  /**
   * Null while the session runs. `done` also covers the case that the leader sent the remaining entries
   * itself; `ended` means that a full disk stopped the session.
   */
  readonly outcome: 'done' | 'failed' | 'ended' | null;
}

export interface CheckpointReport {
  /** The newest agreed checkpoint on this node's disk. */
  readonly newest: { readonly marker: number; readonly bytes: number } | null;
  readonly kept: number;
  /** The bytes of state processed so far, while a checkpoint is being written. */
  readonly cutting: number | null;
  /** True while the node's divergence alarm is raised. */
  readonly hasDiverged?: boolean;
}

/** A human-readable event. Nodes that report the same event give it the same key. */
export interface EventReport {
  readonly time: number;
  readonly key: string;
  readonly tone: 'good' | 'bad' | 'plain';
  readonly text: string;
}

/** The nodes that `smalti start` runs, and the faults injected into them. */
export interface DemoView {
  readonly nodes: readonly DemoNode[];
  /** True while the demo generates continuous writes. */
  readonly writes: boolean;
}

export interface DemoNode {
  readonly id: string;
  readonly http: string;
  readonly state: 'runs' | 'paused' | 'cut-off' | 'ended';
}

/** A fault that can be injected into a node of `smalti start`; `heal` undoes all of them. */
export type DemoFault = 'kill' | 'pause' | 'cut-off' | 'heal';

/**
 * A page of the keys with a prefix. Texts from the database are latin1 strings, with one character per byte.
 */
export interface KeyPage {
  readonly keys: readonly KeySummary[];
  /** The key after which the next page starts, or null. */
  readonly next: string | null;
  /** The total number of keys. */
  readonly total: number;
}

export type KeyType = 'string' | 'hash' | 'list' | 'set' | 'zset' | 'stream';

export interface KeySummary {
  readonly key: string;
  readonly type: KeyType;
  /** The bytes of a string, or the number of entries in a collection. */
  readonly size: number;
  readonly expiresMs: number | null;
}

/** The value of a key, or a part of it. */
export interface KeyContent extends KeySummary {
  /** The value of a string. */
  readonly value: string | null;
  /** The string's ETag. Present only if `value` holds the whole string. */
  readonly etag?: string;
  /** The entries of a collection. */
  readonly entries: readonly EntryView[];
  /** The start of the next page, or null. */
  readonly next: string | null;
}

export interface EntryView {
  /** A field, a member, a list index, or the ID of a stream entry. */
  readonly name: string;
  /** The value, possibly truncated; null for a member of a set. */
  readonly value: string | null;
  /** The full length of the value. */
  readonly bytes: number;
  /** The score as text, because JSON has no infinity. */
  readonly score: string | null;
}
