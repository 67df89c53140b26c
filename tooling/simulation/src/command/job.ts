/** The worker thread of `sim --jobs`. It runs the plans it receives, one at a time. */
import '../limits/load.ts';
import { parentPort, workerData } from 'node:worker_threads';
import { takeMarks } from '../drawn/marks.ts';
import { loadMarked, measuredSources } from '../drawn/instrumented-sources.ts';
import type { Plan } from '../run/plan.ts';

const { isMarked } = workerData as { readonly isMarked: boolean };
if (isMarked) loadMarked(measuredSources());
const { runPlan } = await import('../run/run-plan.ts');

parentPort?.on('message', async (plan: Plan) => {
  const outcome = await runPlan(plan);
  parentPort?.postMessage({ outcome, marks: takeMarks() });
});
