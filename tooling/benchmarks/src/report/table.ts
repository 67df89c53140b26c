import type { Result, SystemResult } from './result.ts';

interface CellContext {
  readonly result: Result;
  readonly line: string;
  readonly system: SystemResult;
  /** True for the first system of a test case (line). The other systems are compared with it. */
  readonly isFirst: boolean;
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
  const digits = value >= 100 ? 0 : value >= 10 ? 1 : value >= 1 ? 2 : 3;
  return value.toLocaleString('en-US', { minimumFractionDigits: digits, maximumFractionDigits: digits });
}

/** Formats a measurement: operations per second, or a duration. */
export function valueText(value: number, unit: Result['unit']): string {
  return unit === 'ms' ? `${formatNumber(value / 1_000)} s` : Math.round(value).toLocaleString('en-US');
}

const LEADING_COLUMNS: readonly Column[] = [
  { figures: false, head: () => '', cell: ({ line, isFirst }) => (isFirst ? line : '') },
  { figures: false, head: () => 'system', cell: ({ system }) => system.name },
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
  { figures: true, head: ({ each }) => `CPU µs / ${each}`, cell: ({ system }) => formatNumber(system.cpuUs) },
  { figures: true, head: () => 'of the load', cell: ({ system }) => formatNumber(system.loadUs) },
  {
    figures: true,
    head: ({ lines }) => `${lines[0]?.systems[0]?.name} is`,
    cell: ({ system, isFirst }) => (isFirst ? '' : `${formatNumber(system.firstIs)} × as fast`),
  },
  { figures: false, head: () => 'note', cell: ({ system }) => system.about },
];

/** Returns the columns that are specific to this benchmark. */
function extraColumns(result: Result): Column[] {
  const all = result.lines.flatMap(({ systems }) => systems.flatMap(({ more = {} }) => Object.keys(more)));
  return [...new Set(all)].map((name) => ({
    figures: true,
    head: () => name,
    cell: ({ system }) => formatNumber(system.more?.[name]),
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
    systems.map((system, i): CellContext => ({ result, line, system, isFirst: i === 0 })),
  );
  const columns = [...LEADING_COLUMNS, ...extraColumns(result), ...TRAILING_COLUMNS].filter(({ cell }) =>
    places.some((place) => cell(place) !== ''),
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
