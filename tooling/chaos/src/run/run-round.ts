import { setTimeout as pause } from 'node:timers/promises';
import type { Field } from '../field/field.ts';
import type { ActiveFault } from '../nemeses/nemesis.ts';
import { TABLE } from '../nemeses/table.ts';
import type { NemesisName } from '../plan/nemesis-name.ts';
import type { Round } from '../plan/schedule.ts';
import { checkHealed, type Healed } from './check-healed.ts';

/** The faults of a round, and how the cluster recovered. */
export interface RoundReport extends Healed {
  readonly done: readonly { readonly nemesis: NemesisName; readonly what: string }[];
}

/** Injects the faults, waits, heals them and checks the cluster. Problems are added to `field.faults`. */
export async function runRound(field: Field, round: Round): Promise<RoundReport> {
  await pause(round.calmMs);
  const done: { nemesis: NemesisName; what: string }[] = [];
  const activeFaults: ActiveFault[] = [];
  try {
    for (const injection of round.injections) {
      try {
        const fault = await TABLE[injection.nemesis].inject(field, injection);
        activeFaults.push(fault);
        done.push({ nemesis: injection.nemesis, what: fault.what });
      } catch (error) {
        const what = `${injection.nemesis} (${injection.variant}) could not be injected: ${(error as Error).message}`;
        field.faults.push(what);
      }
    }
    await pause(round.holdMs);
  } finally {
    for (const fault of activeFaults.reverse()) await fault.heal();
  }
  return { done, ...(await checkHealed(field)) };
}
