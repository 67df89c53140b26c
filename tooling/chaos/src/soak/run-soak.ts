import { setTimeout as pause } from 'node:timers/promises';
import { ChaosCluster } from '../cluster/chaos-cluster.ts';
import { checkHealed } from '../run/check-healed.ts';
import { BoundedLoad } from './bounded-load.ts';
import { type LiveMemory, liveMemoryEnv, liveMemoryGrowth, sampleLiveMemory } from './live-memory.ts';
import { SOAK_FAULTS } from './soak-faults.ts';
import { excessGrowth, formatMs, formatUsage, measureAllUsage, minimumUsage, type Usage } from './usage.ts';

export interface SoakOptions {
  /** The total duration in milliseconds. */
  readonly lengthMs: number;
  /** The folder for heap snapshots, or null for none. */
  readonly snapshots: string | null;
  readonly print: (line: string) => void;
}

/**
 * The fraction of the run that is free of faults at the start, and again at the end. At the start, logs,
 * checkpoints and heaps grow to their steady size.
 */
const CALM_FRACTION = 0.15;
/** The final fraction of a calm period, during which resource use is sampled. */
const SAMPLED_FRACTION = 1 / 3;
const POLL_INTERVAL_MS = 1_000;
/**
 * Resource growth is checked only in runs of at least this length. In a shorter run, logs and heaps have not
 * reached their steady size at the first sample.
 */
const MIN_GROWTH_CHECK_MS = 30 * 60_000;
/**
 * The growth of live memory is checked only in runs of at least this length. After half this time, all keys
 * are written and the hot code is compiled.
 */
const MIN_MEMORY_CHECK_MS = 10 * 60_000;
const NODE_COUNT = 3;
const DISK_BYTES = 4 * 1024 ** 3;

/** @returns the problems found, one line each. */
export async function runSoak({ lengthMs, snapshots, print }: SoakOptions): Promise<readonly string[]> {
  await using cluster = await ChaosCluster.start({
    nodes: NODE_COUNT,
    nemeses: ['disk-full', 'clock'],
    timing: {},
    diskBytes: DISK_BYTES,
    env: (id, directory) => liveMemoryEnv(id, directory, snapshots),
  });
  const { problems, nodes } = cluster;
  const load = new BoundedLoad(nodes);
  try {
    const before = await runCalmPeriod(cluster, CALM_FRACTION * lengthMs);
    printUsage('at the beginning', before, print);
    await sampleLiveMemory(nodes, print);
    let middle: ReadonlyMap<string, LiveMemory> = new Map();
    for (const [number, { name, begin }] of SOAK_FAULTS.entries()) {
      const { done } = load.counts;
      const fault = await begin(cluster);
      print(`${name}: ${fault.description}`);
      await pause(((1 - 2 * CALM_FRACTION) * lengthMs) / SOAK_FAULTS.length);
      const meanwhile = measureAllUsage(nodes);
      await fault.heal();
      printUsage(`  ${load.counts.done - done} commands later`, meanwhile, print);
      const { writableMs, recoveredMs } = await checkHealed(cluster);
      print(`  healed: writable after ${formatMs(writableMs)}, all back after ${formatMs(recoveredMs)}`);
      if (problems.length > 0) break;
      if (number + 1 === SOAK_FAULTS.length / 2) middle = await sampleLiveMemory(nodes, print);
    }
    const after = await runCalmPeriod(cluster, CALM_FRACTION * lengthMs);
    printUsage('at the end', after, print);
    const end = await sampleLiveMemory(nodes, print);
    if (lengthMs >= MIN_MEMORY_CHECK_MS) problems.push(...liveMemoryGrowth(middle, end));
    if (lengthMs < MIN_GROWTH_CHECK_MS) print('the run was too short to detect resource growth');
    else for (const [id, usage] of after) problems.push(...excessGrowth(id, before.get(id) ?? usage, usage));
  } catch (error) {
    problems.push((error as Error).stack ?? String(error));
  }
  await load.stop();
  const { done, refused, lost } = load.counts;
  print(`${done} commands done, ${refused} refused, ${lost} connections lost`);
  cluster.processes.keepDirectory ||= problems.length > 0;
  if (cluster.processes.keepDirectory)
    print(`the data and the logs are kept in ${cluster.processes.directory}`);
  return problems;
}

/** Waits, and returns each node's resource use at the end. */
async function runCalmPeriod({ nodes }: ChaosCluster, ms: number): Promise<ReadonlyMap<string, Usage>> {
  await pause(ms * (1 - SAMPLED_FRACTION));
  const looks: ReadonlyMap<string, Usage>[] = [];
  for (const until = performance.now() + ms * SAMPLED_FRACTION; performance.now() < until;) {
    looks.push(measureAllUsage(nodes));
    await pause(POLL_INTERVAL_MS);
  }
  return new Map(nodes.map(({ id }) => [id, minimumUsage(looks.flatMap((look) => look.get(id) ?? []))]));
}

function printUsage(when: string, of: ReadonlyMap<string, Usage>, print: (line: string) => void): void {
  for (const [id, usage] of of) print(`${when}, ${id}: ${formatUsage(usage)}`);
}
