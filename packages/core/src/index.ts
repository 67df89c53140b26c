export { onAbort } from './building-blocks/abort.ts';
export { backoffMs, withJitter } from './building-blocks/delays.ts';
export { noopMachine } from './building-blocks/noop-machine.ts';
export {
  type Bond,
  type BondCredentials,
  type BondEvents,
  type BondLimits,
  type BondPulse,
  type Connect,
  DEFAULT_BOND_LIMITS,
  LARGEST_HANDSHAKE_BYTES,
  type Lane,
  type Link,
  type LinkEvents,
  type PeerIdentity,
  type Refusal,
  Switchboard,
  type SwitchboardDeps,
  type Transport,
  type TransportGroup,
} from './building-blocks/transport/index.ts';
export {
  type BufferLoan,
  BufferPool,
  declareBorrower,
  isBorrower,
  retainBuffer,
} from './codec/buffer-pool.ts';
export { ByteReader, DecodeError, readSafeInteger } from './codec/byte-reader.ts';
export { ByteWriter, writeSafeInteger } from './codec/byte-writer.ts';
export { bytesCodec, type Codec, jsonCodec, textCodec, withoutCopies } from './codec/codec.ts';
export { compareBytes } from './codec/compare-bytes.ts';
export { crc32 } from './codec/crc32.ts';
export { allocateWithHeadroom } from './codec/headroom.ts';
export { fromHex, toHex } from './codec/hex.ts';
export { ownBytes } from './codec/own-bytes.ts';
export { type ReusableWriter, reusedWriter } from './codec/reused-writer.ts';
export type { ArchiveObject, ByteRange, CheckpointArchive } from './contracts/archive/checkpoint-archive.ts';
export type { ArchivedChunks, ChunkArchive, ChunkRead } from './contracts/archive/chunk-archive.ts';
export type { CommittedLog } from './contracts/archive/committed-log.ts';
export {
  CONTRACTS,
  type ContractName,
  type PluginDescriptor,
  PluginMismatch,
} from './contracts/descriptor.ts';
export { type Discovery, MAX_DISCOVERED_ADDRESSES } from './contracts/discovery.ts';
export type { ApplyContext } from './contracts/machine/apply-context.ts';
export type { BatchingMachine } from './contracts/machine/batching-machine.ts';
export type { CheckpointView, ItemChange, KeyPosition } from './contracts/machine/checkpoint-view.ts';
export type { ItemCursor } from './contracts/machine/item-cursor.ts';
export {
  isSnapshotStateMachine,
  type Snapshot,
  type SnapshotItem,
  type SnapshotSpan,
  type SnapshotStateMachine,
  type StateMachine,
} from './contracts/machine/state-machine.ts';
export type { CalendarMachine, TimedMachine } from './contracts/machine/timed-machine.ts';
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
export { InvariantError, invariant } from './errors/invariant.ts';
export {
  type ErrorCode,
  type ErrorFacts,
  type Outcome,
  RejectCommand,
  SmaltiError,
} from './errors/smalti-error.ts';
export type { Configuration, ConfigurationExtension, Member, Preference } from './formats/configuration.ts';
export { type Entry, EntryKind } from './formats/entry.ts';
export { joinFrames, payloadOf, readFrames } from './formats/frame.ts';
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
export type { Platform } from './ports/platform.ts';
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
