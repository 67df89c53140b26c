import type { Configuration } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import type { CheckerFactory } from '../observe/checker.ts';
import { formatConfiguration, includesNewest } from '../observe/configurations.ts';

function formatMembers(list: Configuration['voters']): string {
  return list.map(keyOf).sort().join(' ');
}

/**
 * Checks a configuration change (Raft §6): voters change only through a joint configuration, which must end
 * in its target set.
 */
function isValidTransition(before: Configuration, next: Configuration): boolean {
  if (before.outgoing.length > 0) {
    return next.outgoing.length === 0 && formatMembers(next.voters) === formatMembers(before.voters);
  }
  if (next.outgoing.length > 0) return formatMembers(next.outgoing) === formatMembers(before.voters);
  return formatMembers(next.voters) === formatMembers(before.voters);
}

/**
 * Membership changes happen one at a time. A change starts only when a majority has persisted both the
 * previous change and an entry of the leader's own term.
 */
export const oneChangeAtATime: CheckerFactory = (oracle) => {
  const name = 'one membership change at a time';
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const mirror = oracle.mirror(node);
      if (!includesNewest(entries, mirror.configurations)) return;
      for (const [i, at] of mirror.configurations.entries()) {
        const before = mirror.configurations[i - 1];
        if (before === undefined || !entries.some(({ index }) => index === at.index)) continue;
        const step = `${node} lets ${formatConfiguration(at.configuration)} follow ${formatConfiguration(before.configuration)}`;
        if (!isValidTransition(before.configuration, at.configuration)) oracle.violate(name, step);
        if (oracle.leaders.get(at.term) !== node || mirror.hard.term !== at.term) continue;
        const first = mirror.terms.indexOf(at.term);
        for (const index of [before.index, first]) {
          const inForce = mirror.configurationAt(index);
          if (index < at.index && oracle.isOnMajority(inForce, index, mirror.terms[index] ?? -1)) continue;
          oracle.violate(name, `${step}, and no majority has entry ${index} on disk yet`);
        }
      }
    },
  };
};
