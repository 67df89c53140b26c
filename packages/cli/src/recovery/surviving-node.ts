import { access } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type GroupLog,
  type LogStore,
  SmaltiError,
  type SnapshotStore,
  type StoreIdentity,
  silentLogger,
  toPeerId,
} from '@smalti/core';
import { CHECKPOINTS, type GroupNaming, groupsNamed } from '@smalti/node/internal';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import type { GroupStores } from '@smalti/raft';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { called } from '../backup/index.ts';

/** A grace period so long that no chunks are garbage-collected while the directory is read. */
const NEVER_MS = 86_400_000;

/** The data directory of a stopped node, opened read-only and locked against other processes. */
export class SurvivingNode implements GroupStores {
  readonly log: GroupLog;
  readonly checkpoints: SnapshotStore | null;
  readonly #store: LogStore;

  private constructor(store: LogStore, log: GroupLog, checkpoints: SnapshotStore | null) {
    this.#store = store;
    this.log = log;
    this.checkpoints = checkpoints;
  }

  /**
   * @param settings `data` is the directory, and `id` is its node.
   * @throws SmaltiError `STORAGE_LOCKED` if the directory is in use; `STORAGE_FOREIGN` if it belongs to another node or group;
   * `STORAGE_RANGE` if it has no log; `STORAGE_*`.
   */
  static async open(
    settings: GroupNaming & { readonly id: string },
    keys: readonly Uint8Array[],
  ): Promise<SurvivingNode> {
    const platform = nodePlatform({ logger: silentLogger });
    const { data, id } = settings;
    const { named, accept } = groupsNamed(settings, data, keys, platform.hasher);
    const disk = await openDisk(data, { readOnly: true });
    const store = await openWal({ ...platform, disk, node: toPeerId(id), accept });
    try {
      const group = named.find((each) => store.groups.includes(each));
      if (group === undefined) {
        throw new SmaltiError('STORAGE_RANGE', `${data}: has no log; name the data directory of a node`);
      }
      const log = await called<GroupLog>((done) => store.openGroup(group, done));
      const folder = join(data, CHECKPOINTS);
      const { node, incarnation } = store.identity;
      const checkpoints = (await isThere(folder))
        ? await openChunks({
            ...platform,
            disk: await openDisk(folder, { readOnly: true }),
            owner: { node, incarnation, group },
            options: { graceMs: NEVER_MS },
          })
        : null;
      return new SurvivingNode(store, log, checkpoints);
    } catch (error) {
      await called((done) => store.close(done));
      throw error;
    }
  }

  get identity(): StoreIdentity {
    return this.#store.identity;
  }

  async close(): Promise<void> {
    const { checkpoints } = this;
    if (checkpoints !== null) await called((done) => checkpoints.close(done));
    await called((done) => this.log.close(done));
    await called((done) => this.#store.close(done));
  }
}

async function isThere(path: string): Promise<boolean> {
  return await access(path).then(
    () => true,
    () => false,
  );
}
