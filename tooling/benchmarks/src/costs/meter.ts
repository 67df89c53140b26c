/** The cost meter, `pnpm bench --costs`: see this package's README. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { NODE_OPTIONS } from '../node-options.ts';
import { alignColumns, formatNumber } from '../report/table.ts';
import type { Build } from '../rows/row.ts';

const COLUMNS = { calls: 'calls', bytes: 'bytes', fuel: 'Lua fuel', cpuUs: 'CPU µs' } as const;
const ROLES = ['leader', 'follower'] as const;

/** The cost of one operation. A process measures either the counts or the time. */
export type Reading = { -readonly [Name in keyof typeof COLUMNS]?: number };
export type Costs = Record<(typeof ROLES)[number], Reading>;
/** The costs of one build in one process, by the name of the workload. */
export type Readings = Record<string, Costs>;

/** Optimized code hides calls and allocations, and a garbage collection would hide bytes. */
const COUNTING_FLAGS =
  '--no-opt --no-maglev --no-flush-bytecode --expose-gc --min-semi-space-size=512 --max-semi-space-size=512';

/** Counts the builds once, and times them in each round. Returns all readings of each build. */
export async function meterCosts(
  builds: readonly Build[],
  rounds: number,
  share: number,
  report: (progress: string) => void,
): Promise<Readings[][]> {
  const program = join(import.meta.dirname, 'meter-process.ts');
  const runs: Readings[][] = [];
  for (let round = 0; round <= rounds; round++) {
    const [mode, flags] = round === 0 ? ['counts', COUNTING_FLAGS] : ['time', NODE_OPTIONS];
    report(round === 0 ? 'costs: counting' : `costs: round ${round} of ${rounds}`);
    const args = [...flags.split(' '), program, mode, `${share}`, ...builds.map(({ root }) => root)];
    runs.push(JSON.parse((await promisify(execFile)(process.execPath, args)).stdout));
  }
  return builds.map((_, at) => runs.map((run) => run[at] ?? {}));
}

/**
 * Formats the medians of the first build's readings. If there is a second build, each figure is followed by
 * that build's, and the change.
 */
export function formatCostTable([own = [], other]: readonly (readonly Readings[])[]): string {
  const names = Object.keys(COLUMNS) as (keyof Reading)[];
  const head = names.flatMap((name) =>
    other === undefined ? [COLUMNS[name]] : [COLUMNS[name], 'other', ''],
  );
  const rows = Object.keys(own[0] ?? {}).flatMap((workload) =>
    ROLES.map((role) => {
      const cells = names.flatMap((name) => {
        const medianOf = (all: readonly Readings[]): number | null => {
          const values = all.flatMap((each) => each[workload]?.[role][name] ?? []).sort((a, b) => a - b);
          return values[values.length >> 1] || null;
        };
        const value = medianOf(own);
        if (other === undefined) return [formatNumber(value)];
        const before = medianOf(other);
        const percent = value === null || before === null ? null : Math.round((value / before - 1) * 100);
        return [
          formatNumber(value),
          formatNumber(before),
          percent === null ? '' : `${percent > 0 ? '+' : ''}${percent} %`,
        ];
      });
      return [role === ROLES[0] ? workload : '', role, ...cells];
    }),
  );
  return alignColumns([['', '', ...head], ...rows], (column) => column >= 2);
}
