import type { Refusal } from '@smalti/core';
import type { GroupStatus } from '@smalti/raft';

/** How long a node waits for silent peers before it reports ready anyway. Those peers may be started only once this node is ready. */
const PEER_WAIT_MS = 5_000;
/** The refusal codes that only a member of a group produces, as opposed to an unrelated server or a dead address. */
const OF_MEMBERS: ReadonlySet<Refusal['code']> = new Set<Refusal['code']>([
  'UNKNOWN_GROUP',
  'BAD_PROOF',
  'WRONG_CLUSTER',
  'WRONG_NETWORK',
  'VERSION_MISMATCH',
  'ALREADY_BONDED',
]);

/** Returns the last refusal whose code the `matters` predicate accepts. Refusals of peers that have connected since are ignored. */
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
 * Returns why an uninitialized node counts as ready: it is waiting to bootstrap with peers that have never answered. Those peers may be
 * started, or become resolvable by name, only once this node is ready. Returns null in every other state: a node that belongs to a group,
 * has contacted a group, or was refused by a group is ready only when it is online.
 * @param waitedMs the time since the node started.
 */
export function awaitedPeers(status: GroupStatus, waitedMs: number): string | null {
  const { founding } = status;
  if (founding === null || waitedMs < PEER_WAIT_MS) return null;
  if (founding.missing === null || founding.missing.length === 0) return null;
  return refusalIn(status, (code) => OF_MEMBERS.has(code)) === null ? founding.why : null;
}
