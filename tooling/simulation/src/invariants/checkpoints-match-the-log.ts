import { type Entry, EntryKind, payloadOf } from '@smalti/core';
import { decodeMachineVersion } from '@smalti/core-internal';
import { decodeGenesis } from '@smalti/raft/internal';
import type { CheckerFactory } from '../observe/checker.ts';
import { entryKey } from '../observe/oracle.ts';

interface TimeAndVersion {
  /** Group time. */
  readonly stamp: number;
  /** The active state machine version. */
  readonly version: number;
}

/**
 * A checkpoint has the group time of its marker entry, and the state machine version that is active at that
 * point of the log.
 */
export const checkpointsMatchTheLog: CheckerFactory = (oracle) => {
  const name = 'checkpoints match the log';
  const known = new Map<number, TimeAndVersion>();
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { terms } = oracle.mirror(node);
      for (const entry of entries) {
        const { index, term, stamp } = entry;
        const before = known.get(entryKey(index - 1, terms[index - 1]))?.version ?? 0;
        known.set(entryKey(index, term), { stamp, version: Math.max(before, decodeVersion(entry)) });
      }
    },
    checkpointStored: (node, { anchor: { index, term }, root }) => {
      const output = oracle.checkpoints.headers.get(root);
      const is = known.get(entryKey(index, term));
      if (output === undefined || is === undefined) return;
      const { time, machine } = output;
      if (time !== is.stamp)
        oracle.violate(
          name,
          `${node} keeps a checkpoint at ${index} with time ${time} ms, but that entry has ${is.stamp} ms`,
        );
      if (machine.version !== is.version)
        oracle.violate(
          name,
          `${node} keeps a checkpoint at ${index} with version ${machine.version}, but ${is.version} is in force there`,
        );
    },
  };
};

function decodeVersion(entry: Entry): number {
  if (entry.kind === EntryKind.genesis) return decodeGenesis(payloadOf(entry)).machineVersion;
  return entry.kind === EntryKind.version ? decodeMachineVersion(payloadOf(entry)) : 0;
}
