import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { OperationRecorder } from '../load/client-record.ts';
import { flood } from '../load/flood.ts';
import { hasClosedSegment } from '../machine/wal-files.ts';
import type { NemesisName } from '../plan/nemesis-name.ts';
import { describeRound, generateRounds, type Pace, type Round } from '../plan/schedule.ts';
import { runRound } from './run-round.ts';

export interface RoundsOptions {
  readonly seed: string;
  readonly nemeses: readonly NemesisName[];
  readonly pace: Pace;
  /** Decides whether to start another round, given the rounds and milliseconds so far. */
  readonly shouldContinue: (rounds: number, elapsedMs: number) => boolean;
  readonly print: (line: string) => void;
}

export interface RoundsReport {
  readonly rounds: number;
  /** How often each nemesis ran. */
  readonly nemeses: Readonly<Partial<Record<NemesisName, number>>>;
  /** The slowest recovery, in milliseconds. */
  readonly slowestWritableMs: number;
  readonly slowestRecoveryMs: number;
}

const SEGMENT_CLOSE_TIMEOUT_MS = 60_000;

/** Runs rounds until done, or until one finds a problem, so that later rounds do not bury the evidence. */
export async function runRounds(
  cluster: ChaosCluster,
  options: RoundsOptions,
  record: OperationRecorder,
): Promise<RoundsReport> {
  const { seed, nemeses, pace, print, shouldContinue } = options;
  const counts: Partial<Record<NemesisName, number>> = Object.fromEntries(nemeses.map((name) => [name, 0]));
  let slowestWritableMs = 0;
  let slowestRecoveryMs = 0;
  let rounds = 0;
  const began = performance.now();
  try {
    if (nemeses.includes('bitflip')) await ensureClosedSegments(cluster);
    for (const round of generateRounds(seed, nemeses, pace)) {
      if (!shouldContinue(rounds, performance.now() - began) || cluster.problems.length > 0) break;
      print(`${timeOfDay()} ${describeRound(round)}`);
      const { done, writableMs, recoveredMs } = await runRound(cluster, round);
      rounds++;
      for (const { nemesis } of done) counts[nemesis] = (counts[nemesis] ?? 0) + 1;
      slowestWritableMs = Math.max(slowestWritableMs, writableMs ?? Number.POSITIVE_INFINITY);
      slowestRecoveryMs = Math.max(slowestRecoveryMs, recoveredMs ?? Number.POSITIVE_INFINITY);
      const { ok, open } = record.counts;
      print(
        `${timeOfDay()}   ${done.map(({ what }) => what).join('; ')}: writable after ${formatMs(writableMs)}, ` +
          `all back after ${formatMs(recoveredMs)}; ${ok} operations done, ${open} unknown`,
      );
    }
  } catch (error) {
    cluster.problems.push(`after ${rounds} rounds: ${error instanceof Error ? error.stack : String(error)}`);
  }
  return { rounds, nemeses: counts, slowestWritableMs, slowestRecoveryMs };
}

/** Ensures that every log has a closed segment, which the bit flip fault needs. */
async function ensureClosedSegments(cluster: ChaosCluster): Promise<void> {
  const closed = (): boolean => cluster.nodes.every(({ server }) => hasClosedSegment(server.location.data));
  await flood('every node closes a segment', cluster.nodes, closed, SEGMENT_CLOSE_TIMEOUT_MS);
}

/** Returns the rounds of a schedule that are expected to fit in the given time. */
export function plannedRounds(
  seed: string,
  nemeses: readonly NemesisName[],
  pace: Pace,
  ms: number,
): Round[] {
  const planned: Round[] = [];
  let elapsed = 0;
  for (const round of generateRounds(seed, nemeses, pace)) {
    if (elapsed >= ms) break;
    planned.push(round);
    elapsed += round.calmMs + round.holdMs;
  }
  return planned;
}

function formatMs(ms: number | null): string {
  return ms === null ? 'too long' : `${Math.round(ms)} ms`;
}

function timeOfDay(): string {
  return new Date().toISOString().slice(11, 19);
}
