/** Injects a bug (mutant), and searches for a seed that finds it: `node try-mutant.ts <id> <seeds>`. */
import { findMutant } from '../find-mutant.ts';
import { MUTANTS } from './mutants.ts';

await findMutant(MUTANTS, () => import('./scenarios.ts'));
