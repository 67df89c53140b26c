import { findNodes } from '../requests/find-nodes.ts';
import type { Failure } from '../requests/http-request.ts';
import { printFailure } from '../requests/print-failure.ts';
import { type RedisAccess, redisFailure } from '../requests/redis-socket.ts';
import type { BenchSettings } from '../settings/bench-settings.ts';
import { showBytes, table } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { BenchKeys, randomText } from './bench-keys.ts';
import { LoadConnection } from './load-connection.ts';
import { runTrial, type Trial, type TrialResult, type Workload } from './measure.ts';

const WORKLOADS: readonly Workload[] = ['writes', 'strong reads', 'half of each'];

const TABLE_HEADER = ['WORK', 'CLIENTS', 'BYTES', 'PIPELINE', 'PER SECOND', 'P50 MS', 'P99 MS', 'NOT DONE'];

/**
 * Benchmarks a running group with temporary keys, which it removes afterwards. Returns the exit code.
 * @param signal ends the benchmark early. The keys are still removed, and the completed trials are reported.
 */
export async function runBench(
  settings: BenchSettings,
  output: Output,
  signal: AbortSignal,
): Promise<number> {
  const { password = null, tls = null, timeoutMs, json } = settings;
  const { ids, resp, failures } = await findNodes(settings);
  const [failure] = failures;
  if (resp.length === 0 && failure !== undefined) return printFailure(withAdvice(failure), json, output);
  const printNotice = (text: string): void => (json ? undefined : output.error(text));
  for (const { code, message } of failures) printNotice(`${code} ${message}; measuring the other nodes\n`);

  const access = { password, tls, timeoutMs };
  const keys = new BenchKeys(settings.keys, () => connectToAny(resp, access));
  const trials = planTrials(settings);
  const measured: TrialResult[] = [];
  let wrong: Failure | null = null;
  try {
    printNotice(`${resp.join(', ')}: ${describeBenchmark(await keys.databaseSize(), keys, trials)}`);
    await measureAll(trials, keys, signal, async (trial, number) => {
      const { statusLine } = output;
      statusLine?.show(`${number} of ${trials.length}: ${trial.work}`.slice(0, statusLine.width));
      const result = await runTrial(trial, resp, access, keys, signal);
      statusLine?.show('');
      // An interrupted trial is not meaningful.
      if (!signal.aborted) measured.push(result);
    });
  } catch (error) {
    wrong = redisFailure(error as Error);
  }
  if (wrong !== null && measured.length === 0) return printFailure(wrong, json, output);
  if (json) output.out(`${JSON.stringify({ nodes: ids, prefix: keys.prefix, measured }, null, 2)}\n`);
  else if (measured.length > 0) output.out(showResults(measured));
  return wrong === null ? ExitCode.done : printFailure(wrong, false, output);
}

/** Writes the keys, runs all trials, and removes the keys even after a failure. */
async function measureAll(
  trials: readonly Trial[],
  keys: BenchKeys,
  signal: AbortSignal,
  run: (trial: Trial, number: number) => Promise<void>,
): Promise<void> {
  try {
    let size = 0;
    for (const [i, trial] of trials.entries()) {
      if (signal.aborted) return;
      if (trial.size !== size) await keys.fill(randomText(trial.size));
      size = trial.size;
      await run(trial, i + 1);
    }
  } finally {
    await keys.remove();
  }
}

/** Returns every combination of the settings and the workloads. */
function planTrials({ connections, sizes, pipelines, seconds }: BenchSettings): readonly Trial[] {
  return sizes.flatMap((size) =>
    connections.flatMap((count) =>
      pipelines.flatMap((pipeline) =>
        WORKLOADS.map((work) => ({ work, connections: count, size, pipeline, ms: 1_000 * seconds })),
      ),
    ),
  );
}

/** Describes what the benchmark is about to do, and how it affects other clients of the group. */
function describeBenchmark(others: number, { count, prefix }: BenchKeys, trials: readonly Trial[]): string {
  const bytes = count * Math.max(...trials.map(({ size }) => size));
  const seconds = trials.reduce((sum, { ms }) => sum + ms, 0) / 1_000;
  const there =
    others === 0
      ? ''
      : ` The ${others} existing keys are not changed, but their clients will see higher latency.`;
  return (
    `running at full load for ${seconds} s.${there} The benchmark overwrites ${count} keys under ${prefix}, ` +
    `${showBytes(bytes)} in total, and deletes them at the end or on Ctrl-C\n`
  );
}

async function connectToAny(addresses: readonly string[], access: RedisAccess): Promise<LoadConnection> {
  let last: unknown = null;
  for (const address of addresses) {
    try {
      return await LoadConnection.open(address, access);
    } catch (error) {
      last = error;
    }
  }
  throw last;
}

function withAdvice(failure: Failure): Failure {
  if (failure.code !== 'UNREACHABLE') return failure;
  return { ...failure, message: `${failure.message}. To run a group on this machine: smalti start` };
}

/** Formats the results as a table. */
function showResults(measured: readonly TrialResult[]): string {
  const rows = measured.map(({ work, connections, size, pipeline, perSecond, p50, p99, errors }) => [
    work,
    String(connections),
    String(size),
    String(pipeline),
    Math.round(perSecond).toLocaleString('en'),
    showMs(p50),
    showMs(p99),
    showErrors(errors),
  ]);
  return table(TABLE_HEADER, rows);
}

function showMs(ms: number | null): string {
  return ms === null ? '-' : ms.toFixed(ms < 10 ? 2 : 0);
}

function showErrors(errors: TrialResult['errors']): string {
  const all = Object.entries(errors).map(([code, count]) => `${count} ${code}`);
  return all.length === 0 ? '0' : all.join(', ');
}
