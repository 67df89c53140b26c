import type { Branch } from './branches.ts';

/** Why seeds do not enter a branch. */
export interface Reason {
  readonly why: string;
  /** A run could enter it, and hardly ever does. No run enters the others. */
  readonly isSeldom: boolean;
  /** How the branch begins: what it says, alone or after the names of the functions around it. */
  readonly branch: string;
}

/** How a reason begins for branches that a run could enter. */
const SELDOM = 'Seldom: ';

/**
 * Reads reasons: a line says why, and those under it, each indented, how the branches begin that it is said of.
 *
 * @throws Error if a branch has no reason.
 */
export function reasonsOf(text: string): readonly Reason[] {
  let why: string | null = null;
  const reasons: Reason[] = [];
  for (const line of text.split('\n')) {
    if (line.trim() === '') continue;
    if (!line.startsWith(' ')) why = line.trim();
    else if (why === null) throw new Error(`no reason stands above: ${line.trim()}`);
    else reasons.push({ why, isSeldom: why.startsWith(SELDOM), branch: line.trim() });
  }
  return reasons;
}

export function isOf({ branch }: Reason, { within, text }: Branch): boolean {
  return text.startsWith(branch) || `${within}: ${text}`.startsWith(branch);
}
