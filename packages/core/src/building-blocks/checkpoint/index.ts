/**
 * Builds, walks, compares and verifies a checkpoint's Merkle tree. For authors of checkpoint stores and sync
 * strategies.
 */
export {
  type CheckpointBase,
  CheckpointCutter,
  type CheckpointCutterOptions,
  type CutCheckpoint,
} from './checkpoint-cutter.ts';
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
export { type ItemSource, itemSource } from './item-source.ts';
export { decodeMarker, encodeMarker, type Marker } from './marker.ts';
export { type CheckpointOutcome, decodeOutcome, encodeOutcome } from './outcome.ts';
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
export { StateSection } from './state-sections.ts';
export { type Tree, TreeBuilder } from './tree-builder.ts';
export { openRoot, verifyCheckpoint } from './verify.ts';
export { type Walk, type WalkAnswer, type WalkStep, walkTree } from './walk.ts';

// Former names, which earlier releases exported.

export type {
  /** @deprecated Use `CheckpointCutterOptions`. */
  CheckpointCutterOptions as CheckpointParts,
} from './checkpoint-cutter.ts';
export {
  /** @deprecated Use `ChunkMemory`. */
  type ChunkMemory as PartMemory,
  /** @deprecated Use `ReusedChunkMemory`. */
  ReusedChunkMemory as ReusedPartMemory,
} from './chunk-memory.ts';
export {
  /** @deprecated Use `isCachedAsVerified`. */
  isCachedAsVerified as isVerified,
  /** @deprecated Use `nameOfChunk`. */
  nameOfChunk as nameOfPart,
  /** @deprecated Use `toChunkName`. */
  toChunkName as toPartName,
} from './chunk-name.ts';
export {
  /** @deprecated Use `ChunkPlan`. */
  ChunkPlan as PartPlan,
  /** @deprecated Use `ChunkPlanOptions`. */
  type ChunkPlanOptions as PartPlanParts,
} from './chunk-plan.ts';
export {
  /** @deprecated Use `DamagedChunk`. */
  DamagedChunk as DamagedPart,
} from './damaged-chunk.ts';
export type {
  /** @deprecated Use `CutChunk`. */
  CutChunk as CutPart,
} from './split-item.ts';
