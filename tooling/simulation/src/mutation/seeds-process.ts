/**
 * Runs a job's seeds against mutated or instrumented sources until one finds a violation. Reads the job as
 * JSON from standard input. Prints one JSON line before the first seed and one per seed.
 */
import { json } from 'node:stream/consumers';
import '../limits/load.ts';
import { mutateSources, plant } from '../bugs/plant.ts';
import { takeBranchCounts } from './branch-counters.ts';
import { instrumentSources } from './instrumented-sources.ts';
import type { SeedJob, SeedResult } from './seed-runner.ts';

const { change, seeds } = (await json(process.stdin)) as SeedJob;
if (change === null) instrumentSources();
else plant(mutateSources({ id: 'drawn', ...change }));
const { draw } = await import('../run/plan.ts');
const { runPlan } = await import('../run/run-plan.ts');
print({ seed: null, violation: null, digest: '', coverage: takeBranchCounts() });
for (const seed of seeds) {
  const { violation, digest } = await runPlan(draw(seed));
  print({ seed, violation: violation?.invariant ?? null, digest, coverage: takeBranchCounts() });
  if (violation !== null) break;
}

function print(answer: SeedResult): void {
  console.log(JSON.stringify(answer));
}
