import type { Disk, GroupId, Incarnation, PeerId, Platform, Transport } from '@smalti/core';

/** Where a store keeps its data. A store uses whichever of `directory`, `disk` and `file` suits it. */
export interface StoreContext extends Platform {
  /** The path of the store's directory. */
  readonly directory: string;
  /** The same directory, through the `Disk` port. */
  readonly disk: Disk;
  /**
   * A path in that directory, for a store that needs one file. The store may also create files that add a
   * suffix to this name.
   */
  readonly file: string;
  /**
   * The original directory. Only `smalti doctor` and `smalti recover` set it, because these commands may pass
   * a temporary copy as `directory`. If a store keeps data outside its directory, it should then derive the
   * location of that data from `copyOf`. It should open the data read-only, because a node may be using it.
   *
   * The copy keeps the plugin from changing the original. A store without any files in its directory is
   * opened in place. `recover` also opens a checkpoint store in place, except in a dry run.
   */
  readonly copyOf?: string;
}

/** The argument of `plugins.logStore`. */
export interface LogStoreContext extends StoreContext {
  /** The node that owns the store. */
  readonly node: PeerId;
  /**
   * Throws if the store's groups are not this node's. The node checks this too, but a store can call this
   * function earlier, before it changes anything.
   */
  readonly accept: (groups: readonly GroupId[]) => void;
  /**
   * The store calls this function while it opens, with the bytes of the log that it has read so far and the
   * total.
   */
  readonly progress: (done: number, all: number) => void;
}

/** The argument of `plugins.checkpointStore`. */
export interface CheckpointStoreContext extends StoreContext {
  /** The node and the group whose checkpoints the store holds. */
  readonly owner: {
    /** The id of the node that owns the store. */
    readonly node: PeerId;
    /**
     * The random id of the node's stored data. It survives restarts, and changes only if the node starts
     * again without that data.
     */
    readonly incarnation: Incarnation;
    /** The group whose state the checkpoints hold. */
    readonly group: GroupId;
  };
}

/**
 * A function or class that creates a plugin. The node calls it once, and closes the result when it stops.
 *
 * Its one argument holds the platform's ports, such as `clock` and `logger`. A store also gets a
 * {@link StoreContext}, and a transport gets `listen`. To set a plugin's options, add them:
 * `logStore: (context) => openWal({ ...context, options })`.
 */
export type PluginFactory<Context, Plugin> =
  ((context: Context) => Plugin | Promise<Plugin>) | (new (context: Context) => Plugin);

/** Connects the nodes of one process, as `memoryHub` does. */
export interface TransportHub {
  /** Creates the transport of the node at `address`. */
  transport(address: string, ports: Platform): Transport;
}
