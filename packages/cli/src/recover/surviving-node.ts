import { access } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type GroupLog,
  type LogStore,
  SmaltiError,
  type SnapshotStore,
  type StoreIdentity,
  toPeerId,
} from '@smalti/core';
import {
  DirectoryStores,
  declaredMachine,
  type GroupNaming,
  groupCandidates,
  NODE_FOLDERS,
  NodePlugins,
  refuseLocked,
} from '@smalti/node/internal';
import type { GroupStores } from '@smalti/raft';
import { awaitStore } from '../data-directory/await-store.ts';
import { storePlatform } from '../data-directory/store-platform.ts';
import type { NodeConfig } from '../settings/config-module.ts';

/**
 * The data directory of a stopped node, opened read-only. Except in a dry run, it is locked against other
 * processes.
 */
export class SurvivingNode implements GroupStores {
  readonly log: GroupLog;
  readonly checkpoints: SnapshotStore | null;
  readonly #store: LogStore;
  readonly #stores: DirectoryStores;

  private constructor(
    store: LogStore,
    log: GroupLog,
    checkpoints: SnapshotStore | null,
    stores: DirectoryStores,
  ) {
    this.#stores = stores;
    this.#store = store;
    this.log = log;
    this.checkpoints = checkpoints;
  }

  /**
   * @param settings `data` is the directory, and `id` is the id of the node that owns it.
   * @throws SmaltiError `STORAGE_LOCKED` if the directory is in use; `STORAGE_FOREIGN` if it belongs to
   * another node or group; `STORAGE_RANGE` if it has no log; `STORAGE_*`.
   */
  static async open(
    settings: Omit<GroupNaming, 'signature'> &
      NodeConfig & { readonly id: string; readonly isDryRun: boolean },
    keys: readonly Uint8Array[],
    warn: (message: string) => void,
  ): Promise<SurvivingNode> {
    const platform = storePlatform(warn);
    const { data, id, isDryRun } = settings;
    // Taking the lock would write to the directory.
    if (isDryRun) await refuseLocked(data);
    const { signature } = await declaredMachine(settings.machine);
    const { named, accept } = groupCandidates({ ...settings, signature }, data, keys, platform.hasher);
    const stores = new DirectoryStores(data, new NodePlugins(settings.plugins), {
      readOnly: isDryRun ? 'shared' : true,
    });
    const store = await stores
      .openLog(platform, { node: toPeerId(id), accept })
      .catch(async (error: unknown) => {
        await stores.release();
        throw error;
      });
    try {
      const group = named.find((each) => store.groups.includes(each));
      if (group === undefined) {
        throw new SmaltiError('STORAGE_RANGE', `${data}: contains no log; give the data directory of a node`);
      }
      const log = await awaitStore<GroupLog>((done) => store.openGroup(group, done));
      const checkpoints = (await exists(join(data, NODE_FOLDERS.checkpoints)))
        ? await stores.openCheckpoints(platform, { ...store.identity, group })
        : null;
      return new SurvivingNode(store, log, checkpoints, stores);
    } catch (error) {
      await awaitStore((done) => store.close(done));
      await stores.release();
      throw error;
    }
  }

  get identity(): StoreIdentity {
    return this.#store.identity;
  }

  async close(): Promise<void> {
    const { checkpoints } = this;
    if (checkpoints !== null) await awaitStore((done) => checkpoints.close(done));
    await awaitStore((done) => this.log.close(done));
    await awaitStore((done) => this.#store.close(done));
    await this.#stores.release();
  }
}

async function exists(path: string): Promise<boolean> {
  return await access(path).then(
    () => true,
    () => false,
  );
}
