/** Injects a bug (mutant), and prints the first seed that shows its symptom: `node try-mutant.ts <id>`. It exits with 1 if no seed does. */
import { plant } from '@smalti/simulation/plant';
import { MUTANTS } from './mutants.ts';

const SEEDS = 300;

const mutant = MUTANTS.find(({ id }) => id === process.argv[2]);
if (mutant === undefined) throw new Error(`mutant ${process.argv[2]} not found; mutants.ts lists the ids`);
plant(mutant);
const { runArchive } = await import('./run.ts');
let found: string | undefined;
for (let seed = 1; seed <= SEEDS && found === undefined; seed++) {
  found = (await runArchive(seed)).problems.find((problem) => mutant.symptom.test(problem));
  if (found !== undefined) console.log(`seed ${seed}: ${found}`);
}
if (found === undefined) throw new Error(`${SEEDS} seeds did not find ${mutant.id}`);
