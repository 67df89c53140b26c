import {
  type Anchor,
  DecodeError,
  type GroupLog,
  type Index,
  type Manifest,
  type PeerId,
  SmaltiError,
  type SnapshotStore,
  type StoreCallback,
  showCursor,
  type Term,
} from '@smalti/core';
import { membersOf, NEWEST_CHECKPOINT_VERSION } from '@smalti/core/internal';
import { call, run, type Steps } from '@smalti/core/steps';
import { checkStoreSupports, versionsOf } from '@smalti/core-internal';
import { type GenesisEntry, openGenesisEntry } from '../../bootstrap/bootstrap.ts';
import type { EarlierCheckpoint } from '../../bootstrap/earlier-checkpoints.ts';
import { CheckpointCutter } from '../../cutting/checkpoint-cutter.ts';
import { itemSource } from '../../cutting/item-source.ts';
import { StateSection } from '../../cutting/state-sections.ts';
import { decodeEntryConfiguration } from '../../engine/log/log.ts';
import { discardState } from '../../machine/machine-calls.ts';
import { CheckpointReader } from '../checkpoint-reader.ts';
import {
  type CheckpointMetadata,
  canReplayFromStart,
  isDamage,
  isUnsupported,
  type LoadDeps,
  type LoadedCheckpoint,
  loadSteps,
  readGenesisEntry,
  readMetadata,
} from '../load.ts';
import { findSupportedCheckpoint } from './supported-checkpoint.ts';

/**
 * A smaller checkpoint is loaded before the node connects, because that takes about as long as connecting.
 */
const MIN_DEFERRED_BYTES = 8 * 1024 * 1024;

/** The state from which a replica starts. */
export type StartState =
  /** The log is complete, and the state machine starts empty. */
  | {
      readonly type: 'log';
      /** The checkpoints in the store, if the log is empty. Bootstrap judges them. */
      readonly earlier?: readonly EarlierCheckpoint[];
    }
  /** A checkpoint, and the log after it. */
  | { readonly type: 'checkpoint'; readonly loaded: LoadedCheckpoint }
  /**
   * The log was compacted or begins with a dropped machine version, and no later checkpoint is readable. The
   * node replicates and votes, but applies nothing until it has fetched the checkpoint `anchor` from its
   * peers.
   */
  | {
      readonly type: 'needs-state';
      readonly genesisEntry: GenesisEntry;
      readonly anchor: Anchor;
      readonly why: SmaltiError;
    };

/**
 * The result of a restore: the state, or a large checkpoint that the replica loads after it has connected.
 */
export type Restored = StartState | { readonly type: 'deferred'; readonly metadata: CheckpointMetadata };

/** Returns the checkpoint from which the replica starts, or null. */
export function checkpointOf(restored: Restored): CheckpointMetadata | null {
  if (restored.type === 'deferred') return restored.metadata;
  return restored.type === 'checkpoint' ? restored.loaded : null;
}

/** Returns the genesis entry if the restore provided it, or null. */
export function genesisEntryOf(restored: Restored): GenesisEntry | null {
  return (restored.type === 'needs-state' ? restored : checkpointOf(restored))?.genesisEntry ?? null;
}

/**
 * Reads the group time of the log's last entry, which may be the genesis entry or the checkpoint's marker
 * entry.
 */
export function readLastStamp(
  log: GroupLog,
  restored: Restored,
  genesisEntry: GenesisEntry,
  done: StoreCallback<number>,
): void {
  const { last } = log;
  const { anchor, time } = checkpointOf(restored)?.root ?? {
    anchor: genesisEntry.entry,
    time: genesisEntry.entry.stamp,
  };
  if (last.index === anchor.index) done(null, time);
  else log.read(last.index, last.index, 1, (error, entries) => done(error, entries?.[0]?.stamp ?? time));
}

/** The dependencies of a restore. */
export interface RestoreDeps extends Omit<LoadDeps, 'store'> {
  readonly store: SnapshotStore;
  readonly log: GroupLog;
  readonly self: PeerId;
  /** The stored genesis entries of the groups that this node has joined. */
  readonly genesisFrames: readonly Uint8Array[];
  readonly note: (text: string) => void;
  /** Returns true once the result is no longer needed. Default: it always is. */
  readonly isCancelled?: () => boolean;
}

/**
 * Loads a replica's initial state: the newest agreed checkpoint at or after the log's base. An interrupted
 * install is completed. The load of a large checkpoint may be left to the replica. Called once, after the log
 * is opened and before the node takes part.
 *
 * Fails with the stores' errors; with `STORAGE_CORRUPT` if the log was compacted and no checkpoint covers the
 * gap; or with `STORAGE_VERSION`, `STORAGE_FOREIGN` or `MACHINE_FAILED` if the newest checkpoint is intact
 * but cannot be loaded. Nothing has been changed then.
 */
