export { abortedError, onAbort, withSignal } from './building-blocks/abort.ts';
export {
  CHECKPOINT_VERSION,
  type CheckpointBase,
  CheckpointCutter,
  type CheckpointCutterOptions,
  type CheckpointFormat,
  type CheckpointHeader,
  type CheckpointOutcome,
  type CheckpointRoot,
  type ChunkMemory,
  ChunkPlan,
  type ChunkPlanOptions,
  type CutCheckpoint,
  type CutChunk,
  checkFormat,
  DamagedChunk,
  DEFAULT_CHECKPOINT_FORMAT,
  decodeFormat,
  decodeMarker,
  decodeOutcome,
  decodeRoot,
  encodeFormat,
  encodeMarker,
  encodeOutcome,
  encodeRoot,
  type ItemSource,
  isCachedAsVerified,
  isNameOf,
  itemSource,
  MAX_ITEM_BYTES,
  MAX_ROOT_BYTES,
  MAX_SECTIONS,
  type Marker,
  nameOfChunk,
  openRoot,
  type PlanBytes,
  type Reach,
  type ReachStep,
  ReusedChunkMemory,
  reach,
  SEGMENT_BOUNDS,
  type Section,
  StateSection,
  type Tree,
  TreeBuilder,
  toChunkName,
  verifyCheckpoint,
  type Walk,
  type WalkAnswer,
  type WalkStep,
  walkTree,
} from './building-blocks/checkpoint/index.ts';
export { InFlightMap } from './building-blocks/client-session/in-flight-map.ts';
export {
  type ClientSessionId,
  type CommandId,
  decodeResults,
  encodeResults,
  MAX_REPLY_BYTES,
  MAX_SESSION_REPLY_BYTES,
  MAX_SESSIONS,
  NO_RESULTS,
  REPLY_OVERHEAD,
  SESSION_IDLE_MS,
  SESSION_STEP_MS,
  type SessionCapture,
  type SessionKey,
  type SessionPreview,
  type SessionReply,
  type SessionState,
  SessionTable,
  type SessionTableHead,
  SessionTableReader,
  type SessionVerdict,
  sessionIdOf,
  sessionKeyAt,
  sessionKeyOf,
  toClientSessionId,
  UNWRITTEN_RESULTS,
} from './building-blocks/client-session/index.ts';
export {
  ClosableIterator,
  type IteratorSource,
} from './building-blocks/closable-iterator.ts';
export { backoffMs, DEFAULT_CALL_TIMEOUT_MS, withJitter } from './building-blocks/delays.ts';
export {
  checkOptions,
  checkOptionsObject,
  isOptionsObject,
  type OptionNames,
} from './building-blocks/known-options.ts';
export { noopMachine } from './building-blocks/noop-machine.ts';
export { bringsConfiguration, LogIndex } from './building-blocks/storage/log-index.ts';
export { logOver, type SaveLog } from './building-blocks/storage/log-over.ts';
export { LogState } from './building-blocks/storage/log-state.ts';
export {
  Acceptor,
  type AcceptorDeps,
  type Bond,
  type BondCredentials,
  type BondEvents,
  type Bonded,
  type BondLimits,
  type BondPulse,
  BondRefused,
  type Challenge,
  type Connect,
  DEFAULT_BOND_LIMITS,
  decodeHandshake,
  encodeHandshake,
  HANDSHAKE_VERSION,
  type HandshakeMessage,
  type HandshakeResult,
  type HandshakeStep,
  LARGEST_HANDSHAKE_BYTES,
  type Lane,
  type Link,
  type LinkEvents,
  MAX_HANDSHAKE_BYTES,
  type Open,
  Opener,
  type OpenerDeps,
  type PeerIdentity,
  type Prove,
  REFUSAL_CODES,
  type Refusal,
  type RefusalOptions,
  type Refuse,
  readRefusal,
  Switchboard,
  type SwitchboardDeps,
  type Transport,
  type TransportGroup,
  writeRefusal,
} from './building-blocks/transport/index.ts';
export {
  checkedCodec,
  copyOf,
  isBytes,
  isThenable,
  missingMethod,
  synchronous,
  wrongResult,
} from './building-blocks/validation/returned-values.ts';
export { ByteReader, DecodeError, readSafeInteger } from './codec/byte-reader.ts';
export { ByteWriter, writeSafeInteger } from './codec/byte-writer.ts';
export { bytesCodec, type Codec, decodeTrusted, jsonCodec, textCodec, withoutCopies } from './codec/codec.ts';
export { compareBytes } from './codec/compare-bytes.ts';
export { allocateWithHeadroom, hasHeadroom, prependHeader } from './codec/head-room.ts';
export { fromHex, toHex } from './codec/hex.ts';
export { ownBytes, ownPieces } from './codec/own-bytes.ts';
export { type ReusableWriter, reusedWriter } from './codec/reused-writer.ts';
export type { ArchiveObject, ByteRange, CheckpointArchive } from './contracts/archive/checkpoint-archive.ts';
export type { ArchivedChunks, ChunkArchive, ChunkRead } from './contracts/archive/chunk-archive.ts';
export type { CommittedLog } from './contracts/archive/committed-log.ts';
export {
  CONTRACTS,
  type ContractName,
  checkDescriptor,
  type PluginDescriptor,
  PluginMismatch,
} from './contracts/descriptor.ts';
export { type Discovery, MAX_DISCOVERED_ADDRESSES } from './contracts/discovery.ts';
export type { CheckpointView, ItemChange, KeyPosition } from './contracts/machine/checkpoint-view.ts';
export { type ItemCursor, itemCursor } from './contracts/machine/item-cursor.ts';
export {
  decodeMachineVersion,
  encodeMachineVersion,
  type KnownVersions,
  versionsOf,
} from './contracts/machine/machine-version.ts';
export {
  type ApplyContext,
  isSnapshotStateMachine,
  type Snapshot,
  type SnapshotItem,
  type SnapshotSpan,
  type SnapshotStateMachine,
  type StateMachine,
} from './contracts/machine/state-machine.ts';
export {
  type GroupLog,
  type HardState,
  type LogExtent,
  type LogStore,
  type LogWrite,
  NO_HARD_STATE,
  type NodeRecord,
  type StoreCallback,
  type StoreIdentity,
  type TermStart,
} from './contracts/storage/log-store.ts';
export type {
  ChunkName,
  Manifest,
  SnapshotLease,
  SnapshotStore,
} from './contracts/storage/snapshot-store.ts';
export type {
  LogView,
  SyncContext,
  SyncProgress,
  SyncProviderContext,
  SyncSessionContext,
  SyncTiming,
} from './contracts/sync/contexts.ts';
export type { ProviderPoll, Settled, SyncProvider } from './contracts/sync/provider.ts';
export type { SessionPoll, SyncCloseContext, SyncCost, SyncSession } from './contracts/sync/session.ts';
export type { Anchor, SnapshotView, SnapshotWriter } from './contracts/sync/snapshots.ts';
export type {
  AnyStateMachine,
  CannotSync,
  StateSync,
  StateSyncProvider,
  StateSyncSession,
} from './contracts/sync/state-sync.ts';
export type { TicketClaims, TicketGrants, TicketValidator } from './contracts/ticket-validator.ts';
export { brand } from './errors/brand.ts';
export { InvariantError, invariant, unreachable, violated } from './errors/invariant.ts';
export {
  type ErrorCode,
  type ErrorFacts,
  type Outcome,
  RejectCommand,
  SmaltiError,
} from './errors/smalti-error.ts';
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
  type SessionPlace,
} from './formats/command-envelope.ts';
export {
  type Configuration,
  type ConfigurationExtension,
  decodeConfiguration,
  encodeConfiguration,
  isAddress,
  keyOf,
  MAX_ADDRESS_BYTES,
  MAX_MEMBERS,
  type Member,
  membersOf,
  type Preference,
} from './formats/configuration.ts';
export { type Entry, EntryKind } from './formats/entry.ts';
export {
  checksumOf,
  type EntryDraft,
  FRAME_HEADER_BYTES,
  Framer,
  isKnownKind,
  joinFrames,
  MAX_PAYLOAD_BYTES,
  payloadOf,
  readFrames,
} from './formats/frame.ts';
export { decodeGenesis, encodeGenesis, type Genesis } from './formats/genesis.ts';
export { deriveGroupId, type GroupIdInputs } from './formats/group-id.ts';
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
export { checkedLogStore } from './host/checked-plugins/checked-log-store.ts';
export {
  type AnyCheckedMachine,
  CheckedMachine,
  type MachineListener,
  machineError,
} from './host/checked-plugins/checked-machine.ts';
export { CheckedSnapshot, type SnapshotOrigin } from './host/checked-plugins/checked-snapshot.ts';
export { checkedSnapshotStore } from './host/checked-plugins/checked-snapshot-store.ts';
export { checkedTransport } from './host/checked-plugins/checked-transport.ts';
export type { GuardPorts } from './host/checked-plugins/plugin-guard.ts';
export {
  CheckpointViews,
  type CheckpointViewsDeps,
  type StoredCheckpoint,
} from './host/paging/checkpoint-views.ts';
export type { Clock, Pacer, Scheduler, Timer } from './ports/clock.ts';
export type { CompressionCodec, Compressor, CompressorCallback } from './ports/compressor.ts';
export {
  type Disk,
  type DiskCallback,
  DiskError,
  type DiskErrorCode,
  type DiskFile,
  type DiskLock,
  type OpenMode,
} from './ports/disk.ts';
export type { Hasher } from './ports/hasher.ts';
export { type LogFields, type Logger, type Meter, silentLogger, silentMeter } from './ports/logger.ts';
export type { Random } from './ports/random.ts';
export {
  type Cursor,
  cursor,
  type Index,
  ORIGIN,
  offset,
  sameCursor,
  showCursor,
  type Term,
  toIndex,
  toTerm,
} from './vocabulary/cursor.ts';
export {
  type BootNonce,
  type ClusterId,
  type GroupId,
  type Incarnation,
  type MemberKey,
  memberId,
  memberIncarnation,
  memberKey,
  type NetworkId,
  type PeerId,
  toBootNonce,
  toClusterId,
  toGroupId,
  toIncarnation,
  toNetworkId,
  toPeerId,
} from './vocabulary/ids.ts';

