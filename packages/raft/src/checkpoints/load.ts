import {
  type Anchor,
  type CheckpointRoot,
  type Entry,
  machineError,
  type SessionTable,
  SessionTableReader,
  SmaltiError,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  StateSection,
  versionsOf,
} from '@smalti/core';
import type { Steps } from '@smalti/core/steps';
import type { GenesisEntry } from '../founding/bootstrap.ts';
import type { CheckpointReader, CheckpointReaderDeps } from './checkpoint-reader.ts';

const SECTIONS: readonly string[] = Object.values(StateSection);

/** A checkpoint that was read from the store and fully verified. */
export interface Loaded {
  readonly anchor: Anchor;
  readonly root: CheckpointRoot;
  /** The total size of the checkpoint's chunks. A chunk counts once for each reference to it. */
  readonly bytes: number;
  readonly genesisEntry: GenesisEntry;
  /** The entry that holds the active configuration at the checkpoint's index. */
  readonly configuration: Entry;
  readonly sessions: SessionTable;
  /** The state machine's snapshot. The caller must install it, and then release it. */
  readonly machine: Snapshot;
}

/** The dependencies for loading a checkpoint. */
export interface LoadDeps extends CheckpointReaderDeps {
  readonly machine: Pick<
    SnapshotStateMachine<never, never, unknown>,
    'signature' | 'version' | 'oldestVersion' | 'emptySnapshot'
  >;
}

/**
 * Reads a checkpoint into an installable snapshot, a session table and the group's metadata. The result is exactly the agreed content, and
 * nothing on disk changes.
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
): Steps<Loaded> {
  let snapshot: Snapshot | null = null;
  try {
    const root = yield* reader.root();
    checkReadable(root, machine, reader);
    const genesisEntry = yield* reader.genesisEntry(root);
    const configuration = reader.configuration(root, genesisEntry);
    // Read the sections in the order in which they are fetched, because loading may overlap with fetching.
    snapshot = emptySnapshot(root, machine, reader);
    yield* reader.items(root, StateSection.machine, appendTo(snapshot, reader));
    const sessions = new SessionTableReader();
    yield* reader.items(root, StateSection.sessions, (items) => sessions.add(items));
    const bytes = root.sections.reduce((sum, section) => sum + section.bytes, reader.rootBytes);
    return {
      anchor,
      root,
      bytes,
      genesisEntry,
      configuration,
      sessions: sessions.finish(),
      machine: snapshot,
    };
  } catch (error) {
    snapshot?.release();
    throw reader.toCallerError(error);
  }
}

/** Reads the genesis entry from a checkpoint. Throws like {@link loadSteps}. */
export function* genesisEntrySteps(reader: CheckpointReader): Steps<GenesisEntry> {
  try {
    return yield* reader.genesisEntry(yield* reader.root());
  } catch (error) {
    throw reader.toCallerError(error);
  }
}

/**
 * Rejects a checkpoint with unknown sections, whose data would otherwise be lost. Also rejects a checkpoint from another state machine
 * or with an unsupported version.
 */
function checkReadable(
  root: CheckpointRoot,
  machine: LoadDeps['machine'],
  { title }: CheckpointReader,
): void {
  const strange = root.sections.find(({ name }) => !SECTIONS.includes(name));
  if (strange !== undefined) throw tooNew(title, `it has an unknown section ${strange.name}`);
  const { signature, version } = root.machine;
  if (signature !== machine.signature) {
    const text = `${title} is for state machine ${signature}, but this node runs ${machine.signature}`;
    throw new SmaltiError('STORAGE_FOREIGN', text);
  }
  const { oldest, newest } = versionsOf(machine);
  if (version > newest)
    throw tooNew(title, `it uses state machine version ${version}, but this node supports up to ${newest}`);
  if (version >= oldest) return;
  const text = `${title} cannot be read by this version: it uses state machine version ${version}, but the oldest that this node supports is ${oldest}`;
  throw new SmaltiError('STORAGE_VERSION', text);
}

function emptySnapshot(
  { machine: { version } }: CheckpointRoot,
  machine: LoadDeps['machine'],
  { title }: CheckpointReader,
): Snapshot {
  try {
    return machine.emptySnapshot(version);
  } catch (error) {
    throw machineError(`cannot load ${title}: emptySnapshot of the state machine`, error);
  }
}

function appendTo(snapshot: Snapshot, { title }: CheckpointReader): (items: readonly SnapshotItem[]) => void {
  return (items) => {
    try {
      snapshot.append(items);
    } catch (error) {
      throw machineError(`cannot load ${title}: append of the state machine's snapshot`, error);
    }
  };
}

function tooNew(title: string, why: string): SmaltiError {
  return new SmaltiError(
    'STORAGE_VERSION',
    `${title} cannot be read by this version, so upgrade this node: ${why}`,
  );
}
