import type { Configuration, Member, MemberKey } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { hasQuorum } from '../engine/state/quorum.ts';

/**
 * Describes the missing voters if too few voters are present for a quorum; otherwise returns null.
 * @param connected the peers that are connected to this node, in any incarnation.
 */
export function describeMissingVoters(
  configuration: Configuration,
  isThere: (key: MemberKey) => boolean,
  connected: readonly Pick<Member, 'id'>[],
): string | null {
  if (hasQuorum(configuration, isThere)) return null;
  const { voters, outgoing } = configuration;
  const short = hasQuorum({ ...configuration, outgoing: [] }, isThere) ? outgoing : voters;
  const missing = short.filter((member) => !isThere(keyOf(member)));
  const count = short.length - missing.length;
  const are = count === 1 ? 'is' : 'are';
  const names = missing.map((member) => formatMember(member, connected)).join(', ');
  return `${count} of ${short.length} voting members ${are} not a majority, and this node cannot reach ${names}`;
}

function formatMember(
  { id, address, incarnation }: Member,
  connected: readonly Pick<Member, 'id'>[],
): string {
  const name = address === '' ? id : `${id} at ${address}`;
  return connected.some((peer) => peer.id === id)
    ? `${name} (it runs on another data directory than the voter's, whose incarnation is ${incarnation})`
    : name;
}
