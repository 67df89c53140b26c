import type { Manifest } from '@smalti/core';
import { type ArchivedCheckpoint, type Generation, manifestKey, totalBytes } from '../archive/layout.ts';
import type { Pack, PackSet } from '../archive/pack-set.ts';
import type { PackWriter } from '../archive/pack-writer.ts';
import { type BackupContent, reachableChunks } from '../checkpoint/reachable-chunks.ts';

/**
 * The whole tree is walked again once this share of the state has been written or deleted. Only such a walk
 * removes obsolete packs from the manifest.
 */
const MAX_CHANGED_SHARE = 0.25;

/** A Merkle tree whose chunks are all in the archive. */
export interface UploadedTree {
  readonly set: PackSet;
  /** These packs hold the tree, and the subtree of every chunk that `set` marks as whole. */
  readonly packs: readonly Pack[];
  /** The largest size of the state since the last walk of a whole tree. */
  readonly peakBytes: number;
  /** The size of the packs that were written since that walk. */
  readonly addedBytes: number;
}

/** A finished upload. The next upload skips the subtrees that it shares with this one. */
export interface UploadBase extends UploadedTree {
  readonly checkpoint: ArchivedCheckpoint;
}

/**
 * Returns true if a listing shows the checkpoint's manifest, and no object of its generation in cold storage.
 */
export function isCheckpointListed(checkpoint: ArchivedCheckpoint, listing: Generation): boolean {
  const key = manifestKey(checkpoint);
  return listing.cold.size === 0 && listing.checkpoints.some((each) => manifestKey(each) === key);
}

export function isPackListed({ generation, id, bytes }: Pack, listing: Generation): boolean {
  return (
    generation.generation === listing.generation && listing.packs.get(id) === bytes && listing.indexes.has(id)
  );
}

/**
 * Returns true if an upload into the generation may build on `base`. The uploader replaces its `set` when a
 * pack is lost.
 */
export function canBuildOn(
  base: UploadBase,
  set: PackSet,
  listing: Generation,
  { bytes }: Manifest,
): boolean {
  const hasItsPacks = base.set === set;
  return (
    hasItsPacks &&
    isCheckpointListed(base.checkpoint, listing) &&
    base.addedBytes < MAX_CHANGED_SHARE * bytes &&
    bytes >= (1 - MAX_CHANGED_SHARE) * base.peakBytes
  );
}

/**
 * Writes the chunks that `set` lacks. Without a base it walks the whole tree, because an interrupted upload
 * may have stored inner nodes without their leaves. A chunk is marked as whole before its subtree is written,
 * so the call after a failure must have no base.
 */
export async function uploadTree(
  content: BackupContent,
  { set, writer, base }: { set: PackSet; writer: PackWriter; base: UploadedTree | null },
  pace: () => Promise<void>,
): Promise<UploadedTree> {
  if (base === null) set.clearWhole();
  const packs = new Set(/* mark: skipped-packs-are-listed */ base?.packs);
  const batches = reachableChunks(
    content,
    (chunk) => {
      const pack = set.markWhole(chunk);
      if (pack !== undefined) packs.add(pack);
      return pack === undefined && !writer.has(chunk);
    },
    (chunk) => base !== null && set.isWhole(chunk),
  );
  for await (const batch of batches) {
    for (const [chunk, bytes] of batch) await writer.add(chunk, bytes);
    await pace();
  }
  await writer.finish();
  for (const pack of writer.written) packs.add(pack);
  return {
    set,
    packs: [...packs],
    peakBytes: Math.max(content.manifest.bytes, base?.peakBytes ?? 0),
    addedBytes: base === null ? 0 : base.addedBytes + totalBytes(writer.written),
  };
}
