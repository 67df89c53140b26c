import type { Configuration, MemberKey } from '@smalti/core';
import { keyOf, memberId, membersOf } from '@smalti/core/internal';
import type { CheckerFactory } from '../observe/checker.ts';
import { type ConfigurationAt, includesNewest } from '../observe/configurations.ts';

const hasMember = (of: Configuration | undefined, id: string): boolean =>
  of !== undefined && membersOf(of).some((member) => member.id === id || keyOf(member) === id);

/**
 * Returns the index of the last configuration in a history that removed the member, or 0 if there is none.
 */
function findRemovalIndex(of: MemberKey | string, history: readonly ConfigurationAt[]): number {
  const at = history.findLast(
    ({ configuration }, i) => !hasMember(configuration, of) && hasMember(history[i - 1]?.configuration, of),
  );
  return at?.index ?? 0;
}

/**
 * A removed member is added again only if an operator or the node has requested that after the removal. The
 * node's own request counts only if neither the leader nor the node can tell that its data directory belonged
 * to the removed member.
 */
export const removedStayRemoved: CheckerFactory = (oracle) => {
  const name = 'a removed node is added again only on request';
  /** Every configuration that any leader has written. */
  const written = new Map<string, ConfigurationAt>();
  /**
   * The index of the newest configuration at the time of a node's last join request (`asked`), and at the
   * time of an operator's last request to add the node (`wanted`).
   */
  const asked = new Map<MemberKey, number>();
  const wanted = new Map<MemberKey, number>();
  /** Returns true if a node's log proves that the node was a member. */
  const knowsOfItself = (key: MemberKey): boolean => {
    const id = memberId(key);
    const { key: now, configurations } = oracle.mirror(id);
    // A configuration not known to be committed may never commit, so the node has to ask again.
    const known = oracle.commitIndexes.get(id) ?? 0;
    return now === key && configurations.some((at) => at.index <= known && hasMember(at.configuration, key));
  };
  const newest = (): number => Math.max(0, ...oracle.activeConfigurations.map(({ index }) => index));
  return {
    name,
    sent: ({ from, body }) => {
      const { key } = oracle.mirror(from);
      if (body.type !== 'member-request' || body.own !== true || key === null) return;
      asked.set(key, newest());
    },
    addRequested: (key) => {
      wanted.set(key, newest());
    },
    wrote: (node, { entries = [] }) => {
      const mirror = oracle.mirror(node);
      if (!includesNewest(entries, mirror.configurations)) return;
      for (const at of mirror.configurations) {
        if (!entries.some(({ index }) => index === at.index)) continue;
        written.set(`${at.index} ${at.term}`, at);
        if (oracle.leaders.get(at.term) !== node || mirror.hard.term !== at.term) continue;
        const history = [...written.values()]
          .filter(({ index, term }) => index < at.index && mirror.terms[index] === term)
          .sort((a, b) => a.index - b.index);
        const before = history.at(-1)?.configuration;
        const isInLog = history.findLastIndex(({ index }) => index <= mirror.base.index);
        for (const key of membersOf(at.configuration).map(keyOf)) {
          if (hasMember(before, key)) continue;
          const id = memberId(key);
          const removed = Math.max(
            findRemovalIndex(key, history),
            hasMember(before, id) ? 0 : findRemovalIndex(id, history),
          );
          if (removed === 0 || (wanted.get(key) ?? 0) >= removed) continue;
          if ((asked.get(key) ?? 0) < removed)
            oracle.violate(
              name,
              `${node} adds ${key}, which has not asked since entry ${removed} removed it`,
            );
          else if (findRemovalIndex(key, history.slice(Math.max(0, isInLog))) > 0)
            oracle.violate(
              name,
              `${node} adds ${key}, although its log shows that entry ${removed} removed it`,
            );
          else if (findRemovalIndex(key, history) > 0 && knowsOfItself(key))
            oracle.violate(name, `${node} adds ${key}, which knows that it was a member and no longer asks`);
        }
      }
    },
  };
};