export function restore(deps: RestoreDeps, done: StoreCallback<Restored>): void {
  run(restoreSteps(deps), (error, restored) =>
    deps.scheduler.endOfTurn(() => done(error as SmaltiError | null, restored ?? { type: 'log' })),
  );
}

function* restoreSteps(deps: RestoreDeps): Steps<Restored> {
  const { log, store } = deps;
  if (log.last.index === 0) return { type: 'log', earlier: yield* readEarlierCheckpoints(deps) };
  const manifests = store.manifests().filter(({ anchor }) => anchor.index >= log.base.index);
  const metadata = yield* readIfDeferrable(
    deps,
    manifests.findLast(({ agreed }) => agreed),
  );
  if (metadata !== null) return { type: 'deferred', metadata };
  const state = yield* loadNewestState(deps, manifests);
  if (state.type === 'checkpoint') yield* alignLogWithCheckpoint(log, state.loaded);
  return state;
}

/** Reads the cluster of each checkpoint in the store. */
function* readEarlierCheckpoints(deps: RestoreDeps): Steps<EarlierCheckpoint[]> {
  const found: EarlierCheckpoint[] = [];
  for (const manifest of deps.store.manifests()) {
    const reader = createReader(deps, anchorOf(manifest));
    try {
      found.push({ at: manifest.anchor, cluster: (yield* reader.root()).cluster });
    } catch (thrown) {
      const error = reader.toCallerError(thrown);
      if (!isDamage(error) && !isUnsupported(error)) throw error;
      found.push({ at: manifest.anchor, cluster: error as SmaltiError });
    }
  }
  return found;
}

/**
 * Returns the metadata of a checkpoint that may be loaded after the node has connected, or null. A paged
 * state opens at once, and a sole voter neither lags nor helps to form a quorum.
 */
function* readIfDeferrable(
  deps: RestoreDeps,
  manifest: Manifest | undefined,
): Steps<CheckpointMetadata | null> {
  const { log, store, machine, views, self } = deps;
  if (manifest === undefined || manifest.bytes < MIN_DEFERRED_BYTES || views !== undefined) return null;
  const anchor = anchorOf(manifest);
  if (!hasOtherVoter(self, log) || !isAligned(log, anchor)) return null;
  try {
    checkStoreSupports(store, manifest.format);
    const metadata = yield* readMetadata(createReader(deps, anchor), anchor, machine);
    return foreignClusterError(log, anchor, metadata.genesisEntry) === null ? metadata : null;
  } catch (error) {
    // The load meets any other error again, and handles it.
    if ((error as SmaltiError).code === 'STORAGE_FAILED') throw error;
    return null;
  }
}

/**
 * Loads the newest agreed checkpoint among `manifests` that is not damaged. It never changes the log, and
 * throws like {@link restore}.
 */
export function* loadNewestState(deps: RestoreDeps, manifests: readonly Manifest[]): Steps<StartState> {
  const { log, store } = deps;
  let damage: SmaltiError | null = null;
  for (const manifest of manifests.filter(({ agreed }) => agreed).reverse()) {
    const anchor = anchorOf(manifest);
    // The reader refuses a version that this release does not know.
    if (manifest.format <= NEWEST_CHECKPOINT_VERSION) checkStoreSupports(store, manifest.format);
    try {
      const loaded = yield* loadOrRepair(deps, anchor);
      const strange = foreignClusterError(log, anchor, loaded.genesisEntry);
      if (strange !== null) {
        discardState(loaded);
        throw strange;
      }
      return { type: 'checkpoint', loaded };
    } catch (error) {
      if (damage !== null && isUnsupported(error)) break;
      const later =
        damage === null && isUnsupported(error) ? yield* handleDroppedVersion(deps, anchor.at.index) : null;
      if (later !== null) return later;
      if (!isDamage(error)) throw error;
      deps.note(`${error.message}; ignoring it`);
      damage ??= error;
    }
  }
  return yield* restoreWithoutCheckpoint(deps, damage);
}

function* restoreWithoutCheckpoint(deps: RestoreDeps, damage: SmaltiError | null): Steps<StartState> {
  const { log, machine } = deps;
  if (log.base.index > 0) return yield* restoreWithoutState(deps, damage);
  const genesisEntry = versionsOf(machine).oldest > 1 ? storedGenesisEntry(deps) : null;
  if (genesisEntry === null || canReplayFromStart(machine, genesisEntry)) return { type: 'log' };
  if (damage !== null) return yield* restoreWithoutState(deps, damage);
  return (yield* handleDroppedVersion(deps, log.base.index)) ?? { type: 'log' };
}

