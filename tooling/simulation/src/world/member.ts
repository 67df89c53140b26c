import type { SmaltiError } from '@smalti/core';
import type { Group, SmaltiNode } from '@smalti/raft';
import type { SimNode } from '@smalti/simulator';
import type { AddedStrategy } from './added-strategies.ts';
import { addressAfterMoves } from './addresses.ts';
import type { KvCommand, KvMachine, KvResult } from './kv-machine.ts';
import type { ObservedSnapshots } from './observed-snapshots.ts';
import type { PagedKv } from './paged-machine.ts';
import type { PagedProcess } from './paged-process.ts';
import type { Readiness } from './readiness.ts';
import type { StartingProcess } from './starting-process.ts';
import type { Mistake } from './strategies/invalid-lists.ts';

/**
 * The state of a node's process: not running, waiting for `join`, participating, or shutting down gracefully.
 */
export type ProcessState = 'down' | 'starting' | 'up' | 'closing';

/** One node of the cluster. */
export class Member {
  readonly id: string;
  readonly sim: SimNode;
  condition: ProcessState = 'down';
  group: Group<KvCommand, string, KvResult> | null = null;
  machine: KvMachine | PagedKv | null = null;
  node: SmaltiNode | null = null;
  checkpoints: ObservedSnapshots | null = null;
  /** The start of the current process, once its stores are open. */
  start: StartingProcess | null = null;
  /** The duration of the next deferred load in milliseconds, or null for a random one. */
  nextLoadMs: number | null = null;
  /** Null unless the node's latest process is paged. */
  paged: PagedProcess | null = null;
  /** The number of the node's starts, in a run with paging. */
  starts = 0;
  /** Null while the node is down, and on nodes whose readiness is not tracked, because tracking is slow. */
  readiness: Readiness | null = null;
  /** Returns the bytes queued on the node's bonds (peer connections). */
  queuedBytes: () => number = () => 0;
  /** The error with which the node stopped or failed to start. */
  exitError: SmaltiError | null = null;
  /** A fault hit the disk since this process started, so the node is allowed to stop. */
  mayExit = false;
  /**
   * The disk was full during this process's life, so the process is allowed to exit for lack of space, but
   * for no other reason.
   */
  wasFull = false;
  /** The node will not return, because its disk is lost or too damaged to trust. */
  lost = false;
  /** No fsync on the node's disk completes. */
  diskHangs = false;
  /** The node is not restarted automatically. */
  heldDown = false;
  /** The node has not been started yet, and joins later. */
  notStarted = false;
  /**
   * The node is an initial member. Other nodes, and any node that lost its disk, join the existing cluster.
   */
  isInitial = true;
  readonly observer: boolean;
  /** The node has learned that it was removed. */
  removed = false;
  /** A configuration mistake for the next start only. */
  configMistake: Mistake | null = null;
  /** The node's optional sync strategies, which do not affect the group id. */
  addedStrategies: readonly AddedStrategy[] = [];
  /** How many times the node has moved to a new address. */
  moves = 0;
  /** The peer addresses that the node was given at startup, if any. */
  givenPeers: readonly string[] = [];

  constructor(id: string, sim: SimNode, observer: boolean) {
    this.id = id;
    this.sim = sim;
    this.observer = observer;
  }

  /** The address at which peers reach the node. */
  get address(): string {
    return addressAfterMoves(this.id, this.moves);
  }

  /** The start of the current process, if it is connected and has no state yet. */
  get load(): StartingProcess | null {
    return this.start?.isLoading === true ? this.start : null;
  }

  /** The group, if the node is running and participating. */
  get live(): Group<KvCommand, string, KvResult> | null {
    return this.condition === 'up' && !this.sim.process.paused ? this.group : null;
  }
}
