import type { Configuration, Index, Member, MemberKey } from '@smalti/core';
import { keyOf, membersOf } from '@smalti/core/internal';
import type { EngineLog } from '../log/log.ts';
import type { ChangeRefusal } from './membership.ts';

/*
 * A node's request to be added may be delayed, duplicated or retried, and an operator may remove the node in
 * the meantime. The request therefore carries the configuration index at which the node knew that it was not
 * a member. The request is accepted only if no later configuration has changed the membership of that node
 * id. A refusal carries the current index, with which the node can ask again. A stale request was sent before
 * that refusal, so it cannot contain that index.
 */

/**
 * Returns why a node's request to be added is refused, or null. The request is based on the configuration at
 * index `asOf`.
 */
export function refuseOutdatedJoin(log: EngineLog, member: Member, asOf: Index): ChangeRefusal | null {
  const { id } = member;
  const key = keyOf(member);
  const at = log.configurationIndex;
  const now = memberKeysWithId(log.configuration, id);
  if (now.includes(key)) return null;
  if (log.wasEverMember(key, at)) {
    return { reason: 'removed', text: `${id} was removed, and can rejoin only with an empty directory`, at };
  }
  const since = log.configurationsSince(asOf);
  const first = since[0]?.index ?? at;
  // History before the log's first configuration is unknown, unless that configuration is entry 1.
  const isKnown = first <= Math.max(asOf, 1);
  const then = first <= asOf ? memberKeysWithId(since[0]?.configuration, id) : [];
  const isSame = since.every(
    ({ configuration }) => memberKeysWithId(configuration, id).join() === then.join(),
  );
  if (isKnown && isSame) return null;
  return now.length === 0
    ? { reason: 'not-a-member', text: `the group has no member ${id} as of entry ${at}`, at }
    : { reason: 'outdated', text: `${id} had another incarnation as of entry ${at}`, at };
}

function memberKeysWithId(configuration: Configuration | undefined, id: Member['id']): readonly MemberKey[] {
  if (configuration === undefined) return [];
  return membersOf(configuration)
    .filter((member) => member.id === id)
    .map(keyOf)
    .sort();
}
