import { type AnyStateMachine, type ChunkArchive, type StateSync, withoutCopies } from '@smalti/core';
import { ArchiveBackoff } from './archive-backoff.ts';
import { ArchiveFetcher } from './archive-fetcher.ts';
import { messageCodec, type SnapshotSyncMessage } from './messages.ts';
import { resolveSettings, type Settings, type SnapshotSyncOptions } from './options.ts';
import { SnapshotSyncProvider } from './provider.ts';
import { SnapshotSyncSession } from './session.ts';

/**
 * Creates a sync strategy that fetches the missing chunks of a checkpoint, installs it, and fetches the
 * entries after it. It fetches from all peers in parallel, and prefers followers to the leader.
 *
 * A group without checkpoints [refuses it](docs/reference/state-sync.md#strategies-that-need-checkpoints). It
 * allows log compaction up to the newest agreed checkpoint, but for a limited time it retains the older
 * checkpoints and entries that peers' sessions are using.
 *
 * @throws SmaltiError `BAD_OPTION` naming an option that is out of range.
 *
 * @example
 * ```ts
 * import { snapshotSync } from 'smalti/toolkit';
 *
 * export const sync = [snapshotSync({ servedBytesPerSecond: 16 * 1024 * 1024 })];
 * ```
 */
export function snapshotSync(
  options: SnapshotSyncOptions = {},
): StateSync<AnyStateMachine, SnapshotSyncMessage> {
  return createStrategy(resolveSettings(options), null);
}

function createStrategy(
  settings: Settings,
  archive: ChunkArchive | null,
): StateSync<AnyStateMachine, SnapshotSyncMessage> {
  const backoff = new ArchiveBackoff();
  return {
    descriptor: {
      name: '@smalti/snapshot-sync',
      version: '0.10.0-dev',
      contract: 'state-sync',
      contractVersion: 1,
    },
    name: 'snapshot-sync',
    wireVersions: { min: 1, max: 1 },
    signature: 'smalti/snapshot-sync/1',
    installs: true,
    messages: () => withoutCopies(messageCodec),
    createProvider: () => new SnapshotSyncProvider(settings),
    createSession: (context) =>
      new SnapshotSyncSession(
        settings,
        context,
        archive && new ArchiveFetcher(archive, backoff, settings.windowBytes),
      ),
    withArchive: (given) => createStrategy(settings, given),
  };
}
