/**
 * Injects a bug (mutant), tries seeds, and prints the first problem found: `node try-mutant.ts <id>`. It exits with 1 if no seed finds
 * one.
 */
import { plant } from '@smalti/simulation/plant';
import { MUTANTS } from './mutants.ts';

const SEEDS = 10;

const id = process.argv[2];
const mutant = MUTANTS.find((each) => each.id === id);
if (mutant === undefined) throw new Error(`mutant ${id} not found; mutants.ts lists the ids`);
plant(mutant);
const { runBank } = await import('./run.ts');
for (let seed = 1; seed <= SEEDS; seed++) {
  const [problem] = (await runBank(seed)).problems;
  if (problem === undefined) continue;
  console.log(`seed ${seed}, ${problem}`);
  process.exit(0);
}
console.error(`${SEEDS} seeds did not find ${id}`);
process.exit(1);
