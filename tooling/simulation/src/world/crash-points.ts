import type { ChunkName } from '@smalti/core';
import type { DiskStage } from '@smalti/simulator';
import type { Member } from './member.ts';
import type { World } from './world.ts';

/** How a crash point ends a process. */
export type CrashKind = 'power loss' | 'kill';

/**
 * The crash points of a checkpoint install: around its disk operations, and after the state machine has
 * restored the state.
 */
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

/** The crash points of a paged node in a step of the conversion to checkpoint format 2. */
export const CONVERSION_POINTS = [
  'during a converting cut',
  'after a converting cut, before the agreement',
] as const;

export type PagingPoint = (typeof PAGING_POINTS)[number] | (typeof CONVERSION_POINTS)[number];

interface CrashPoint {
  left: number;
  readonly ending: CrashKind;
  /** Called when the crash point has ended the process. */
  readonly onTriggered: () => void;
}

/**
 * Crashes processes at the boundary of a side effect: before or after a disk operation, or before a message
 * is sent.
 */
export class CrashPoints {
  readonly #world: World;
  readonly #diskPoints = new Map<string, CrashPoint & { readonly stage: DiskStage }>();
  readonly #sendPoints = new Map<string, CrashPoint>();
  #installPoint: {
    readonly step: InstallStep;
    readonly ending: CrashKind;
    readonly onTriggered: (member: Member) => void;
  } | null = null;
  readonly #pagingPoints = new Map<
    PagingPoint,
    { readonly ending: CrashKind; onTriggered(member: Member): void }
  >();
  #hasDiskHooks = false;
  /** Called with the root hash when a node has fetched a checkpoint and is about to install it. */
  readonly fetchListeners = new Set<(member: Member, root: ChunkName) => void>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Ends the process of a node at its `after`-th disk operation from now. */
  atDisk(node: string, after: number, stage: DiskStage, ending: CrashKind, onTriggered: () => void): void {
    this.#installDiskHooks();
    this.#diskPoints.set(node, { left: after, stage, ending, onTriggered });
  }

  /** Ends the process of a node before it sends its `after`-th message from now. */
  atSend(node: string, after: number, ending: CrashKind, onTriggered: () => void): void {
    this.#sendPoints.set(node, { left: after, ending, onTriggered });
  }

  /** Ends the next process that reaches this step of a checkpoint install. */
  atInstall(step: InstallStep, ending: CrashKind, onTriggered: (member: Member) => void): void {
    this.#installPoint = { step, ending, onTriggered };
  }

  /** Ends the next paged process that reaches this point. */
  atPaging(point: PagingPoint, ending: CrashKind, onTriggered: (member: Member) => void): void {
    this.#pagingPoints.set(point, { ending, onTriggered });
  }

  clear(): void {
    this.#pagingPoints.clear();
    this.#diskPoints.clear();
    this.#sendPoints.clear();
    this.#installPoint = null;
  }

  /** Called when all chunks of a checkpoint have been fetched, just before they are verified. */
  fetched(node: string, root: ChunkName): void {
    for (const reported of [...this.fetchListeners]) reported(this.#world.member(node), root);
  }

  /** Called when a checkpoint install reaches this step. */
  installing(node: string, step: InstallStep): void {
    const planned = this.#installPoint;
    const member = this.#world.member(node);
    if (planned?.step !== step || !member.sim.running) return;
    this.#installPoint = null;
    this.#world.faultEffects['install cut short'] += 1;
    if (member.paged !== null) this.#world.count('paged crash in an install');
    this.#world.note(`${node} is at a step of an install: ${step}`);
    this.#crash(node, { left: 0, ending: planned.ending, onTriggered: () => planned.onTriggered(member) });
  }

  /** Called when a paged process reaches this point. */
  pagingReached(node: string, point: PagingPoint): void {
    const planned = this.#pagingPoints.get(point);
    if (planned === undefined) return;
    const member = this.#world.member(node);
    this.#pagingPoints.delete(point);
    this.#world.count(`paged crash ${point}`);
    this.#world.note(`${node} crashes ${point}`);
    this.#crash(node, { left: 0, ending: planned.ending, onTriggered: () => planned.onTriggered(member) });
  }

  /** Called before a message is sent. Returns true if the sender crashes here. */
  crashesAtSend(node: string): boolean {
    const planned = this.#sendPoints.get(node);
    if (planned === undefined) return false;
    planned.left -= 1;
    if (planned.left > 0) return false;
    this.#sendPoints.delete(node);
    this.#crash(node, planned);
    return true;
  }

  #installDiskHooks(): void {
    if (this.#hasDiskHooks) return;
    this.#hasDiskHooks = true;
    for (const { id, sim } of this.#world.members) {
      sim.disk.onOperation((_operation, stage) => {
        const planned = this.#diskPoints.get(id);
        if (planned?.stage !== stage) return;
        planned.left -= 1;
        if (planned.left > 0) return;
        this.#diskPoints.delete(id);
        this.#crash(id, planned);
      });
    }
  }

  #crash(node: string, { ending, onTriggered }: CrashPoint): void {
    const member = this.#world.member(node);
    if (!member.sim.running) return;
    if (ending === 'kill') this.#world.kill(member);
    else this.#world.powerLoss(member);
    onTriggered();
  }
}
