/**
 * This file computes the rows of a machine from `defineService` or `defineMachine`, given a checkpoint and
 * the log entries after it. A service logs its writes, so `replayWrites` needs none of the application's
 * code. A command in the form of `defineMachine` is logged as a call instead, which only `replayHandlers` can
 * apply. Both omit the entries, the progress and the stamp of indexes.
 */
import { type ChunkSource, chunkSourceOf } from '@smalti/backup';
import {
  type AnyStateMachine,
  type ClusterId,
  type Entry,
  type GroupLog,
  invariant,
  isSnapshotStateMachine,
  SmaltiError,
  type SnapshotItem,
  silentLogger,
  toIndex,
} from '@smalti/core';
import { type CheckpointRoot, openRoot, walkTree } from '@smalti/core/checkpoint';
import { NODE_CHECKPOINT_FORMAT } from '@smalti/core/internal';
import { walkRange } from '@smalti/core-internal';
import { latin1Of } from '@smalti/keyspace/internal/wire';
import {
  ENTRY_KEY_RANGE,
  HIDDEN_PREFIX,
  isRebuiltKey,
  recordingMachine,
  type StoredRow,
} from '@smalti/machine/internal/offline';
import { nodeHasher, nodePlatform } from '@smalti/platform-node';
import type { GroupStores, Platform } from '@smalti/raft';
import { OfflineReplay, SessionTable, SessionTableReader, StateSection } from '@smalti/raft/internal';
import { awaitStore } from '../data-directory/await-store.ts';
import { BatchCursor } from './batch-cursor.ts';
import type { RowBatches } from './dump-format.ts';
import { RowSorter, type SequencedRow } from './row-sorter.ts';

/** No stored value is empty, so this one stands for a deletion. */
const DELETED = '';
const READ_BYTES = 1024 * 1024;

/** A range of stored keys, without its end. */
type KeyRange = readonly [from: string, to: string];
export type ReplayPlatform = Pick<Platform, 'clock' | 'scheduler' | 'logger' | 'hasher'>;

export interface StoredState {
  readonly root: CheckpointRoot;
  readonly chunks: ChunkSource;
  /** All entries that `smalti skip` has logged after the checkpoint. */
  readonly skips: readonly Entry[];
  /** Yields the verified entries after the checkpoint. */
  entries(): AsyncIterable<readonly Entry[]> | Iterable<readonly Entry[]>;
}

/** The state after the last entry. */
export interface ReplayedState {
  readonly index: number;
  /** Group time. */
  readonly time: number;
  readonly version: number;
  readonly activation: number;
  /** The rows come in the order of their keys, and can be read once. */
  readonly rows: RowBatches;
  /**
   * The name of the first command in the form of `defineMachine` that needs its handler, or null. After such
   * a command, the rows are complete only for Smalti's own maps, whose keys start with `HIDDEN_PREFIX`.
   */
  readonly unappliedCommand: string | null;
}

/**
 * Returns the state of a node under construction, whose log continues from its only checkpoint, or is
 * complete. The result lists no skips.
 */
export async function openStoredState(
  { log, checkpoints }: GroupStores,
  cluster: ClusterId,
  signature: string,
): Promise<StoredState> {
  const logged = { skips: [], entries: () => readLog(log) };
  const [manifest] = checkpoints?.manifests() ?? [];
  if (checkpoints !== null && manifest !== undefined) {
    const chunks = chunkSourceOf(checkpoints);
    const [bytes] = await chunks.get([manifest.root]);
    return { ...logged, chunks, root: openRoot(manifest.root, bytes ?? new Uint8Array(0), nodeHasher) };
  }
  // An empty checkpoint stands for the state before the genesis entry.
  const root: CheckpointRoot = {
    format: NODE_CHECKPOINT_FORMAT,
    cluster,
    group: log.group,
    anchor: log.base,
    time: 0,
    machine: { signature, version: 1 },
    configuration: new Uint8Array(0),
    sections: [{ name: StateSection.machine, top: null, items: 0, bytes: 0 }],
  };
  return { ...logged, root, chunks: { get: async () => [] } };
}

async function* readLog(log: GroupLog): AsyncGenerator<readonly Entry[]> {
  for (let next = log.base.index + 1; next <= log.last.index;) {
    const batch = await awaitStore<readonly Entry[]>((done) =>
      log.read(toIndex(next), log.last.index, READ_BYTES, done),
    );
    if (batch.length === 0) throw new RangeError(`entry ${next} is missing from the log`);
    yield batch;
    next += batch.length;
  }
}

/**
 * Passes the rows whose keys start with `prefix` to `use`. This needs no handlers, and its memory does not
 * grow with the state.
 */
export async function replayWrites<T>(
  state: StoredState,
  prefix: '' | typeof HIDDEN_PREFIX,
  use: (replayed: ReplayedState) => Promise<T>,
): Promise<T> {
  const sorter = new RowSorter();
  const clears = new Map<string, { from: string; to: string; sequence: number }>();
  let sequence = 0;
  let unappliedCommand: string | null = null;
  const machine = recordingMachine(
    state.root.machine.signature,
    ({ ranges, keys }) => {
      sequence += 1;
      for (const [from, to] of ranges) clears.set(JSON.stringify([from, to]), { from, to, sequence });
      for (const [key, value = DELETED] of keys)
        if (key.startsWith(prefix) && !isRebuiltKey(key)) sorter.add(key, sequence, value);
    },
    (name) => {
      unappliedCommand ??= name;
    },
  );
  try {
    const position = await replay(state, machine, {
      async afterBatch() {
        await sorter.spillIfFull();
        return unappliedCommand === null || prefix === HIDDEN_PREFIX;
      },
    });
    const cleared = [...clears.values()];
    // A command clears its ranges before it writes its keys.
    const isCleared = (key: string, writtenAt: number): boolean =>
      cleared.some((each) => each.sequence > writtenAt && key >= each.from && key < each.to);
    const rows = withoutRebuilt(
      mergeWrites(checkpointRows(state, rangesWithoutEntries(prefix)), sorter, isCleared),
    );
    return await use({ ...position, rows, unappliedCommand });
  } finally {
    await sorter.close();
  }
}

