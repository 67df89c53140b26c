import { readFileSync } from 'node:fs';
import { open, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { SmaltiError } from '@smalti/core';
import { listDirectory, VERSION } from '@smalti/node/internal';
import { retryFileCall } from '@smalti/platform-node';
import {
  createLayout,
  FileName,
  type Layout,
  type NodeLayout,
  START_BASE_PORT,
  START_DATA_DIR,
} from './layout.ts';

/** Marks a directory as created by `start`, and records what it contains. */
export interface Marker {
  readonly nodes: number;
  /** The id of the cluster that was bootstrapped in this data directory; null until it is known. */
  readonly cluster: string | null;
  /** The base port of the last start; absent if an older release wrote the marker file. */
  readonly basePort?: number;
}

const MADE_BY = 'smalti start';
const FORMAT_VERSION = 1;
const MAX_NODES = 1_000;

/**
 * Returns the directory's marker file, or null if the directory is empty or missing.
 * @throws SmaltiError `STORAGE_FOREIGN` if `start` did not create the directory, `STORAGE_VERSION` if its
 * format is unknown, `STORAGE_ACCESS`.
 */
export async function readMarker(directory: string): Promise<Marker | null> {
  let content: string;
  try {
    content = await readFile(join(directory, FileName.marker), 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT') throw unreadableError(directory, error);
    return await requireEmptyDirectory(directory);
  }
  return parseMarker(directory, content);
}

/** Writes the marker file atomically. A crash leaves the old file, the new one, or none. */
export async function writeMarker(directory: string, { nodes, cluster, basePort }: Marker): Promise<void> {
  const path = join(directory, FileName.marker);
  const file = await open(`${path}.new`, 'w', 0o600);
  try {
    const content = { madeBy: MADE_BY, format: FORMAT_VERSION, version: VERSION, nodes, cluster, basePort };
    await file.writeFile(`${JSON.stringify(content, null, 2)}\n`);
    await file.sync();
  } finally {
    await file.close();
  }
  await retryFileCall(() => rename(`${path}.new`, path));
}

function parseMarker(directory: string, content: string): Marker {
  let value: Partial<
    Record<'madeBy' | 'format' | 'version' | 'nodes' | 'cluster' | 'basePort', unknown>
  > | null;
  try {
    value = JSON.parse(content) as typeof value;
  } catch {
    value = null;
  }
  if (value?.madeBy !== MADE_BY) {
    throw foreignError(directory, `its ${FileName.marker} was not written by ${MADE_BY}`);
  }
  if (value.format !== FORMAT_VERSION) {
    throw new SmaltiError(
      'STORAGE_VERSION',
      `--data ${directory}: created by smalti ${String(value.version)} in format ${String(value.format)}, but ` +
        `this is ${VERSION} with format ${FORMAT_VERSION}; use that version, or another directory`,
      { details: { directory } },
    );
  }
  const { nodes, cluster = null } = value;
  if (typeof nodes !== 'number' || !Number.isInteger(nodes) || nodes < 1 || nodes > MAX_NODES) {
    throw foreignError(directory, `its ${FileName.marker} has no valid number of nodes`);
  }
  if (cluster !== null && !(typeof cluster === 'string' && /^[0-9a-f]{32}$/.test(cluster))) {
    throw foreignError(directory, `its ${FileName.marker} has an invalid cluster id`);
  }
  const { basePort } = value;
  return { nodes, cluster, ...(typeof basePort === 'number' ? { basePort } : {}) };
}

async function requireEmptyDirectory(directory: string): Promise<null> {
  // Ignore the files that a crash can leave before the marker file is written.
  const others = (await listDirectory(directory)).filter(
    (name) => name !== FileName.lock && name !== `${FileName.marker}.new`,
  );
  if (others.length === 0) return null;
  throw foreignError(directory, `it contains ${others.slice(0, 3).join(', ')} but no ${FileName.marker}`);
}

function foreignError(directory: string, why: string): SmaltiError {
  return new SmaltiError(
    'STORAGE_FOREIGN',
    `--data ${directory}: not created by ${MADE_BY}: ${why}; choose an empty or new directory`,
    { details: { directory } },
  );
}

function unreadableError(directory: string, cause: unknown): SmaltiError {
  const { code } = cause as NodeJS.ErrnoException;
  const what = code === 'ENOTDIR' ? 'is not a directory; choose another path' : `cannot be read (${code})`;
  return new SmaltiError('STORAGE_ACCESS', `--data ${directory}: ${what}`, { cause, details: { directory } });
}

/** Returns the layout that `smalti start` has created in this folder, or null if there is none. */
export function createdLayout(data: string): Layout | null {
  try {
    const made = JSON.parse(readFileSync(`${data}/${FileName.marker}`, 'utf8')) as Record<string, unknown>;
    const { nodes, basePort = START_BASE_PORT } = made;
    const areNumbers = Number.isInteger(nodes) && Number.isInteger(basePort);
    return areNumbers ? createLayout(data, Number(nodes), Number(basePort)) : null;
  } catch {
    // Ignore an invalid marker file (the file in which `smalti start` records its nodes). `smalti start`
    // reports the problem, and other commands can still contact other nodes.
    return null;
  }
}

/** Returns the nodes that `smalti start` has created in this folder, if any. */
export function createdNodes(data = START_DATA_DIR): readonly Pick<NodeLayout, 'id' | 'http'>[] {
  return createdLayout(data)?.nodes ?? [];
}
