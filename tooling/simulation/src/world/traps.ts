import type { ChunkName } from '@smalti/core';
import type { DiskStage } from '@smalti/simulator';
import type { Member } from './member.ts';
import type { World } from './world.ts';

/** How a trap (a planned crash point) ends a process. */
export type Ending = 'power loss' | 'kill';

/** The crash points of a checkpoint install: around its disk operations, and after the state machine has restored the state. */
export const INSTALL_STEPS = [
  'before its manifest',
  'after its manifest',
  'before the reset',
  'after the reset',
  'after the state',
] as const;

export type InstallStep = (typeof INSTALL_STEPS)[number];

/** The crash points of a paged node, besides those of an install. */
export const PAGING_POINTS = [
  'during a cut',
  'after stored, before the agreement',
  'after a view is opened for an install',
  'while the collector moves a chunk',
  'during a private cut',
  'after a private checkpoint is stored',
] as const;

export type PagingPoint = (typeof PAGING_POINTS)[number];

interface Trap {
  left: number;
  readonly ending: Ending;
  /** Called when the trap has ended the process. */
  readonly onTriggered: () => void;
}

/** Crashes processes at the boundary of a side effect: before or after a disk operation, or before a message is sent. */
export class Traps {
  readonly #world: World;
  readonly #ofDisk = new Map<string, Trap & { readonly stage: DiskStage }>();
  readonly #ofSends = new Map<string, Trap>();
  #ofInstalls: {
    readonly step: InstallStep;
    readonly ending: Ending;
    readonly onTriggered: (member: Member) => void;
  } | null = null;
  readonly #ofPaging = new Map<PagingPoint, { readonly ending: Ending; onTriggered(member: Member): void }>();
  #listening = false;
  /** Called with the root hash when a node has fetched a checkpoint and is about to install it. */
  readonly fetchers = new Set<(member: Member, root: ChunkName) => void>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Ends the process of a node at its `after`-th disk operation from now. */
  atDisk(node: string, after: number, stage: DiskStage, ending: Ending, onTriggered: () => void): void {
    this.#listen();
    this.#ofDisk.set(node, { left: after, stage, ending, onTriggered });
  }

  /** Ends the process of a node before it sends its `after`-th message from now. */
  atSend(node: string, after: number, ending: Ending, onTriggered: () => void): void {
    this.#ofSends.set(node, { left: after, ending, onTriggered });
  }

  /** Ends the next process that reaches this step of a checkpoint install. */
  atInstall(step: InstallStep, ending: Ending, onTriggered: (member: Member) => void): void {
    this.#ofInstalls = { step, ending, onTriggered };
  }

  /** Ends the next paged process that reaches this point. */
  atPaging(point: PagingPoint, ending: Ending, onTriggered: (member: Member) => void): void {
    this.#ofPaging.set(point, { ending, onTriggered });
  }

  clear(): void {
    this.#ofPaging.clear();
    this.#ofDisk.clear();
    this.#ofSends.clear();
    this.#ofInstalls = null;
  }

  /** Called when all chunks of a checkpoint have been fetched, just before they are verified. */
  fetched(node: string, root: ChunkName): void {
    for (const reported of [...this.fetchers]) reported(this.#world.member(node), root);
  }

  /** Called when a checkpoint install reaches this step. */
  installing(node: string, step: InstallStep): void {
    const trap = this.#ofInstalls;
    const member = this.#world.member(node);
    if (trap?.step !== step || !member.sim.running) return;
    this.#ofInstalls = null;
    this.#world.losses['install cut short'] += 1;
    if (member.paged !== null) this.#world.count('paged crash in an install');
    this.#world.tell(`${node} is at a step of an install: ${step}`);
    this.#spring(node, { left: 0, ending: trap.ending, onTriggered: () => trap.onTriggered(member) });
  }

  /** Called when a paged process reaches this point. */
  paging(node: string, point: PagingPoint): void {
    const trap = this.#ofPaging.get(point);
    if (trap === undefined) return;
    const member = this.#world.member(node);
    this.#ofPaging.delete(point);
    this.#world.count(`paged crash ${point}`);
    this.#world.tell(`${node} crashes ${point}`);
    this.#spring(node, { left: 0, ending: trap.ending, onTriggered: () => trap.onTriggered(member) });
  }

  /** Called before a message is sent. Returns true if the sender crashes here. */
  leaving(node: string): boolean {
    const trap = this.#ofSends.get(node);
    if (trap === undefined) return false;
    trap.left -= 1;
    if (trap.left > 0) return false;
    this.#ofSends.delete(node);
    this.#spring(node, trap);
    return true;
  }

  #listen(): void {
    if (this.#listening) return;
    this.#listening = true;
    for (const { id, sim } of this.#world.members) {
      sim.disk.onOperation((_operation, stage) => {
        const trap = this.#ofDisk.get(id);
        if (trap?.stage !== stage) return;
        trap.left -= 1;
        if (trap.left > 0) return;
        this.#ofDisk.delete(id);
        this.#spring(id, trap);
      });
    }
  }

  #spring(node: string, { ending, onTriggered }: Trap): void {
    const member = this.#world.member(node);
    if (!member.sim.running) return;
    if (ending === 'kill') this.#world.kill(member);
    else this.#world.powerLoss(member);
    onTriggered();
  }
}
