import { DecodeError } from '../../codec/byte-reader.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';
import { ReusedChunkMemory } from './chunk-memory.ts';
import { isNameOf, nameOfChunk } from './chunk-name.ts';
import { DamagedChunk } from './damaged-chunk.ts';
import { type CheckpointRoot, decodeRoot } from './root.ts';
import { TreeBuilder } from './tree-builder.ts';
import { type Walk, type WalkStep, walkTree } from './walk.ts';

/**
 * Verifies and decodes a root.
 *
 * @throws DamagedChunk if the bytes do not match the name, or are not a root in a known format.
 */
export function openRoot(name: ChunkName, bytes: Uint8Array, hasher: Hasher): CheckpointRoot {
  if (!isNameOf(name, bytes, hasher)) {
    throw new DamagedChunk(name, `hash mismatch: its content hashes to ${nameOfChunk(bytes, hasher)}`);
  }
  try {
    return decodeRoot(bytes);
  } catch (error) {
    if (error instanceof DecodeError) throw new DamagedChunk(name, error.message, error);
    throw error;
  }
}

/**
 * Verifies a whole checkpoint: every chunk, the order and number of items, and the byte totals. It also
 * checks that the chunk boundaries are where this release would put them, which the hashes alone cannot
 * prove. Meant for tools and tests: it costs as much as reading and rebuilding the checkpoint.
 *
 * @throws DamagedChunk if a check fails.
 */
export function* verifyCheckpoint(name: ChunkName, hasher: Hasher): Walk<CheckpointRoot> {
  const [bytes] = (yield { get: [name] }) ?? [];
  if (bytes === undefined || bytes === null) throw new DamagedChunk(name, 'it is missing');
  const root = openRoot(name, bytes, hasher);
  for (const section of root.sections) {
    const memory = new ReusedChunkMemory();
    const builder = new TreeBuilder(root.format, hasher, () => memory.reuse(), memory);
    const walk = walkTree(section, root.format, hasher);
    let step = walk.next();
    while (step.done !== true) {
      const value: WalkStep = step.value;
      if ('items' in value) for (const item of value.items) for (const _ of builder.add(item));
      step = walk.next(yield value);
    }
    const { top } = builder.finish();
    if (top !== section.top) {
      throw new DamagedChunk(section.top ?? name, `section ${section.name} has the wrong chunk boundaries`);
    }
  }
  return root;
}
