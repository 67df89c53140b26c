import type { Result, SystemResult } from './result.ts';

interface CellContext {
  readonly result: Result;
  readonly line: string;
  readonly system: SystemResult;
  /** The first system of the test case (line). The other systems are compared with it. */
  readonly first: SystemResult;
}

interface Column {
  head(result: Result): string;
  cell(place: CellContext): string;
  /** Columns of figures are right-aligned. */
  readonly figures: boolean;
}

/** Formats a number with three significant digits. */
export function formatNumber(value: number | null | undefined): string {
  if (value == null) return '';
  if (!Number.isFinite(value)) return '–';
  if (value > 0 && value < 0.01) return value.toLocaleString('en-US', { maximumSignificantDigits: 3 });
  const digits = value >= 100 ? 0 : value >= 10 ? 1 : value >= 1 ? 2 : 3;
  return value.toLocaleString('en-US', { minimumFractionDigits: digits, maximumFractionDigits: digits });
}

/** Formats a measurement: operations per second, or a duration. */
export function valueText(value: number, unit: Result['unit']): string {
  return unit === 'ms' ? `${formatNumber(value / 1_000)} s` : Math.round(value).toLocaleString('en-US');
}

/** Formats a ratio with two significant digits, because runs differ by about a tenth. */
export function formatRatio(ratio: number): string {
  return ratio.toLocaleString('en-US', { minimumSignificantDigits: 2, maximumSignificantDigits: 2 });
}

/**
 * Names the faster of two systems, with a factor above 1.
 * @param ratio the speed of `first` divided by that of `other`.
 */
export function describeFaster(first: string, other: string, ratio: number): string {
  const factor = Math.max(ratio, 1 / ratio);
  if (!Number.isFinite(factor)) return 'too little to compare';
  if (formatRatio(factor) === formatRatio(1)) return 'about equal';
  return `${ratio > 1 ? first : other} is ${formatRatio(factor)} × as fast`;
}

const NAME_COLUMNS: readonly Column[] = [
  { figures: false, head: () => '', cell: ({ line, system, first }) => (system === first ? line : '') },
  { figures: false, head: () => 'system', cell: ({ system }) => system.name },
];

const BEST_TIME_COLUMNS: readonly Column[] = [
  { figures: true, head: () => 'best ms', cell: ({ system }) => formatNumber(system.spread[0]) },
  { figures: true, head: () => 'median ms', cell: ({ system }) => formatNumber(system.value) },
  { figures: true, head: () => 'worst ms', cell: ({ system }) => formatNumber(system.spread[1]) },
];

const MEDIAN_COLUMNS: readonly Column[] = [
  {
    figures: true,
    head: ({ unit }) => (unit === 'ms' ? 'time' : 'a second'),
    cell: ({ system, result }) => valueText(system.value, result.unit),
  },
  {
    figures: true,
    head: () => 'min to max',
    cell: ({ system, result }) => system.spread.map((value) => valueText(value, result.unit)).join(' to '),
  },
  { figures: true, head: () => 'p50 ms', cell: ({ system }) => formatNumber(system.latency?.p50) },
  { figures: true, head: () => 'p99 ms', cell: ({ system }) => formatNumber(system.latency?.p99) },
];

const TRAILING_COLUMNS: readonly Column[] = [
  { figures: false, head: () => 'strategy', cell: ({ system }) => system.strategy ?? '' },
  { figures: true, head: ({ each }) => `CPU µs / ${each}`, cell: ({ system }) => formatNumber(system.cpuUs) },
  { figures: true, head: () => 'client CPU µs', cell: ({ system }) => formatNumber(system.loadUs) },
  {
    figures: false,
    head: ({ lines, isPaced }) => `${isPaced ? 'p99 ' : ''}compared with ${lines[0]?.systems[0]?.name}`,
    cell: ({ result, system, first }) =>
      system === first || result.showsBest ? '' : describeFaster(first.name, system.name, system.firstIs),
  },
  { figures: false, head: () => 'note', cell: ({ system }) => system.about },
];

/** Returns the columns that are specific to this benchmark. */
function extraColumns(result: Result): Column[] {
  const all = result.lines.flatMap(({ systems }) =>
    systems.flatMap(({ more, counts }) => Object.keys({ ...more, ...counts })),
  );
  return [...new Set(all)].map((name) => ({
    figures: true,
    head: () => name,
    cell: ({ system }) => system.counts?.[name]?.toString() ?? formatNumber(system.more?.[name]),
  }));
}

interface Cells {
  readonly columns: readonly Column[];
  readonly head: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** Builds one table row per system and test case (line). Empty columns are omitted. */
function buildCells(result: Result): Cells {
  const places = result.lines.flatMap(({ line, systems }) =>
    systems.map((system): CellContext => ({ result, line, system, first: systems[0] ?? system })),
  );
  const valueColumns = result.showsBest ? BEST_TIME_COLUMNS : MEDIAN_COLUMNS;
  const columns = [...NAME_COLUMNS, ...valueColumns, ...extraColumns(result), ...TRAILING_COLUMNS].filter(
    ({ cell }) => places.some((place) => cell(place) !== ''),
  );
  return {
    columns,
    head: columns.map(({ head }) => head(result)),
    rows: places.map((place) => columns.map(({ cell }) => cell(place))),
  };
}

/** Formats a result for a terminal. */
export function formatTextTable(result: Result): string {
  const { columns, head, rows } = buildCells(result);
  return alignColumns([head, ...rows], (i) => columns[i]?.figures ?? false);
}

/** Aligns rows of cells in columns. Columns of figures are right-aligned. */
export function alignColumns(
  all: readonly (readonly string[])[],
  isFigures: (column: number) => boolean,
): string {
  const widths = (all[0] ?? []).map((_, i) => Math.max(...all.map((row) => row[i]?.length ?? 0)));
  const padded = (cell: string, i: number): string =>
    isFigures(i) ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0);
  return all.map((row) => `  ${row.map(padded).join('  ')}`.trimEnd()).join('\n');
}

/** Formats a result as Markdown. */
export function markdownTable(result: Result): string {
  const { columns, head, rows } = buildCells(result);
  const rule = columns.map(({ figures }) => (figures ? '---:' : '---'));
  return [head, rule, ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');
}
