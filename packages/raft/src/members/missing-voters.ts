import type { Configuration, Member, MemberKey } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { hasQuorum } from '../engine/state/quorum.ts';

/** Describes the missing voters if too few voters are present for a quorum; otherwise returns null. */
export function describeMissingVoters(
  configuration: Configuration,
  isThere: (key: MemberKey) => boolean,
): string | null {
  if (hasQuorum(configuration, isThere)) return null;
  const { voters, outgoing } = configuration;
  const short = hasQuorum({ ...configuration, outgoing: [] }, isThere) ? outgoing : voters;
  const missing = short.filter((member) => !isThere(keyOf(member)));
  const count = short.length - missing.length;
  const are = count === 1 ? 'is' : 'are';
  return `${count} of ${short.length} voting members ${are} not a majority, and this node cannot reach ${missing.map(formatMember).join(', ')}`;
}

function formatMember({ id, address }: Member): string {
  return address === '' ? id : `${id} at ${address}`;
}
