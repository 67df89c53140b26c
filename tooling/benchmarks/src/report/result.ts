import type { Contender, Measured, Row } from '../rows/row.ts';

/**
 * One system's result for one test case (line) of a benchmark. Each figure but the `counts` is the median
 * over the rounds.
 */
export interface SystemResult extends Measured {
  readonly name: string;
  readonly about: string;
  /** The minimum and maximum of `value` over the rounds. */
  readonly spread: readonly [number, number];
  /** The speed of the first system divided by the speed of this system. */
  readonly firstIs: number;
}

export interface LineResult {
  readonly line: string;
  readonly systems: readonly SystemResult[];
  /**
   * The number of rounds that were left out, by system. A system without any other round is missing from
   * `systems`.
   */
  readonly leftOut?: Readonly<Record<string, number>>;
}

/** The result of one benchmark (row). */
export interface Result extends Pick<Row, 'name' | 'title' | 'unit' | 'each' | 'isPaced' | 'showsBest'> {
  readonly rounds: number;
  /** The fraction of the machine's cores that unrelated processes used during the benchmark. */
  readonly others: number;
  /** The number of failed rounds by system. */
  readonly failed?: Readonly<Record<string, number>>;
  /** The warnings of all rounds, each with its system and test case. */
  readonly warnings?: readonly string[];
  readonly lines: readonly LineResult[];
}

/** The machine counts as busy if unrelated processes use more than this fraction of its cores. */
const MAX_FOREIGN_CPU_SHARE = 0.1;

/** Returns the caveats that make a result less reliable. */
export function listCaveats({
  others,
  failed = {},
  warnings = [],
}: Pick<Result, 'others' | 'failed' | 'warnings'>): string[] {
  const percent = Math.round(others * 100);
  return [
    ...(others <= MAX_FOREIGN_CPU_SHARE
      ? []
      : [`the machine was busy: other work took ${percent} % of its cores meanwhile`]),
    ...Object.entries(failed).map(
      ([name, rounds]) => `${name} has failed in ${rounds === 1 ? 'one round' : `${rounds} rounds`}`,
    ),
    ...warnings,
  ];
}

/** Returns a sentence that counts the rounds that were left out, or nothing if all were used. */
export function describeLeftOut({ lines, rounds }: Result): string[] {
  const counts = lines.flatMap(({ line, leftOut = {} }) =>
    Object.entries(leftOut).map(([name, count]) => `${count} of ${rounds} for ${name} (${line})`),
  );
  return counts.length === 0
    ? []
    : [`Rounds left out, because the member waited for a timeout: ${counts.join('; ')}.`];
}

/** The results of each system's rounds, by system name. Failed rounds are omitted. */
export type Rounds = ReadonlyMap<string, readonly ReadonlyMap<string, Measured>[]>;

/** Returns the middle value, or the mean of the two middle values. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length / 2;
  const [below, above] = [sorted[Math.ceil(middle) - 1], sorted[Math.floor(middle)]];
  return below === undefined || above === undefined ? Number.NaN : (below + above) / 2;
}

export function summarizeRounds(
  row: Row,
  rounds: Rounds,
  others: number,
  failed: Readonly<Record<string, number>> = {},
): Result {
  const { name, title, unit, each, isPaced = false, showsBest } = row;
  const count = Math.max(0, ...[...rounds.values()].map(({ length }) => length));
  const lines = row.lines.map((line) => summarizeLine(row, line, rounds));
  return {
    name,
    title,
    unit,
    each,
    isPaced,
    ...(showsBest && { showsBest }),
    rounds: count,
    others,
    failed,
    warnings: listWarnings(rounds),
    lines,
  };
}

function listWarnings(rounds: Rounds): string[] {
  const all = [...rounds].flatMap(([system, ofSystem]) =>
    ofSystem
      .flatMap((round) => [...round])
      .flatMap(([line, { warnings = [] }]) => warnings.map((text) => `${system}, ${line}: ${text}`)),
  );
  return [...new Set(all)];
}

function summarizeLine(row: Row, line: string, rounds: Rounds): LineResult {
  const systems: SystemResult[] = [];
  const leftOut: Record<string, number> = {};
  for (const contender of row.contenders) {
    const all = (rounds.get(contender.name) ?? []).flatMap((round) => round.get(line) ?? []);
    const kept = all.filter(({ isLeftOut }) => !isLeftOut);
    if (kept.length < all.length) leftOut[contender.name] = all.length - kept.length;
    if (kept.length === 0) continue;
    const system = medianOf(contender, kept);
    const [first = system] = systems;
    systems.push({ ...system, firstIs: speedRatio(row, first, system) });
  }
  return { line, systems, leftOut };
}

function speedRatio({ unit, isPaced }: Row, first: Measured, other: Measured): number {
  if (isPaced) return (other.latency?.p99 ?? Number.NaN) / (first.latency?.p99 ?? Number.NaN);
  return unit === 'ms' ? other.value / first.value : first.value / other.value;
}

function medianOf({ name, about }: Contender, all: readonly Measured[]): Omit<SystemResult, 'firstIs'> {
  const of = (pick: (measured: Measured) => number | null | undefined): number | null => {
    const values = all.flatMap((measured) => pick(measured) ?? []);
    return values.length === 0 ? null : median(values);
  };
  const values = all.map(({ value }) => value);
  const heads = new Set(all.flatMap(({ more = {} }) => Object.keys(more)));
  const more = Object.fromEntries(
    [...heads].map((head) => [head, of(({ more }) => more?.[head]) ?? Number.NaN]),
  );
  const counts: Record<string, number> = {};
  for (const [head, count] of all.flatMap((round) => Object.entries(round.counts ?? {})))
    counts[head] = (counts[head] ?? 0) + count;
  const strategy = [...new Set(all.flatMap((round) => round.strategy ?? []))].join(' or ');
  const [p50, p99] = [of(({ latency }) => latency?.p50), of(({ latency }) => latency?.p99)];
  return {
    name,
    about,
    value: median(values),
    spread: [Math.min(...values), Math.max(...values)],
    latency: p50 === null || p99 === null ? null : { p50, p99 },
    cpuUs: of(({ cpuUs }) => cpuUs),
    loadUs: of(({ loadUs }) => loadUs),
    ...(strategy === '' ? {} : { strategy }),
    ...(heads.size === 0 ? {} : { more }),
    ...(Object.keys(counts).length === 0 ? {} : { counts }),
  };
}
