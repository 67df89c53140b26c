import { type Mutant, plant } from '@smalti/simulation/plant';

/** A bug, and the scenario that must find it. */
export interface ScenarioMutant<Name extends string> extends Mutant {
  readonly scenario: Name;
  /** Matches the problem that the bug causes. The bug counts as found only if this problem occurs. */
  readonly symptom: RegExp;
}

/**
 * Injects the bug (mutant) given on the command line, `<id> <seeds>`, and tries seeds until the bug's scenario shows the expected
 * symptom. It prints that seed and the problem, and exits with 1 if there is none. Each bug needs a process of its own, because modules
 * stay loaded.
 */
export async function findMutant<Name extends string>(
  mutants: readonly ScenarioMutant<Name>[],
  load: () => Promise<{ readonly SCENARIOS: Readonly<Record<Name, (seed: number) => Promise<void>>> }>,
): Promise<never> {
  const [id, seeds = '12'] = process.argv.slice(2);
  const mutant = mutants.find((each) => each.id === id);
  if (mutant === undefined) throw new Error(`mutant ${id} not found; mutants.ts lists the ids`);
  plant(mutant);
  const { SCENARIOS } = await load();
  for (let seed = 1; seed <= Number(seeds); seed++) {
    const problem = await SCENARIOS[mutant.scenario](seed).catch((error: Error) => error.message);
    if (problem === undefined) continue;
    if (mutant.symptom.test(problem)) {
      console.log(`seed ${seed}, ${problem}`);
      process.exit(0);
    }
    console.error(`seed ${seed} has another problem: ${problem}`);
  }
  console.error(`${seeds} seeds did not find ${id}`);
  process.exit(1);
}
