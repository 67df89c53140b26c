/** Keeps the root of `@smalti/core` small, and keeps this repository from using its deprecated names. */
import { parseSync } from 'oxc-parser';
import type { Repository, Violation } from './repository.ts';

const CORE_INDEX_FILE = 'packages/core/src/index.ts';

/**
 * The root exports the contracts, the helpers that plugins and guides use, and the types that public
 * signatures refer to. A name in this list is promised for every later release.
 */
const PUBLIC_NAMES = new Set(
  `
  allocateWithHeadroom Anchor AnyStateMachine ApplyContext ArchivedChunks ArchiveObject backoffMs
  Bond BondCredentials BondEvents BondLimits BondPulse BootNonce BufferLoan BufferPool
  ByteRange ByteReader bytesCodec ByteWriter CannotSync
  CheckpointArchive CheckpointView ChunkArchive ChunkName ChunkRead Clock ClusterId Codec CommittedLog compareBytes
  CompressionCodec Compressor CompressorCallback Configuration ConfigurationExtension Connect ContractName CONTRACTS
  crc32 cursor Cursor declareBorrower DecodeError
  DEFAULT_BOND_LIMITS Discovery Disk DiskCallback DiskError DiskErrorCode DiskFile DiskLock
  Entry EntryKind ErrorCode ErrorFacts fromHex GroupId GroupLog HardState Hasher Incarnation Index invariant
  InvariantError isBorrower isSnapshotStateMachine ItemChange ItemCursor joinFrames jsonCodec KeyPosition Lane
  LARGEST_HANDSHAKE_BYTES Link LinkEvents LogExtent LogFields Logger LogStore LogView LogWrite Manifest
  MAX_DISCOVERED_ADDRESSES Member memberKey MemberKey Meter NetworkId NO_HARD_STATE NodeRecord noopMachine offset
  onAbort OpenMode ORIGIN Outcome ownBytes Pacer payloadOf PeerId PeerIdentity PluginDescriptor
  PluginMismatch Preference ProviderPoll Random readFrames readSafeInteger Refusal RejectCommand retainBuffer ReusableWriter
  reusedWriter sameCursor Scheduler SessionPoll Settled showCursor silentLogger silentMeter SmaltiError
  Snapshot SnapshotItem SnapshotLease SnapshotSpan SnapshotStateMachine SnapshotStore SnapshotView SnapshotWriter
  StateMachine StateSync StateSyncProvider StateSyncSession StoreCallback StoreIdentity Switchboard SwitchboardDeps
  SyncCloseContext SyncContext SyncCost SyncProgress SyncProvider SyncProviderContext SyncSession SyncSessionContext
  SyncTiming Term TermStart textCodec TicketClaims TicketGrants TicketValidator Timer toBootNonce toClusterId
  toGroupId toHex toIncarnation toIndex toNetworkId toPeerId toTerm Transport TransportGroup withJitter withoutCopies
  writeSafeInteger Platform BatchingMachine TimedMachine CalendarMachine
  `.match(/\w+/g),
);

/** Checks that each name at the root is either in the list, or deprecated. */
export function checkCoreRoot(repository: Repository): Violation[] {
  const unlisted = readExports(repository, CORE_INDEX_FILE).filter(({ name }) => !PUBLIC_NAMES.has(name));
  return unlisted.map(({ path, name }) => ({
    path,
    message: `${name} is not a public name: export it from internal.ts, or add it to PUBLIC_NAMES in tooling/repo-checks`,
  }));
}

/** Returns the names that a file exports, each with the text of its `@deprecated` tag. */
function readExports({ files }: Repository, path: string) {
  const text = files.find((file) => file.path === path)?.text ?? '';
  return parseSync(path, text)
    .module.staticExports.flatMap(({ entries }) => entries)
    .flatMap(({ exportName: { name }, start }) => {
      const advice = /@deprecated ([^*]+) \*\/\s*$/.exec(text.slice(0, start))?.[1];
      return name === null ? [] : [{ path, name, advice }];
    });
}
