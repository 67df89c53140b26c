import type { OutcomeCounts } from '../load/client-record.ts';
import type { Verdict } from '../verdict/check-history.ts';
import type { RoundsReport } from './run-rounds.ts';

export interface ChaosReport extends RoundsReport {
  readonly seed: string;
  readonly nodes: number;
  readonly outcomes: OutcomeCounts;
  /** The longest time that a restart took to read the log, in milliseconds. */
  readonly slowestStartMs: number;
  readonly judgement: Verdict;
  /** All problems found. Empty if the run passed. */
  readonly problems: readonly string[];
  /** The path of the history file. */
  readonly history: string;
  /** The path of the data and logs, if they were kept. */
  readonly keptDirectory: string | null;
}

/** Formats the summary that ends a run's output. */
export function formatSummary(report: ChaosReport): string {
  const { outcomes, nemeses, judgement, problems } = report;
  const counts = Object.entries(nemeses).map(([name, count]) => `${name} ${count}`);
  return [
    `seed ${report.seed}, ${report.nodes} nodes, ${report.rounds} rounds: ${counts.join(', ')}`,
    `operations: ${outcomes.ok} done, ${outcomes.refused} refused, ${outcomes.open} of unknown outcome, ` +
      `${outcomes.dropped} reads without an answer`,
    `healed: writable after ${Math.round(report.slowestWritableMs)} ms at most, ` +
      `all nodes back after ${Math.round(report.slowestRecoveryMs)} ms at most; ` +
      `a restart read its log within ${Math.round(report.slowestStartMs)} ms`,
    `history: ${judgement.operations} operations on ${judgement.keys} keys, ${judgement.steps} steps of the checker, ` +
      report.history,
    ...problems.map((fault) => `WRONG: ${fault}`),
    ...(report.keptDirectory === null ? [] : [`data and logs are kept in ${report.keptDirectory}`]),
    problems.length === 0 ? 'verdict: all checks passed' : `verdict: ${problems.length} checks failed`,
  ].join('\n');
}

/** Lists the events that must occur in a full-length run, but did not occur in this one. */
export function missingEvents(nemeses: ChaosReport['nemeses'], outcomes: OutcomeCounts): string[] {
  const counts = { ...nemeses, ...outcomes };
  return Object.entries(counts)
    .filter(([, count]) => count === 0)
    .map(([name]) => `the run had no '${name}', so it is inconclusive`);
}
