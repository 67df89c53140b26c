import type { Share } from './report.ts';

/** What seeds had reached when it was last looked at: committed, so that it does not fall unnoticed. */
export interface Kept {
  /** How many seeds, from 1 on. */
  readonly seeds: number;
  /** Of each folder, the share of branches that were entered or have a reason, in percent. */
  readonly shares: Readonly<Record<string, number>>;
}

/**
 * Any change of the product makes other runs of the seeds, and these miss other branches of those that one in a hundred
 * enters: so much may be missing, in percent of a folder and in branches.
 */
const NOISE = { percent: 1, branches: 2 } as const;

/** In percent, with one digit: what was entered or has a reason. */
export function percentOf({ all, entered, reasoned }: Share): number {
  return percent(entered + reasoned, all);
}

/** In percent, with one digit: what was entered, whatever is said of the rest. */
export function enteredOf({ all, entered }: Share): number {
  return percent(entered, all);
}

function percent(some: number, all: number): number {
  return all === 0 ? 100 : Math.floor((some * 1000) / all) / 10;
}

/** True if it is less than was kept, and not by chance. */
export function hasFallen(share: Share, kept: number | undefined): boolean {
  if (kept === undefined) return false;
  const noise = Math.max(NOISE.percent, (NOISE.branches * 100) / share.all);
  return percentOf(share) < kept - noise;
}
