import { EntryKind, payloadOf } from '@smalti/core';
import { membersOf } from '@smalti/core/internal';
import { decodeMachineVersion } from '@smalti/core-internal';
import type { CheckerFactory } from '../observe/checker.ts';

/**
 * A state machine version becomes active only when every member's program supports it, including members that
 * are down.
 */
export const activeVersionIsSupported: CheckerFactory = (oracle) => {
  const name = 'a version comes into force only when every member supports it';
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { hard, configuration } = oracle.mirror(node);
      for (const entry of entries) {
        if (entry.kind !== EntryKind.version || entry.term !== hard.term || !oracle.isLeader(node)) continue;
        const version = decodeMachineVersion(payloadOf(entry));
        const members = configuration === null ? [] : membersOf(configuration);
        const old = members
          .filter(({ id }) => (oracle.supportedVersions.get(id) ?? 0) < version)
          .map(({ id }) => id);
        if (old.length > 0)
          oracle.violate(
            name,
            `${node} brings version ${version} into force, but ${old.join(', ')} does not support it`,
          );
      }
    },
  };
};
