import { formatBytes } from '@smalti/core-internal';
import { findNodes } from '../requests/find-nodes.ts';
import type { Failure } from '../requests/http-request.ts';
import { printFailure } from '../requests/print-failure.ts';
import { type RedisAccess, redisFailure } from '../requests/redis-socket.ts';
import type { BenchSettings } from '../settings/bench-settings.ts';
import { table } from '../terminal/format.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { BenchKeys, randomText } from './bench-keys.ts';
import { LoadConnection } from './load-connection.ts';
import { type Measurement, type MeasurementResult, runMeasurement, type Workload } from './measure.ts';

const WORKLOADS: readonly Workload[] = ['writes', 'strong reads', 'half of each'];

const TABLE_HEADER = ['WORK', 'CLIENTS', 'BYTES', 'PIPELINE', 'PER SECOND', 'P50 MS', 'P99 MS', 'NOT DONE'];

/**
 * Benchmarks a running group with temporary keys, which it removes afterwards. Returns the exit code.
 * @param signal ends the benchmark early. The keys are still removed, and the completed measurements are
 * reported.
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
  const measurements = planMeasurements(settings);
  const measured: MeasurementResult[] = [];
  let wrong: Failure | null = null;
  try {
    printNotice(`${resp.join(', ')}: ${describeBenchmark(await keys.databaseSize(), keys, measurements)}`);
    await measureAll(measurements, keys, signal, async (measurement, number) => {
      const { statusLine } = output;
      statusLine?.show(`${number} of ${measurements.length}: ${measurement.work}`.slice(0, statusLine.width));
      const result = await runMeasurement(measurement, resp, access, keys, signal);
      statusLine?.show('');
      // An interrupted measurement is not meaningful.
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

/** Writes the keys, runs all measurements, and removes the keys even after a failure. */
async function measureAll(
  measurements: readonly Measurement[],
  keys: BenchKeys,
  signal: AbortSignal,
  run: (measurement: Measurement, number: number) => Promise<void>,
): Promise<void> {
  try {
    let size = 0;
    for (const [i, measurement] of measurements.entries()) {
      if (signal.aborted) return;
      if (measurement.size !== size) await keys.fill(randomText(measurement.size));
      size = measurement.size;
      await run(measurement, i + 1);
    }
  } finally {
    await keys.remove();
  }
}

/** Returns every combination of the settings and the workloads. */
function planMeasurements({ connections, sizes, pipelines, seconds }: BenchSettings): readonly Measurement[] {
  return sizes.flatMap((size) =>
    connections.flatMap((count) =>
      pipelines.flatMap((pipeline) =>
        WORKLOADS.map((work) => ({ work, connections: count, size, pipeline, ms: 1_000 * seconds })),
      ),
    ),
  );
}

/** Describes what the benchmark is about to do, and how it affects other clients of the group. */
function describeBenchmark(
  others: number,
  { count, prefix }: BenchKeys,
  measurements: readonly Measurement[],
): string {
  const bytes = count * Math.max(...measurements.map(({ size }) => size));
  const seconds = measurements.reduce((sum, { ms }) => sum + ms, 0) / 1_000;
  const there =
    others === 0
      ? ''
      : ` The ${others} existing keys are not changed, but their clients will see higher latency.`;
  return (
    `running at full load for ${seconds} s.${there} The benchmark overwrites ${count} keys under ${prefix}, ` +
    `${formatBytes(bytes)} in total, and deletes them at the end or on Ctrl-C\n`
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
function showResults(measured: readonly MeasurementResult[]): string {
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

function showErrors(errors: MeasurementResult['errors']): string {
  const all = Object.entries(errors).map(([code, count]) => `${count} ${code}`);
  return all.length === 0 ? '0' : all.join(', ');
}
