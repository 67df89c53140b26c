/** The `pnpm bench` command: see docs/reference/benchmarks.md. */
import { writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { type Figures, formatRanking, formatSection, listFigures } from './breadth/report.ts';
import { breadthRows } from './breadth/rows.ts';
import { formatCostTable, meterCosts } from './costs/meter.ts';
import { type BenchOptions, readOptions, selectSystems, UsageExit } from './options.ts';
import { describeMachine, hasNoDisk } from './report/machine.ts';
import { mergeResults, PUBLISHED_ROWS, type PublishedResult } from './report/page.ts';
import { readPublishedResults, renderFiles } from './report/publish.ts';
import { describeLeftOut, listCaveats, type Result } from './report/result.ts';
import { formatTextTable } from './report/table.ts';
import { allRows } from './rows/index.ts';
import { type Build, FULL, type Row, TINY } from './rows/row.ts';
import { missingPrerequisites, runRow } from './run-row.ts';
import { SCRATCH_ROOT } from './scratch.ts';
import { ROOT } from './systems/smalti.ts';

const THIS_BUILD: Build = { name: 'smalti', about: '', root: ROOT };
const ROW_NAMES = allRows([THIS_BUILD]).map(({ name }) => name);
const RANKED_OPERATIONS = 20;

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** Shows a progress line on a terminal only. The next output erases it. */
function progress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${text}`);
}

function listBuilds({ compare }: BenchOptions): Build[] {
  if (compare === null) return [THIS_BUILD];
  return [
    THIS_BUILD,
    { name: `smalti of ${basename(compare)}`, about: `the build in ${compare}`, root: compare },
  ];
}

function selectRows(options: BenchOptions): Row[] {
  const { only, list, systems } = options;
  const names = only ?? (list ? ROW_NAMES : PUBLISHED_ROWS);
  const rows = allRows(listBuilds(options), options.steps).filter(({ name }) => names.includes(name));
  return systems === null ? rows : selectSystems(rows, systems);
}

function printRows(rows: readonly Row[]): void {
  const width = Math.max(...rows.map(({ name }) => name.length));
  for (const { name, title, lines, contenders } of rows) {
    const onRequest = PUBLISHED_ROWS.includes(name) ? '' : ' (only on request)';
    print(`${name.padEnd(width)}  ${title}: ${lines.join('; ')}${onRequest}`);
    print(`${' '.repeat(width)}  ${contenders.map((each) => each.name).join(', ')}`);
  }
}

/** Returns a line for each system that cannot be measured, because a program is not installed. */
function describeMissingPrograms(rows: readonly Row[]): string[] {
  const lacking = rows.flatMap(({ contenders }) =>
    contenders.flatMap((each) =>
      missingPrerequisites(each).map(
        ({ what, install }) => `skipped ${each.name}, because ${what} is missing; to install it: ${install}`,
      ),
    ),
  );
  return [...new Set(lacking)];
}

/**
 * Replaces the row's figures, unless a failure has left a test case without Smalti's result, to which the
 * ratios refer.
 */
function writeFiguresToPage({ name, contenders }: Row, measured: PublishedResult): void {
  if (measured.lines.some(({ systems }) => systems[0]?.name !== contenders[0]?.name)) {
    print(`not written, because Smalti has no result in ${name}`);
    return;
  }
  for (const [path, text] of renderFiles(mergeResults(ROW_NAMES, readPublishedResults(), [measured]))) {
    writeFileSync(path, text);
    print(`written: ${path}`);
  }
}

/** Prints the machine and the caveats of a run, and returns the description of the machine. */
function printConditions(options: BenchOptions, rows: readonly Row[]): string {
  const machine = describeMachine(new Date());
  print(machine);
  if (hasNoDisk())
    print(
      `warning: ${SCRATCH_ROOT} is in memory, so nothing waits for a disk; set SMALTI_BENCH_DIR to another directory`,
    );
  if (options.tiny) print('tiny: a hundredth of the stated keys and entries, and very short runs');
  const skipped = describeMissingPrograms(rows);
  for (const line of skipped) print(line);
  if (options.write && skipped.length > 0)
    throw new UsageExit(2, 'bench: --write needs every system of the rows that it replaces\n');
  return machine;
}

function printFailure(text: string): void {
  print(`  failed: ${text}`);
  process.exitCode = 1;
}

async function measureAndPrint(
  row: Row,
  options: BenchOptions,
  format: (result: Result) => string,
): Promise<Result> {
  const began = performance.now();
  const { result, failures } = await runRow(row, options.rounds, options.tiny ? TINY : FULL, progress);
  progress('');
  print(`\n${row.name}: ${row.title}\n${format(result)}`);
  print(`  took ${Math.round((performance.now() - began) / 1_000)} s`);
  for (const doubt of [...listCaveats(result), ...describeLeftOut(result)]) print(`  ${doubt}`);
  for (const failure of failures) printFailure(failure);
  return result;
}

async function run(options: BenchOptions): Promise<void> {
  const rows = selectRows(options);
  const machine = printConditions(options, rows);
  for (const row of rows) {
    const result = await measureAndPrint(row, options, formatTextTable);
    if (options.write) writeFiguresToPage(row, { ...result, machine });
  }
}

async function runBreadth(options: BenchOptions, pattern: RegExp): Promise<void> {
  const rows = breadthRows(listBuilds(options), pattern, printFailure);
  if (rows.length === 0)
    throw new UsageExit(2, `bench: no operation matches ${pattern}; see --breadth --list\n`);
  if (options.list)
    return print(rows.flatMap(({ name, lines }) => lines.map((line) => `${name}: ${line}`)).join('\n'));
  printConditions(options, rows);
  const figures: Figures[] = [];
  for (const row of rows) {
    const result = await measureAndPrint(row, options, (each) => formatSection(listFigures(row, each)));
    figures.push(...listFigures(row, result));
  }
  print(`\nranking: weight × log2 of the ratio to the floor\n${formatRanking(figures, RANKED_OPERATIONS)}`);
}

async function printCosts(options: BenchOptions): Promise<void> {
  const { rounds, tiny, compare } = options;
  print(describeMachine(new Date()));
  const readings = await meterCosts(listBuilds(options), rounds, (tiny ? TINY : FULL).share, progress);
  progress('');
  print(`\ncosts of one operation${compare === null ? '' : `; the other build is in ${compare}`}`);
  print(formatCostTable(readings));
}

// A closed pipe ends the run quietly, because a reader such as `head` closes the pipe when it has read
// enough.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(141);
});
process.once('SIGINT', () => process.exit(130));
process.once('SIGTERM', () => process.exit(143));
try {
  const options = readOptions(process.argv.slice(2), ROW_NAMES, PUBLISHED_ROWS);
  if (options.breadth !== null) await runBreadth(options, options.breadth);
  else if (options.list) printRows(selectRows(options));
  else if (options.costs) await printCosts(options);
  else await run(options);
} catch (error) {
  if (!(error instanceof UsageExit)) throw error;
  (error.code === 0 ? process.stdout : process.stderr).write(error.message);
  process.exitCode = error.code;
}
