import { type ClusterId, type Entry, EntryKind, type GroupLog, type Hasher, toIndex } from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import type { ClusterOrigin } from '@smalti/core-internal';
import { awaitCallback } from '../async/await-callback.ts';
import { draftRecord } from '../engine/log/records.ts';
import { encodeEnvelope } from '../formats/command-envelope.ts';

/**
 * A restore commits these facts right after the origin, so they take effect before anything that the first
 * leader logs.
 */
export interface LogAdditions {
  /** The calendar offset: how far group time is ahead of calendar time. */
  readonly leadMs?: number | null;
  /** Encoded commands of the state machine. Their entries have the term of the log's last entry. */
  readonly commands?: readonly Uint8Array[];
}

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
  { leadMs, commands = [] }: LogAdditions = {},
): Promise<void> {
  const { index, term } = log.last;
  const [last] =
    index > log.base.index
      ? await awaitCallback<readonly Entry[]>((done) => log.read(index, index, 1, done))
      : [];
  const drafts = [draftRecord({ type: 'origin', cluster, origin })];
  if (leadMs)
    drafts.push(draftRecord({ type: 'clock', jumpMs: 0, offsetChange: { leadMs, previousMs: leadMs } }));
  for (const [at, command] of commands.entries()) {
    const payload = encodeEnvelope({
      type: 'plain',
      origin: '0'.repeat(16),
      request: at + 1,
      part: 0,
      of: 1,
      command,
    });
    drafts.push({ kind: EntryKind.command, payload });
  }
  const commit = toIndex(index + drafts.length);
  const entries = new Framer(cluster, hasher).seal(
    drafts,
    toIndex(index + 1),
    term,
    last?.stamp ?? checkpointTime,
  );
  await awaitCallback((done) => log.write({ entries, hardState: { ...log.hardState, commit } }, done));
}
