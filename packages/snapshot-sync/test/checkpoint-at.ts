import { type ChunkName, type Cursor, type Entry, type Manifest, textCodec } from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { CheckpointCutter, itemSource } from '@smalti/raft/internal';
import { SimRandom, simHasher } from '@smalti/simulator';
import { cluster, group } from '@smalti/sync-harness';

/** A checkpoint in its stored form. */
export interface Checkpoint {
  readonly at: Cursor;
  readonly root: ChunkName;
  readonly manifest: Manifest;
  readonly chunks: ReadonlyMap<ChunkName, Uint8Array>;
  /** The total size of the distinct chunks. */
  readonly bytes: number;
}

/**
 * Builds the checkpoint at an index from items of 100 bytes and one long item. The items that `changed`
 * selects are unique to that index.
 */
export function checkpointAt(
  entry: Entry | undefined,
  count: number,
  changed: (item: number) => boolean = () => false,
  longBytes = 20_000,
  version = 1,
): Checkpoint {
  if (entry === undefined) throw new Error('there is no such entry');
  const at: Cursor = { index: entry.index, term: entry.term };
  const items = Array.from({ length: count }, (_, i) => ({
    key: textCodec.encode(`key ${String(i).padStart(8, '0')}`),
    value: new SimRandom(`item ${i} ${changed(i) ? at.index : ''}`).bytes(90),
  }));
  items.push({ key: textCodec.encode('long'), value: new SimRandom('long').bytes(longBytes) });
  const cutter = new CheckpointCutter({
    header: {
      format: { ...DEFAULT_CHECKPOINT_FORMAT, version },
      cluster,
      group,
      anchor: at,
      time: at.index * 10,
      machine: { signature: 'test/items/1', version: 1 },
      configuration: new Uint8Array(8),
    },
    sections: new Map([['machine', itemSource(items)]]),
    hasher: simHasher,
  });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(65_536)) chunks.set(name, bytes);
  const { name: root, bytes: all } = cutter.result;
  const bytes = [...chunks.values()].reduce((sum, { length }) => sum + length, 0);
  return {
    at,
    root,
    chunks,
    bytes,
    manifest: { anchor: at, root, format: version, bytes: all, agreed: true },
  };
}
