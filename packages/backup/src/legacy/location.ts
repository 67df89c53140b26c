import { type ClusterId, SmaltiError } from '@smalti/core';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { hasCheckpointInLayout2, hasOldObjects } from '../archive/layout.ts';

/**
 * Returns the refusal of a location in which the cluster's backups have layout 1 only, and otherwise null.
 * Releases 0.7.0 to 0.9.0 joined such backups with those in layout 2. Without that, the cluster would get two
 * histories there. No data depends on this check, so a leader does not repeat it.
 * @throws SmaltiError `ARCHIVE_FAILED` if the location cannot be listed.
 */
export async function inspectLocation(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<SmaltiError | null> {
  // The credentials need not cover layout 1 once layout 2 has a checkpoint.
  if (await hasCheckpointInLayout2(client, cluster, signal)) return null;
  if (!(await hasOldObjects(client, cluster, signal))) return null;
  const message = `the archive ${client.location} has backups of cluster ${cluster} only in layout 1, which this release reads but does not continue: give the nodes a new archive location. The backups in the old location stay restorable`;
  return new SmaltiError('ARCHIVE_FAILED', message, { outcome: 'not-applied' });
}
