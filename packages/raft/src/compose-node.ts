import { invariant, isSnapshotStateMachine, type Transport, toNetworkId, toPeerId } from '@smalti/core';
import { checkCheckpointPlugins } from './api/checkpoint-options.ts';
import type { ComposedJoinOptions, ComposedNode, ComposeOptions } from './api/composed-node.ts';
import type { Group, NodeOptions } from './api/group.ts';
import { Node } from './node.ts';
import { badOption, checkComposeOptions, toJoinOptions } from './plugins/compose-options.ts';
import { ComposedDirectory } from './plugins/composed-directory.ts';
import { closeRefused, isHub, openPlugin } from './plugins/factories.ts';
import type { RestoreMarker } from './plugins/restore-marker.ts';
import { explainForeign } from './plugins/store-directory.ts';
import { STORE_PATHS } from './plugins/store-record.ts';

/**
 * Opens a transport and a log store with their factories, and resolves with a node that owns them. Call the
 * node's `join` for each group. The directory stays locked until the node is closed. If the start fails,
 * everything that was opened is closed again.
 *
 * It rejects with one of these codes, or with another error of a plugin, such as `ADDRESS_IN_USE`:
 * - `BAD_OPTION`: an option is unknown or invalid.
 * - `PLUGIN_MISMATCH`: a factory failed, or opened a plugin of another kind or contract version.
 * - `STORAGE_FOREIGN`: the directory belongs to another node or store, has an unfinished restore, or was
 *   replaced by `smalti recover`.
 * - `STORAGE_LOCKED`: another node is using the directory.
 * - `STORAGE_ACCESS`: the directory cannot be written or locked.
 *
 * @example
 * ```ts
 * import { composeNode, nodePlatform, openChunks, openWal, wsTransport } from 'smalti/toolkit';
 *
 * const node = await composeNode({
 *   id: 'n1',
 *   data: 'data/n1',
 *   listen: '127.0.0.1:9001',
 *   platform: nodePlatform(),
 *   plugins: { logStore: openWal, checkpointStore: openChunks, transport: wsTransport },
 * });
 * ```
 */
export async function composeNode(options: ComposeOptions): Promise<ComposedNode> {
  checkComposeOptions(options);
  const { id, network = 'smalti', data, platform, plugins } = options;
  // The transport comes first, so that a wrong address leaves no directory behind.
  const transport = await openTransport(options);
  let directory: ComposedDirectory | undefined;
  try {
    directory = await openDirectory(options, data);
    const store = await directory.openLog(plugins.logStore, toPeerId(id));
    const nodeOptions = { ...options, network: toNetworkId(network), store, transport };
    return new NodeWithFactories(nodeOptions, directory, await directory.openRestoreMarker());
  } catch (error) {
    await closeRefused('transport', transport, platform);
    await directory?.abandon();
    throw error;
  }
}

function openTransport({ listen, advertise, platform, plugins }: ComposeOptions): Promise<Transport> {
  const given = plugins.transport;
  const factory = isHub(given) ? () => given.transport(advertise ?? listen, platform) : given;
  return openPlugin('transport', 'transport', factory, {
    ...platform,
    listen,
    ...(advertise === undefined ? {} : { advertise }),
  });
}

async function openDirectory(
  { platform, allowUnlockedDirectory }: ComposeOptions,
  path: string,
): Promise<ComposedDirectory> {
  invariant(platform.openDisk !== undefined, 'the options were checked');
  return new ComposedDirectory(
    platform,
    path,
    await platform.openDisk(path),
    allowUnlockedDirectory === true,
  );
}

class NodeWithFactories extends Node implements ComposedNode {
  readonly #options: ComposeOptions & NodeOptions;
  readonly #logDirectory: ComposedDirectory;
  readonly #restoreMarker: RestoreMarker | null;
  #closePromise: Promise<void> | null = null;

  constructor(
    options: ComposeOptions & NodeOptions,
    logDirectory: ComposedDirectory,
    restoreMarker: RestoreMarker | null,
  ) {
    super(options);
    this.#options = options;
    this.#logDirectory = logDirectory;
    this.#restoreMarker = restoreMarker;
  }

  get address(): string {
    return this.#options.transport.address;
  }

  override async join<C, Q, R>(options: ComposedJoinOptions<C, Q, R>): Promise<Group<C, Q, R>> {
    // A group ignores the marker of another cluster.
    const restored = this.#restoreMarker;
    const join = { ...(restored?.isClosed === false && { restored }), ...toJoinOptions(options) };
    const nodeOptions = this.#options;
    const { data, plugins } = nodeOptions;
    const {
      store,
      directory: path = `${data}/${STORE_PATHS.checkpoints}`,
      ...settings
    } = options.checkpoints ?? {};
    if (store !== undefined) return await super.join({ ...join, checkpoints: { ...settings, store } });
    const factory = plugins.checkpointStore;
    const canCheckpoint = factory !== undefined && isSnapshotStateMachine(join.machine);
    if (options.checkpoints === undefined && !canCheckpoint) return await super.join(join);
    if (factory === undefined)
      throw badOption(
        'checkpoints',
        'needs a store; give composeNode plugins.checkpointStore, such as openChunks',
      );
    let directory: ComposedDirectory | undefined;
    return await this.joinGroup(join, {
      async open(owner) {
        directory = await openDirectory(nodeOptions, path);
        const opened = await directory.openCheckpoints(factory, owner).catch((error: unknown) => {
          throw explainForeign(
            error,
            'A group must keep its network, key, machine and sync, and each further group needs its own checkpoints.directory',
          );
        });
        const checkpoints = { ...settings, store: opened };
        checkCheckpointPlugins(join.machine, checkpoints);
        return checkpoints;
      },
      abandon: async () => await directory?.abandon(),
    });
  }

  override close(): Promise<void> {
    this.#closePromise ??= this.#close();
    return this.#closePromise;
  }

  async #close(): Promise<void> {
    try {
      await super.close();
    } finally {
      await this.#restoreMarker?.close();
      await this.#logDirectory.release();
    }
  }
}
