/**
 * A service trusts its indexes only if its state has the *stamp* of its own cluster. This file decides
 * whether a restored or recovered cluster gets that stamp, which saves it a rebuild.
 */
import { type ClusterId, type Entry, EntryKind } from '@smalti/core';
import {
  definedNameOf,
  IndexTrust,
  recordingMachine,
  STAMP_KEY,
  stampCommand,
} from '@smalti/machine/offline';
import type { GroupStores } from '@smalti/raft';
import { checkpointRows, openStoredState, type ReplayPlatform, replay } from './stored-state.ts';

export interface CopiedCluster {
  /** The new cluster's stores. They have the copied checkpoint and log, and nothing after those. */
  readonly stores: GroupStores;
  readonly cluster: ClusterId;
  readonly signature: string;
  /**
   * The cluster that wrote the data, and the term of its checkpoint, or null without a checkpoint. The new
   * checkpoint may have a made-up term, and a dump has no term at all, so a dump must not be passed.
   */
  readonly old: { readonly cluster: ClusterId; readonly checkpointTerm: number | null };
  readonly platform?: ReplayPlatform;
}

/**
 * Returns the command that stamps the new cluster, if a replica of the old cluster would trust the indexes of
 * this state. The command must be appended in the term of the log's last entry. The result is null if the
 * state cannot be read, because a missing stamp only causes a rebuild.
 */
export function indexStampFor(copied: CopiedCluster): Promise<Uint8Array | null> {
  const { stores, cluster, signature } = copied;
  if (definedNameOf(signature) === null) return Promise.resolve(null);
  return areIndexesTrusted(copied).then(
    (isTrusted) => (isTrusted ? stampCommand(cluster, stores.log.last.term) : null),
    () => null,
  );
}

async function areIndexesTrusted({
  stores,
  cluster,
  signature,
  old,
  platform,
}: CopiedCluster): Promise<boolean> {
  const state = await openStoredState(stores, cluster, signature);
  let trust = new IndexTrust(old.checkpointTerm);
  let stamp: string | undefined;
  for await (const [, value] of checkpointRows(state, [[STAMP_KEY, `${STAMP_KEY}\0`]])) stamp = value;
  const machine = recordingMachine(
    signature,
    (writes, term) => {
      trust = trust.after(writes, term);
      for (const [key, value] of writes.keys) if (key === STAMP_KEY) stamp = value;
    },
    () => {
      trust = IndexTrust.NONE;
    },
  );
  // The replay knows no skips, so it applies a command that replicas leave out.
  let hasSkip = false;
  async function* entries(): AsyncGenerator<readonly Entry[]> {
    for await (const batch of state.entries()) {
      hasSkip ||= batch.some(({ kind }) => kind === EntryKind.skip);
      yield batch;
    }
  }
  await replay({ ...state, entries }, machine, { platform });
  return !hasSkip && trust.holds(stamp, old.cluster);
}
