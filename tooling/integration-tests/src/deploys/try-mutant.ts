/**
 * Injects a bug (mutant), and tries seeds until the bug's scenario shows the expected symptom: `node try-mutant.ts <id> <seeds>`. It
 * prints that seed and the problem, and exits with 1 if there is none. Each bug needs a process of its own, because modules stay loaded.
 */
import { plant } from '@smalti/simulation/plant';
import { MUTANTS } from './mutants.ts';

const [id, seeds = '12'] = process.argv.slice(2);
const mutant = MUTANTS.find((each) => each.id === id);
if (mutant === undefined) throw new Error(`mutant ${id} not found; mutants.ts lists the ids`);
plant(mutant);
const [{ Fleet }, { SCENARIOS }] = await Promise.all([import('./fleet.ts'), import('./scenarios.ts')]);
for (let seed = 1; seed <= Number(seeds); seed++) {
  const problem = await SCENARIOS[mutant.scenario](new Fleet(seed)).catch((error: Error) => error.message);
  if (problem === undefined) continue;
  if (mutant.symptom.test(problem)) {
    console.log(`seed ${seed}, ${problem}`);
    process.exit(0);
  }
  console.error(`seed ${seed} has another problem: ${problem}`);
}
console.error(`${seeds} seeds did not find ${id}`);
process.exit(1);