/**
 * Handles a state at `index` whose machine version is dropped. A store hides a checkpoint whose manifest is
 * damaged, so only the log shows whether the peers have a later one. Returns null if they have none, or if
 * this node could not install it.
 */
function* handleDroppedVersion(deps: RestoreDeps, index: Index): Steps<StartState | null> {
  if (deps.store.durable === false || isOnlyMember(deps.self, deps.log)) return null;
  const anchor = yield* findSupportedCheckpoint(deps.log, index, versionsOf(deps.machine));
  const genesisEntry = anchor === null ? null : storedGenesisEntry(deps);
  if (anchor === null || genesisEntry === null) return null;
  const text = `the checkpoint at ${showCursor(anchor.at)} is missing, and the state before it has a version below the state machine's oldestVersion`;
  return { type: 'needs-state', genesisEntry, anchor, why: new SmaltiError('STORAGE_CORRUPT', text) };
}

/**
 * Loads a checkpoint, and rebuilds the chunk that holds the genesis entry if that chunk is damaged. All
 * checkpoints share this chunk, and a sole voter has no peer to fetch it from. The chunk is rebuilt from
 * entry 1, taken from the log or from the node's stored genesis entries.
 */
function* loadOrRepair(deps: RestoreDeps, anchor: Anchor): Steps<LoadedCheckpoint> {
  const load = (): Steps<LoadedCheckpoint> =>
    loadSteps(createReader(deps, anchor), anchor, deps.machine, deps);
  const earlierDamage = deps.views?.damage;
  try {
    return yield* load();
  } catch (error) {
    // `changesSince` may have met a damaged chunk of another checkpoint. From now on it returns null, so this
    // one alone is read.
    if (isDamage(error) && deps.views?.damage !== earlierDamage) return yield* load();
    if (!isDamage(error) || !(yield* repairGenesisChunk(deps, anchor, error.details.part))) throw error;
    deps.note(`${error.message}; restoring the missing chunks from other sources`);
  }
  return yield* load();
}

/**
 * @returns false if nothing was repaired: another chunk is damaged, entry 1 is unavailable, or the disk is
 * full.
 */
function* repairGenesisChunk(deps: RestoreDeps, anchor: Anchor, damaged: unknown): Steps<boolean> {
  const genesisEntry = storedGenesisEntry(deps);
  if (genesisEntry === null) return false;
  const reader = createReader(deps, anchor);
  try {
    const header = yield* reader.root();
    const source = itemSource([{ key: new Uint8Array(0), value: genesisEntry.entry.frame }]);
    const sections = new Map([[StateSection.birth, source]]);
    const chunker = new CheckpointCutter({ header, sections, hasher: deps.hasher });
    const chunk = chunker.step(Number.POSITIVE_INFINITY).find(({ name }) => name === damaged);
    if (chunk === undefined) return false;
    yield* call<void>((done) => deps.store.put(new Map([[chunk.name, chunk.bytes]]), done));
    return true;
  } catch (error) {
    const converted = reader.toCallerError(error);
    if (isDamage(converted) || (converted as SmaltiError).code === 'STORAGE_FULL') return false;
    throw converted;
  }
}

/**
 * Returns an error if the checkpoint belongs to another cluster, since it would replace this cluster's log.
 * Otherwise returns null.
 */
function foreignClusterError(
  { configurations }: GroupLog,
  { at }: Anchor,
  genesisEntry: GenesisEntry,
): SmaltiError | null {
  if (configurations.every((entry) => genesisEntry.framer.verify(entry))) return null;
  const { cluster } = genesisEntry.genesis;
  const text = `the checkpoint at ${showCursor(at)} belongs to cluster ${cluster}, but this node's log belongs to another: use a separate directory for each cluster`;
  return new SmaltiError('STORAGE_FOREIGN', text, { details: { found: cluster } });
}

/**
 * Handles a log that cannot be replayed from its first entry, and for which no agreed checkpoint is readable.
 */
