import type { Configuration, Member, MemberKey } from '@smalti/core';
import { keyOf, memberId, membersOf } from '@smalti/core/internal';
import { isResponsive } from '../elections/transfer.ts';
import type { Core } from '../state/core.ts';
import { isVoter } from '../state/quorum.ts';
import type { ChangeRefusal, ConfigurationChange } from './membership.ts';

/*
 * Detects duplicate node ids. A node that lost its disk returns as a new incarnation and replaces the old
 * one, which stays silent. If two incarnations of one id both respond, they are two nodes, and one has the
 * wrong id.
 */

/** Returns the member that has the id of `key`, if the configuration lists that id but not `key` itself. */
export function findOtherIncarnation(configuration: Configuration, key: MemberKey): Member | undefined {
  const namesakes = membersOf(configuration).filter(({ id }) => id === memberId(key));
  return namesakes.some((member) => keyOf(member) === key) ? undefined : namesakes[0];
}

/** Returns the members with this id that have recently answered this leader. */
function responsiveMembersWithId(core: Core, id: string): Member[] {
  const members = membersOf(core.log.configuration);
  return members.filter((member) => member.id === id && isResponsive(core, keyOf(member)));
}

/** Refuses a joining node whose id belongs to a running member. Returns null otherwise. */
export function refuseDuplicateId(core: Core, member: Member): ChangeRefusal | null {
  const others = responsiveMembersWithId(core, member.id);
  const isNamed = membersOf(core.log.configuration).some((each) => keyOf(each) === keyOf(member));
  const [other] = others;
  if (isNamed || other === undefined) return null;
  const { id, address } = other;
  const where = address === '' ? '' : ` at ${address}`;
  const text = `${id} is already a running member${where}: give this node another id, or stop that member so that this node replaces it`;
  return { reason: 'running', text };
}

/** Refuses a removal whose id matches two running members. Returns null otherwise. */
export function refuseAmbiguousId(core: Core, changes: readonly ConfigurationChange[]): ChangeRefusal | null {
  for (const change of changes) {
    const named = change.type === 'remove' ? responsiveMembersWithId(core, change.node) : [];
    if (named.length < 2) continue;
    const each = named.map((member) => {
      const role = isVoter(core.log.configuration, keyOf(member)) ? 'voter' : 'learner';
      return `${keyOf(member)} (${role}, ${member.address})`;
    });
    return {
      reason: 'ambiguous',
      text: `two nodes are running with that id: remove one of ${each.join(' and ')}`,
    };
  }
  return null;
}
