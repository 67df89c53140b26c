/*
 * The keys of an archive. Each object's content determines its key, so two writers never conflict, and a late
 * retry changes nothing.
 *
 *   <generation>/packs/<id>       chunks, one after the other
 *               /indexes/<id>     the name and length of each chunk of that pack; <id> is the SHA-256 of the index
 *               /manifests/<log index>-<group time>-<root>-<checksum>-<epoch>-<offset>-<state size>
 *
 * Layout 2 has these keys under `v2/<cluster>/checkpoints/`. Layout 1 has them under `v1/<cluster>/`, and
 * they end with the checksum. A generation is named by a 10-digit number and a random suffix. Its manifests
 * refer only to its own packs.
 */
import { type ArchiveObject, type ChunkName, type ClusterId, SmaltiError } from '@smalti/core';
import type { ArchiveClient } from './archive-client.ts';

const KEY_PATTERN =
  /^(?:v1\/([0-9a-f]{32})|v2\/([0-9a-f]{32})\/checkpoints)\/(\d{10}-[0-9a-f]{8})\/(packs|indexes|manifests)\/(.+)$/;
const MANIFEST_NAME_PATTERNS = {
  1: /^(\d{16})-(\d{1,15})-([0-9a-f]{64})-([0-9a-f]{16})$/,
  2: /^(\d{16})-(\d{1,15})-([0-9a-f]{64})-([0-9a-f]{16})-([0-9a-f]{16})-(\d{1,15})-(\d{1,15})$/,
};
const PACK_ID_PATTERN = /^[0-9a-f]{64}$/;

/** Layout 2 records the ancestry of each object. Layout 1, which older archives have, does not. */
export type Layout = 1 | 2;

/**
 * A log index and its time in milliseconds. The property or method that provides the point determines whether
 * that is group or calendar time.
 */
export interface LogPoint {
  readonly index: number;
  readonly time: number;
}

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
  /**
   * The id of the epoch (a section of the cluster's archived history) that contains `index`. Only a
   * checkpoint in [layout 2](docs/reference/backups.md#layouts) has this field and the next two.
   */
  readonly epoch?: string;
  /** How far group time was ahead of calendar time at that index, in milliseconds. */
  readonly leadMs?: number;
  /** The size of the state in bytes. */
  readonly stateBytes?: number;
}

export interface GenerationName extends Pick<ArchivedCheckpoint, 'cluster' | 'generation'> {
  readonly layout: Layout;
}

/** The objects of one generation. */
export interface Generation extends GenerationName {
  /** The sizes of the packs and of the indexes, by pack id. */
  readonly packs: Map<string, number>;
  readonly indexes: Map<string, number>;
  /**
   * The generation's checkpoints, in ascending order of log index. A generation is complete once it has a
   * checkpoint.
   */
  readonly checkpoints: ArchivedCheckpoint[];
  /**
   * When each checkpoint's manifest was last stored, on the store's clock, by key. It is empty if the store
   * reports no timestamps.
   */
  readonly storedAt: Map<string, number>;
  /** The ids of the packs that are in cold storage, or whose index is. */
  readonly cold: Set<string>;
  /** True if the key of a manifest cannot be parsed. That manifest may need any of the packs. */
  hasUnknownManifest?: boolean;
  /** The size of all objects. */
  bytes: number;
}

export function layoutOf({ epoch }: ArchivedCheckpoint): Layout {
  return epoch === undefined ? 1 : 2;
}

export function packKey({ layout, cluster, generation }: GenerationName, id: string): string {
  return `${checkpointFolder(layout, cluster)}${generation}/packs/${id}`;
}

export function indexKey({ layout, cluster, generation }: GenerationName, id: string): string {
  return `${checkpointFolder(layout, cluster)}${generation}/indexes/${id}`;
}

export function manifestKey(checkpoint: ArchivedCheckpoint): string {
  const { cluster, generation, index, time, root, checksum, epoch, leadMs, stateBytes } = checkpoint;
  const words = [
    padIndex(index),
    time,
    root,
    checksum,
    ...(epoch === undefined ? [] : [epoch, leadMs, stateBytes]),
  ];
  return `${checkpointFolder(layoutOf(checkpoint), cluster)}${generation}/manifests/${words.join('-')}`;
}

/** Returns only the name, which can be kept without the generation's listing. */
export function nameOf({ layout, cluster, generation }: GenerationName): GenerationName {
  return { layout, cluster, generation };
}

export function padIndex(index: number): string {
  return String(index).padStart(16, '0');
}

export function byIndex(a: { readonly index: number }, b: { readonly index: number }): number {
  return a.index - b.index;
}

