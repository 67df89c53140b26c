/**
 * This stand-in backs a node up in layout 1, which only older releases write. Like release 0.3.0, it stores
 * no history records. It deletes nothing, and takes every object for its own.
 */
import { ArchiveClient } from '@smalti/backup';
import { CheckpointUploader, LogUploader, listCluster } from '@smalti/backup/internal';
import { type CheckpointArchive, silentLogger, silentMeter } from '@smalti/core';
import { ArchiveMemory, Archiver, type ArchiverDeps } from '@smalti/node/internal';
import { nodeHasher as hasher, inlineCompressor } from '@smalti/platform-node';
import type { TestNode } from 'smalti/internal';
import type { World } from '../world.ts';

/** @param node has just started, without an archive. */
export async function backUpInOldLayout(
  world: World,
  node: TestNode,
  archive: CheckpointArchive,
  everyMs: number,
): Promise<void> {
  const { member } = node.process as NonNullable<TestNode['process']>;
  const { group, checkpoints } = member as unknown as Pick<ArchiverDeps, 'group' | 'checkpoints'>;
  const ports = world.hosts.time.portsOf(node.host);
  const platform = { ...ports, hasher, logger: silentLogger, meter: silentMeter };
  const client = new ArchiveClient(archive, { ...platform, compressor: inlineCompressor(ports.scheduler) });
  const { ancestry } = group;
  ancestry.requireDates();
  const memory = await ArchiveMemory.open('');
  const createWriter = createWriters(client);
  const archiver = new Archiver({
    group,
    checkpoints,
    client,
    createWriter,
    memory,
    ancestry,
    everyMs,
    platform,
  });
  member.archive = {
    get status() {
      return archiver.status;
    },
  } as never;
  void (async () => {
    for await (const event of group.events()) archiver.heard(event);
  })();
}

function createWriters(client: ArchiveClient): ArchiverDeps['createWriter'] {
  const checkpoints = new CheckpointUploader(
    client,
    {
      layout: 1,
      delaysDeletion: false,
      async update({ cluster }, _onListed, signal) {
        const listing = await listCluster(client, cluster, signal);
        const history = {
          listing,
          foreignTip: null,
          deletableSegments: [],
          has: () => true,
          mayDelete: () => false,
        };
        return { history, keyFields: {}, foreignStates: [], delaysDeletion: true, sizeOf: () => 0 };
      },
      isEmptied: async () => false,
      hasChanged: async () => false,
    },
    {},
  );
  return (source) => {
    let log = new LogUploader(client, source);
    return {
      checkpoints,
      isReady: true,
      mayForgetOld: false,
      minCheckpointIndex: 0,
      prepare: async () => {},
      uploadCheckpoint: (upload) => checkpoints.upload(upload),
      log: {
        uploadedSegments: 0,
        uploadedEntryBytes: 0,
        gap: null,
        get restorableIndex() {
          return log.restorableIndex;
        },
        // Only a new uploader finds the checkpoint that the log follows.
        refresh: () => {
          if (log.restorableIndex === null) log = new LogUploader(client, source);
        },
        upload: (signal) => log.upload(signal),
        check: async () => [],
      },
    };
  };
}
