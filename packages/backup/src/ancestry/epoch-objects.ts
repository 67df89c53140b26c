/*
 * This file builds and parses the keys of the small objects that describe a cluster's histories in layout 2,
 * and lists the cluster's objects. The keys hold the data, so a listing suffices to read them. Only an epoch
 * has a meaningful body, which is JSON with the leader's host and the cluster's origin (its *labels*).
 *
 * The keys under `v2/<cluster>/` are:
 *
 *   epochs/<id>-<parent or 0>-<first>-<time>-<offset>-<previous offset>-<jump>
 *   epochs/probe-<random>                    asks each running leader for its position
 *   epochs/probe-<random>-<epoch>-<index>    a leader's answer
 *   bridges/<epoch>-<index>-<root>           a checkpoint that the log of layout 1 names too
 *   ends/<epoch>-<index>-<time>              the entry after which this history wrote nothing in layout 1
 *
 * Bridges and ends are only read.
 */
import { type ArchiveObject, type ClusterId, SmaltiError, textCodec } from '@smalti/core';
import type { Epoch } from '@smalti/core-internal';
import type { ArchiveClient } from '../archive/archive-client.ts';
import { type ArchivedCheckpoint, byIndex, type Generation, groupByGeneration } from '../archive/layout.ts';
import { parseSegments, type Segment } from '../archive/log-layout.ts';

const EPOCH_PATTERN =
  /^epochs\/([0-9a-f]{16})-([0-9a-f]{16}|0)-(\d{1,16})-(\d{1,15})-(\d{1,15})-(\d{1,15})-(\d{1,15})$/;
const PROBE_PATTERN = /^epochs\/probe-[0-9a-f]{16}$/;
const ANSWER_PATTERN = /^epochs\/probe-[0-9a-f]{16}-([0-9a-f]{16})-(\d{1,16})$/;
const BRIDGE_PATTERN = /^bridges\/([0-9a-f]{16})-(\d{1,16})-([0-9a-f]{16})$/;
const END_PATTERN = /^ends\/([0-9a-f]{16})-(\d{1,16})-(\d{1,15})$/;
const MAX_LABEL_BYTES = 4_096;
/** The last epoch can lack a host, so the labels of this many are tried. */
const MAX_LABELS_READ = 3;

/** The body of an object whose key holds all its facts. Some stores treat an empty object as a folder. */
export const PLACEHOLDER_BODY: Uint8Array = Uint8Array.of(0);

/** Identifies the cluster and the log index from which a new cluster was restored or recovered. */
export interface ClusterOrigin {
  /** The id of the old cluster. */
  readonly cluster: ClusterId;
  /** The index of the old cluster's last entry that the new cluster's state includes. */
  readonly index: number;
  /**
   * The name of the archived history to which the old cluster's state belonged, or null if it belonged to
   * none.
   */
  readonly history: string | null;
}

export interface ArchivedEpoch extends Omit<Epoch, 'host'> {
  /** When the epoch was stored, on the store's clock. It is known only from a listing. */
  readonly storedAt?: number | undefined;
}

export interface EpochLabels {
  readonly host: string;
  readonly origin: ClusterOrigin | null;
}

/** A position names one entry, even among copies of a cluster. */
export interface Position {
  readonly epoch: string;
  readonly index: number;
  /** The entry's group time, if it is known. */
  readonly time?: number;
}

/** An object whose key names a position. */
export interface PositionObject extends Position, ArchiveObject {}

export interface Bridge extends PositionObject {
  /** The short name of the checkpoint. */
  readonly name: string;
}

export interface OldLayoutEnd extends PositionObject {
  readonly time: number;
}

/** The contents of `epochs/`. */
export interface EpochListing {
  readonly epochs: readonly ArchivedEpoch[];
  readonly probes: readonly string[];
  readonly answers: readonly PositionObject[];
}

/** The objects of one cluster in layout 2 that lie outside `epochs/`. */
export interface ObjectListing {
  readonly generations: readonly Generation[];
  /** In ascending order of log index and then of generation. */
  readonly checkpoints: readonly ArchivedCheckpoint[];
  readonly segments: readonly Segment[];
  /** The bridges and the ends are in ascending order. */
  readonly bridges: readonly Bridge[];
  readonly ends: readonly OldLayoutEnd[];
}

export function clusterFolder(cluster: ClusterId): string {
  return `v2/${cluster}/`;
}

export function epochKey(cluster: ClusterId, epoch: ArchivedEpoch): string {
  const { id, parent, first, time, leadMs, previousLeadMs, jumpMs } = epoch;
  return `${clusterFolder(cluster)}epochs/${[id, parent ?? 0, first, time, leadMs, previousLeadMs, jumpMs].join('-')}`;
}

