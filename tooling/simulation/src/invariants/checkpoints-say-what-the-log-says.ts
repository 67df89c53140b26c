import { type Entry, EntryKind, payloadOf } from '@smalti/core';
import { decodeGenesis, decodeMachineVersion } from '@smalti/core/internal';
import { entryName } from '../observe/truth.ts';
import type { WatchMaker } from '../observe/watch.ts';

interface AsOf {
  /** Group time. */
  readonly stamp: number;
  /** The active state machine version. */
  readonly version: number;
}

/** A checkpoint has the group time of its marker entry, and the state machine version that is active at that point of the log. */
export const checkpointsSayWhatTheLogSays: WatchMaker = (truth) => {
  const name = 'checkpoints match the log';
  const known = new Map<number, AsOf>();
  return {
    name,
    wrote: (node, { entries = [] }) => {
      const { terms } = truth.mirror(node);
      for (const entry of entries) {
        const { index, term, stamp } = entry;
        const before = known.get(entryName(index - 1, terms[index - 1]))?.version ?? 0;
        known.set(entryName(index, term), { stamp, version: Math.max(before, versionOf(entry)) });
      }
    },
    kept: (node, { anchor: { index, term }, root }) => {
      const output = truth.checkpoints.headers.get(root);
      const is = known.get(entryName(index, term));
      if (output === undefined || is === undefined) return;
      const { time, machine } = output;
      if (time !== is.stamp)
        truth.violate(
          name,
          `${node} keeps a checkpoint at ${index} with time ${time} ms, but that entry has ${is.stamp} ms`,
        );
      if (machine.version !== is.version)
        truth.violate(
          name,
          `${node} keeps a checkpoint at ${index} with version ${machine.version}, but ${is.version} is in force there`,
        );
    },
  };
};

function versionOf(entry: Entry): number {
  if (entry.kind === EntryKind.genesis) return decodeGenesis(payloadOf(entry)).machineVersion;
  return entry.kind === EntryKind.version ? decodeMachineVersion(payloadOf(entry)) : 0;
}