// Former names, which earlier releases exported.

export {
  /** @deprecated Use `CheckpointCutterOptions`. */
  type CheckpointCutterOptions as CheckpointParts,
  /** @deprecated Use `ChunkMemory`. */
  type ChunkMemory as PartMemory,
  /** @deprecated Use `ChunkPlan`. */
  ChunkPlan as PartPlan,
  /** @deprecated Use `ChunkPlanOptions`. */
  type ChunkPlanOptions as PartPlanParts,
  /** @deprecated Use `CutChunk`. */
  type CutChunk as CutPart,
  /** @deprecated Use `DamagedChunk`. */
  DamagedChunk as DamagedPart,
  /** @deprecated Use `isCachedAsVerified`. */
  isCachedAsVerified as isVerified,
  /** @deprecated Use `nameOfChunk`. */
  nameOfChunk as nameOfPart,
  /** @deprecated Use `ReusedChunkMemory`. */
  ReusedChunkMemory as ReusedPartMemory,
  /** @deprecated Use `toChunkName`. */
  toChunkName as toPartName,
} from './building-blocks/checkpoint/index.ts';
export type {
  /** @deprecated Use `AcceptorDeps`. */
  AcceptorDeps as AcceptorParts,
  /** @deprecated Use `HandshakeResult`. */
  HandshakeResult as Proven,
  /** @deprecated Use `OpenerDeps`. */
  OpenerDeps as OpenerParts,
  /** @deprecated Use `RefusalOptions`. */
  RefusalOptions as RefusalManner,
  /** @deprecated Use `SwitchboardDeps`. */
  SwitchboardDeps as SwitchboardParts,
} from './building-blocks/transport/index.ts';
export {
  /** @deprecated Use `allocateWithHeadroom`. */
  allocateWithHeadroom as roomyBytes,
  /** @deprecated Use `hasHeadroom`. */
  hasHeadroom as hasRoom,
  /** @deprecated Use `prependHeader`. */
  prependHeader as behind,
} from './codec/head-room.ts';
export type {
  /** @deprecated Use `ArchivedChunks`. */
  ArchivedChunks as ArchivedParts,
  /** @deprecated Use `ChunkArchive`. */
  ChunkArchive as PartArchive,
  /** @deprecated Use `ChunkRead`. */
  ChunkRead as PartRead,
} from './contracts/archive/chunk-archive.ts';
export type {
  /** @deprecated Use `ChunkName`. */
  ChunkName as PartName,
} from './contracts/storage/snapshot-store.ts';
export type {
  /** @deprecated Use `SyncCloseContext`. */
  SyncCloseContext as SyncFarewell,
} from './contracts/sync/session.ts';
export type {
  /** @deprecated Use `GroupIdInputs`. */
  GroupIdInputs as GroupIngredients,
} from './formats/group-id.ts';
