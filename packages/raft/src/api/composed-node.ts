import type { LogStore, Platform, SnapshotStore, Transport } from '@smalti/core';
import type { CheckpointOptions } from './checkpoint-options.ts';
import type { Group, JoinOptions, NodeOptions, SmaltiNode } from './group.ts';
import type {
  CheckpointStoreContext,
  LogStoreContext,
  PluginFactory,
  TransportHub,
} from './plugin-factories.ts';
import type { AnyStateSync } from './sync.ts';

/** The options of `composeNode`. */
export interface ComposeOptions extends Pick<NodeOptions, 'markEveryMs'> {
  /** The node's name, such as `n1`: 1 to 64 characters of `A-Z a-z 0-9 . _ -`. */
  readonly id: string;
  /**
   * Nodes connect only to nodes with the same network name, which is part of each group's id. Default
   * `smalti`.
   */
  readonly network?: string;
  /**
   * The node's own directory, which is created if needed. It holds the log. A log store that needs only one
   * file keeps it there as `log.db`. Stores in memory need a directory too.
   */
  readonly data: string;
  /**
   * Starts the node although its directory cannot be locked, as on a file system without locks. You must then
   * ensure that no second process opens it, which would corrupt the data. Default false.
   */
  readonly allowUnlockedDirectory?: boolean;
  /** The address at which the transport listens, such as `127.0.0.1:9001`. */
  readonly listen: string;
  /** The address at which peers reach this node. Default: the one at which it listens. */
  readonly advertise?: string;
  /** The ports to the host, such as `nodePlatform()`. Every factory receives them. */
  readonly platform: NodeOptions['platform'];
  /**
   * The factories of the node's plugins, as in the option `plugins` of `openSmalti`. To set a plugin's own
   * options, add them to the factory's argument: `(context) => wsTransport({ ...context, tls })`.
   */
  readonly plugins: {
    /** Opens the store of the Raft log, such as `openWal`, `openSqlite` or `memoryStore`. */
    readonly logStore: PluginFactory<LogStoreContext, LogStore>;
    /**
     * Opens a checkpoint store, such as `openChunks`, for each group whose state machine supports snapshots.
     * Checkpoints belong to one log, so with a log in memory, use `MemorySnapshotStore`. Default: no
     * checkpoint store, so the node keeps its whole log.
     */
    readonly checkpointStore?: PluginFactory<CheckpointStoreContext, SnapshotStore> | undefined;
    /**
     * A factory that opens the transport between nodes, such as `wsTransport`. The result of `memoryHub` is
     * accepted too.
     */
    readonly transport:
      | PluginFactory<Platform & Pick<ComposeOptions, 'listen' | 'advertise'>, Transport>
      | TransportHub;
  };
}

/**
 * The options of a composed node's `join`. Unlike {@link JoinOptions}, they accept keys as strings, and need
 * no open checkpoint store.
 */
export interface ComposedJoinOptions<Command, Query, Result>
  extends Omit<JoinOptions<Command, Query, Result>, 'keys' | 'sync' | 'checkpoints'> {
  /** The group keys, as in {@link JoinOptions.keys}. A string stands for its UTF-8 bytes. */
  readonly keys: readonly (string | Uint8Array)[];
  /**
   * The strategies by which a lagging node catches up, as in {@link JoinOptions.sync}, or functions that
   * return them.
   */
  readonly sync: readonly (AnyStateSync | (() => AnyStateSync))[];
  /**
   * The options of checkpoints. If `store` is omitted, the node opens a checkpoint store with
   * `plugins.checkpointStore`.
   */
  readonly checkpoints?: Partial<CheckpointOptions> & {
    /**
     * The path of the store's directory. Each group needs its own. Default: the folder `checkpoints` in the
     * node's directory.
     */
    readonly directory?: string;
  };
}

/**
 * A node from `composeNode`. Its `close` closes every plugin that the node has opened, and releases the
 * directory.
 */
export interface ComposedNode extends SmaltiNode {
  /**
   * The address at which peers reach this node. If `listen` has port 0, this address has the port that was
   * chosen.
   */
  readonly address: string;
  /**
   * Opens the group's log and checkpoint store, and starts taking part. The promise may resolve before the
   * cluster is bootstrapped.
   *
   * Rejects with `PLUGIN_MISMATCH`, `BAD_OPTION` or a `STORAGE_*` code. The checkpoint store that it opened
   * is then closed, and the node stays open.
   */
  join<Command, Query, Result>(
    options: ComposedJoinOptions<Command, Query, Result>,
  ): Promise<Group<Command, Query, Result>>;
}
