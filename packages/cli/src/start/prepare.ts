import { randomBytes } from 'node:crypto';
import { open } from 'node:fs/promises';
import { createServer } from 'node:net';
import { SmaltiError } from '@smalti/core';
import {
  checkDirectory,
  ignoreInGit,
  listDirectory,
  listenOn,
  lockDirectory,
  makeDirectory,
  readRestoredCluster,
  refuseBuildOutput,
  splitAddress,
  UsageError,
} from '@smalti/node/internal';
import {
  createLayout,
  isNonEmptyFile,
  isStartName,
  type Layout,
  type NodeLayout,
} from '../local-cluster/layout.ts';
import { type Marker, readMarker, writeMarker } from '../local-cluster/marker.ts';
import { removeCreatedFiles } from './fresh.ts';
import type { ClusterSettings } from './supervisor.ts';

const DEFAULT_NODES = 3;

const PORT_USES = [
  ['resp', 'the Redis protocol'],
  ['http', 'HTTP'],
  ['listen', 'peer connections'],
] as const;

/** A directory that is ready for its nodes. */
export interface PreparedDirectory {
  readonly layout: Layout;
  /** False if the directory is reused from an earlier start. */
  readonly made: boolean;
  /**
   * The id of the cluster that was restored into a node's directory, or else that an earlier start recorded;
   * null if there is none.
   */
  readonly cluster: string | null;
  /** The files that `--fresh` did not delete, because `start` had not created them. */
  readonly kept: readonly string[];
  /** Releases the directory's lock. Call it once all nodes have exited. */
  release(): Promise<void>;
}

/**
 * Runs all checks before changing anything, and then creates the missing files.
 * @throws SmaltiError `STORAGE_*`, `ADDRESS_IN_USE`, `BAD_OPTION`.
 */
export async function prepare(settings: ClusterSettings): Promise<PreparedDirectory> {
  const { data, basePort, fresh } = settings;
  await checkDirectory(data);
  const marker = await readMarker(data);
  const nodes = settings.nodes ?? (fresh ? null : marker?.nodes) ?? DEFAULT_NODES;
  const layout = createLayout(data, nodes, basePort);
  if (fresh || marker === null) await refuseBuildOutput(data, '--data');
  if (!fresh) await checkMarker(marker, layout, nodes);
  await checkPorts(layout, basePort, settings.machineName === undefined);

  await makeDirectory(data);
  // The lock keeps two `smalti start` processes from sharing a directory, and from wiping it under running
  // nodes.
  const release = await lockDirectory(data, layout.lock, 'another smalti start');
  try {
    const kept = fresh && marker !== null ? await removeCreatedFiles(data, marker) : [];
    const made = fresh || marker === null;
    const cluster = made ? null : ((await restoredCluster(layout)) ?? marker.cluster);
    // Other commands read the marker file to find the nodes.
    if (made || marker.basePort !== basePort || marker.cluster !== cluster)
      await writeMarker(data, { nodes, cluster, basePort });
    // The user may keep other files here, which git must still see.
    if ((await listDirectory(data)).every(isStartName)) await ignoreInGit(data);
    for (const file of [layout.keyFile, layout.tokenFile])
      if (!(await isNonEmptyFile(file))) await makeKey(file);
    return { layout, made, cluster, kept, release };
  } catch (error) {
    await release();
    throw error;
  }
}

/**
 * Returns the id of the cluster that `smalti restore` has begun in one node's directory, if no other node has
 * data; otherwise null.
 */
async function restoredCluster(layout: Layout): Promise<string | null> {
  const [node, ...others] = await nodesWithData(layout);
  if (node === undefined || others.length > 0) return null;
  // The node itself reports a directory that it cannot use.
  return await readRestoredCluster(node.data).catch(() => null);
}

async function nodesWithData({ nodes }: Layout): Promise<NodeLayout[]> {
  const found: NodeLayout[] = [];
  for (const node of nodes) if ((await listDirectory(node.data).catch(() => [])).length > 0) found.push(node);
  return found;
}

async function checkMarker(marker: Marker | null, layout: Layout, nodes: number): Promise<void> {
  if (marker === null) return;
  if (marker.nodes !== nodes) {
    throw new UsageError(
      '--nodes',
      nodes,
      `${layout.directory} holds a group of ${marker.nodes}; start it with --nodes ${marker.nodes}, start over ` +
        'with --fresh, or choose another --data',
    );
  }
  if (await isNonEmptyFile(layout.keyFile)) return;
  const [node] = await nodesWithData(layout);
  if (node !== undefined) {
    throw new SmaltiError(
      'STORAGE_FOREIGN',
      `--data ${layout.directory}: ${layout.keyFile} is missing or empty, but ${node.id} has data; restore the ` +
        'key file, or start over with --fresh',
      { details: { file: layout.keyFile } },
    );
  }
}

async function makeKey(path: string): Promise<void> {
  // Open for appending, so that existing content is never overwritten, even if the file has appeared since it
  // was checked.
  const file = await open(path, 'a', 0o600);
  try {
    if ((await file.stat()).size > 0) return;
    // An existing empty file may have other permissions.
    await file.chmod(0o600);
    await file.writeFile(`${randomBytes(32).toString('hex')}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
}

/**
 * Checks that all ports are free.
 * @throws SmaltiError `ADDRESS_IN_USE` or `BAD_OPTION`, naming the port and the flag.
 */
export async function checkPorts(layout: Layout, basePort: number, servesRedis = true): Promise<void> {
  const uses = PORT_USES.filter(([use]) => servesRedis || use !== 'resp');
  for (const node of layout.nodes) {
    for (const [use, name] of uses) await checkPort(node[use], `${name} of ${node.id}`, basePort);
  }
}

async function checkPort(address: string, use: string, basePort: number): Promise<void> {
  const server = createServer();
  try {
    await listenOn(server, '', address);
  } catch (error) {
    if (!(error instanceof SmaltiError)) throw error;
    const { port } = splitAddress(address);
    const problem = error.code === 'ADDRESS_IN_USE' ? 'is in use' : 'cannot be opened';
    throw new SmaltiError(
      error.code,
      `--base-port ${basePort}: port ${port}, for ${use}, ${problem}; stop the process that uses it, or choose another base port`,
      { cause: error, details: { port, flag: '--base-port' } },
    );
  }
  await new Promise<void>((resolve) => server.close(() => resolve()));
}
