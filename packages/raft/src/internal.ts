/** These exports exist for Smalti's own packages, and may change in any release. */

export { DEFAULT_ACTION_DRAIN_MS } from './api/defaults.ts';
export { refuseUsedCheckpointStore } from './bootstrap/earlier-checkpoints.ts';
export { withDescendants } from './catch-up/strategy-codecs.ts';
export { type AnyCheckedMachine, CheckedMachine, machineError } from './checked/checked-machine.ts';
export { checkedSnapshotStore, supportsGetMany } from './checked/checked-snapshot-store.ts';
export { checkedTransport } from './checked/checked-transport.ts';
export type { ClosePorts } from './checked/slow-calls.ts';
export {
  decodeResults,
  encodeResults,
  NO_RESULTS,
  UNWRITTEN_RESULTS,
} from './client-sessions/session-reply.ts';
export { SessionTable, type SessionVerdict } from './client-sessions/session-table.ts';
export { SessionTableReader } from './client-sessions/session-table-reader.ts';
export { BaseRecorder } from './cutting/base-recorder.ts';
export { isLossless } from './cutting/checked-snapshot.ts';
export { type CheckpointBase, CheckpointCutter, type CutCheckpoint } from './cutting/checkpoint-cutter.ts';
export { type ItemSource, itemSource } from './cutting/item-source.ts';
export { decodeMarker, encodeMarker } from './cutting/marker.ts';
export { StateSection } from './cutting/state-sections.ts';
export { leadChangeOf } from './engine/log/records.ts';
export { type CommandEnvelope, decodeEnvelope, encodeEnvelope } from './formats/command-envelope.ts';
export { decodeGenesis, encodeGenesis } from './formats/genesis.ts';
export { deriveGroupId } from './formats/group-id.ts';
export {
  decodeSkip,
  type EntryName,
  encodeSkip,
  isSkipReason,
  MAX_SKIP_REASON_BYTES,
  nameOfEntry,
  sameEntry,
} from './formats/skip.ts';
export { type GroupInternals, withInternals } from './group/group.ts';
export { isCrowded, memoryShortageAdvice } from './members/crowding.ts';
export { CheckpointViews, type StoredCheckpoint } from './paging/checkpoint-views.ts';
export type { LaneTraffic } from './peers/peer-traffic.ts';
export { unlockedError } from './plugins/directory-lock.ts';
export {
  checkFactory,
  closeRefused,
  createStrategies,
  descriptorOf,
  FACTORY_KINDS,
  type FactoryKind,
  isHub,
  openPlugin,
} from './plugins/factories.ts';
export { RestoreMarker } from './plugins/restore-marker.ts';
export { StoreDirectory } from './plugins/store-directory.ts';
export {
  BUILT_IN_STORES,
  STORE_PATHS,
  type StoreKind,
  type StoreOwner,
  type StoreRecord,
} from './plugins/store-record.ts';
export { appendOrigin, type LogAdditions } from './recovery/append-origin.ts';
export { OfflineReplay } from './recovery/offline-replay.ts';
