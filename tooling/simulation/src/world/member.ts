import type { SmaltiError } from '@smalti/core';
import type { Group, SmaltiNode } from '@smalti/raft';
import type { SimNode } from '@smalti/simulator';
import { addressAfter } from './addresses.ts';
import type { KvCommand, KvMachine, KvResult } from './kv-machine.ts';
import type { ObservedSnapshots } from './observed-snapshots.ts';
import type { Readiness } from './readiness.ts';
import type { Mistake } from './ways/mistakes.ts';

/** What runs on a node: nothing, a process that is opening its store, one that takes part, or one that ends in order. */
export type Condition = 'down' | 'starting' | 'up' | 'closing';

/** One node of the cluster. */
export class Member {
  readonly id: string;
  readonly sim: SimNode;
  condition: Condition = 'down';
  group: Group<KvCommand, string, KvResult> | null = null;
  machine: KvMachine | null = null;
  node: SmaltiNode | null = null;
  checkpoints: ObservedSnapshots | null = null;
  /** Null while it does not run, and of those that are not asked: it takes time. */
  readiness: Readiness | null = null;
  /** Bytes that wait on its bonds. */
  queued: () => number = () => 0;
  /** Why it stopped, or would not start. */
  fault: SmaltiError | null = null;
  /** Something was done to its disk since its process began, which explains that it stops. */
  excused = false;
  /** Its disk was full while this process lived: it may have ended for lack of room, and for nothing else. */
  wasFull = false;
  /** It does not come back: its disk is lost, or damaged beyond what may be believed. */
  lost = false;
  /** No sync of its disk completes. */
  hangs = false;
  /** Restarts are for others to ask for. */
  heldDown = false;
  /** Nobody has started it yet: it joins later. */
  asleep = false;
  /** It founds the cluster, with the others that do. The rest, and whoever has lost its disk, joins it. */
  founder = true;
  readonly observer: boolean;
  /** It was told that it is a member no more. */
  removed = false;
  /** What is wrong with the program that it is started with; null from the next start on. */
  mistake: Mistake | null = null;
  /** How often it was started at another address. */
  moves = 0;
  /** Where the others were when it was started, if it was told. */
  told: readonly string[] = [];

  constructor(id: string, sim: SimNode, observer: boolean) {
    this.id = id;
    this.sim = sim;
    this.observer = observer;
  }

  /** Where others reach it. */
  get address(): string {
    return addressAfter(this.id, this.moves);
  }

  /** The group, if a process runs that takes part. */
  get live(): Group<KvCommand, string, KvResult> | null {
    return this.condition === 'up' && !this.sim.process.paused ? this.group : null;
  }
}
