/**
 * This file computes the rows of a machine from `defineService` or `defineMachine`, given a checkpoint and
 * the log entries after it. A service logs its writes, so `replayWrites` needs none of the application's
 * code. A command in the form of `defineMachine` is logged as a call instead, which only `replayHandlers` can
 * apply.
 */
import type { ChunkSource } from '@smalti/backup';
import {
  type AnyStateMachine,
  type Entry,
  invariant,
  isSnapshotStateMachine,
  SmaltiError,
  type SnapshotItem,
  silentLogger,
} from '@smalti/core';
import { type CheckpointRoot, StateSection, walkTree } from '@smalti/core/checkpoint';
import { SessionTableReader } from '@smalti/core/client-session';
import { HIDDEN_PREFIX, recordingMachine, type StoredRow } from '@smalti/machine/offline';
import { nodeHasher, nodePlatform } from '@smalti/platform-node';
import { OfflineReplay } from '@smalti/raft/internal';
import { asBuffer, RowSorter } from './row-sorter.ts';

/** No stored value is empty, so this one stands for a deletion. */
const DELETED = '';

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
  /** The rows come in the order of their keys, and can be read once. */
  readonly rows: AsyncIterable<StoredRow>;
  /**
   * The name of the first command in the form of `defineMachine` that needs its handler, or null. After such
   * a command, the rows are complete only for Smalti's own maps, whose keys start with `HIDDEN_PREFIX`.
   */
  readonly unappliedCommand: string | null;
}

/**
 * Passes the rows whose keys start with `prefix` to `use`. This needs no handlers, and its memory does not
 * grow with the state.
 */
export async function replayWrites<T>(
  state: StoredState,
  prefix: string,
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
      for (const [key, value = DELETED] of keys) if (key.startsWith(prefix)) sorter.add(key, sequence, value);
    },
    (name) => {
      unappliedCommand ??= name;
    },
  );
  try {
    const position = await replay(state, machine, async () => {
      await sorter.spillIfFull();
      return unappliedCommand === null || prefix === HIDDEN_PREFIX;
    });
    const cleared = [...clears.values()];
    // A command clears its ranges before it writes its keys.
    const isCleared = (key: string, writtenAt: number): boolean =>
      cleared.some((each) => each.sequence > writtenAt && key >= each.from && key < each.to);
    const rows = mergeWrites(checkpointRows(state, prefix), sorter, isCleared);
    return await use({ ...position, rows, unappliedCommand });
  } finally {
    await sorter.close();
  }
}

/** Runs the entries on a new replica of the application's machine, which holds the whole state in memory. */
export async function replayHandlers(state: StoredState, machine: AnyStateMachine): Promise<ReplayedState> {
  invariant(isSnapshotStateMachine(machine), 'a defined machine has snapshots');
  const initial = machine.emptySnapshot(state.root.machine.version);
  for await (const items of sectionItems(state, StateSection.machine)) initial.append(items);
  machine.installSnapshot(initial);
  initial.release();
  const position = await replay(state, machine);
  const snapshot = machine.createSnapshot(position.version);
  async function* rows(): AsyncGenerator<StoredRow> {
    for (let at = 0; at < snapshot.length; at++) yield* snapshot.items(at, at + 1).map(toRow);
  }
  return { ...position, rows: rows(), unappliedCommand: null };
}

/** @param afterBatch returns false to end the replay. */
async function replay(state: StoredState, machine: AnyStateMachine, afterBatch?: () => Promise<boolean>) {
  const sessions = new SessionTableReader();
  for await (const items of sectionItems(state, StateSection.sessions)) sessions.add(items);
  const platform = nodePlatform({ logger: silentLogger });
  const replica = new OfflineReplay({ ...state, machine, sessions: sessions.finish(), platform });
  for await (const batch of state.entries()) {
    await replica.apply(batch);
    if ((await afterBatch?.()) === false) break;
  }
  return replica.position;
}

/**
 * Yields the last version of each key, unless that is a deletion or was cleared. The checkpoint's rows have
 * the sequence number 0.
 */
async function* mergeWrites(
  checkpoint: AsyncIterator<StoredRow, undefined>,
  sorter: RowSorter,
  isCleared: (key: string, writtenAt: number) => boolean,
): AsyncGenerator<StoredRow> {
  const writes = sorter.sorted();
  let [row, write] = [(await checkpoint.next()).value, (await writes.next()).value];
  for (;;) {
    let latest = write;
    if (row !== undefined && (write === undefined || row[0] <= write.key)) {
      latest = { key: row[0], sequence: 0, value: row[1] };
      row = (await checkpoint.next()).value;
    }
    if (latest === undefined) return;
    const { key } = latest;
    for (; write?.key === key; write = (await writes.next()).value) latest = write;
    if (latest.value !== DELETED && !isCleared(key, latest.sequence)) yield [key, latest.value];
  }
}

async function* checkpointRows(state: StoredState, prefix: string): AsyncGenerator<StoredRow, undefined> {
  for await (const items of sectionItems(state, StateSection.machine)) {
    for (const row of items.map(toRow)) {
      if (row[0].startsWith(prefix)) yield row;
      else if (row[0] > prefix) return;
    }
  }
}

async function* sectionItems(
  { root, chunks }: StoredState,
  name: string,
): AsyncGenerator<readonly SnapshotItem[]> {
  const section = root.sections.find((each) => each.name === name);
  if (section === undefined)
    throw new SmaltiError('STORAGE_RANGE', `not a group checkpoint: it has no section ${name}`);
  const walk = walkTree(section, root.format, nodeHasher);
  for (let step = walk.next(); step.done !== true; ) {
    if ('items' in step.value) yield step.value.items;
    step = walk.next('get' in step.value ? await chunks.get(step.value.get) : undefined);
  }
}

function toRow({ key, value }: SnapshotItem): StoredRow {
  return [asBuffer(key).toString('latin1'), asBuffer(value).toString('latin1')];
}
