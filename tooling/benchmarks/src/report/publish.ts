/** Generates the files that show the recorded results. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../systems/smalti.ts';
import { chart } from './chart.ts';
import {
  formatResultTables,
  PUBLISHED_ROWS,
  type PublishedResult,
  withCatchUpRatios,
  withSummary,
  withWriteRatios,
} from './page.ts';

export const PAGE_PATH = join(ROOT, 'docs/reference/benchmarks.md');
const CHART_PATH = join(ROOT, 'docs/reference/benchmarks.svg');
const TABLES_PATH = join(ROOT, 'tooling/benchmarks/results.md');
const README_PATH = join(ROOT, 'README.md');
/** This file has one result on each line, so that a run can replace some of them. */
const RESULTS_PATH = join(ROOT, 'tooling/benchmarks/results.jsonl');

export function readPublishedResults(): PublishedResult[] {
  const lines = readFileSync(RESULTS_PATH, 'utf8').trim().split('\n');
  return lines.map((line) => JSON.parse(line) as PublishedResult);
}

/**
 * Yields the new content of each file. The results come first, so that a later error loses no measurement.
 */
export function* renderFiles(results: readonly PublishedResult[]): Generator<[path: string, text: string]> {
  yield [RESULTS_PATH, results.map((result) => `${JSON.stringify(result)}\n`).join('')];
  yield [TABLES_PATH, formatResultTables(results)];
  yield [PAGE_PATH, withSummary(readFileSync(PAGE_PATH, 'utf8'), results)];
  yield [CHART_PATH, chart(results.filter(({ name }) => PUBLISHED_ROWS.includes(name)))];
  yield [
    README_PATH,
    withCatchUpRatios(withWriteRatios(readFileSync(README_PATH, 'utf8'), results), results),
  ];
}
