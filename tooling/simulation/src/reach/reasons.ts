import type { Branch } from '../drawn/branches.ts';

/** The reason why seeds do not cover a branch. */
export interface Reason {
  readonly why: string;
  /** True if a run can cover the branch but rarely does. Otherwise the branch is unreachable. */
  readonly isSeldom: boolean;
  /** The start of the branch's text, optionally preceded by the names of its enclosing functions. */
  readonly branch: string;
}

/** The prefix that marks a reason's branches as reachable, but rarely covered. */
const SELDOM = 'Seldom: ';

/**
 * Parses reasons. An unindented line gives a reason, and the indented lines below it give the start of each branch that
 * it applies to.
 *
 * @throws Error if a branch has no reason.
 */
export function reasonsOf(text: string): readonly Reason[] {
  let why: string | null = null;
  const reasons: Reason[] = [];
  for (const line of text.split('\n')) {
    if (line.trim() === '') continue;
    if (!line.startsWith(' ')) why = line.trim();
    else if (why === null) throw new Error(`no reason precedes: ${line.trim()}`);
    else reasons.push({ why, isSeldom: why.startsWith(SELDOM), branch: line.trim() });
  }
  return reasons;
}

export function isOf({ branch }: Reason, { within, text }: Branch): boolean {
  return text.startsWith(branch) || `${within}: ${text}`.startsWith(branch);
}
