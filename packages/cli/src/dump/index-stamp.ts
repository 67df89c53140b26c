/**
 * A service trusts its indexes only if its state has the *stamp* of its own cluster. This file decides
 * whether a restored or recovered cluster gets that stamp, which saves it a rebuild.
 */
import type { ClusterId } from '@smalti/core';
import {
  definedNameOf,
  IndexTrust,
  recordingMachine,
  STAMP_KEY,
  stampCommand,
} from '@smalti/machine/internal/offline';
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
 * this state. The command must be appended in the term of the log's last entry. A state that cannot be
 * read gives a warning and null, because a missing stamp only causes a rebuild.
 */
export function indexStampFor(
  copied: CopiedCluster,
  warn: (message: string) => void,
): Promise<Uint8Array | null> {
  const { stores, cluster, signature } = copied;
  if (definedNameOf(signature) === null) return Promise.resolve(null);
  return areIndexesTrusted(copied).then(
    (isTrusted) => (isTrusted ? stampCommand(cluster, stores.log.last.term) : null),
    (error: Error) => {
      warn(
        `cannot check the indexes (${error.message}); if the state has any, the first leader will rebuild them`,
      );
      return null;
    },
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
  for await (const rows of checkpointRows(state, [[STAMP_KEY, `${STAMP_KEY}\0`]]))
    for (const [, value] of rows) stamp = value;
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
  // Skips need no care: only a command in the form of `defineMachine` can be skipped, and it ends the trust.
  await replay(state, machine, { platform });
  return trust.holds(stamp, old.cluster);
}