export function totalBytes(objects: readonly { readonly bytes: number }[]): number {
  return objects.reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Returns the checkpoints of the generations that have no object in cold storage. */
export function warmCheckpoints(generations: readonly Generation[]): ArchivedCheckpoint[] {
  return generations.flatMap(({ cold, checkpoints }) => (cold.size > 0 ? [] : checkpoints));
}

/** Returns the sequence number of a generation. Two uploaders can start generations with the same number. */
export function generationNumber({ generation }: Pick<GenerationName, 'generation'>): number {
  return Number.parseInt(generation, 10);
}

/**
 * Returns an empty generation that sorts after `highest`.
 * @param suffix 8 random hex digits.
 */
export function nextGeneration(
  layout: Layout,
  cluster: ClusterId,
  highest: Generation | undefined,
  suffix: string,
): Generation {
  const number = (highest === undefined ? 0 : generationNumber(highest)) + 1;
  return emptyGeneration({ layout, cluster, generation: generationName(number, suffix) });
}

export function generationName(number: number, suffix: string): string {
  return `${String(number).padStart(10, '0')}-${suffix}`;
}

/** Lists the generations of a cluster, in ascending order. */
export async function listGenerations(
  client: ArchiveClient,
  layout: Layout,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<readonly Generation[]> {
  return groupByGeneration(await client.list(checkpointFolder(layout, cluster), signal));
}

export function hasCheckpointInLayout2(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<boolean> {
  return client.hasKey(checkpointFolder(2, cluster), /\/manifests\//, signal);
}

/** Returns the folders that hold a cluster's objects in layout 1. */
export function oldFolders(cluster: ClusterId): string[] {
  return [checkpointFolder(1, cluster), `log/${cluster}/`];
}

/** Returns true if the cluster has an object in layout 1. Each listing ends at its first key. */
export async function hasOldObjects(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<boolean> {
  for (const folder of oldFolders(cluster)) if (await client.hasKey(folder, /./, signal)) return true;
  return false;
}

/**
 * Lists the checkpoints of all clusters in an archive, in ascending order of log index and then of
 * generation.
 *
 * @throws SmaltiError `ARCHIVE_FAILED`, or `STORAGE_VERSION` if a newer release has written to the archive.
 */
export async function listCheckpoints(
  client: ArchiveClient,
  signal: AbortSignal,
): Promise<readonly ArchivedCheckpoint[]> {
  const objects = await client.list('v', signal);
  const newer = objects.find(({ key }) => /^v(?![12]\/)\d+\/[0-9a-f]{32}\//.test(key));
  if (newer !== undefined) {
    const message = `${client.location} has the unsupported layout ${newer.key.split('/')[0]}: use the release that wrote it, or a newer one`;
    throw new SmaltiError('STORAGE_VERSION', message);
  }
  return groupByGeneration(objects)
    .flatMap(({ checkpoints }) => checkpoints)
    .sort(byIndex);
}

/**
 * Groups a listing by generation. Keys that are not part of the layout are ignored, so they are never
 * deleted.
 */
export function groupByGeneration(objects: readonly ArchiveObject[]): Generation[] {
  const generations = new Map<string, Generation>();
  for (const { key, bytes, storedAt, isCold } of objects.toSorted((a, b) => (a.key < b.key ? -1 : 1))) {
    const [, inLayout1, inLayout2, generation, kind, name = ''] = KEY_PATTERN.exec(key) ?? [];
    if (generation === undefined) continue;
    const layout = inLayout2 === undefined ? 1 : 2;
    const match = (kind === 'manifests' ? MANIFEST_NAME_PATTERNS[layout] : PACK_ID_PATTERN).exec(name);
    if (match === null && (layout === 1 || kind !== 'manifests')) continue;
    const place = { cluster: (inLayout1 ?? inLayout2) as ClusterId, generation };
    const folder = checkpointFolder(layout, place.cluster) + generation;
    const found = generations.get(folder) ?? emptyGeneration({ ...place, layout });
    generations.set(folder, found);
    found.bytes += bytes;
    if (match === null) found.hasUnknownManifest = true;
    else if (kind === 'manifests') {
      const [, index, time, root, checksum = '', epoch, leadMs, stateBytes] = match;
      found.checkpoints.push({
        ...place,
        index: Number(index),
        time: Number(time),
        root: root as ChunkName,
        checksum,
        ...(epoch !== undefined && { epoch, leadMs: Number(leadMs), stateBytes: Number(stateBytes) }),
      });
      if (storedAt !== undefined) found.storedAt.set(key, storedAt);
    } else {
      (kind === 'packs' ? found.packs : found.indexes).set(name, bytes);
      if (isCold) found.cold.add(name);
    }
  }
  return [...generations.values()];
}

function checkpointFolder(layout: Layout, cluster: ClusterId): string {
  return layout === 1 ? `v1/${cluster}/` : `v2/${cluster}/checkpoints/`;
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
