import type { ChunkName, Snapshot } from '@smalti/core';
import type { CheckpointFormat, CheckpointHeader } from '@smalti/core/checkpoint';
import { type CheckpointBase, CheckpointCutter } from '@smalti/raft/internal';
import { simHasher } from '@smalti/simulator';

/** With these sizes, a small state has a tree of several levels. */
export const SMALL_CHUNKS: CheckpointFormat = { version: 1, minBytes: 256, targetBytes: 300, maxBytes: 400 };

/** Splits a snapshot into the chunks of a checkpoint. The caller releases the snapshot. */
export function cutSnapshot(snapshot: Snapshot, base: CheckpointBase | null, format = SMALL_CHUNKS) {
  const header = {
    format,
    cluster: 'c'.repeat(32),
    group: 'd'.repeat(64),
    anchor: { index: 1, term: 1 },
    time: 0,
    machine: { signature: 'keyspace', version: 4 },
    configuration: new Uint8Array(0),
  } as CheckpointHeader;
  const sections = new Map([['machine', snapshot]]);
  const cutter = new CheckpointCutter({ header, sections, hasher: simHasher, base });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(1 << 20)) chunks.set(name, bytes);
  return { root: cutter.result.name, base: cutter.base, done: cutter.done, result: cutter.result, chunks };
}
