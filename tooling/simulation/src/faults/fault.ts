import type { SimRandom } from '@smalti/simulator';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';

/**
 * The parameters of one occurrence of a fault, sampled when the run is planned. They are plain values, so
 * that a plan can be printed.
 */
export type FaultParams = Readonly<Record<string, string | number | boolean | readonly string[]>>;

/** A kind of fault that the simulator can inject. */
export interface Fault {
  /**
   * The name used in plans, counts and timelines. It enters the digest, and seeds the random stream of a
   * staged fault.
   */
  readonly name: string;
  /** The sampling weight relative to other faults. Default 1. */
  readonly weight?: number;
  /**
   * The range of the fault's duration in milliseconds. If omitted, the fault is instantaneous and there is
   * nothing to undo.
   */
  readonly durationMs?: readonly [min: number, max: number];
  /**
   * @param nodes the cluster's nodes. The name `leader` is valid too, and means the leader at injection time.
   */
  draw(random: SimRandom, nodes: readonly string[]): FaultParams;
  /**
   * Injects the fault.
   *
   * @returns a function that undoes it, called at the latest when the cluster heals; null if the fault does
   * not apply now.
   */
  inject(world: World, params: FaultParams): (() => void) | null;
}

/** Picks a random node, with a bias towards the leader. */
export function drawTarget(random: SimRandom, nodes: readonly string[]): string {
  return random.chance(0.4) ? 'leader' : random.pick(nodes);
}

/** Resolves the target to a member, or to a substitute if that member has not been started yet. */
export function resolveTarget(world: World, { target }: FaultParams): Member {
  if (target === 'leader') return world.leader ?? world.member('n1');
  const member = world.member(String(target));
  const { nodes } = world.settings;
  return member.notStarted ? (world.members[world.members.indexOf(member) % nodes] ?? member) : member;
}

/** Calls `step` now and then every `everyMs`, until it returns true or the returned function is called. */
export function pollUntil(world: World, everyMs: number, label: string, step: () => unknown): () => void {
  let isOver = false;
  const again = (): void => {
    if (!isOver && step() !== true) world.sim.schedule(everyMs, label, again);
  };
  again();
  return () => {
    isOver = true;
  };
}

/** The undo function of faults that need none. */
export const noUndo = (): void => {};
