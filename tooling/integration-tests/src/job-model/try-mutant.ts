/** Injects a bug (mutant), and runs the model tests until one fails: `node try-mutant.ts <id>`. It exits with 1 if none does. */
import { AssertionError } from 'node:assert';
import { plant } from '@smalti/simulation/plant';
import { MODEL_MUTANTS } from './mutants.ts';

const SEEDS = 40;

const mutant = MODEL_MUTANTS.find(({ id }) => id === process.argv[2]);
if (mutant === undefined) throw new Error(`mutant ${process.argv[2]} not found; mutants.ts lists the ids`);
plant(mutant);
const [{ QueueRun }, { runSchedules }] = [await import('./queue-run.ts'), await import('./schedule-run.ts')];
for (let seed = 1; seed <= SEEDS; seed++) {
  try {
    if (mutant.file.endsWith('schedules.ts')) runSchedules(seed);
    else new QueueRun(seed).run();
  } catch (error) {
    if (!(error instanceof AssertionError)) throw error;
    console.log(`found with seed ${seed}: ${error.message.split('\n')[0]}`);
    process.exit(0);
  }
}
console.error(`${SEEDS} seeds did not find ${mutant.id}`);
process.exit(1);
