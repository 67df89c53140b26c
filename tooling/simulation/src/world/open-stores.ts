import {
  type GroupId,
  type LogStore,
  type Meter,
  type NetworkId,
  type SmaltiError,
  type SnapshotStore,
  toPeerId,
} from '@smalti/core';
import type { Platform } from '@smalti/raft';
import { deriveGroupId } from '@smalti/raft/internal';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { folderDisk, makeFolder } from './folder-disk.ts';
import { KV_SIGNATURE } from './kv-machine.ts';
import { boundsOf, type Settings } from './settings.ts';

/** The folder of the checkpoints on the disk of each node, beside its log. */
const CHECKPOINT_FOLDER = 'checkpoints';

/** The stores that a process opens before it joins the group. */
export interface Stores {
  readonly group: GroupId;
  readonly log: LogStore;
  /** Null if checkpoints are disabled. */
  readonly checkpoints: SnapshotStore | null;
}

/** Identifies the group. */
export interface GroupIdentity {
  readonly network: NetworkId;
  readonly key: Uint8Array;
  readonly strategies: readonly string[];
  /** Receives the metrics of the checkpoint stores. */
  readonly meter: Meter;
}

type Ports = Omit<Platform, 'logger' | 'meter'> & { readonly disk: Parameters<typeof openWal>[0]['disk'] };
type OnStoresOpened = (error: SmaltiError | null, stores: Stores | null) => void;

/** Opens the log and the checkpoints of a node. Never calls back if the process ends meanwhile. */
export function openStores(
  node: string,
  ports: Ports,
  settings: Settings,
  place: GroupIdentity,
  done: OnStoresOpened,
): void {
  const { segmentBytes, chunks } = boundsOf(settings);
  const options = { segmentBytes, maxBatchBytes: settings.maxBatchBytes };
  openWal({ ...ports, node: toPeerId(node), options }, (error, log) => {
    if (log === null) {
      done(error as SmaltiError, null);
      return;
    }
    const { checkpoints: kept } = settings;
    const { network, key, strategies, meter } = place;
    const group = deriveGroupId(ports.hasher, { network, key, machine: KV_SIGNATURE, strategies });
    if (kept === undefined) {
      done(null, { group, log, checkpoints: null });
      return;
    }
    // If the folder cannot be created, opening it fails too and reports the reason.
    makeFolder(ports.disk, CHECKPOINT_FOLDER, () => {
      const given = {
        ...ports,
        meter,
        disk: folderDisk(ports.disk, CHECKPOINT_FOLDER),
        owner: { ...log.identity, group },
        options: { ...(kept.smallPacks.includes(node) ? SMALL_PACKS : {}), ...chunks },
      };
      openChunks(given, (failed, checkpoints) => {
        if (checkpoints === null) done(failed as SmaltiError, null);
        else done(null, { group, log, checkpoints });
      });
    });
  });
}

/** Small packs, so that a run has many and triggers garbage collection. */
export const SMALL_PACKS = { packBytes: 64 * 1024, batchBytes: 4096, collectAfterMs: 200 };
