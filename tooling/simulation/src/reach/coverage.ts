import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { enteredOf, hasFallen, type Kept, percentOf } from './kept.ts';
import type { Marks } from '../drawn/marks.ts';
import { Reach } from './reach.ts';
import { reasonsOf } from './reasons.ts';
import { type Missed, reportOf, type Share, totalOf } from './report.ts';
import { loadMarked, measuredSources } from '../drawn/instrumented-sources.ts';

const FOLDER = join(import.meta.dirname, '../../reach');
const REASONS = join(FOLDER, 'reasons.txt');
const KEPT = join(FOLDER, 'kept.json');

/** The maximum characters printed per branch. */
const TEXT = 160;

/** Only paged seeds enter these sources, so they do not count for the others. */
const PAGED_ONLY =
  /^packages\/raft\/src\/(checkpoints\/(pager|local-repair|chunk-check)|machine\/guarded-machine)\.ts$/;

/** The results of a run that the report uses. */
interface ReportOptions {
  /** The first seed of the run. */
  readonly first: number;
  /** Whether to list the missed branches. */
  readonly lists: boolean;
  /** Whether to save this coverage as the new baseline. */
  readonly keeps: boolean;
  /** Whether the seeds were paged ones, which have no baseline. */
  readonly isPaged: boolean;
}

/** Measures which branches of the product a run of `sim` covers. */
export class Coverage {
  readonly #reach: Reach;

  /** Must be created before any product module is loaded. */
  constructor() {
    const sources = measuredSources();
    loadMarked(sources);
    this.#reach = new Reach(sources);
  }

  /** Records the coverage of one run. */
  ran(seed: number | string, marks: Marks): void {
    this.#reach.add(seed, marks);
  }

  /**
   * Prints the coverage report.
   *
   * @returns whether coverage fell below the baseline. Always false if the run had fewer seeds than the baseline.
   */
  tell(print: (line: string) => void, { first, lists, keeps, isPaged }: ReportOptions): boolean {
    const sources = this.#reach.sources.filter(({ path }) => isPaged || !PAGED_ONLY.test(path));
    const reasons = reasonsOf(readFileSync(REASONS, 'utf8'));
    const { shares, missed, outdated } = reportOf(this.#reach, reasons, sources);
    const kept: Kept = isPaged ? { seeds: 0, shares: {} } : JSON.parse(readFileSync(KEPT, 'utf8'));
    if (lists) {
      for (const line of missedLines(missed)) print(line);
      for (const { branch, why } of outdated) print(`outdated: ${branch} (${why})`);
    }
    const { seeds, newcomers, newestSeed } = this.#reach;
    print(`\n${newcomers} of ${seeds} seeds covered a new branch; the last of them was ${newestSeed}`);
    const rows = [...shares, ['all', totalOf(shares.values())] as const];
    print(
      row('', ['branches', 'unreachable', 'entered', 'or reason', isPaged ? '' : `${kept.seeds} seeds had`]),
    );
    for (const [folder, share] of rows) print(rowOf(folder, share, kept.shares[folder]));
    if (keeps) {
      const now: Kept = {
        seeds,
        shares: Object.fromEntries(rows.map(([name, share]) => [name, percentOf(share)])),
      };
      writeFileSync(KEPT, `${JSON.stringify(now, null, 2)}\n`);
      return false;
    }
    const fallen = rows.filter(([folder, share]) => hasFallen(share, kept.shares[folder]));
    // A run with fewer or different seeds is not comparable.
    if (first !== 1 || seeds < kept.seeds || fallen.length === 0) return false;
    print(`coverage has dropped in: ${fallen.map(([folder]) => folder).join(', ')}`);
    return true;
  }
}

function* missedLines(missed: readonly Missed[]): Generator<string> {
  let folder = '';
  for (const { source, branch } of missed) {
    if (folder !== source.folder) yield `\n${source.folder}: not entered`;
    folder = source.folder;
    const text = `${branch.within}: ${branch.text}`;
    yield `  ${source.path}:${branch.line}  ${text.length > TEXT ? `${text.slice(0, TEXT)} …` : text}`;
  }
}

function rowOf(folder: string, share: Share, kept: number | undefined): string {
  const { all, unreachable } = share;
  const output = [enteredOf(share), percentOf(share), ...(kept === undefined ? [] : [kept])];
  return row(folder, [String(all), String(unreachable), ...output.map((each) => `${each.toFixed(1)} %`)]);
}

function row(name: string, columns: readonly string[]): string {
  return name.padEnd(40) + columns.map((each) => each.padStart(14)).join('');
}
