import type { ChunkName, Cursor, Lane, LogWrite, Manifest, MemberKey } from '@smalti/core';
import type { GroupStatus, LoadProgress } from '@smalti/raft';
import type { GroupMessage } from '@smalti/wire';
import type { AppliedAt, KvCommand, KvResult } from '../world/kv-machine.ts';
import type { HistoryDigest } from '../world/kv-snapshot.ts';
import type { StoredLog } from './log-mirror.ts';
import type { Oracle } from './oracle.ts';
import type { Position } from './skips.ts';

/** A message that a node's transport accepted. */
export interface SentMessage {
  readonly from: string;
  readonly to: string;
  readonly lane: Lane;
  readonly body: GroupMessage;
  readonly bytes: number;
  /** The bytes now queued in the lane, including this message. */
  readonly queued: number;
}

/** A log reset. */
export interface LogReset {
  /** The new base: the entry after which the log starts. */
  readonly to: Cursor;
  /** True if the log had that entry. */
  readonly hadEntry: boolean;
  /** The last index before and after the reset. */
  readonly before: number;
  readonly after: number;
}

/**
 * Reports since when a link or node has been healthy, as seen by the simulator. The time is infinity for an
 * unhealthy component.
 */
export interface HealthySince {
  ofNode(node: string): number;
  /** Considers only the link between two nodes. */
  ofLink(a: string, b: string): number;
  /** Considers the link and both nodes. */
  between(a: string, b: string): number;
  /** True if no sync provider is lying. */
  readonly isHonest: boolean;
}

/** A node at the end of a run, when all requests are answered and all nodes have caught up. */
export interface SettledNode {
  readonly status: GroupStatus;
  /** The number of unreleased leases in the node's checkpoint store. */
  readonly leases: number;
  /** Reads a checkpoint chunk. The result is null if it is missing or corrupt. */
  read(chunk: ChunkName, done: (bytes: Uint8Array | null) => void): void;
}

/** One heartbeat interval of a deferred load. */
export interface LoadSample {
  readonly source: LoadProgress['source'];
  /** The time that one attempt to load the node's own checkpoint takes, in milliseconds. */
  readonly loadMs: number;
  /** True if the node has received sync data in this interval. */
  readonly hasSyncDataArrived: boolean;
  /** True if the node's disk and its sync strategies work. */
  readonly isHealthy: boolean;
}

/** The response that a client received. */
export interface ClientResponse {
  readonly command: KvCommand;
  readonly result: KvResult;
  readonly at: Cursor;
}

/**
 * Observes a run and reports violations through `oracle.violate`. Each hook is called synchronously within
 * its event, after {@link Oracle} has recorded that event.
 */
export interface Checker {
  /** The invariant's printed name. */
  readonly name: string;
  /** A store was opened. `oracle` still has the node's previous state. */
  opening?(node: string, opened: StoredLog): void;
  /**
   * A write was submitted to the store, and the simulator's `LogMirror` of the log already has it. `before`
   * is the previous end of the log. `cutTerm` is the term of the first truncated entry, or undefined if there
   * was none.
   */
  wrote?(node: string, write: LogWrite, before: number, cutTerm: number | undefined): void;
  /** A write has completed. */
  persisted?(node: string, write: LogWrite): void;
  /** A log is about to be compacted through this index. */
  pruning?(node: string, through: number): void;
  /** A reset was submitted to the store, and the simulator's `LogMirror` of the log already has it. */
  reset?(node: string, reset: LogReset): void;
  /** A checkpoint was durably committed. `oracle.checkpoints` already includes it. */
  checkpointStored?(node: string, manifest: Manifest): void;
  /** A checkpoint in the node's store was leased. It may have no manifest. */
  pinned?(node: string, root: ChunkName): void;
  /** A checkpoint is about to be dropped. */
  dropping?(node: string, anchor: Cursor): void;
  /**
   * A state machine's state was restored from a checkpoint, or from the empty view if `isInitial` is true.
   */
  restored?(node: string, values: Iterable<[string, string]>, trail: HistoryDigest, isInitial: boolean): void;
  /**
   * Called periodically for each running node.
   * @param has returns whether its store has a chunk.
   */
  chunksPolled?(node: string, has: (chunk: ChunkName) => boolean): void;
  /**
   * Called periodically with a running node's status.
   * @param ready null if its readiness is not tracked.
   */
  statusPolled?(node: string, status: GroupStatus, sound: HealthySince, ready: boolean | null): void;
  /** Called when a deferred load begins, and then in each heartbeat interval until it ends. */
  loading?(node: string, sample: LoadSample): void;
  /** A node's `join` has resolved or rejected. */
  joinSettled?(node: string): void;
  /** A node has answered a weak read right after a deferred load. */
  answered?(node: string): void;
  /** A node whose readiness is tracked has just come online. */
  online?(node: string, status: GroupStatus): void;
  /** The run is over, and the node is still running. */
  runEnded?(node: string, rest: SettledNode): void;
  /** A write and all later ones were rejected for lack of space. */
  outOfSpace?(node: string): void;
  /** A log that rejected a write has space again. */
  spaceFreed?(node: string): void;
  /** An operator asked to add this member. */
  addRequested?(key: MemberKey): void;
  /** A message was sent. */
  sent?(message: SentMessage): void;
  /** A node revealed that it considers everything through this index committed. */
  commitSeen?(node: string, index: number): void;
  applied?(node: string, at: AppliedAt, command: KvCommand, result: KvResult): void;
  /**
   * A state machine reached a poison command, and either fails on it or applies it.
   * @param last the last entry of its batch.
   */
  poisonReached?(node: string, last: Position): void;
  /**
   * A state machine is applying the command at this index. The `applied` hook follows once it is known that
   * all nodes apply this command.
   */
  applying?(node: string, index: number): void;
  /** A client's command was acknowledged as applied. */
  acknowledged?(node: string, reported: ClientResponse): void;
  /** A client's command was reported as not applied, so it must never be applied. */
  refused?(node: string, command: KvCommand): void;
  /**
   * A stale read was answered from the state at `index`. `ageMs` is its maximum age, or infinity if unknown.
   */
  staleRead?(node: string, key: string, value: string | null, index: number, ageMs: number): void;
  /** A process has ended, for any reason. */
  ended?(node: string): void;
}

/** Creates an invariant checker for one run. Each file in `invariants` exports one. */
export type CheckerFactory = (oracle: Oracle) => Checker;
