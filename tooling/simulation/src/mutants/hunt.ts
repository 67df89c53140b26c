import { runSeeds, type SeedAnswer } from '../drawn/seed-runner.ts';
import type { Mutant } from './mutant.ts';

/** The result of hunting a mutant. */
export interface Hunted {
  /** The number of seeds that were run. */
  readonly seeds: number;
  /** What caught the mutant; null if it survived. */
  readonly by: string | null;
}

/** Runs seeds against a planted bug in a child process. */
export async function hunt(mutant: Mutant, maxSeeds: number, first = 1): Promise<Hunted> {
  let hunted: Hunted = { seeds: 0, by: null };
  const record = ({ seed, violation }: SeedAnswer): boolean => {
    if (seed !== null) hunted = { seeds: seed - first + 1, by: violation };
    return violation === null;
  };
  const seeds = Array.from({ length: maxSeeds }, (_, at) => first + at);
  const end = await runSeeds({ change: mutant, seeds }, record);
  if (end === 'stuck') return { seeds: hunted.seeds + 1, by: 'a run that does not end' };
  if (end !== 'over') throw new Error(`mutant ${mutant.id} could not be tried: ${end.error}`);
  return hunted;
}
