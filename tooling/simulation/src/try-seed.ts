/**
 * Runs one seed and prints its digest, for comparing Node.js versions:
 * `node try-seed.ts <seed> <milliseconds>`.
 */
import './limits/load.ts';

const { draw } = await import('./run/plan.ts');
const { runPlan } = await import('./run/run-plan.ts');

const [seed = '1', lengthMs] = process.argv.slice(2);
const { digest, violation } = await runPlan(draw(seed, { lengthMs: Number(lengthMs) }));
console.log(JSON.stringify({ digest, violation, node: process.version }));
