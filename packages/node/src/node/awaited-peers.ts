import type { Refusal } from '@smalti/core';
import type { GroupStatus } from '@smalti/raft';

/** How long a node waits for those who have not answered before it lets others be started, in milliseconds. */
const PATIENCE_MS = 5_000;
/** What a member of a group refuses somebody with, and not a stranger, or nobody. */
const OF_MEMBERS: ReadonlySet<Refusal['code']> = new Set<Refusal['code']>([
  'UNKNOWN_GROUP',
  'BAD_PROOF',
  'WRONG_CLUSTER',
  'WRONG_NETWORK',
  'VERSION_MISMATCH',
  'ALREADY_BONDED',
]);

/** The last refusal of that kind. Whoever was refused once and came in later keeps nobody waiting. */
export function refusalIn(
  { refusals, bonds }: Pick<GroupStatus, 'refusals' | 'bonds'>,
  matters: (code: Refusal['code']) => boolean = () => true,
): Refusal | null {
  const last = refusals.findLast(
    ({ code, address, claimed }) =>
      matters(code) && !bonds.some((bond) => bond.address === address || bond.id === claimed),
  );
  return last ?? null;
}

/**
 * Why a blank node passes for ready: it is to found a group with others of whom some have not answered at all, and may be
 * started, or found by name, only once this one is ready. Null in every other state: who belongs to a group, or has met
 * or was refused by one, is ready when it is online.
 *
 * @param waitedMs since it was started.
 */
export function awaitedPeers(status: GroupStatus, waitedMs: number): string | null {
  const { founding } = status;
  if (founding === null || waitedMs < PATIENCE_MS) return null;
  if (founding.missing === null || founding.missing.length === 0) return null;
  return refusalIn(status, (code) => OF_MEMBERS.has(code)) === null ? founding.why : null;
}
