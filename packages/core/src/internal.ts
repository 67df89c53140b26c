/*
 * The entry point `@smalti/core/internal`: the code that only Smalti's own packages share. It may change in
 * any release.
 */

export { abortedError, withSignal } from './building-blocks/abort.ts';
export { captureContext, runDetached } from './building-blocks/async-scope.ts';
export { BaseRecorder } from './building-blocks/checkpoint/base-recorder.ts';
export {
  checkChunk,
  type ExpectedChunk,
  mayHaveChildren,
} from './building-blocks/checkpoint/expected-chunk.ts';
export {
  MAX_FRONTIER_BYTES,
  NEWEST_CHECKPOINT_VERSION,
  NODE_CHECKPOINT_FORMAT,
} from './building-blocks/checkpoint/format.ts';
export { readItemBatches } from './building-blocks/checkpoint/item-source.ts';
export { rootVersionOf } from './building-blocks/checkpoint/root.ts';
export { observeWalk, type WalkedLeaf, walkRange } from './building-blocks/checkpoint/walk.ts';
export { InFlightMap } from './building-blocks/client-session/in-flight-map.ts';
export { ClosableIterator, type IteratorSource } from './building-blocks/closable-iterator.ts';
export { DEFAULT_CALL_TIMEOUT_MS } from './building-blocks/delays.ts';
export { checkOptions, checkOptionsObject, isOptionsObject } from './building-blocks/known-options.ts';
export {
  checkedCodec,
  copyOf,
  isBytes,
  isThenable,
  missingMethod,
  synchronous,
  wrongResult,
} from './building-blocks/validation/returned-values.ts';
export { forwardingTo, lendTo } from './codec/buffer-pool.ts';
export { decodeTrusted } from './codec/codec.ts';
export { hasHeadroom, prependHeader } from './codec/headroom.ts';
export { ownPieces } from './codec/own-bytes.ts';
export { checkDescriptor } from './contracts/descriptor.ts';
export { itemCursor } from './contracts/machine/item-cursor.ts';
export {
  decodeMachineVersion,
  encodeMachineVersion,
  type KnownVersions,
  versionsOf,
} from './contracts/machine/machine-version.ts';
export { brand } from './errors/brand.ts';
export { unreachable, violated } from './errors/invariant.ts';
export { awaitNextPart, withUnknownOutcome } from './errors/unknown-outcome.ts';
export { decodeActivation, encodeActivation, isActivated, NEWEST_ACTIVATION } from './formats/activation.ts';
export {
  type CommandEnvelope,
  decodeEnvelope,
  encodeEnvelope,
  MAX_ENVELOPE_BYTES,
  MAX_RUN_PARTS,
  type PlainCommand,
  type RunPart,
  type SessionClose,
  type SessionCommand,
  type SessionFill,
} from './formats/command-envelope.ts';
export {
  decodeConfiguration,
  encodeConfiguration,
  isAddress,
  keyOf,
  MAX_ADDRESS_BYTES,
  MAX_MEMBERS,
  membersOf,
} from './formats/configuration.ts';
export {
  checksumOf,
  type EntryDraft,
  FRAME_HEADER_BYTES,
  Framer,
  isKnownKind,
  MAX_PAYLOAD_BYTES,
} from './formats/frame.ts';
export { decodeGenesis, encodeGenesis, type Genesis } from './formats/genesis.ts';
export { deriveGroupId, type GroupIdInputs } from './formats/group-id.ts';
export { type InputIssue, joinIssues, splitIssues } from './formats/input-issues.ts';
export {
  decodeSkip,
  type EntryName,
  encodeSkip,
  isSkipReason,
  MAX_SKIP_REASON_BYTES,
  nameOfEntry,
  SKIPPED_REASON,
  type Skip,
  sameEntry,
} from './formats/skip.ts';
export type { Ancestry, AncestryPort, ClusterOrigin, Epoch } from './host/ancestry.ts';
export { checkedLogStore } from './host/checked-plugins/checked-log-store.ts';
export {
  CheckedMachine,
  type MachineListener,
  machineError,
} from './host/checked-plugins/checked-machine.ts';
export {
  CheckedSnapshot,
  isLossless,
  LOSSLESS,
  type SnapshotOrigin,
} from './host/checked-plugins/checked-snapshot.ts';
export {
  checkedSnapshotStore,
  checkStoreSupports,
  storeCheckpointVersion,
  supportsGetMany,
} from './host/checked-plugins/checked-snapshot-store.ts';
export { checkedTransport } from './host/checked-plugins/checked-transport.ts';
export { loneHost, prepareAlone } from './host/checked-plugins/lone-service.ts';
export * from './host/checked-plugins/machine-hooks.ts';
export type { GuardPorts } from './host/checked-plugins/plugin-guard.ts';
export * from './host/checked-plugins/service-hooks.ts';
export { type ClosePorts, limitClose, warnOfSlowClose } from './host/checked-plugins/slow-calls.ts';
export { HandlerSlice } from './host/handlers/handler-slice.ts';
export { describeTerminations, wasTerminated } from './host/handlers/terminations.ts';
export {
  CheckpointViews,
  type CheckpointViewsDeps,
  type StoredCheckpoint,
} from './host/paging/checkpoint-views.ts';
export { memberId, memberIncarnation } from './vocabulary/ids.ts';
export { sharedState } from './vocabulary/shared-state.ts';
