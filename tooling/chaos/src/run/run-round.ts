import { setTimeout as pause } from 'node:timers/promises';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { ActiveFault } from '../nemeses/nemesis.ts';
import { NEMESES_BY_NAME } from '../nemeses/table.ts';
import type { NemesisName } from '../plan/nemesis-name.ts';
import type { Round } from '../plan/schedule.ts';
import { checkHealed, type RecoveryTimes } from './check-healed.ts';

/** The faults of a round, and how the cluster recovered. */
export interface RoundReport extends RecoveryTimes {
  readonly done: readonly { readonly nemesis: NemesisName; readonly what: string }[];
}

/** Injects the faults, waits, heals them and checks the cluster. Problems are added to `cluster.problems`. */
export async function runRound(cluster: ChaosCluster, round: Round): Promise<RoundReport> {
  await pause(round.calmMs);
  const done: { nemesis: NemesisName; what: string }[] = [];
  const activeFaults: ActiveFault[] = [];
  try {
    for (const injection of round.injections) {
      try {
        const fault = await NEMESES_BY_NAME[injection.nemesis].inject(cluster, injection);
        activeFaults.push(fault);
        done.push({ nemesis: injection.nemesis, what: fault.description });
      } catch (error) {
        const what = `${injection.nemesis} (${injection.variant}) could not be injected: ${(error as Error).message}`;
        cluster.problems.push(what);
      }
    }
    await pause(round.holdMs);
  } finally {
    for (const fault of activeFaults.reverse()) await fault.heal();
  }
  return { done, ...(await checkHealed(cluster)) };
}
