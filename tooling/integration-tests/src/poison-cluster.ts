import type { ApplyContext } from '@smalti/core';
import { type TallyCluster, type TallyOptions, tallyCluster } from './tally-cluster.ts';
import { TallyMachine } from './tally-machine.ts';

/** A command on which the state machine throws, halfway through changing its state. */
export const POISON = 'poison';

/** Fails on the poison word unless `isFixed` is set. */
export class PoisonTally extends TallyMachine {
  readonly isFixed: boolean;

  constructor(cured: boolean) {
    super();
    this.isFixed = cured;
  }

  override apply(word: string, context: Pick<ApplyContext, 'at' | 'version'>): number {
    const output = super.apply(word, context);
    if (word.startsWith(POISON) && !this.isFixed) throw new Error('cannot go on');
    return output;
  }
}

/** Returns a cluster whose state machines fail on the poison word. The upgraded program can apply it. */
export function poisonCluster(options: TallyOptions = {}): TallyCluster {
  return tallyCluster({ machine: (isUpgraded) => new PoisonTally(isUpgraded), ...options });
}

/** Returns the index at which the node's state machine failed, or 0. */
export function failedIndexOf(cluster: TallyCluster, id: string): number {
  return cluster.member(id).group.status().machineFailure?.at.index ?? 0;
}

/**
 * Waits until all these nodes have failed at the same entry.
 * @returns the index of that entry.
 */
export async function untilFailed(cluster: TallyCluster, ids = cluster.ids): Promise<number> {
  const at = () => failedIndexOf(cluster, ids[0] ?? '');
  const haveFailed = () => at() > 0 && ids.every((id) => failedIndexOf(cluster, id) === at());
  await cluster.until('all machines have failed', haveFailed, 60_000);
  await cluster.untilLeader();
  // Wait for the nodes' failure reports, which are still in flight.
  await cluster.sim.runFor(1_000);
  return at();
}
