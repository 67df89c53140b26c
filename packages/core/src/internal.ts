/*
 * The entry point `@smalti/core/internal`: the code that only Smalti's own packages share. It may change in
 * any release.
 */

export {
  ChunkKind,
  decodeChunk,
  type InlineEntry,
  Leaf,
  type LeafEntry,
  type SplitEntry,
  writeEntry,
} from './building-blocks/checkpoint/chunk-codec.ts';
export {
  NAME_BYTES,
  nameFromBytes,
  nameNewChunk,
  nameToBytes,
} from './building-blocks/checkpoint/chunk-name.ts';
export { decodeFrontier, isBeforeFrontier } from './building-blocks/checkpoint/conversion.ts';
export {
  type CheckedChunk,
  checkChunk,
  type ExpectedChunk,
  mayHaveChildren,
  type NodeRef,
} from './building-blocks/checkpoint/expected-chunk.ts';
export {
  hasKeyedNodes,
  hasUnkeyedNodes,
  MAX_FRONTIER_BYTES,
  NEWEST_CHECKPOINT_VERSION,
  NODE_CHECKPOINT_FORMAT,
  readFormat,
  sizesOf,
  writeFormat,
} from './building-blocks/checkpoint/format.ts';
export {
  ChildEntry,
  childBytes,
  INNER_HEADER_BYTES,
  InnerChunk,
  type LastKey,
  maxChildBytes,
  writeChild,
} from './building-blocks/checkpoint/inner-chunk.ts';
export { Outline, type Subtree } from './building-blocks/checkpoint/outline.ts';
export { rootVersionOf } from './building-blocks/checkpoint/root.ts';
export { decodeSplitItem } from './building-blocks/checkpoint/split-item.ts';
export { observeWalk, type WalkedLeaf } from './building-blocks/checkpoint/walk.ts';
export { DEFAULT_CALL_TIMEOUT_MS } from './building-blocks/delays.ts';
export { isOutOfSpace } from './building-blocks/storage/medium/medium-errors.ts';
export {
  describeType,
  isBytes,
  isThenable,
  missingMethod,
  synchronous,
  wrongResult,
} from './building-blocks/validation/returned-values.ts';
export {
  ANYTHING,
  BYTES,
  COUNT,
  FLAG,
  FUNCTION,
  fields,
  listOf,
  NUMBER,
  optional,
  orNull,
  type Shape,
  STRING,
  shape,
  withShape,
} from './building-blocks/validation/shapes.ts';
export {
  entryRangeShape,
  IDENTITY,
  LOG_METADATA,
  MANIFEST,
} from './building-blocks/validation/stored-shapes.ts';
export { forwardingTo, lendTo } from './codec/buffer-pool.ts';
export { decodeTrusted, needsCopies } from './codec/codec.ts';
export { crc32OfLatin1 } from './codec/crc32.ts';
export { hasHeadroom, prependHeader } from './codec/headroom.ts';
export { brand } from './errors/brand.ts';
export { unreachable, violated } from './errors/invariant.ts';
export { messageOf, OMISSION } from './errors/smalti-error.ts';
export { BASE_ACTIVATION, NEWEST_ACTIVATION } from './formats/activation.ts';
export {
  decodeConfiguration,
  encodeConfiguration,
  isAddress,
  keyOf,
  MAX_ADDRESS_BYTES,
  MAX_MEMBERS,
  membersOf,
  readConfiguration,
  writeConfiguration,
} from './formats/configuration.ts';
export {
  checksumOf,
  type EntryDraft,
  FRAME_HEADER_BYTES,
  Framer,
  isKnownKind,
  MAX_PAYLOAD_BYTES,
} from './formats/frame.ts';
export { memberId, memberIncarnation } from './vocabulary/ids.ts';
export { sharedState } from './vocabulary/shared-state.ts';
