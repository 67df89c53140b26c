import type { Branch } from './branches.ts';
import type { Reach } from './reach.ts';
import { isOf, type Reason } from './reasons.ts';
import type { Source } from './sources.ts';

/** Branches of a folder, in numbers. */
export interface Share {
  readonly all: number;
  readonly entered: number;
  /** Not entered, for a reason. */
  readonly reasoned: number;
  /** Of these, how many no run can enter. */
  readonly unreachable: number;
}

const NOTHING: Share = { all: 0, entered: 0, reasoned: 0, unreachable: 0 };

/** A branch that no seed has entered, though some have entered what stands around it. */
export interface Missed {
  readonly source: Source;
  readonly branch: Branch;
}

/** What seeds have reached, and what they have not. */
export interface Report {
  readonly shares: ReadonlyMap<string, Share>;
  /** Those for which there is no reason. What is in one of them is missed with it, and not named. */
  readonly missed: readonly Missed[];
  /** Reasons whose branches are gone, or are entered though no run can. */
  readonly outdated: readonly Reason[];
}

export function reportOf(reach: Reach, reasons: readonly Reason[]): Report {
  const shares = new Map<string, Share>();
  const missed: Missed[] = [];
  const used = new Set<Reason>();
  for (const source of reach.sources) {
    const entered = reach.of(source);
    /** Of each branch, the reasons for it or for what is around it. */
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
