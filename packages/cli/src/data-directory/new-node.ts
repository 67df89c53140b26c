import {
  type ClusterId,
  type GroupId,
  type GroupLog,
  invariant,
  type LogStore,
  SmaltiError,
  type SnapshotStore,
  toHex,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import type { ClusterOrigin } from '@smalti/core-internal';
import {
  beginRestore,
  createRestoreMarker,
  DirectoryStores,
  declaredMachine,
  deriveGroupIds,
  NodePlugins,
  recordMachine,
  storeId,
  type UnfinishedRestore,
} from '@smalti/node/internal';
import { nodeHasher } from '@smalti/platform-node';
import type { Founder } from '@smalti/raft';
import { appendOrigin, type LogAdditions, refuseUsedCheckpointStore } from '@smalti/raft/internal';
import type { NodeConfig } from '../settings/config-module.ts';
import type { ConfiguredSettings } from '../settings/new-node-flags.ts';
import { awaitStore } from './await-store.ts';
import { storePlatform } from './store-platform.ts';

/** The identity and location of a new node. */
export interface NewNodeSettings extends NodeConfig {
  readonly data: string;
  readonly id: string;
  /** The address at which other nodes will reach the new node. */
  readonly address: string;
  readonly network: string;
  /** The id of the new group, if it is not the one that the first key gives. */
  readonly newGroup?: GroupId | undefined;
  readonly usual?: ConfiguredSettings;
}

/**
 * The data directory of a node under construction. The node is the only member of a new cluster, and has no
 * data yet.
 */
export class NewNode {
  readonly founder: Founder;
  readonly store: SnapshotStore;
  readonly #log: LogStore;
  readonly #stores: DirectoryStores;

  private constructor(founder: Founder, log: LogStore, store: SnapshotStore, stores: DirectoryStores) {
    this.#stores = stores;
    this.founder = founder;
    this.#log = log;
    this.store = store;
  }

  /**
   * Locks the data directory, and creates the node in it. If that fails, it removes what it has created.
   * @throws SmaltiError `STORAGE_*`.
   */
  static async begin(
    settings: NewNodeSettings,
    keys: readonly Uint8Array[],
    warn: (message: string) => void,
  ): Promise<{ readonly node: NewNode; readonly directory: UnfinishedRestore }> {
    const directory = await beginRestore(settings.data, settings.usual?.allowUnlockedDirectory);
    try {
      return { node: await NewNode.make(directory.log, settings, keys, warn), directory };
    } catch (error) {
      await directory.discard().catch((cause) => warn(`cannot empty ${settings.data}: ${cause}`));
      throw error;
    }
  }

  /**
   * @param folder the folder for the log.
   * @throws SmaltiError `STORAGE_*`.
   */
  static async make(
    folder: string,
    { data, id, address, network, plugins, machine, usual, newGroup }: NewNodeSettings,
    keys: readonly Uint8Array[],
    warn: (message: string) => void,
  ): Promise<NewNode> {
    const platform = storePlatform(warn);
    const { signature } = await declaredMachine(machine);
    await recordMachine(data, signature);
    const group = newGroup ?? deriveGroupIds(toNetworkId(network), keys, platform.hasher, signature)[0];
    invariant(group !== undefined, 'a group must have a key');
    const node = toPeerId(id);
    const cluster = toHex(platform.random.bytes(16)) as ClusterId;
    await createRestoreMarker(data, cluster);
    // A program that opens the directory would otherwise derive another id from its address.
    await storeId(data, id);
    const stores = new DirectoryStores(data, new NodePlugins(plugins));
    const log = await stores.openLog(
      platform,
      { node, allowUnlockedDirectory: usual?.allowUnlockedDirectory },
      folder,
    );
    const { incarnation } = log.identity;
    let store: SnapshotStore | undefined;
    try {
      store = await stores.openCheckpoints(platform, { ...log.identity, group });
      const lost = [log, store].find(({ durable }) => durable === false);
      if (lost !== undefined) {
        const message = `${lost.descriptor.name} keeps nothing after this command exits; configure a durable store`;
        throw new SmaltiError('BAD_OPTION', message);
      }
      refuseUsedCheckpointStore(store);
    } catch (error) {
      if (store !== undefined) await awaitStore(store.close.bind(store));
      await awaitStore((done) => log.close(done));
      await stores.release();
      throw error;
    }
    const founder = {
      cluster,
      group,
      member: { id: node, incarnation, address, preference: 'normal' },
    } as const;
    return new NewNode(founder, log, store, stores);
  }

  /**
   * Opens the empty log, lets `work` initialize it, appends the cluster's origin and the additions that
   * `work` returns, and closes the log.
   * @param baseTime the group time of the state, if `work` writes no entry.
   */
  async writeLog(
    origin: ClusterOrigin,
    baseTime: number,
    work: (log: GroupLog) => Promise<LogAdditions>,
  ): Promise<void> {
    const log = await awaitStore<GroupLog>((done) => this.#log.openGroup(this.founder.group, done));
    const additions = await work(log);
    await appendOrigin(log, this.founder.cluster, origin, baseTime, nodeHasher, additions);
    await awaitStore((done) => log.close(done));
  }

  async close(): Promise<void> {
    await awaitStore((done) => this.store.close(done));
    await awaitStore((done) => this.#log.close(done));
    await this.#stores.release();
  }
}
