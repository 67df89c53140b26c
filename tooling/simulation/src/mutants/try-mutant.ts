/**
 * Runs seeds with one planted bug until one catches it: `node try-mutant.ts <id> <max seeds> <first seed>`. It needs
 * its own process because modules cannot be unloaded. Prints one JSON line per seed.
 */
import '../limits/load.ts';
import { MUTANTS } from './catalogue.ts';
import { plant } from './plant.ts';

const [id, most, first = '1'] = process.argv.slice(2);
const mutant = MUTANTS.find((each) => each.id === id);
if (mutant === undefined) throw new Error(`no mutant is called ${id}`);
plant(mutant);
const { draw } = await import('../run/plan.ts');
const { runPlan } = await import('../run/run-plan.ts');
for (let seed = Number(first); seed < Number(first) + Number(most); seed++) {
  const { violation } = await runPlan(draw(seed));
  console.log(JSON.stringify({ seed, violation }));
  if (violation !== null) break;
}
