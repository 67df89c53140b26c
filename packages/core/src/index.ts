export { abortedError, onAbort, withSignal } from './abort/abort.ts';
export type { ArchiveObject, ByteRange, CheckpointArchive } from './archive/checkpoint-archive.ts';
export type { CommittedLog } from './archive/committed-log.ts';
export type { ArchivedParts, PartArchive, PartRead } from './archive/part-archive.ts';
export {
  CHECKPOINT_VERSION,
  type CheckpointBase,
  CheckpointCutter,
  type CheckpointFormat,
  type CheckpointHeader,
  type CheckpointOutcome,
  type CheckpointParts,
  type CheckpointRoot,
  type CutCheckpoint,
  type CutPart,
  checkFormat,
  DamagedPart,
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
  isNameOf,
  isVerified,
  itemSource,
  MAX_ITEM_BYTES,
  MAX_ROOT_BYTES,
  MAX_SECTIONS,
  type Marker,
  nameOfPart,
  openRoot,
  type PartMemory,
  PartPlan,
  type PartPlanParts,
  type PlanBytes,
  type Reach,
  type ReachStep,
  ReusedPartMemory,
  reach,
  SEGMENT_BOUNDS,
  type Section,
  StateSection,
  type Tree,
  TreeBuilder,
  toPartName,
  verifyCheckpoint,
  type Walk,
  type WalkAnswer,
  type WalkStep,
  walkTree,
} from './checkpoint/index.ts';
export { InFlightMap } from './client-session/in-flight-map.ts';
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
} from './client-session/index.ts';
export { ByteReader, DecodeError, readSafeInteger } from './codec/byte-reader.ts';
export { ByteWriter, writeSafeInteger } from './codec/byte-writer.ts';
export { bytesCodec, type Codec, decodeTrusted, jsonCodec, textCodec, withoutCopies } from './codec/codec.ts';
export { compareBytes } from './codec/compare-bytes.ts';
export { behind, hasRoom, roomyBytes } from './codec/head-room.ts';
export { fromHex, toHex } from './codec/hex.ts';
export { ownBytes, ownPieces } from './codec/own-bytes.ts';
export { type ReusableWriter, reusedWriter } from './codec/reused-writer.ts';
export { type Discovery, MAX_DISCOVERED_ADDRESSES } from './discovery/discovery.ts';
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
} from './entry/command-envelope.ts';
export { type Entry, EntryKind } from './entry/entry.ts';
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
} from './entry/frame.ts';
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
} from './entry/skip.ts';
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
} from './group/configuration.ts';
export { decodeGenesis, encodeGenesis, type Genesis } from './group/genesis.ts';
export { deriveGroupId, type GroupIngredients } from './group/group-id.ts';
export {
  ClosableIterator,
  type IteratorSource,
} from './iterators/closable-iterator.ts';
export {
  type AnyCheckedMachine,
  CheckedMachine,
  type MachineListener,
  machineError,
} from './machine/checked-machine.ts';
export { CheckedSnapshot, type SnapshotOrigin } from './machine/checked-snapshot.ts';
export type { CheckpointView, ItemChange, KeyPosition } from './machine/checkpoint-view.ts';
export { type ItemCursor, itemCursor } from './machine/item-cursor.ts';
export {
  decodeMachineVersion,
  encodeMachineVersion,
  type KnownVersions,
  versionsOf,
} from './machine/machine-version.ts';
export { noopMachine } from './machine/noop-machine.ts';
export {
  type ApplyContext,
  isSnapshotStateMachine,
  type Snapshot,
  type SnapshotItem,
  type SnapshotSpan,
  type SnapshotStateMachine,
  type StateMachine,
} from './machine/state-machine.ts';
export {
  checkOptions,
  checkOptionsObject,
  isOptionsObject,
  type OptionNames,
} from './options/known-options.ts';
export {
  CheckpointViews,
  type CheckpointViewsDeps,
  type StoredCheckpoint,
} from './paging/checkpoint-views.ts';
export { checkedLogStore } from './plugin/checked-log-store.ts';
export { checkedSnapshotStore } from './plugin/checked-snapshot-store.ts';
export { checkedTransport } from './plugin/checked-transport.ts';
export {
  CONTRACTS,
  type ContractName,
  checkDescriptor,
  type PluginDescriptor,
  PluginMismatch,
} from './plugin/descriptor.ts';
export type { GuardPorts } from './plugin/plugin-guard.ts';
export {
  checkedCodec,
  copyOf,
  isBytes,
  isThenable,
  missingMethod,
  synchronous,
  wrongResult,
} from './plugin/returned-values.ts';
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
export { bringsConfiguration, LogIndex } from './storage/log-index.ts';
export { logOver, type SaveLog } from './storage/log-over.ts';
export { LogState } from './storage/log-state.ts';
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
} from './storage/log-store.ts';
export type { Manifest, PartName, SnapshotLease, SnapshotStore } from './storage/snapshot-store.ts';
export type {
  LogView,
  SyncContext,
  SyncProgress,
  SyncProviderContext,
  SyncSessionContext,
  SyncTiming,
} from './sync/contexts.ts';
export type { ProviderPoll, Settled, SyncProvider } from './sync/provider.ts';
export type { SessionPoll, SyncCost, SyncFarewell, SyncSession } from './sync/session.ts';
export type { Anchor, SnapshotView, SnapshotWriter } from './sync/snapshots.ts';
export type {
  AnyStateMachine,
  CannotSync,
  StateSync,
  StateSyncProvider,
  StateSyncSession,
} from './sync/state-sync.ts';
export type { TicketClaims, TicketGrants, TicketValidator } from './tickets/ticket-validator.ts';
export {
  Acceptor,
  type AcceptorParts,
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
  type HandshakeStep,
  LARGEST_HANDSHAKE_BYTES,
  type Lane,
  type Link,
  type LinkEvents,
  MAX_HANDSHAKE_BYTES,
  type Open,
  Opener,
  type OpenerParts,
  type PeerIdentity,
  type Prove,
  type Proven,
  REFUSAL_CODES,
  type Refusal,
  type RefusalManner,
  type Refuse,
  readRefusal,
  Switchboard,
  type SwitchboardParts,
  type Transport,
  type TransportGroup,
  writeRefusal,
} from './transport/index.ts';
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
