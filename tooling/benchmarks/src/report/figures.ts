import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { chart } from './chart.ts';
import { withFigures } from './page.ts';
import type { Result } from './result.ts';

/** What came of a row, and in which run. */
export interface KeptResult extends Result {
  /** When, where and with what it was measured, in words. */
  readonly machine: string;
}

/** The newest figures of all rows, and the page and the chart that show them. */
export interface FigureFiles {
  readonly figures: string;
  readonly page: string;
  readonly chart: string;
}

/** The figures of one row take the place of its older ones. `rows` has all names, in the order in which they are shown. */
export function keepFigures(files: FigureFiles, result: KeptResult, rows: readonly string[]): void {
  const before: KeptResult[] = existsSync(files.figures)
    ? JSON.parse(readFileSync(files.figures, 'utf8'))
    : [];
  const all = new Map([...before, result].map((each) => [each.name, each]));
  const results = rows.flatMap((name) => all.get(name) ?? []);
  writeFileSync(files.figures, `${JSON.stringify(results, null, 2)}\n`);
  writeFileSync(files.page, withFigures(readFileSync(files.page, 'utf8'), results));
  writeFileSync(files.chart, chart(results));
}
