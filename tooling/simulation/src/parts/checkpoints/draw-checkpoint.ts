import {
  CheckpointCutter,
  cursor,
  itemSource,
  type Manifest,
  type PartName,
  textCodec,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { SimRandom } from '@smalti/simulator';

const ITEMS = 30;
const FORMAT = { version: 1, minBytes: 256, targetBytes: 384, maxBytes: 512 } as const;

export const GROUP = toGroupId('a1'.repeat(32));

/** A checkpoint with all its chunks. */
export interface Checkpoint {
  readonly manifest: Manifest;
  readonly parts: ReadonlyMap<PartName, Uint8Array>;
}

/** Builds the checkpoint at an index. Every fifth item depends on the index, and the other items are the same in all checkpoints. */
export function checkpointAt(index: number): Checkpoint {
  const items = Array.from({ length: ITEMS }, (_, i) => ({
    key: textCodec.encode(`key ${String(i).padStart(3, '0')}`),
    value: new SimRandom(`item ${i} ${i % 5 === index % 5 ? index : ''}`).bytes(60),
  }));
  const anchor = cursor(1, index);
  const cutter = new CheckpointCutter({
    header: {
      format: FORMAT,
      cluster: toClusterId('c3'.repeat(16)),
      group: GROUP,
      anchor,
      time: index,
      machine: { signature: 'seeds/items/1', version: 1 },
      configuration: new Uint8Array(0),
    },
    sections: new Map([['machine', itemSource(items)]]),
    hasher: nodeHasher,
  });
  const parts = new Map<PartName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(4_096)) parts.set(name, bytes);
  const { name: root, bytes } = cutter.result;
  return { manifest: { anchor, root, format: 1, bytes, agreed: false }, parts };
}
