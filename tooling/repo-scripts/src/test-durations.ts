/**
 * Estimates how long test files take, from the table that `pnpm test --record-durations` writes. Estimates
 * affect only the schedule.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Timing } from './report.ts';

type SecondsByPath = Readonly<Record<string, number>>;

/** The slow test files of each run. */
export type Durations = Readonly<Record<'default' | 'thorough', SecondsByPath>>;

const TABLE_FILE = join(import.meta.dirname, '../test-durations.json');

const MIN_RECORDED_SECONDS = 5;
const UNLISTED_FILE_SECONDS = 1;
const UNLISTED_THOROUGH_FILE_SECONDS = 10;

export function readDurations(): Durations {
  return JSON.parse(readFileSync(TABLE_FILE, 'utf8'));
}

export function writeDurations(durations: Durations): void {
  writeFileSync(TABLE_FILE, `${JSON.stringify(durations, null, 2)}\n`);
}

export function estimateSeconds(durations: Durations, run: keyof Durations, path: string): number {
  const unlisted = path.endsWith('.thorough.test.ts')
    ? UNLISTED_THOROUGH_FILE_SECONDS
    : UNLISTED_FILE_SECONDS;
  return durations[run][path] ?? durations.default[path] ?? unlisted;
}

/**
 * Returns a row for each slow file among `paths`. A file that was not measured keeps its row, so that parts
 * can be recorded separately.
 */
export function updateRows(
  rows: SecondsByPath,
  measured: readonly Timing[],
  paths: readonly string[],
): SecondsByPath {
  const secondsByPath = new Map(measured.map(({ name, ms }) => [name, Math.round(ms / 1_000)]));
  return Object.fromEntries(
    paths
      .map((path) => [path, secondsByPath.get(path) ?? rows[path] ?? 0] as const)
      .filter(([, seconds]) => seconds >= MIN_RECORDED_SECONDS),
  );
}
