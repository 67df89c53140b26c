/** `node try-seed.ts <seed> <milliseconds>`: runs one seed, and prints its digest. For other versions of Node.js. */
import './limits/load.ts';

const { draw } = await import('./run/plan.ts');
const { runPlan } = await import('./run/run-plan.ts');

const [seed = '1', lengthMs] = process.argv.slice(2);
const { digest, violation } = await runPlan(draw(seed, { lengthMs: Number(lengthMs) }));
console.log(JSON.stringify({ digest, violation, node: process.version }));
