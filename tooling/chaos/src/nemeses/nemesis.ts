import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import type { Injection } from '../plan/schedule.ts';

/** A fault that can be injected into a cluster. */
export interface Nemesis {
  /**
   * Injects the fault. Wrong cluster behaviour is added to `cluster.problems`; an error means that the
   * injection failed.
   */
  inject(cluster: ChaosCluster, injection: Injection): Promise<ActiveFault>;
}

/** An injected fault and the way to undo it. */
export interface ActiveFault {
  /** Describes the fault and its targets. */
  readonly description: string;
  /** Undoes the fault completely. */
  heal(): Promise<void> | void;
}

/** Picks one element by a number in [0, 1). */
export function pick<T>(all: readonly T[], at: number | undefined): T {
  const found = all[Math.floor((at ?? 0) * all.length)];
  if (found === undefined) throw new Error('cannot pick from an empty list');
  return found;
}

/** Picks `count` elements, using one number for each. */
export function pickSome<T>(all: readonly T[], count: number, picks: readonly number[]): T[] {
  const left = [...all];
  return Array.from({ length: Math.min(count, all.length) }, (_, i) => {
    const found = pick(left, picks[i]);
    left.splice(left.indexOf(found), 1);
    return found;
  });
}

/** Selects the leader, a follower, a majority or all nodes, according to `who`. */
export async function selectVictims(
  cluster: ChaosCluster,
  who: string,
  picks: readonly number[],
): Promise<ChaosNode[]> {
  switch (who) {
    case 'leader':
      return [await cluster.leader()];
    case 'follower':
      return [pick(await cluster.followers(), picks[0])];
    case 'majority':
      return pickSome(cluster.nodes, cluster.majority, picks);
    case 'all':
      return [...cluster.nodes];
    default:
      throw new Error(`node '${who}' not found`);
  }
}

export function formatIds(nodes: readonly ChaosNode[]): string {
  return nodes.map(({ id }) => id).join(' ');
}
