import {
  type Anchor,
  type CheckpointView,
  type Entry,
  invariant,
  ORIGIN,
  SmaltiError,
  type Snapshot,
  type SnapshotStateMachine,
} from '@smalti/core';
import { type CheckpointRoot, DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import type { Steps } from '@smalti/core/steps';
import { versionsOf } from '@smalti/core-internal';
import type { GenesisEntry } from '../bootstrap/bootstrap.ts';
import { machineError } from '../checked/checked-machine.ts';
import { SessionTable } from '../client-sessions/session-table.ts';
import { SessionTableReader } from '../client-sessions/session-table-reader.ts';
import { BaseRecorder } from '../cutting/base-recorder.ts';
import { isLossless } from '../cutting/checked-snapshot.ts';
import type { CheckpointBase } from '../cutting/checkpoint-cutter.ts';
import { readItemBatches } from '../cutting/item-source.ts';
import { StateSection } from '../cutting/state-sections.ts';
import type { InstallableState } from '../machine/machine-calls.ts';
import type { CheckpointViews } from '../paging/checkpoint-views.ts';
import type { CheckpointReader, CheckpointReaderDeps } from './checkpoint-reader.ts';

const KNOWN_SECTIONS: readonly string[] = Object.values(StateSection);

/**
 * The state before the first entry. With paging it is installed like a checkpoint, because the machine may
 * hold an earlier process's data.
 */
export interface InitialState extends InstallableState {
  readonly root: null;
}

/** The verified parts of a checkpoint that a replica needs in order to replicate and vote. */
export interface CheckpointMetadata {
  readonly anchor: Anchor;
  readonly root: CheckpointRoot;
  /** The total size of the checkpoint's chunks. A chunk counts once for each reference to it. */
  readonly bytes: number;
  readonly genesisEntry: GenesisEntry;
  /** The entry that holds the active configuration at the checkpoint's index. */
  readonly configuration: Entry;
}

/**
 * A checkpoint that was read from the store and verified. With paging, the state machine's chunks are
 * verified when they are read.
 */
export interface LoadedCheckpoint
  extends Omit<InstallableState, keyof CheckpointMetadata>,
    CheckpointMetadata {
  /**
   * Returns the base that makes the next checkpoint incremental, or null if that checkpoint must read the
   * whole state. Later calls return null, so that this object does not keep the base in memory.
   */
  takeBase(): CheckpointBase | null;
}

/** The dependencies for loading a checkpoint. */
export interface LoadDeps extends CheckpointReaderDeps {
  readonly machine: Pick<
    SnapshotStateMachine<never, never, unknown>,
    'signature' | 'version' | 'oldestVersion' | 'emptySnapshot' | 'openSnapshot'
  >;
  /** Present with paging. */
  readonly views?: CheckpointViews | undefined;
  /** Returns true if the current state is in quarantine. */
  readonly isRepair?: () => boolean;
}

type PagedLoadDeps = Pick<LoadDeps, 'views' | 'isRepair'>;

/**
 * Reads a checkpoint into an installable snapshot, a session table and the group's metadata. The result is
 * exactly the agreed content, and nothing on disk changes.
 *
 * Throws the store's errors, and:
 *
 * - `STORAGE_CORRUPT` if a chunk is missing or damaged, with its name in `details.part`;
 * - `STORAGE_VERSION` if this release cannot read the checkpoint;
 * - `STORAGE_FOREIGN` if it belongs to another state machine;
 * - `MACHINE_FAILED` if the state machine cannot create the snapshot, or rejects its items.
 */
export function* loadSteps(
  reader: CheckpointReader,
  anchor: Anchor,
  machine: LoadDeps['machine'],
  { views, isRepair }: PagedLoadDeps = {},
): Steps<LoadedCheckpoint> {
  let snapshot: Snapshot | null = null;
  let view: CheckpointView | null = null;
  try {
    const metadata = yield* readMetadata(reader, anchor, machine);
    const { root } = metadata;
    const { version } = root.machine;
    if (views !== undefined) {
      view = views.open({ name: anchor.root, root }, isRepair?.());
      snapshot = openSnapshot(view, version, machine, views, reader.title);
    }
    const isOpened = snapshot !== null;
    let base: CheckpointBase | null = null;
    if (snapshot === null) {
      // Read the sections in the order in which they are fetched, because loading may overlap with fetching.
      snapshot = emptySnapshot(version, machine, reader.title, metadata.bytes);
      base = yield* fillSnapshot(snapshot, reader, root, views === undefined);
    }
    const sessions = new SessionTableReader();
    yield* reader.items(root, StateSection.sessions, (items) => sessions.add(items));
    return {
      ...metadata,
      takeBase: () => {
        const taken = base;
        base = null;
        return taken;
      },
      sessions: sessions.finish(),
      machine: snapshot,
      ...(view === null ? {} : { paged: { view, isOpened } }),
    };
  } catch (error) {
    snapshot?.release();
    view?.release();
    throw reader.toCallerError(error);
  }
}

/** Reads a checkpoint without its state. Its errors are those of the reader, before `toCallerError`. */
export function* readMetadata(
  reader: CheckpointReader,
  anchor: Anchor,
  machine: LoadDeps['machine'],
): Steps<CheckpointMetadata> {
  const root = yield* reader.root();
  checkSupported(root, machine, reader);
  const genesisEntry = yield* reader.genesisEntry(root);
  const configuration = reader.configuration(root, genesisEntry);
  const bytes = root.sections.reduce((sum, section) => sum + section.bytes, reader.rootBytes);
  return { anchor, root, bytes, genesisEntry, configuration };
}

/**
 * Opens the view of the initial state. It requires paging.
 * @throws SmaltiError `MACHINE_FAILED`.
 */
export function openInitialState({
  machine,
  views,
  isRepair,
}: Pick<LoadDeps, 'machine'> & PagedLoadDeps): InitialState {
  invariant(views !== undefined, 'only a paged state machine has its initial state installed');
  const [title, version] = ['the initial state', versionsOf(machine).oldest];
  const view = views.open(null, isRepair?.());
  const opened = openSnapshot(view, version, machine, views, title);
  const snapshot = opened ?? emptySnapshot(version, machine, title);
  try {
    if (opened === null)
      for (const items of readItemBatches(view, DEFAULT_CHECKPOINT_FORMAT.maxBytes, 0, view.length))
        snapshot.append(items);
  } catch (error) {
    snapshot.release();
    throw machineError(`cannot load ${title}: append of the state machine's snapshot`, error);
  }
  return {
    anchor: { at: ORIGIN },
    root: null,
    sessions: new SessionTable(),
    machine: snapshot,
    paged: { view, isOpened: opened !== null },
  };
}

/** Returns true for the error of a load that has met a missing or damaged chunk. */
export function isDamage(error: unknown): error is SmaltiError {
  return error instanceof SmaltiError && error.code === 'STORAGE_CORRUPT' && 'part' in error.details;
}

/** Returns true for the error of a load whose checkpoint has a version that this program does not support. */
export function isUnsupported(error: unknown): boolean {
  return error instanceof SmaltiError && error.code === 'STORAGE_VERSION';
}

/** Returns true if the state machine still supports the version with which the log begins. */
export function canReplayFromStart(machine: LoadDeps['machine'], { genesis }: GenesisEntry): boolean {
  return genesis.machineVersion >= versionsOf(machine).oldest;
}

/** Reads the genesis entry from a checkpoint. Throws like {@link loadSteps}. */
export function* readGenesisEntry(reader: CheckpointReader): Steps<GenesisEntry> {
  try {
    return yield* reader.genesisEntry(yield* reader.root());
  } catch (error) {
    throw reader.toCallerError(error);
  }
}

/**
 * Rejects a checkpoint with unknown sections, whose data would otherwise be lost. Also rejects a checkpoint
 * from another state machine or with an unsupported version.
 */
function checkSupported(root: CheckpointRoot, machine: LoadDeps['machine'], reader: CheckpointReader): void {
  const { title } = reader;
  const strange = root.sections.find(({ name }) => !KNOWN_SECTIONS.includes(name));
  if (strange !== undefined)
    throw reader.unsupportedVersionError(`it has an unknown section ${strange.name}`);
  const { signature, version } = root.machine;
  if (signature !== machine.signature) {
    const text = `${title} is for state machine ${signature}, but this node runs ${machine.signature}`;
    throw new SmaltiError('STORAGE_FOREIGN', text);
  }
  const { oldest, newest } = versionsOf(machine);
  if (version > newest)
    throw reader.unsupportedVersionError(
      `it uses state machine version ${version}, but this node supports up to ${newest}`,
    );
  if (version >= oldest) return;
  const text = `${title} cannot be read by this version: it uses state machine version ${version}, but the oldest that this node supports is ${oldest}`;
  throw new SmaltiError('STORAGE_VERSION', text);
}

/** @throws DamagedChunk if a read has failed, even if the state machine has caught the error. */
function openSnapshot(
  view: CheckpointView,
  version: number,
  machine: LoadDeps['machine'],
  views: CheckpointViews,
  title: string,
): Snapshot | null {
  const { damage } = views;
  let snapshot: Snapshot | null = null;
  try {
    snapshot = machine.openSnapshot?.(view, version) ?? null;
  } catch (error) {
    if (views.damage === damage)
      throw machineError(`cannot load ${title}: openSnapshot of the state machine`, error);
  }
  if (views.damage === damage) return snapshot;
  snapshot?.release();
  throw views.damage;
}

function emptySnapshot(
  version: number,
  machine: LoadDeps['machine'],
  title: string,
  bytes?: number,
): Snapshot {
  try {
    return machine.emptySnapshot(version, bytes);
  } catch (error) {
    throw machineError(`cannot load ${title}: emptySnapshot of the state machine`, error);
  }
}

/**
 * Appends the state machine's items to its empty snapshot, and returns the base for the next checkpoint. A
 * hand-written snapshot gets no base, because only a checkpoint of all items shows that its load is faulty.
 *
 * @param wantsBase is false with paging, where a view is the base.
 */
function* fillSnapshot(
  snapshot: Snapshot,
  reader: CheckpointReader,
  root: CheckpointRoot,
  wantsBase: boolean,
): Steps<CheckpointBase | null> {
  const section = root.sections.find(({ name }) => name === StateSection.machine);
  const recorder =
    wantsBase && section !== undefined && isLossless(snapshot)
      ? new BaseRecorder(root, section, reader.hasher)
      : undefined;
  const call = <T>(method: keyof Snapshot, work: () => T): T => {
    try {
      return work();
    } catch (error) {
      throw machineError(`cannot load ${reader.title}: ${method} of the state machine's snapshot`, error);
    }
  };
  yield* reader.items(
    root,
    StateSection.machine,
    (items) => call('append', () => snapshot.append(items)),
    snapshot.appendFrom && ((items) => call('appendFrom', () => snapshot.appendFrom?.(items))),
    recorder && ((leaf) => recorder.addLeaf(leaf)),
  );
  yield* reader.repeat(() => call('finishAppending', () => snapshot.finishAppending?.() ?? true));
  if (recorder === undefined) return null;
  // These spans stand for the loaded items, whatever `installSnapshot` does to the state.
  const spans = (snapshot.spans?.() ?? [])[Symbol.iterator]();
  yield* reader.repeat(() => {
    const next = call('spans', () => spans.next());
    if (next.done !== true) recorder.addSpan(next.value);
    return next.done === true;
  });
  return recorder.finish();
}
