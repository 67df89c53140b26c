import './limits/load.ts';
import { Coverage } from './reach/coverage.ts';

const args = process.argv.slice(2);
/** One run by itself says little of what seeds reach, and is to begin at once. */
const isAlone =
  args.some((arg) => /^(-h|--(help|seed|plan)(=.*)?)$/.test(arg)) && !args.includes('--coverage');
// What is marked has to be loaded afterwards.
const coverage = isAlone ? null : new Coverage();
const { sim } = await import('./command/sim.ts');

process.exitCode = await sim(args, (line) => console.log(line), coverage);
