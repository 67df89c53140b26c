import {
  type ClusterId,
  type Configuration,
  type Cursor,
  type Entry,
  type GroupId,
  type GroupLog,
  type Hasher,
  type Index,
  invariant,
  type Manifest,
  readFrames,
  SmaltiError,
  type SnapshotStore,
  showCursor,
  type Term,
} from '@smalti/core';
import { type CheckpointRoot, openRoot } from '@smalti/core/checkpoint';
import { Framer } from '@smalti/core/internal';
import { awaitCallback } from '../async/await-callback.ts';
import { openGenesisEntry } from '../bootstrap/bootstrap.ts';
import { StateSection } from '../cutting/state-sections.ts';
import { decodeEntryConfiguration } from '../engine/log/log.ts';
import { type GroupStores, reachableChunks } from './group-stores.ts';

/** Describes the data that one surviving replica has of a group. */
export interface SurvivingReplica {
  /** The id of the cluster that the replica belonged to. */
  readonly cluster: ClusterId;
  /** The id of the group whose state the replica holds. */
  readonly group: GroupId;
  /** The checkpoint from which the log continues; null if the log is complete from the first entry. */
  readonly checkpoint: Manifest | null;
  /** The last entry. */
  readonly last: Cursor;
  /** Group time of the last entry, in milliseconds. */
  readonly time: number;
  /**
   * Entries up to and including this index are known to be committed. Later ones may also have been committed
   * and acknowledged. If this index exceeds `last`, the entries between were in a checkpoint that is now
   * damaged, and are lost.
   */
  readonly committed: Index;
  /**
   * The highest term that the node has seen. If it exceeds the last entry's term, another node may have led
   * since.
   */
  readonly term: Term;
  /**
   * True if the node may have lost acknowledged entries, for example because the end of its log was damaged.
   */
  readonly doubt: boolean;
  /** The newest configuration in the log. */
  readonly configuration: Configuration;
}

/**
 * Verifies that a checkpoint is complete, and returns its root.
 * @throws SmaltiError `STORAGE_CORRUPT` if the checkpoint is incomplete.
 */
export type RootOf = (manifest: Manifest) => Promise<CheckpointRoot>;

/** An intact checkpoint from which the log can continue. */
interface IntactCheckpoint {
  readonly manifest: Manifest;
  readonly root: CheckpointRoot;
}

/**
 * Inspects a surviving replica for {@link bootstrapFromSurvivor}: its newest intact agreed checkpoint, and
 * the log after it. It reads that whole checkpoint, and modifies nothing.
 *
 * @param rootOf is used instead of reading the checkpoint, by a caller that has already verified the
 * checkpoints.
 * @throws SmaltiError `STORAGE_RANGE` if the log is empty; `STORAGE_CORRUPT` if the checkpoint that it needs
 * is missing or damaged; `STORAGE_FOREIGN` if the log and the checkpoints belong to different clusters;
 * `STORAGE_VERSION` if this release does not know a section of the checkpoint; or the stores' errors.
 */
export async function inspectSurvivor(
  { log, checkpoints }: GroupStores,
  hasher: Hasher,
  rootOf: RootOf = (manifest) => verifyCheckpoint(checkpoints as SnapshotStore, manifest, hasher),
): Promise<SurvivingReplica> {
  const { hardState } = log;
  if (log.last.index === 0) {
    throw new SmaltiError('STORAGE_RANGE', 'the log is empty: this node never belonged to a cluster');
  }
  const start = checkpoints === null ? null : await findNewestIntact(log, checkpoints, rootOf);
  const { cluster, group } = start?.root ?? readIdentity(log, hasher);
  const framer = new Framer(cluster, hasher);
  if (!log.configurations.every((entry) => framer.verify(entry))) {
    const text = `the checkpoints belong to cluster ${cluster}, but the log belongs to another`;
    throw new SmaltiError('STORAGE_FOREIGN', text);
  }
  const anchor = start?.manifest.anchor ?? null;
  // If the log does not contain the checkpoint's marker entry, the checkpoint was fetched from peers and
  // replaces the log.
  const goesOn = anchor === null || log.termAt(anchor.index) === anchor.term;
  const last = goesOn ? log.last : anchor;
  const agreed = (checkpoints?.manifests() ?? []).filter((each) => each.agreed);
  const committed = Math.max(1, hardState.commit, ...agreed.map((each) => each.anchor.index)) as Index;
  const newest = goesOn ? log.configurations.at(-1) : undefined;
  return {
    cluster,
    group,
    checkpoint: start?.manifest ?? null,
    last,
    time: goesOn && last.index > log.base.index ? await readStamp(log, last.index) : (start?.root.time ?? 0),
    committed,
    term: Math.max(hardState.term, last.term) as Term,
    doubt: hardState.doubt,
    configuration: readConfiguration(newest ?? readFrames(start?.root.configuration ?? new Uint8Array(0))[0]),
  };
}

async function findNewestIntact(
  log: GroupLog,
  store: SnapshotStore,
  rootOf: RootOf,
): Promise<IntactCheckpoint | null> {
  let damage: unknown = null;
  const agreed = store.manifests().filter((each) => each.agreed && each.anchor.index >= log.base.index);
  for (const manifest of agreed.toReversed()) {
    try {
      return { manifest, root: checkKnownSections(await rootOf(manifest)) };
    } catch (error) {
      if (!(error instanceof SmaltiError) || error.code !== 'STORAGE_CORRUPT') throw error;
      damage ??= error;
    }
  }
  if (log.base.index === 0) return null;
  const text = `the log starts after ${showCursor(log.base)}, and no checkpoint of the earlier entries is complete`;
  throw new SmaltiError('STORAGE_CORRUPT', text, { cause: damage });
}

async function verifyCheckpoint(
  store: SnapshotStore,
  { root: name }: Manifest,
  hasher: Hasher,
): Promise<CheckpointRoot> {
  let root: CheckpointRoot | null = null;
  for await (const chunks of reachableChunks(store, name, hasher)) {
    const bytes = chunks.get(name);
    if (bytes !== undefined) root = openRoot(name, bytes, hasher);
  }
  invariant(root !== null, 'a root reaches itself');
  return root;
}

/** Rejects a checkpoint with unknown sections, whose data would otherwise be lost. */
function checkKnownSections(root: CheckpointRoot): CheckpointRoot {
  const known: readonly string[] = Object.values(StateSection);
  const strange = root.sections.find(({ name }) => !known.includes(name));
  if (strange === undefined) return root;
  const text = `the checkpoint at ${showCursor(root.anchor)} has an unknown section ${strange.name}: use a newer release`;
  throw new SmaltiError('STORAGE_VERSION', text);
}

function readIdentity(
  log: GroupLog,
  hasher: Hasher,
): { readonly cluster: ClusterId; readonly group: GroupId } {
  return openGenesisEntry(log.configurations[0]?.frame ?? new Uint8Array(0), hasher).genesis;
}

async function readStamp(log: GroupLog, index: Index): Promise<number> {
  const [entry] = await awaitCallback<readonly Entry[]>((done) => log.read(index, index, 1, done));
  return entry?.stamp ?? 0;
}

function readConfiguration(entry: Entry | undefined): Configuration {
  const configuration = entry === undefined ? null : decodeEntryConfiguration(entry);
  if (configuration !== null) return configuration;
  throw new SmaltiError('STORAGE_CORRUPT', 'the data does not record the members of the group');
}
