import type { Configuration, Entry, MemberKey } from '@smalti/core';
import { keyOf } from '@smalti/core/internal';
import { decodeEntryConfiguration } from '../../../src/engine/log/log.ts';
import { majorityOfEach } from './quorum-oracle.ts';
import type { TestNode } from './test-node.ts';
import { must } from './violation.ts';

/** True if that entry is on the disk of that member. */
export type HasEntryOnDisk = (key: MemberKey, entry: Entry) => boolean;

function formatMemberKeys(list: Configuration['voters']): string {
  return list.map(keyOf).sort().join(' ');
}

/**
 * Returns true if `next` may follow `before`. Voters change only through a joint configuration, which must
 * end in its new voters (Raft §6).
 */
function mayFollow(before: Configuration, next: Configuration): boolean {
  if (before.outgoing.length > 0)
    return next.outgoing.length === 0 && formatMemberKeys(next.voters) === formatMemberKeys(before.voters);
  if (next.outgoing.length > 0) return formatMemberKeys(next.outgoing) === formatMemberKeys(before.voters);
  return formatMemberKeys(next.voters) === formatMemberKeys(before.voters);
}

/** Returns the configuration entries of a log. */
function configurationsOf(log: readonly Entry[]): { entry: Entry; configuration: Configuration }[] {
  return log.flatMap((entry) => {
    const configuration = decodeEntryConfiguration(entry);
    return configuration === null ? [] : [{ entry, configuration }];
  });
}

/**
 * Checks a configuration that a leader has appended. It must be a valid successor of the previous
 * configuration. Both that previous configuration and an entry of the leader's term must be durable on a
 * majority.
 */
export function checkChange(node: TestNode, added: Entry, holds: HasEntryOnDisk): void {
  const log = node.disk.visible;
  const all = configurationsOf(log.filter(({ index }) => index < added.index));
  const before = all.at(-1);
  const next = decodeEntryConfiguration(added);
  must(before !== undefined && next !== null, 'a log begins with a configuration');
  must(
    mayFollow(before.configuration, next),
    `${node.name} lets ${added.index} follow ${before.entry.index}`,
  );
  const first = log.find(({ term }) => term === added.term);
  must(first !== undefined && first.index < added.index, `${node.name} begins its term with a change`);
  for (const entry of [before.entry, first]) {
    const inForce = all.findLast((at) => at.entry.index <= entry.index)?.configuration;
    must(
      inForce !== undefined && majorityOfEach(inForce, (key) => holds(key, entry)),
      `${node.name} changes the members by ${added.index}, and no majority has ${entry.index} on disk yet`,
    );
  }
}

/**
 * True if the node votes in its newest configuration, or voted in the previous one and may not know that the
 * change is committed.
 */
export function wasVoter({ key, committed, disk }: TestNode): boolean {
  const all = configurationsOf(disk.visible);
  const last = all.at(-1)?.entry.index ?? 0;
  return all
    .slice(last > committed ? -2 : -1)
    .some(({ configuration: { voters, outgoing } }) =>
      [...voters, ...outgoing].some((member) => keyOf(member) === key),
    );
}

/** Checks that the newest configuration in the log is the active configuration, also after truncation. */
export function checkActiveConfiguration(node: TestNode): void {
  const newest = configurationsOf(node.disk.visible).at(-1)?.entry.index;
  const { configurationIndex } = node.engine.view;
  must(
    configurationIndex === newest,
    `${node.name} goes by entry ${configurationIndex}, the newest configuration of its log is ${newest}`,
  );
}