/** @param suffix 16 random hex digits. */
export function probeKey(cluster: ClusterId, suffix: string): string {
  return `${clusterFolder(cluster)}epochs/probe-${suffix}`;
}

export function answerKey(probe: string, { epoch, index }: Position): string {
  return `${probe}-${epoch}-${index}`;
}

/** `smalti forget` writes this key to test whether the store accepts writes. */
export function accessCheckKey(cluster: ClusterId): string {
  return `${clusterFolder(cluster)}access-check`;
}

/**
 * Callers list the epochs afterwards. A writer stores an epoch before its objects, so those epochs cover
 * every listed object.
 */
export async function listObjects(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<ObjectListing> {
  return parseObjects(cluster, await client.list(clusterFolder(cluster), signal));
}

export function parseObjects(cluster: ClusterId, objects: readonly ArchiveObject[]): ObjectListing {
  const generations = groupByGeneration(objects);
  return {
    generations,
    checkpoints: generations.flatMap((each) => each.checkpoints).sort(byIndex),
    segments: parseSegments(objects),
    bridges: parsePositions(cluster, objects, BRIDGE_PATTERN).map(({ rest, ...each }) => ({
      ...each,
      name: rest,
    })),
    ends: parsePositions(cluster, objects, END_PATTERN).map(({ rest, ...each }) => ({
      ...each,
      time: Number(rest),
    })),
  };
}

export async function listEpochs(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<EpochListing> {
  return parseEpochs(cluster, await client.list(`${clusterFolder(cluster)}epochs/`, signal));
}

export function parseEpochs(cluster: ClusterId, objects: readonly ArchiveObject[]): EpochListing {
  const epochs = matchKeys(cluster, objects, EPOCH_PATTERN).map(
    ({ object: { storedAt }, words: [id = '', parent = '', ...numbers] }) => {
      const [first = 0, time = 0, leadMs = 0, previousLeadMs = 0, jumpMs = 0] = numbers.map(Number);
      return {
        id,
        parent: parent === '0' ? null : parent,
        first,
        time,
        leadMs,
        previousLeadMs,
        jumpMs,
        storedAt,
      };
    },
  );
  return {
    epochs,
    probes: matchKeys(cluster, objects, PROBE_PATTERN).map(({ object }) => object.key),
    answers: parsePositions(cluster, objects, ANSWER_PATTERN),
  };
}

/** Every replica encodes the same bytes, because a key must never get other content. */
export function encodeLabels(labels: EpochLabels): Uint8Array {
  return textCodec.encode(JSON.stringify(labels, ['host', 'origin', 'cluster', 'index', 'history']));
}

/**
 * Returns the labels of the last of `epochs` that has a host. Returns null if they are damaged, because no
 * restore needs them.
 */
export async function readLabels(
  client: ArchiveClient,
  cluster: ClusterId,
  epochs: readonly ArchivedEpoch[],
  signal: AbortSignal,
): Promise<EpochLabels | null> {
  for (const epoch of epochs.slice(-MAX_LABELS_READ).reverse()) {
    const range = { offset: 0, length: MAX_LABEL_BYTES };
    const body = await client.get(epochKey(cluster, epoch), range, signal).catch((error: unknown) => {
      if (!(error instanceof SmaltiError) || error.retryable) throw error;
      return null;
    });
    const labels = body && decodeLabels(body);
    if (labels?.host) return labels;
  }
  return null;
}

function decodeLabels(body: Uint8Array): EpochLabels | null {
  const isText = (value: unknown): boolean => typeof value === 'string' && !/\p{Cc}/u.test(value);
  try {
    const { host, origin } = JSON.parse(textCodec.decode(body));
    const { cluster, index, history } = origin ?? {};
    const hasOrigin = isText(cluster) && Number.isSafeInteger(index) && isText(history ?? '');
    return isText(host)
      ? { host, origin: hasOrigin ? { cluster, index, history: history ?? null } : null }
      : null;
  } catch {
    return null;
  }
}

function parsePositions(cluster: ClusterId, objects: readonly ArchiveObject[], pattern: RegExp) {
  return matchKeys(cluster, objects, pattern)
    .map(({ object, words: [epoch = '', index, rest = ''] }) => ({
      ...object,
      epoch,
      index: Number(index),
      rest,
    }))
    .sort(byIndex);
}

function matchKeys(cluster: ClusterId, objects: readonly ArchiveObject[], pattern: RegExp) {
  const { length } = clusterFolder(cluster);
  return objects.flatMap((object) => {
    const match = pattern.exec(object.key.slice(length));
    return match === null ? [] : [{ object, words: match.slice(1) }];
  });
}
