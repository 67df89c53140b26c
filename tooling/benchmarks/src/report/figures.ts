import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { chart } from './chart.ts';
import { withFigures } from './page.ts';
import type { Result } from './result.ts';

/** A benchmark's result, with a description of the run that produced it. */
export interface KeptResult extends Result {
  /** A description of when, where and with what software the result was measured. */
  readonly machine: string;
}

/** The paths of the file that stores the latest figures of all benchmarks, and of the page and chart that show those figures. */
export interface FigureFiles {
  readonly figures: string;
  readonly page: string;
  readonly chart: string;
}

/** Replaces the saved figures of one benchmark. `rows` lists all benchmark names in display order. */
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
