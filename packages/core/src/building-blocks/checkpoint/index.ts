/**
 * Builds, walks, compares and verifies a checkpoint's Merkle tree. For authors of checkpoint stores and sync
 * strategies.
 */
export { MAX_ITEM_BYTES } from './chunk-codec.ts';
export { type ChunkMemory, ReusedChunkMemory } from './chunk-memory.ts';
export { cacheAsVerified, isCachedAsVerified, isNameOf, nameOfChunk, toChunkName } from './chunk-name.ts';
export { ChunkPlan, type ChunkPlanOptions, type PlanBytes } from './chunk-plan.ts';
export { DamagedChunk } from './damaged-chunk.ts';
export {
  CHECKPOINT_VERSION,
  type CheckpointFormat,
  checkFormat,
  DEFAULT_CHECKPOINT_FORMAT,
  decodeFormat,
  encodeFormat,
  SEGMENT_BOUNDS,
} from './format.ts';
export { type Reach, type ReachStep, reach } from './reach.ts';
export {
  type CheckpointHeader,
  type CheckpointRoot,
  decodeRoot,
  encodeRoot,
  MAX_ROOT_BYTES,
  MAX_SECTIONS,
  type Section,
} from './root.ts';
export type { CutChunk } from './split-item.ts';
export { type Tree, TreeBuilder } from './tree-builder.ts';
export { openRoot, verifyCheckpoint } from './verify.ts';
export { type Walk, type WalkAnswer, type WalkStep, walkTree } from './walk.ts';
