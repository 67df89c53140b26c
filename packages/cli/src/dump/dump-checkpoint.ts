/** Turns the rows of a dump into the first checkpoint of a new cluster. */
import { type ChunkName, cursor } from '@smalti/core';
import { type CheckpointRoot, TreeBuilder } from '@smalti/core/checkpoint';
import { NODE_CHECKPOINT_FORMAT } from '@smalti/core/internal';
import { signatureOf } from '@smalti/machine/internal/offline';
import { nodeHasher } from '@smalti/platform-node';
import { bootstrapFromCheckpoint, type Founding } from '@smalti/raft';
import { StateSection } from '@smalti/raft/internal';
import { awaitStore } from '../data-directory/await-store.ts';
import type { NewNode } from '../data-directory/new-node.ts';
import type { DumpHeader, RowBatches } from './dump-format.ts';

/** Chunks are written to the store once they have this size together. */
const BATCH_BYTES = 1024 * 1024;

/**
 * Describes a dump as a checkpoint without sections. Every store supports its format, and a paged group
 * converts it by itself.
 */
export function rootOfDump({
  name,
  version,
  cluster,
  group,
  index,
  time,
  activation,
}: DumpHeader): CheckpointRoot {
  return {
    format: NODE_CHECKPOINT_FORMAT,
    cluster,
    group,
    anchor: cursor(1, index),
    time,
    machine: { signature: signatureOf(name), version },
    configuration: new Uint8Array(0),
    ...(activation !== undefined && { activation }),
    sections: [],
  };
}

/** Stores the sorted rows, and commits their checkpoint. */
export async function storeRows(
  { store, founder }: NewNode,
  root: CheckpointRoot,
  rows: RowBatches,
  checkInterrupt: () => void,
): Promise<Founding> {
  let [batch, bytes] = [new Map<ChunkName, Uint8Array>(), 0];
  const builder = new TreeBuilder(root.format, nodeHasher, (chunk) => {
    batch.set(chunk.name, chunk.bytes);
    bytes += chunk.bytes.length;
  });
  const flush = async (): Promise<void> => {
    checkInterrupt();
    await awaitStore((done) => store.put(batch, done));
    [batch, bytes] = [new Map(), 0];
  };
  const lease = store.lease(null, Number.POSITIVE_INFINITY);
  try {
    for await (const sorted of rows)
      for (const [key, value] of sorted) {
        const item = { key: Buffer.from(key, 'latin1'), value: Buffer.from(value, 'latin1') };
        if (!builder.addShort(item))
          for (const _ of builder.add(item)) if (bytes >= BATCH_BYTES) await flush();
        if (bytes >= BATCH_BYTES) await flush();
      }
    const sections = [{ name: StateSection.machine, ...builder.finish() }];
    const checkpoint = bootstrapFromCheckpoint({ ...root, sections }, founder, nodeHasher);
    for (const [name, chunk] of checkpoint.parts) batch.set(name, chunk);
    await flush();
    await awaitStore((done) => store.commit(checkpoint.manifest, done));
    return checkpoint;
  } finally {
    lease.release();
  }
}
