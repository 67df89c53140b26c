import {
  type ChunkName,
  type Cursor,
  cursor,
  type Manifest,
  type SnapshotItem,
  textCodec,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import type { CheckpointFormat } from '@smalti/core/checkpoint';
import { NODE_CHECKPOINT_FORMAT } from '@smalti/core/internal';
import { CheckpointCutter, itemSource } from '@smalti/raft/internal';
import { SimRandom, simHasher } from '@smalti/simulator';

/** A format whose trees have several levels even with few items. */
export const SMALL_FORMAT: CheckpointFormat = { version: 1, minBytes: 256, targetBytes: 384, maxBytes: 512 };

const LARGE_FORMAT: CheckpointFormat = {
  version: 1,
  minBytes: 16_384,
  targetBytes: 32_768,
  maxBytes: 65_536,
};
const LARGE_ITEM_BYTES = 16_000;

/** A checkpoint to be stored. */
export interface Checkpoint {
  readonly manifest: Manifest;
  readonly chunks: ReadonlyMap<ChunkName, Uint8Array>;
}

/**
 * Builds a checkpoint of `count` items. The seed changes only one item, so different checkpoints share most
 * of their chunks.
 */
export function checkpoint(
  index: number,
  seed = index,
  count = 150,
  term = 1,
  format = SMALL_FORMAT,
): Checkpoint {
  const random = new SimRandom(`checkpoint ${seed}`);
  const changed = random.below(count);
  const items: SnapshotItem[] = Array.from({ length: count }, (_, i) => {
    const value = new SimRandom(`item ${i} ${i === changed ? seed : ''}`).bytes(20 + (i % 50));
    return { key: textCodec.encode(`key ${String(i).padStart(6, '0')}`), value };
  });
  items.push({ key: textCodec.encode('z long'), value: new SimRandom(`long ${seed % 3}`).bytes(3000) });
  return cutCheckpoint(items, cursor(term, index), format);
}

/**
 * Builds a checkpoint of about `bytes` incompressible bytes, which shares no chunk with that of another seed.
 */
export function randomCheckpoint(index: number, bytes: number, seed = index): Checkpoint {
  const count = Math.ceil(bytes / LARGE_ITEM_BYTES);
  const items = randomItems(`random checkpoint ${seed}`, count, Math.min(bytes, LARGE_ITEM_BYTES));
  return cutCheckpoint(items, cursor(1, index), LARGE_FORMAT);
}

/** Builds a checkpoint of at least `count` small chunks. */
export function manyChunks(index: number, count: number): Checkpoint {
  return cutCheckpoint(
    randomItems(`many ${index}`, count, SMALL_FORMAT.maxBytes - 100),
    cursor(1, index),
    SMALL_FORMAT,
  );
}

/** Builds a checkpoint of `bytes` bytes of large values, which give the largest chunks that a node writes. */
export function wideChunks(index: number, bytes: number): Checkpoint {
  const items = randomItems(`wide ${index}`, 4, bytes / 4);
  return cutCheckpoint(items, cursor(1, index), NODE_CHECKPOINT_FORMAT);
}

function randomItems(seed: string, count: number, bytes: number): SnapshotItem[] {
  const random = new SimRandom(seed);
  return Array.from({ length: count }, (_, i) => ({
    key: textCodec.encode(`key ${String(i).padStart(6, '0')}`),
    value: random.bytes(bytes),
  }));
}

function cutCheckpoint(items: readonly SnapshotItem[], anchor: Cursor, format: CheckpointFormat): Checkpoint {
  const cutter = new CheckpointCutter({
    header: {
      format,
      cluster: toClusterId('c3'.repeat(16)),
      group: toGroupId('a1'.repeat(32)),
      anchor,
      time: (anchor.index % 1_000_000) * 10,
      machine: { signature: 'test/items/1', version: 1 },
      configuration: new Uint8Array(0),
    },
    sections: new Map([['machine', itemSource(items)]]),
    hasher: simHasher,
  });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(4096)) chunks.set(name, bytes);
  const { name, bytes } = cutter.result;
  return { manifest: { anchor, root: name, format: format.version, bytes, agreed: false }, chunks };
}
