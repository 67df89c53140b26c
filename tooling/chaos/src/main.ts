/**
 * Injects faults into real processes and checks every response:
 *
 *     pnpm test:chaos --minutes 5 [--seed S] [--nodes N] [--nemesis kill,pause,…] [--history FILE]
 */
import { randomBytes } from 'node:crypto';
import { type ChaosOptions, readOptions, UsageExit } from './cli/options.ts';
import { missingCapabilities } from './machine/capabilities.ts';
import { describeRound, STEADY_PACE } from './plan/schedule.ts';
import { formatSummary } from './run/chaos-report.ts';
import { runChaos } from './run/run-chaos.ts';
import { plannedRounds } from './run/run-rounds.ts';

const MINUTE_MS = 60_000;
/** A run of this many minutes exercises every nemesis (fault injector). */
const FULL_RUN_MINUTES = 5;
/** The election timeout is only half a second, so that a run has many elections. */
const TIMING = Object.freeze({ heartbeatMs: 50, electionMinMs: 500, electionMaxMs: 1_000 });
/** A few hundred operations per second, which is light enough to share two cores with the nodes. */
const LOAD = Object.freeze({ keys: 16, keyLifeMs: 4_000, pauseMs: [10, 60] as const });

async function main(options: ChaosOptions): Promise<number> {
  const { minutes, seed, nodes, nemeses, history } = options;
  const missing = missingCapabilities(nemeses);
  if (missing.length > 0) {
    for (const line of missing) console.error(`chaos: this machine cannot run the test: ${line}`);
    return 2;
  }
  const expectedMs = minutes * MINUTE_MS;
  console.log(`schedule of seed ${seed}, as far as time allows:`);
  for (const round of plannedRounds(seed, nemeses, STEADY_PACE, expectedMs))
    console.log(`  ${describeRound(round)}`);
  const report = await runChaos({
    seed,
    nodes,
    nemeses,
    pace: STEADY_PACE,
    timing: TIMING,
    load: LOAD,
    shouldContinue: (_, elapsedMs) => elapsedMs < expectedMs,
    expectedMs,
    history,
    isFullRun: minutes >= FULL_RUN_MINUTES,
    print: (line) => console.log(line),
  });
  console.log(formatSummary(report));
  return report.problems.length === 0 ? 0 : 1;
}

// Cleanup runs in exit handlers, which do not run if a signal kills the process, so handle signals by
// exiting.
for (const [signal, code] of [
  ['SIGINT', 130],
  ['SIGTERM', 143],
] as const) {
  process.once(signal, () => process.exit(code));
}
try {
  process.exitCode = await main(readOptions(process.argv.slice(2), () => randomBytes(4).toString('hex')));
} catch (error) {
  if (!(error instanceof UsageExit)) throw error;
  (error.code === 0 ? console.log : console.error)(error.message.trimEnd());
  process.exitCode = error.code;
}
