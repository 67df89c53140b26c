import type { Branch } from '../drawn/branches.ts';
import type { Reach } from './reach.ts';
import { isOf, type Reason } from './reasons.ts';
import type { Source } from '../drawn/instrumented-sources.ts';

/** The branch counts of a folder. */
export interface Share {
  readonly all: number;
  readonly entered: number;
  /** Branches that were not covered but have a documented reason for that. */
  readonly reasoned: number;
  /** How many of the branches counted in `reasoned` are unreachable. */
  readonly unreachable: number;
}

const NOTHING: Share = { all: 0, entered: 0, reasoned: 0, unreachable: 0 };

/** A branch that no seed covered, although some seeds covered the enclosing code. */
export interface Missed {
  readonly source: Source;
  readonly branch: Branch;
}

/** The branch coverage report. */
export interface Report {
  readonly shares: ReadonlyMap<string, Share>;
  /** The missed branches that have no documented reason. Branches nested in them are not listed. */
  readonly missed: readonly Missed[];
  /** Reasons whose branches no longer exist, or were covered although declared unreachable. */
  readonly outdated: readonly Reason[];
}

export function reportOf(reach: Reach, reasons: readonly Reason[], sources = reach.sources): Report {
  const shares = new Map<string, Share>();
  const missed: Missed[] = [];
  const used = new Set<Reason>();
  for (const source of sources) {
    const entered = reach.of(source);
    /** For each branch, the reasons that apply to it or to an enclosing branch. */
    const excuses: (readonly Reason[])[] = [];
    for (const [i, branch] of source.branches.entries()) {
      const { parent } = branch;
      const found = reasons.filter((reason) => isOf(reason, branch));
      if (entered[i] === true) {
        for (const reason of found) if (reason.isSeldom) used.add(reason);
        excuses.push([]);
        continue;
      }
      for (const reason of found) used.add(reason);
      const why = found.length > 0 || parent === null ? found : (excuses[parent] ?? []);
      excuses.push(why);
      if (why.length === 0 && (parent === null || entered[parent] === true)) missed.push({ source, branch });
    }
    const share = {
      all: entered.length,
      entered: entered.filter(Boolean).length,
      reasoned: excuses.filter((why) => why.length > 0).length,
      unreachable: excuses.filter((why) => why.some(({ isSeldom }) => !isSeldom)).length,
    };
    shares.set(source.folder, totalOf([shares.get(source.folder) ?? NOTHING, share]));
  }
  return { shares, missed, outdated: reasons.filter((reason) => !used.has(reason)) };
}

export function totalOf(shares: Iterable<Share>): Share {
  let total = NOTHING;
  for (const { all, entered, reasoned, unreachable } of shares)
    total = {
      all: total.all + all,
      entered: total.entered + entered,
      reasoned: total.reasoned + reasoned,
      unreachable: total.unreachable + unreachable,
    };
  return total;
}
