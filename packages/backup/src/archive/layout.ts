/*
 * The keys of an archive. Each object's content determines its key, so two writers never conflict, and a late retry changes nothing.
 *
 *   v1/<cluster>/<generation>/packs/<id>       chunks, one after the other
 *                            /indexes/<id>     the name and length of each chunk of that pack; <id> is the SHA-256 of the index
 *                            /manifests/<log index>-<group time>-<root>-<checksum>
 *
 * A generation is named by a 10-digit number and a random suffix. Its manifests refer only to its own packs.
 */
import { type ArchiveObject, type ChunkName, type ClusterId, SmaltiError } from '@smalti/core';
import type { ArchiveClient } from './archive-client.ts';

const VERSION = 'v1';
const KEY_PATTERN = /^v1\/([0-9a-f]{32})\/(\d{10}-[0-9a-f]{8})\/(packs|indexes|manifests)\/([0-9a-f-]+)$/;
const MANIFEST_NAME_PATTERN = /^(\d{16})-(\d{1,15})-([0-9a-f]{64})-([0-9a-f]{16})$/;
const PACK_ID_PATTERN = /^[0-9a-f]{64}$/;

/** A checkpoint in an archive, as the key of its manifest describes it. */
export interface ArchivedCheckpoint {
  readonly cluster: ClusterId;
  readonly generation: string;
  /** The log index up to which the checkpoint holds the state. */
  readonly index: number;
  /** Group time at that index, in milliseconds. */
  readonly time: number;
  readonly root: ChunkName;
  /** The first 16 hex digits of the manifest's SHA-256. */
  readonly checksum: string;
  /** The id of the epoch that contains `index`. Only a checkpoint in layout 2 has this field and the next two. */
  readonly epoch?: string;
  /** How far group time was ahead of calendar time at that index, in milliseconds. */
  readonly leadMs?: number;
  /** The size of the state. */
  readonly stateBytes?: number;
}

export type GenerationName = Pick<ArchivedCheckpoint, 'cluster' | 'generation'>;

/** The objects of one generation. */
export interface Generation extends GenerationName {
  /** The sizes of the packs and of the indexes, by pack id. */
  readonly packs: Map<string, number>;
  readonly indexes: Map<string, number>;
  /** The generation's checkpoints, in ascending order of log index. A generation is complete once it has a checkpoint. */
  readonly checkpoints: ArchivedCheckpoint[];
  /** When each checkpoint's manifest was last stored, on the store's clock, by key. It is empty if the store reports no timestamps. */
  readonly storedAt: Map<string, number>;
  /** The ids of the packs that are in cold storage, or whose index is. */
  readonly cold: Set<string>;
  /** The size of all objects. */
  bytes: number;
}

export function packKey({ cluster, generation }: GenerationName, id: string): string {
  return `${VERSION}/${cluster}/${generation}/packs/${id}`;
}

export function indexKey({ cluster, generation }: GenerationName, id: string): string {
  return `${VERSION}/${cluster}/${generation}/indexes/${id}`;
}

export function manifestKey({
  cluster,
  generation,
  index,
  time,
  root,
  checksum,
}: ArchivedCheckpoint): string {
  const name = [String(index).padStart(16, '0'), time, root, checksum].join('-');
  return `${VERSION}/${cluster}/${generation}/manifests/${name}`;
}

export function totalBytes(objects: readonly { readonly bytes: number }[]): number {
  return objects.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns the checkpoints of the generations that have no object in cold storage. */
export function warmCheckpoints(generations: readonly Generation[]): ArchivedCheckpoint[] {
  return generations.flatMap(({ cold, checkpoints }) => (cold.size > 0 ? [] : checkpoints));
}

/** Returns the sequence number of a generation. Two uploaders can start generations with the same number. */
export function generationNumber({ generation }: GenerationName): number {
  return Number.parseInt(generation, 10);
}

/** Returns an empty generation that sorts after `highest`. @param suffix 8 random hex digits. */
export function nextGeneration(
  cluster: ClusterId,
  highest: Generation | undefined,
  suffix: string,
): Generation {
  const number = (highest === undefined ? 0 : generationNumber(highest)) + 1;
  return emptyGeneration({ cluster, generation: `${String(number).padStart(10, '0')}-${suffix}` });
}

/** Lists the generations of a cluster, in ascending order. */
export async function listGenerations(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<readonly Generation[]> {
  return groupByGeneration(await client.list(`${VERSION}/${cluster}/`, signal));
}

/**
 * Lists the checkpoints of all clusters in an archive, in ascending order of log index and then of generation.
 *
 * @throws SmaltiError `ARCHIVE_FAILED`, or `STORAGE_VERSION` if a newer release has written to the archive.
 */
export async function listCheckpoints(
  client: ArchiveClient,
  signal: AbortSignal,
): Promise<readonly ArchivedCheckpoint[]> {
  const objects = await client.list('v', signal);
  const newer = objects.find(({ key }) => /^v(?!1\/)\d+\/[0-9a-f]{32}\//.test(key));
  if (newer !== undefined) {
    const message = `${client.location} has the unsupported layout ${newer.key.split('/')[0]}: use the release that wrote it, or a newer one`;
    throw new SmaltiError('STORAGE_VERSION', message);
  }
  return groupByGeneration(objects)
    .flatMap(({ checkpoints }) => checkpoints)
    .sort((a, b) => a.index - b.index);
}

/** Groups a listing by generation. Keys that are not part of the layout are ignored, so they are never deleted. */
function groupByGeneration(objects: readonly ArchiveObject[]): Generation[] {
  const generations = new Map<string, Generation>();
  for (const { key, bytes, storedAt, isCold } of objects.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    const [, cluster = '', generation = '', kind, name = ''] = KEY_PATTERN.exec(key) ?? [];
    const match = (kind === 'manifests' ? MANIFEST_NAME_PATTERN : PACK_ID_PATTERN).exec(name);
    if (match === null) continue;
    const place = { cluster: cluster as ClusterId, generation };
    const found = generations.get(cluster + generation) ?? emptyGeneration(place);
    generations.set(cluster + generation, found);
    found.bytes += bytes;
    if (kind === 'manifests') {
      const [, index, time, root, checksum = ''] = match;
      found.checkpoints.push({
        ...place,
        index: Number(index),
        time: Number(time),
        root: root as ChunkName,
        checksum,
      });
      if (storedAt !== undefined) found.storedAt.set(key, storedAt);
    } else {
      (kind === 'packs' ? found.packs : found.indexes).set(name, bytes);
      if (isCold) found.cold.add(name);
    }
  }
  return [...generations.values()];
}

function emptyGeneration(name: GenerationName): Generation {
  return {
    ...name,
    packs: new Map(),
    indexes: new Map(),
    checkpoints: [],
    storedAt: new Map(),
    cold: new Set(),
    bytes: 0,
  };
}
