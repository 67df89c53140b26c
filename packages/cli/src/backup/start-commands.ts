import { splitAddress } from '@smalti/node/internal';
import { showCommand } from '../program/index.ts';

/** A node whose directory was created, and that has yet to be started. */
export interface MadeNode {
  readonly id: string;
  readonly data: string;
  readonly cluster: string;
  readonly network: string;
  readonly keyFile: string;
  /** The address to listen on. */
  readonly listen: string;
  /** The address at which peers will reach the node; empty if the node determines its address at run time. */
  readonly address: string;
  /** The config module, which the node needs for its plugins and its state machine. */
  readonly config?: string | undefined;
  /** Set if the node runs a custom state machine, and therefore has no Redis port. */
  readonly machine?: unknown;
}

/** The client port numbers are lower than the peer port by these offsets, as with `smalti start`. */
const RESP = 2_000;
const HTTP = 1_000;
const FIRST_FREE_PORT = 1_024;
const USUAL_PORT = 9_001;

/** Returns instructions with the complete commands that start the node and join other nodes to its cluster. */
export function startCommands(node: MadeNode): string {
  const { id, data, cluster, network, keyFile, listen, address } = node;
  const { port } = splitAddress(listen);
  const base = port - RESP < FIRST_FREE_PORT ? USUAL_PORT : port;
  const advertised = address !== '' && address !== listen ? ['--advertise', address] : [];
  const common = ['--cluster', cluster, '--key-file', keyFile];
  if (network !== 'smalti') common.push('--network', network);
  if (node.config !== undefined) common.push('--config', node.config);
  const resp = (address: string) => (node.machine === undefined ? ['--resp', address] : []);
  const own = ['--id', id, '--listen', listen, ...advertised, '--data', data, ...common];
  const clients = [...resp(`127.0.0.1:${base - RESP}`), '--http', `127.0.0.1:${base - HTTP}`];
  const join = address === '' ? `HOST:${port}` : address;
  const others = [
    ...'--id ID --data DIR --listen HOST:PORT'.split(' '),
    ...resp('HOST:PORT'),
    '--http',
    'HOST:PORT',
  ];
  return (
    `start the node with this command, and adjust the client addresses if needed:\n` +
    `  ${showCommand(['smalti', 'node', ...own, ...clients])}\n` +
    `start each other node with an empty directory, and replace the words in capitals:\n` +
    `  ${showCommand(['smalti', 'node', '--join', join, ...common, ...others])}\n`
  );
}