function* restoreWithoutState(deps: RestoreDeps, damage: SmaltiError | null): Steps<StartState> {
  const manifests = [...deps.store.manifests()].reverse();
  const newest = manifests.find(({ agreed }) => agreed);
  const genesisEntry = newest === undefined ? null : yield* findGenesisEntry(deps, manifests);
  if (newest === undefined || genesisEntry === null) {
    const text =
      `the log starts after ${showCursor(deps.log.base)}, and no checkpoint of the earlier entries is ` +
      'readable: give this node its checkpoint store, or an empty directory if a majority of the voters is healthy. Keep the old directory. ' +
      'After a read error, first check the disk and start the node again';
    throw new SmaltiError('STORAGE_CORRUPT', text, { cause: damage });
  }
  const strange = foreignClusterError(deps.log, anchorOf(newest), genesisEntry);
  if (strange !== null) throw strange;
  if (isOnlyMember(deps.self, deps.log)) {
    const gap =
      deps.log.base.index > 0
        ? `the log starts after ${showCursor(deps.log.base)}, no checkpoint of the earlier entries`
        : 'no checkpoint of a supported state machine version';
    const text = `${gap} is readable, and the group has no other member that could supply one: restore a backup (${damage?.message ?? 'the checkpoints are too old'})`;
    throw new SmaltiError('STORAGE_CORRUPT', text, { cause: damage });
  }
  const text = `no checkpoint is readable from which to replay the log, which starts after ${showCursor(deps.log.base)}`;
  const why = damage ?? new SmaltiError('STORAGE_CORRUPT', text);
  return { type: 'needs-state', genesisEntry, anchor: anchorOf(newest), why };
}

function hasOtherVoter(self: PeerId, { configurations }: GroupLog): boolean {
  const last = configurations.at(-1);
  return (last && decodeEntryConfiguration(last))?.voters.some(({ id }) => id !== self) === true;
}

/** The last configuration may not be committed, so the earlier ones in the log count too. */
function isOnlyMember(self: PeerId, { configurations, hardState }: GroupLog): boolean {
  const committed = configurations.findLastIndex(({ index }) => index <= hardState.commit);
  return configurations.slice(Math.max(committed, 0)).every((entry) => {
    const configuration = decodeEntryConfiguration(entry);
    return configuration !== null && membersOf(configuration).every(({ id }) => id === self);
  });
}

/**
 * Finds entry 1 in any readable source. Checkpoints are tried first, because only a checkpoint's own copy of
 * entry 1 can reveal that the checkpoint belongs to another cluster.
 */
function* findGenesisEntry(deps: RestoreDeps, manifests: readonly Manifest[]): Steps<GenesisEntry | null> {
  for (const manifest of manifests) {
    try {
      return yield* readGenesisEntry(createReader(deps, anchorOf(manifest)));
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
  }
  return storedGenesisEntry(deps);
}

/** Returns entry 1 from the log or from the node's stored genesis entries, or null. */
function storedGenesisEntry({
  log: { configurations },
  genesisFrames,
  hasher,
}: RestoreDeps): GenesisEntry | null {
  const [first] = configurations;
  if (first?.index === 1) return openGenesisEntry(first.frame, hasher);
  if (first === undefined) return null;
  for (const frame of genesisFrames) {
    try {
      const genesisEntry = openGenesisEntry(frame, hasher);
      // Each group on this node is a separate cluster, so this log's checksums match only the genesis entry
      // of its own cluster.
      if (configurations.every((entry) => genesisEntry.framer.verify(entry))) return genesisEntry;
    } catch (error) {
      // This genesis entry belongs to another group, and was written by a later release.
      if (!(error instanceof DecodeError)) throw error;
    }
  }
  return null;
}

/** Returns true if the log holds the checkpoint's marker entry, and records that it is committed. */
function isAligned(log: GroupLog, { at }: Anchor): boolean {
  return log.termAt(at.index) === at.term && log.hardState.commit >= at.index;
}

/**
 * Resets the log to the checkpoint's position unless the log already holds the entry at that position. Then
 * records that the entry is committed.
 */
function* alignLogWithCheckpoint(log: GroupLog, { anchor, configuration }: LoadedCheckpoint): Steps<void> {
  if (isAligned(log, anchor)) return;
  const { hardState } = log;
  const { at } = anchor;
  const holds = log.termAt(at.index) === at.term;
  // A vote is valid only in its own term.
  const isBehind = hardState.term < at.term;
  const state = {
    term: Math.max(hardState.term, at.term) as Term,
    vote: isBehind ? null : hardState.vote,
    commit: at.index,
    doubt: hardState.doubt,
  };
  if (!holds) {
    yield* call<void>((done) => log.resetTo(at, state, configuration, done));
    return;
  }
  // The stored commit index is only a lower bound, so a full disk need not prevent the start.
  yield* call<void>((done) => {
    log.write({ hardState: state }, (error) =>
      done(error?.code === 'STORAGE_FULL' ? null : error, undefined),
    );
  });
}

function createReader(deps: RestoreDeps, anchor: Anchor): CheckpointReader {
  return new CheckpointReader(deps, anchor, deps.isCancelled ?? (() => false));
}

function anchorOf({ anchor: at, root }: Manifest): Anchor {
  return { at, root };
}
