import { existsSync } from 'node:fs';
import { delimiter, isAbsolute, join } from 'node:path';
import { foreignCpuShare, machineTicks } from './processor-time.ts';
import { type Result, summarizeRounds } from './report/result.ts';
import type { Contender, Measured, Prerequisite, Row, RunSize } from './rows/row.ts';
import { killAll } from './systems/child.ts';

/** Returns the system's prerequisites that are not installed on this machine. */
export function missingPrerequisites({ needs }: Contender, path = process.env.PATH ?? ''): Prerequisite[] {
  const places = path.split(delimiter);
  return needs.filter(({ what }) =>
    isAbsolute(what) ? !existsSync(what) : !places.some((place) => existsSync(join(place, what))),
  );
}

export interface RowRun {
  readonly result: Result;
  /** The failures, one line each. */
  readonly failures: readonly string[];
}

/**
 * The timeout for measuring one system in one round, several times longer than needed. It limits how long a
 * hung system delays the others.
 */
const TURN_TIMEOUT_MS = 240_000;
const SLOW_TURN_TIMEOUT_MS = 1_800_000;

/**
 * Measures one system once.
 * @throws Error if the measurement fails or times out.
 */
async function measureOnce(
  { measure }: Contender,
  size: RunSize,
  timeoutMs: number,
): Promise<ReadonlyMap<string, Measured>> {
  let late = false;
  const timer = setTimeout(() => {
    late = true;
    killAll();
  }, timeoutMs);
  try {
    return await measure(size);
  } catch (error) {
    throw late ? new Error(`not within ${timeoutMs / 1_000} s: ${(error as Error).message}`) : error;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Measures a benchmark's systems in rounds, by default A B C, A B C. If a system fails, it is omitted from
 * that round only.
 */
export async function runRow(
  row: Row,
  rounds: number,
  size: RunSize,
  report: (progress: string) => void,
  timeoutMs = row.timeoutMs ?? (row.slow ? SLOW_TURN_TIMEOUT_MS : TURN_TIMEOUT_MS),
): Promise<RowRun> {
  const contenders = row.contenders.filter((contender) => missingPrerequisites(contender).length === 0);
  const given = new Map<string, ReadonlyMap<string, Measured>[]>(contenders.map(({ name }) => [name, []]));
  const failures: string[] = [];
  const failed: Record<string, number> = {};
  const before = machineTicks();
  const turns = contenders.flatMap((contender) =>
    Array.from({ length: rounds }, (_, i) => ({ contender, round: i + 1 })),
  );
  if (!row.isSequential) turns.sort((a, b) => a.round - b.round);
  for (const { contender, round } of turns) {
    const { name } = contender;
    report(`${row.name}, round ${round} of ${rounds}: ${name}`);
    try {
      given.get(name)?.push(await measureOnce(contender, size, timeoutMs));
    } catch (error) {
      failed[name] = (failed[name] ?? 0) + 1;
      failures.push(`${row.name}, round ${round}: ${name}: ${(error as Error).message}`);
    }
    if (round === rounds) await contender.close?.();
  }
  return { result: summarizeRounds(row, given, foreignCpuShare(before, machineTicks()), failed), failures };
}
