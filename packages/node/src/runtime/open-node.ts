import {
  type GroupId,
  type Hasher,
  type NetworkId,
  SmaltiError,
  type SnapshotStore,
  type Transport,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { createNode, type Platform, type SmaltiNode } from '@smalti/raft';
import { closeRefused, deriveGroupId, isHub } from '@smalti/raft/internal';
import { MemorySnapshotStore, memoryStore } from '@smalti/storage-memory';
import type { WsTransport } from '@smalti/transport-ws';
import type { DirectoryStores } from '../data-directory/directory-stores.ts';
import type { RetryWhileFull } from '../data-directory/disk-full-retry.ts';
import { machineMismatch, recordedMachine, recordMachine } from '../data-directory/machine-record.ts';
import { KEYSPACE_SIGNATURE } from '../machine/node-machine.ts';
import type { NodeTls } from '../network/node-tls.ts';
import type { TransportContext } from '../plugins/kinds.ts';
import type { NodePlugins } from '../plugins/node-plugins.ts';
import { MIN_KEY_BYTES } from '../settings/key-file.ts';
import { type SettingsOrigin, settingName } from '../settings/schema.ts';
import type { AllSettings } from '../settings/settings.ts';
import { noTransport, PORTLESS_KEY } from './no-peer-port.ts';
import type { NodeDeps } from './node-deps.ts';
import { BUILT_IN_SIGNATURE } from './sync-strategies.ts';

/**
 * The log of a node without a peer port starts small, because tests and development create many directories
 * and write little.
 */
const SOLO_WAL_OPTIONS = { firstSegmentBytes: 64 * 1024 };
/**
 * A new node waits until its first log segment is zero-filled and synced. Later segments are prepared in the
 * background.
 */
const CLUSTER_WAL_OPTIONS = { firstSegmentBytes: 1024 * 1024 };

/** A transport, with the methods that only some transports have. */
export type NodeTransport = Transport & Partial<Pick<WsTransport, 'renewCertificate' | 'cutOff'>>;

/**
 * Opens the transport between nodes. Peers are authenticated by the group key, so certificates need not
 * contain the peers' names, and an expired certificate cannot stop a group. The default transport also
 * encrypts without a certificate, and reaches peers that have one.
 * @throws SmaltiError `ADDRESS_IN_USE` or `BAD_OPTION`, naming the flag.
 */
export async function openTransport(
  settings: AllSettings,
  platform: Platform,
  tls: NodeTls | null,
  plugins: NodePlugins,
): Promise<NodeTransport> {
  const { id, listen, advertise, peers } = settings;
  if (listen === '') return noTransport();
  const namedAt = peers[id];
  const given = plugins.given.transport ?? (await import('@smalti/transport-ws')).wsTransport;
  const factory = isHub(given) ? () => given.transport(advertise ?? listen, platform) : given;
  try {
    const transport = await plugins.open<TransportContext, NodeTransport>('transport', factory, {
      ...platform,
      listen,
      ...(advertise === null ? {} : { advertise }),
      ...(namedAt === undefined ? {} : { namedAt }),
      ...(tls === null ? { followTls: true } : { tls: { ...tls.certificate, verify: false } }),
      ...(settings.plaintextPeers ? { plaintext: true } : {}),
    });
    if (tls !== null && typeof transport.renewCertificate !== 'function') {
      await closeRefused('transport', transport, platform);
      const message = `the transport ${transport.descriptor.name} does not support TLS, so traffic between peers would be unencrypted; use another transport, or remove ${settingName(settings, 'tlsCertFile')}`;
      throw new SmaltiError('BAD_OPTION', message);
    }
    tls?.follow((certificate) => void renewCertificate(transport, certificate, platform));
    return transport;
  } catch (error) {
    if (!(error instanceof SmaltiError) || error.code === 'PLUGIN_MISMATCH') throw error;
    throw new SmaltiError(error.code, `${settingName(settings, 'listen')} ${listen}: ${error.message}`, {
      cause: error,
      retryable: error.retryable,
    });
  }
}

/** A failure is only logged. All nodes may get a new certificate at the same time, and must not all stop. */
async function renewCertificate(
  transport: NodeTransport,
  certificate: NodeTls['certificate'],
  { logger }: Platform,
): Promise<void> {
  try {
    await transport.renewCertificate?.(certificate);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    logger.warn(
      `renewCertificate of ${transport.descriptor.name} failed: ${reason}. Peers may get the previous certificate until this node restarts`,
    );
  }
}

/** A node whose log store is open. */
export interface OpenNode {
  readonly node: SmaltiNode;
  /** Opens the store of the checkpoints. The group closes that store once the group has been joined. */
  openCheckpoints(): Promise<SnapshotStore>;
  /** The group id to join with, if the log is stored under an id that cannot be derived from the keys. */
  readonly group: GroupId | null;
}

/**
 * Opens the data directory, and creates its node. The node closes the transport.
 * @param withSpace runs work that needs disk space, and retries it while the disk is full.
 * @param progress is called with the bytes of the log read so far, and the total.
 * @throws SmaltiError `STORAGE_*`, `ABORTED`.
 */
export async function openNode(
  settings: AllSettings & Pick<GroupNaming, 'signature'>,
  keys: readonly Uint8Array[],
  transport: Transport,
  platform: Platform,
  withSpace: RetryWhileFull,
  progress: (done: number, all: number) => void,
  stores: DirectoryStores,
): Promise<OpenNode> {
  const { data, allowUnlockedDirectory } = settings;
  const { named, fromComments, portless, accept } = groupCandidates(
    settings,
    `${settingName(settings, 'data')} ${data}`,
    keys,
    platform.hasher,
  );
  const wal = settings.listen === '' ? SOLO_WAL_OPTIONS : CLUSTER_WAL_OPTIONS;
  const store = await withSpace(() =>
    stores.openLog(platform, { node: toPeerId(settings.id), accept, progress, wal, allowUnlockedDirectory }),
  );
  const node = createNode({ network: toNetworkId(settings.network), platform, store, transport });
  const group = named.find((id) => store.groups.includes(id)) ?? (named[0] as GroupId);
  const isFromComment = group !== settings.group && fromComments.includes(group);
  if (isFromComment) {
    platform.logger.warn(
      `this group was bootstrapped with a comment line in ${settings.keyFile} as its key. The comment is not accepted from peers, but ` +
        'anyone who knew it could join: check the members and rotate the key, as docs/operating/security.md describes. Keep the comment unchanged ' +
        `until this node is started with ${settingName(settings, 'group')} ${group}`,
    );
  }
  try {
    await withSpace(() => recordMachine(data, settings.signature));
    return {
      node,
      openCheckpoints: () => withSpace(() => stores.openCheckpoints(platform, { ...store.identity, group })),
      group: isFromComment || group === portless ? group : settings.group,
    };
  } catch (error) {
    await node.close().catch(() => {});
    throw error;
  }
}

/** Creates a node without a data directory. The node closes the transport. */
export function openMemoryNode(
  settings: AllSettings,
  transport: Transport,
  platform: Platform,
  plugins: NodePlugins,
  stores: NodeDeps['memoryStores'],
): OpenNode {
  const { log: store, checkpoints } = stores?.(platform) ?? {
    log: memoryStore({ ...platform, node: toPeerId(settings.id) }),
    checkpoints: new MemorySnapshotStore(platform),
  };
  plugins.use('logStore', [store]);
  plugins.use('checkpointStore', [checkpoints]);
  const node = createNode({ network: toNetworkId(settings.network), platform, store, transport });
  return { node, openCheckpoints: async () => checkpoints, group: settings.group };
}

/** The settings that determine which group's log a directory may hold. */
export interface GroupNaming extends SettingsOrigin {
  readonly data: string;
  readonly network: string;
  readonly keyFile: string;
  readonly keyComments?: readonly Uint8Array[];
  /** The signature of the state machine. */
  readonly signature: string;
  /** The group id, if the key that the group was bootstrapped with is no longer accepted; otherwise null. */
  readonly group: GroupId | null;
}

/**
 * The group ids under which a node looks for its log. The log store calls `accept` to check the ids that it
 * finds in the directory.
 */
export interface GroupCandidates {
  readonly named: readonly GroupId[];
  /**
   * The ids in `named` that are derived from comments in the key file. They are used only to find an existing
   * log, never to create a new one.
   */
  readonly fromComments: readonly GroupId[];
  /**
   * The id of a group that began without a peer port and without a group key. This id is the last in `named`.
   */
  readonly portless: GroupId;
  /** @throws SmaltiError `STORAGE_FOREIGN` if the directory holds only the logs of other groups. */
  accept(groups: readonly GroupId[]): void;
}

/** @param where how the directory was given, for messages. */
export function groupCandidates(
  naming: GroupNaming,
  where: string,
  keys: readonly Uint8Array[],
  hasher: Hasher,
): GroupCandidates {
  const { data, network, keyFile, keyComments = [], group, signature } = naming;
  const derived = deriveGroupIds(toNetworkId(network), keys, hasher, signature);
  const commented = deriveGroupIds(
    toNetworkId(network),
    keyComments.filter(({ length }) => length >= MIN_KEY_BYTES),
    hasher,
    signature,
  );
  const fromComments = commented.filter((id) => !derived.includes(id));
  const portless = deriveGroupIds(toNetworkId(network), [PORTLESS_KEY], hasher, signature)[0] as GroupId;
  const named = [...(group === null ? [] : [group]), ...derived, ...fromComments, portless];
  const accept = (groups: readonly GroupId[]): void => {
    // An id derived from the keys includes the state machine's signature, so a match proves that the state
    // machine is the same. An explicitly given id proves no such thing, so in that case check the directory's
    // machine record.
    if (groups.length === 0 || [...derived, portless].some((id) => groups.includes(id))) return;
    const recorded = recordedMachine(data);
    if (recorded !== signature) throw machineMismatch(where, recorded, signature);
    if (named.some((id) => groups.includes(id))) return;
    throw new SmaltiError(
      'STORAGE_FOREIGN',
      `${where}: holds the log of group ${shortGroupId(groups[0])}, but the key in ${keyFile} and the network ` +
        `${network} give group ${shortGroupId(named[0])}: use the key that the group was bootstrapped with, set ` +
        `${settingName(naming, 'group')} ${groups[0]} if that key was retired, or use an empty directory`,
      { details: { data, groups, named } },
    );
  };
  return { named, fromComments, portless, accept };
}

/** Returns the group id derived from each key, in the order of the keys. */
export function deriveGroupIds(
  network: NetworkId,
  keys: readonly Uint8Array[],
  hasher: Hasher,
  machine: string = KEYSPACE_SIGNATURE,
): GroupId[] {
  return keys.map((key) =>
    deriveGroupId(hasher, {
      network,
      key,
      machine,
      strategies: [BUILT_IN_SIGNATURE],
      validators: [],
    }),
  );
}

function shortGroupId(group: string | undefined): string {
  return `${group?.slice(0, 12) ?? ''}…`;
}
