import { type ClusterId, type Entry, type GroupLog, type Hasher, toIndex } from '@smalti/core';
import { type ClusterOrigin, Framer } from '@smalti/core/internal';
import { awaitCallback } from '../async/await-callback.ts';
import { draftRecord } from '../engine/log/records.ts';

/**
 * Ends the log of a restored or recovered cluster with a committed record of where its data came from.
 *
 * @param checkpointTime the group time at the log's base, which the record gets if no entry follows the base.
 */
export async function appendOrigin(
  log: GroupLog,
  cluster: ClusterId,
  origin: ClusterOrigin,
  checkpointTime: number,
  hasher: Hasher,
): Promise<void> {
  const { index, term } = log.last;
  const [last] =
    index > log.base.index
      ? await awaitCallback<readonly Entry[]>((done) => log.read(index, index, 1, done))
      : [];
  const commit = toIndex(index + 1);
  const draft = draftRecord({ type: 'origin', cluster, origin });
  const entries = new Framer(cluster, hasher).seal([draft], commit, term, last?.stamp ?? checkpointTime);
  await awaitCallback((done) => log.write({ entries, hardState: { ...log.hardState, commit } }, done));
}