/** Runs the entries on a new replica of the application's machine, which holds the whole state in memory. */
export async function replayHandlers(state: StoredState, machine: AnyStateMachine): Promise<ReplayedState> {
  invariant(isSnapshotStateMachine(machine), 'a defined machine has snapshots');
  const initial = machine.emptySnapshot(state.root.machine.version);
  for (const range of rangesWithoutEntries(''))
    for await (const items of sectionItems(state, StateSection.machine, range)) initial.append(items);
  machine.installSnapshot(initial);
  initial.release();
  const position = await replay(state, machine);
  const snapshot = machine.createSnapshot(position.version);
  async function* rows(): RowBatches {
    for (let at = 0; at < snapshot.length; at++) yield snapshot.items(at, at + 1).map(toRow);
  }
  return { ...position, rows: withoutRebuilt(rows()), unappliedCommand: null };
}

/** Applies the entries to a machine. `afterBatch` returns false to end the replay. */
export async function replay(
  state: StoredState,
  machine: AnyStateMachine,
  {
    afterBatch,
    platform = nodePlatform({ logger: silentLogger }),
  }: { afterBatch?: () => Promise<boolean>; platform?: ReplayPlatform | undefined } = {},
) {
  const replica = new OfflineReplay({ ...state, machine, sessions: await readSessions(state), platform });
  for await (const batch of state.entries()) {
    await replica.apply(batch);
    if ((await afterBatch?.()) === false) break;
  }
  return replica.position;
}

async function readSessions(state: StoredState): Promise<SessionTable> {
  if (state.root.anchor.index === 0) return new SessionTable();
  const sessions = new SessionTableReader();
  for await (const items of sectionItems(state, StateSection.sessions)) sessions.add(items);
  return sessions.finish();
}

/** The entries of indexes can outnumber all other rows. No key has the byte 0xff, which UTF-8 lacks. */
function rangesWithoutEntries(prefix: '' | typeof HIDDEN_PREFIX): KeyRange[] {
  return [
    [prefix, ENTRY_KEY_RANGE[0]],
    [ENTRY_KEY_RANGE[1], `${prefix}\xff`],
  ];
}

async function* withoutRebuilt(rows: RowBatches): RowBatches {
  for await (const batch of rows) yield batch.filter((row) => !isRebuiltKey(row[0]));
}

/**
 * Yields the last version of each key, unless that is a deletion or was cleared. The checkpoint's rows have
 * the sequence number 0.
 */
async function* mergeWrites(
  checkpoint: AsyncIterator<readonly StoredRow[], undefined>,
  sorter: RowSorter,
  isCleared: (key: string, writtenAt: number) => boolean,
): RowBatches {
  const [rows, writes] = [new BatchCursor(checkpoint), new BatchCursor(sorter.sorted())];
  let batch: StoredRow[] = [];
  let latest: SequencedRow | undefined;
  do {
    if (rows.needsBatch || writes.needsBatch) {
      yield batch;
      batch = [];
      await rows.fill();
      await writes.fill();
    }
    const [row, write] = [rows.current, writes.current];
    const isRowNext = row !== undefined && (write === undefined || row[0] <= write.key);
    const next = isRowNext ? { key: row[0], sequence: 0, value: row[1] } : write;
    (isRowNext ? rows : writes).advance();
    if (
      latest !== undefined &&
      latest.key !== next?.key &&
      latest.value !== DELETED &&
      !isCleared(latest.key, latest.sequence)
    )
      batch.push([latest.key, latest.value]);
    latest = next;
  } while (latest !== undefined);
  yield batch;
}

export async function* checkpointRows(
  state: StoredState,
  ranges: readonly KeyRange[],
): AsyncGenerator<readonly StoredRow[], undefined> {
  for (const range of ranges)
    for await (const items of sectionItems(state, StateSection.machine, range)) yield items.map(toRow);
}

async function* sectionItems(
  { root, chunks }: StoredState,
  name: string,
  range?: KeyRange,
): AsyncGenerator<readonly SnapshotItem[]> {
  const section = root.sections.find((each) => each.name === name);
  if (section === undefined)
    throw new SmaltiError('STORAGE_RANGE', `not a group checkpoint: it has no section ${name}`);
  const walk =
    range === undefined
      ? walkTree(section, root.format, nodeHasher)
      : walkRange(section, root.format, nodeHasher, [
          Buffer.from(range[0], 'latin1'),
          Buffer.from(range[1], 'latin1'),
        ]);
  for (let step = walk.next(); step.done !== true;) {
    if ('items' in step.value) yield step.value.items;
    step = walk.next('get' in step.value ? await chunks.get(step.value.get) : undefined);
  }
}

function toRow({ key, value }: SnapshotItem): StoredRow {
  return [latin1Of(key, 0), latin1Of(value, 0)];
}
