import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { hostOf, showCommand, splitAddress } from '@smalti/node/internal';
import { type Layout, START_BASE_PORT, START_DATA_DIR } from '../local-cluster/layout.ts';
import { createdLayout } from '../local-cluster/marker.ts';
import type { ConfiguredSettings } from '../settings/new-node-flags.ts';

/** A node whose directory was created, and that has yet to be started. */
export interface CreatedNode {
  readonly id: string;
  readonly data: string;
  readonly cluster: string;
  readonly network: string;
  readonly keyFile: string;
  /** The address to listen on. */
  readonly listen: string;
  /** The address at which peers will reach the node; empty if the node determines its address at run time. */
  readonly address: string;
  /** The config file or module, which the node needs for its plugins and its state machine. */
  readonly config?: string | undefined;
  /** Set if the node runs a custom state machine, and therefore has no Redis port. */
  readonly machine?: unknown;
  readonly usual?: ConfiguredSettings | undefined;
  /**
   * The location of the archive that the node was restored from, or undefined if it was restored from
   * something else.
   */
  readonly fromArchive?: string | undefined;
}

/** Follows the line that names the last index which a new cluster has from the old one. */
export const REPEATED_INDEXES_NOTICE =
  'later log indexes will be used again, so an id that a program has made of an index alone can repeat\n';

/** The client port numbers are lower than the peer port by these offsets, as with `smalti start`. */
const RESP_PORT_OFFSET = 2_000;
const HTTP_PORT_OFFSET = 1_000;
const FIRST_UNPRIVILEGED_PORT = 1_024;
const DEFAULT_PORT = 9_001;

/** Returns instructions for starting the new cluster. */
export function startInstructions(node: CreatedNode): string {
  const layout = createdLayout(dirname(node.data));
  return layout !== null && belongsTo(layout, node)
    ? localInstructions(node, layout)
    : nodeInstructions(node);
}

/**
 * Returns true if `smalti start` would run the node with the id, the key and the network that it was created
 * with.
 */
function belongsTo(layout: Layout, { id, data, keyFile, network, usual }: CreatedNode): boolean {
  return (
    layout.nodes.some((node) => node.id === id && resolve(node.data) === resolve(data)) &&
    resolve(layout.keyFile) === resolve(keyFile) &&
    network === (usual?.network ?? 'smalti')
  );
}

/** `smalti start` adopts the new cluster only if no other node has data. */
function localInstructions({ id, config }: CreatedNode, { directory, basePort, nodes }: Layout): string {
  const words = ['smalti', 'start'];
  if (resolve(directory) !== resolve(START_DATA_DIR)) words.push('--data', directory);
  if (basePort !== START_BASE_PORT) words.push('--base-port', String(basePort));
  if (config !== undefined) words.push('--config', config);
  const others = nodes.filter((node) => node.id !== id && existsSync(node.data)).map(({ data }) => data);
  const first =
    others.length === 0 ? '' : `first stop the old cluster, and move or delete ${others.join(', ')}\n`;
  return `${first}start the new cluster with this command, and add its usual flags:\n  ${showCommand(words)}\n`;
}

/** The nodes can start with the flags that they had, or with complete commands. */
function nodeInstructions(node: CreatedNode): string {
  const { id, data, cluster, network, keyFile, listen, address, config, usual = {} } = node;
  const isHostPort = hostOf(listen) !== '';
  const port = isHostPort ? splitAddress(listen).port : DEFAULT_PORT;
  const base = port - RESP_PORT_OFFSET < FIRST_UNPRIVILEGED_PORT ? DEFAULT_PORT : port;
  const common = ['--cluster', cluster, '--key-file', keyFile];
  if (network !== 'smalti' || usual.network !== undefined) common.push('--network', network);
  if (node.fromArchive !== undefined && !usual.hasArchive) common.push('--archive', node.fromArchive);
  const hasResp = node.machine === undefined;

  const own = ['--id', id, '--listen', listen];
  if (address !== '' && address !== listen) own.push('--advertise', address);
  own.push('--data', data, ...common);
  if (config !== undefined) own.push('--config', config);
  if (hasResp && !usual.hasHttp && !usual.hasResp) own.push('--resp', `127.0.0.1:${base - RESP_PORT_OFFSET}`);
  if (!usual.hasHttp) own.push('--http', `127.0.0.1:${base - HTTP_PORT_OFFSET}`);

  const others = ['--join', address === '' ? `HOST:${port}` : address, ...common];
  // This node's file would give another node this node's advertised address, or make it bootstrap.
  if (config !== undefined) others.push('--config', usual.isForOneNode ? 'ITS_CONFIG' : config);
  others.push('--id', 'ID', '--data', 'DIR', '--listen', isHostPort ? 'HOST:PORT' : 'ADDRESS');
  if (hasResp) others.push('--resp', 'HOST:PORT');
  others.push('--http', 'HOST:PORT');

  const pinned =
    usual.cluster === undefined
      ? `if the nodes are started with --cluster, first change its value to ${cluster}\n`
      : `first change the setting cluster of all nodes from ${usual.cluster} to ${cluster}\n`;
  const otherNetwork =
    usual.network === undefined || usual.network === network
      ? ''
      : `warning: the node belongs to the network ${network}, but its settings name ${usual.network}; to use that one, restore again with --network\n`;
  return (
    `${otherNetwork}${pinned}start ${id} on this directory and the other nodes on empty ones, with their usual flags and in any order. With --peers or ` +
    '--discover they form the new cluster; no node of the old one may run\n' +
    'or start the node with this command, and add its usual flags for addresses, TLS, passwords and the admin token:\n' +
    `  ${showCommand(['smalti', 'node', ...own])}\n` +
    'then start each other node with an empty directory and those flags, and replace the words in capitals:\n' +
    `  ${showCommand(['smalti', 'node', ...others])}\n` +
    (config === undefined
      ? ''
      : 'a checkpoint store that keeps its data outside the directory needs a new, empty location on each of them\n')
  );
}
