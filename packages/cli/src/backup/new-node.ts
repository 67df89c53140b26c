import {
  type ClusterId,
  type GroupLog,
  invariant,
  type LogStore,
  type SnapshotStore,
  type StoreCallback,
  silentLogger,
  toHex,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { groupsOf, openCheckpoints } from '@smalti/node/internal';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import type { Founder } from '@smalti/raft';
import { openWal } from '@smalti/storage-wal';

/** The identity and location of a new node. */
export interface NewNodeSettings {
  readonly data: string;
  readonly id: string;
  /** The address at which other nodes will reach it. */
  readonly address: string;
  readonly network: string;
}

/** The data directory of a node under construction. The node is the only member of a new cluster, and has no data yet. */
export class NewNode {
  readonly founder: Founder;
  readonly store: SnapshotStore;
  readonly #log: LogStore;

  private constructor(founder: Founder, log: LogStore, store: SnapshotStore) {
    this.founder = founder;
    this.#log = log;
    this.store = store;
  }

  /**
   * @param folder the folder for the log.
   * @throws SmaltiError `STORAGE_*`.
   */
  static async make(
    folder: string,
    { data, id, address, network }: NewNodeSettings,
    keys: readonly Uint8Array[],
  ): Promise<NewNode> {
    const platform = nodePlatform({ logger: silentLogger });
    const [group] = groupsOf(toNetworkId(network), keys, platform.hasher);
    invariant(group !== undefined, 'a group has a key');
    const node = toPeerId(id);
    const log = await openWal({ ...platform, disk: await openDisk(folder), node });
    const { incarnation } = log.identity;
    const store = await openCheckpoints(data, log.identity, group, platform);
    const cluster = toHex(platform.random.bytes(16)) as ClusterId;
    const founder = {
      cluster,
      group,
      member: { id: node, incarnation, address, preference: 'normal' },
    } as const;
    return new NewNode(founder, log, store);
  }

  /** Opens the empty log, lets `work` initialize it, and closes it. */
  async writeLog(work: (log: GroupLog) => Promise<void>): Promise<void> {
    const log = await called<GroupLog>((done) => this.#log.openGroup(this.founder.group, done));
    await work(log);
    await called((done) => log.close(done));
  }

  async close(): Promise<void> {
    await called((done) => this.store.close(done));
    await called((done) => this.#log.close(done));
  }
}

/** Wraps a callback-style store call in a promise. */
export function called<T = void>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    submit((error, value) => (error === null ? resolve(value) : reject(error)));
  });
}
