/** The tables of `pnpm bench --breadth`: one for each section, and the ranking of all operations. */
import type { Result } from '../report/result.ts';
import { alignColumns, formatNumber, formatRatio } from '../report/table.ts';
import { type BreadthRow, FLOOR_US } from './rows.ts';
import { type OperationFacts, WEIGHTS } from './section.ts';

/** The medians of one operation, in CPU microseconds for each unit. A figure that is missing is null. */
export interface Figures extends OperationFacts {
  readonly section: string;
  readonly us: number | null;
  readonly floorUs: number | null;
  /** The figure of the build that `--compare` names. */
  readonly otherUs: number | null;
}

type Column = readonly [head: string, isFigures: boolean, cell: (figures: Figures) => string];

const FIGURE_COLUMNS: readonly Column[] = [
  ['per', false, ({ per }) => per?.[0] ?? 'call'],
  ['CPU µs', true, ({ us }) => formatNumber(us)],
  ['floor or peer', false, ({ floor }) => floor?.name ?? ''],
  ['its µs', true, ({ floorUs }) => formatNumber(floorUs)],
  ['ratio', true, ({ us, floorUs }) => formatQuotient(us, floorUs)],
];
const SECTION_COLUMNS: readonly Column[] = [
  ['', false, ({ name }) => name],
  ...FIGURE_COLUMNS,
  ['other build µs', true, ({ otherUs }) => formatNumber(otherUs)],
  ['this ÷ other', true, ({ us, otherUs }) => formatQuotient(us, otherUs)],
];
const RANKING_COLUMNS: readonly Column[] = [
  ['score', true, (figures) => formatNumber(scoreOf(figures))],
  ['', false, ({ section, name }) => `${section}: ${name}`],
  ['called', false, ({ called }) => called],
  ...FIGURE_COLUMNS,
];

export function listFigures({ name, operations, contenders }: BreadthRow, { lines }: Result): Figures[] {
  return operations.map((operation, at) => {
    const [own, other] = contenders.map((build) =>
      lines[at]?.systems.find((each) => each.name === build.name),
    );
    const [us, floorUs, otherUs] = [own?.cpuUs ?? null, own?.more?.[FLOOR_US] ?? null, other?.cpuUs ?? null];
    return { ...operation, section: name, us, floorUs, otherUs };
  });
}

/**
 * Returns the operation's weight times the doublings that separate it from its floor, or 0 without a floor.
 * The plain ratio would rank by how little a floor happens to do.
 */
export function scoreOf({ called, us, floorUs }: Figures): number {
  return us === null || floorUs === null ? 0 : WEIGHTS[called] * Math.log2(us / floorUs);
}

export function formatSection(figures: readonly Figures[]): string {
  return formatTable(SECTION_COLUMNS, figures);
}

/** Lists the operations that are slower than their floors, with the highest score first. */
export function formatRanking(figures: readonly Figures[], count: number): string {
  const slower = figures.filter((each) => scoreOf(each) > 0);
  return formatTable(RANKING_COLUMNS, slower.toSorted((a, b) => scoreOf(b) - scoreOf(a)).slice(0, count));
}

function formatTable(all: readonly Column[], figures: readonly Figures[]): string {
  const columns = all.filter(([, , cell]) => figures.some((each) => cell(each) !== ''));
  const rows = figures.map((each) => columns.map(([, , cell]) => cell(each)));
  return alignColumns([columns.map(([head]) => head), ...rows], (at) => columns[at]?.[1] ?? false);
}

function formatQuotient(us: number | null, otherUs: number | null): string {
  return us === null || otherUs === null ? '' : formatRatio(us / otherUs);
}
