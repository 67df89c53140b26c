import type { Share } from './report.ts';

/** The coverage baseline. It is committed, so that coverage cannot fall unnoticed. */
export interface Kept {
  /** The number of seeds, starting at 1. */
  readonly seeds: number;
  /** For each folder, the percentage of branches that were covered or have a documented reason for being missed. */
  readonly shares: Readonly<Record<string, number>>;
}

/**
 * The tolerated drop in coverage, as a percentage of a folder's branches and as a number of branches. Some tolerance is needed because
 * any product change alters what the seeds do, and therefore which rarely covered branches they miss.
 */
const NOISE = { percent: 1, branches: 2 } as const;

/** Returns the percentage of branches that were covered or have a documented reason for being missed, to one decimal. */
export function percentOf({ all, entered, reasoned }: Share): number {
  return percent(entered + reasoned, all);
}

/**
 * Returns the percentage of branches that were really covered, to one decimal. Missed branches count as missed even if they have a
 * documented reason.
 */
export function enteredOf({ all, entered }: Share): number {
  return percent(entered, all);
}

function percent(some: number, all: number): number {
  return all === 0 ? 100 : Math.floor((some * 1000) / all) / 10;
}

/** Returns true if coverage is below the baseline by more than noise. */
export function hasFallen(share: Share, kept: number | undefined): boolean {
  if (kept === undefined) return false;
  const noise = Math.max(NOISE.percent, (NOISE.branches * 100) / share.all);
  return percentOf(share) < kept - noise;
}
