/**
 * Injects a bug (mutant), and tries seeds until one shows its symptom: `node try-mutant.ts <id> <seeds>`. It prints that seed and the
 * problem, and exits with 1 if there is none. Each bug needs a process of its own, because modules stay loaded.
 */
import { plant } from '@smalti/simulation/plant';
import { MUTANTS } from './mutants.ts';

const [id, seeds = '30'] = process.argv.slice(2);
const mutant = MUTANTS.find((each) => each.id === id);
if (mutant === undefined) throw new Error(`mutant ${id} not found; mutants.ts lists the ids`);
plant(mutant);
const { runRounds } = await import('./rounds.ts');
for (let seed = 1; seed <= Number(seeds); seed++) {
  const { problems } = await runRounds(mutant.workload, seed, mutant.backend);
  const found = problems.find((problem) => mutant.symptom.test(problem));
  if (found !== undefined) {
    console.log(`seed ${seed}, ${found}`);
    process.exit(0);
  }
  if (problems.length > 0) console.error(`seed ${seed} has another problem: ${problems[0]}`);
}
console.error(`${seeds} seeds did not find ${id}`);
process.exit(1);
