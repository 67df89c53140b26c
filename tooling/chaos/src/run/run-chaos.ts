import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ChaosCluster } from '../cluster/chaos-cluster.ts';
import { Load, type LoadOptions } from '../load/load.ts';
import { checkHistory } from '../verdict/check-history.ts';
import { readEverything } from '../verdict/final-reads.ts';
import { saveHistory } from '../verdict/save-history.ts';
import { type ChaosReport, missingEvents } from './chaos-report.ts';
import { type RoundsOptions, runRounds } from './run-rounds.ts';

export interface RunOptions extends RoundsOptions {
  readonly nodes: number;
  readonly timing: Readonly<Record<string, number>>;
  readonly load: LoadOptions;
  /** The expected duration in milliseconds, used to size the disks. */
  readonly expectedMs: number;
  /** The path of the history file; null for the temporary directory. */
  readonly history: string | null;
  /** If true, the run fails when some fault type or operation outcome never occurred. */
  readonly isFullRun: boolean;
}

const MIB = 1024 * 1024;
/** The maximum growth of a log per minute, including a full-disk fault. */
const LOG_BYTES_PER_MINUTE = 64 * MIB;

/** Performs one run, from bootstrap to verdict. */
export async function runChaos(options: RunOptions): Promise<ChaosReport> {
  const { seed, nodes, nemeses, timing, expectedMs, print } = options;
  const diskBytes = 512 * MIB + Math.ceil(expectedMs / 60_000) * LOG_BYTES_PER_MINUTE;
  await using cluster = await ChaosCluster.start({ nodes, nemeses, timing, diskBytes });
  print(`${nodes} nodes in ${cluster.processes.directory}`);
  const { problems } = cluster;
  const load = new Load(seed, cluster.nodes, options.load);
  const rounds = await runRounds(cluster, options, load.record);
  await load.stop();
  try {
    await cluster.processes.converge();
    problems.push(...(await readEverything(cluster.nodes, load.record)));
  } catch (error) {
    problems.push(`at the end: ${(error as Error).message}`);
  }
  problems.push(...load.record.invalidResponses);
  const history = load.record.history();
  const file = options.history ?? join(tmpdir(), `smalti-chaos-${seed}-${process.pid}.json`);
  saveHistory(file, history);
  print(`checking ${history.length} operations`);
  const judgement = checkHistory(history);
  problems.push(...judgement.faults);
  if (options.isFullRun && problems.length === 0)
    problems.push(...missingEvents(rounds.nemeses, load.record.counts));
  cluster.processes.keepDirectory ||= problems.length > 0;
  return {
    seed,
    nodes,
    ...rounds,
    slowestStartMs: Math.max(...cluster.nodes.map((node) => node.slowestStartMs)),
    outcomes: load.record.counts,
    judgement,
    problems,
    history: file,
    keptDirectory: cluster.processes.keepDirectory ? cluster.processes.directory : null,
  };
}
