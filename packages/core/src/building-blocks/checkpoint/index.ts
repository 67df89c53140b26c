/** Builds, walks, compares and verifies a checkpoint's Merkle tree. For authors of checkpoint stores and sync strategies. */
export {
  type CheckpointBase,
  CheckpointCutter,
  type CheckpointParts,
  type CutCheckpoint,
} from './checkpoint-cutter.ts';
export { DamagedPart } from './damaged-part.ts';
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
export { MAX_ITEM_BYTES } from './part-codec.ts';
export { type PartMemory, ReusedPartMemory } from './part-memory.ts';
export { isNameOf, isVerified, nameOfPart, toPartName } from './part-name.ts';
export { PartPlan, type PartPlanParts, type PlanBytes } from './part-plan.ts';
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
export type { CutPart } from './split-item.ts';
export { StateSection } from './state-sections.ts';
export { type Tree, TreeBuilder } from './tree-builder.ts';
export { openRoot, verifyCheckpoint } from './verify.ts';
export { type Walk, type WalkAnswer, type WalkStep, walkTree } from './walk.ts';
