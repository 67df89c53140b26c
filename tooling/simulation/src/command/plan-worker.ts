/** The worker thread of `sim --jobs`. It runs the plans it receives, one at a time. */
import '../limits/load.ts';
import { parentPort } from 'node:worker_threads';
import type { Plan } from '../run/plan.ts';

// A static import would load the packages before their limits are adjustable.
const { runPlan } = await import('../run/run-plan.ts');

parentPort?.on('message', async (plan: Plan) => {
  parentPort?.postMessage(await runPlan(plan));
});
