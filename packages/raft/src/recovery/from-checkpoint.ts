import {
  type ChunkName,
  type ClusterId,
  type Cursor,
  cursor,
  type Entry,
  EntryKind,
  type GroupId,
  type HardState,
  type Hasher,
  type Manifest,
  type Member,
  SmaltiError,
  type SnapshotItem,
  toIndex,
  toTerm,
} from '@smalti/core';
import {
  type CheckpointRoot,
  encodeRoot,
  nameOfChunk,
  type Section,
  TreeBuilder,
} from '@smalti/core/checkpoint';
import { Framer } from '@smalti/core/internal';
import { SessionTable } from '../client-sessions/session-table.ts';
import type { ItemSource } from '../cutting/item-source.ts';
import { StateSection } from '../cutting/state-sections.ts';
import { encodeGenesis, type Genesis } from '../formats/genesis.ts';

/** The identity and the first member of a new cluster. */
export interface Founder {
  /** A cluster id that has never been used. It keeps the old and the new cluster apart. */
  readonly cluster: ClusterId;
  /** The group id, derived from the new keys as at a bootstrap. */
  readonly group: GroupId;
  /** The only member, a voter. */
  readonly member: Member;
}

/**
 * The checkpoint, genesis entry and hard state with which a node bootstraps a new cluster from an existing
 * state. Store them in the node's data directory before the node starts.
 */
export interface Founding {
  /**
   * The agreed manifest. Commit it once the snapshot store has both `parts` and the old checkpoint's chunks.
   */
  readonly manifest: Manifest;
  /** The new checkpoint's chunks, except those that hold the state machine's items. */
  readonly parts: ReadonlyMap<ChunkName, Uint8Array>;
  /**
   * The genesis entry, which holds the configuration. Pass it to `GroupLog.resetTo` with the manifest's
   * anchor and `hardState`.
   */
  readonly birth: Entry;
  readonly hardState: HardState;
}

/**
 * Computes the start of a new cluster from another cluster's checkpoint. The state and group time carry over,
 * and log indices continue from the checkpoint. The old members and client sessions are dropped. An old
 * session can never be reopened, because its commands may already be in the state. The function is pure.
 *
 * @throws SmaltiError `STORAGE_RANGE` if the checkpoint is not a group's.
 */
export function bootstrapFromCheckpoint(old: CheckpointRoot, founder: Founder, hasher: Hasher): Founding {
  const { index } = old.anchor;
  const sessions = new SessionTable({ time: 0, stamp: old.time, floor: index }).capture();
  try {
    return createClusterData(old, founder, hasher, cursor(1, index), sessions);
  } finally {
    sessions.release();
  }
}

/**
 * Like {@link bootstrapFromCheckpoint}, for a log that continues after the checkpoint. The new cluster keeps
 * the checkpoint's term, because entries of that term may follow. Client sessions are kept too, because no
 * applied command is missing. The function is pure.
 *
 * @throws SmaltiError `STORAGE_RANGE` if the checkpoint is not a group's.
 */
export function continueFromCheckpoint(old: CheckpointRoot, founder: Founder, hasher: Hasher): Founding {
  return createClusterData(old, founder, hasher, old.anchor, null);
}

/** @param sessions replaces the old client sessions; null keeps them. */
function createClusterData(
  old: CheckpointRoot,
  founder: Founder,
  hasher: Hasher,
  anchor: Cursor,
  sessions: ItemSource | null,
): Founding {
  const birth = createGenesisEntry(old.time, { machineVersion: old.machine.version }, founder, hasher);
  const chunks = new Map<ChunkName, Uint8Array>();
  const chunkSection = (name: string, items: readonly SnapshotItem[]): Section => {
    const builder = new TreeBuilder(old.format, hasher, (chunk) => chunks.set(chunk.name, chunk.bytes));
    for (const item of items) for (const _ of builder.add(item));
    return { name, ...builder.finish() };
  };
  const sections = [
    chunkSection(StateSection.birth, [{ key: new Uint8Array(0), value: birth.frame }]),
    requireSection(old, StateSection.machine),
    sessions === null
      ? requireSection(old, StateSection.sessions)
      : chunkSection(StateSection.sessions, sessions.items(0, sessions.length)),
  ];
  const { cluster, group } = founder;
  const bytes = encodeRoot({ ...old, cluster, group, anchor, configuration: birth.frame, sections });
  const root = nameOfChunk(bytes, hasher);
  chunks.set(root, bytes);
  const all = sections.reduce((sum, section) => sum + section.bytes, bytes.length);
  return {
    manifest: { anchor, root, format: old.format.version, bytes: all, agreed: true },
    parts: chunks,
    birth,
    hardState: { term: anchor.term, vote: null, commit: anchor.index, doubt: false },
  };
}

function requireSection(old: CheckpointRoot, name: 'machine' | 'sessions'): Section {
  const section = old.sections.find((each) => each.name === name);
  if (section !== undefined) return section;
  const what = name === 'machine' ? 'state machine state' : 'client sessions';
  throw new SmaltiError('STORAGE_RANGE', `not a group checkpoint: it has no ${what}`);
}

/**
 * Creates the genesis entry of a new cluster with one member.
 *
 * @param time the group time of the oldest data that the cluster starts with, since group time must not go
 * back.
 */
export function createGenesisEntry(
  time: number,
  { machineVersion, activation = 0 }: Pick<Genesis, 'machineVersion' | 'activation'>,
  { cluster, group, member }: Founder,
  hasher: Hasher,
): Entry {
  const configuration = { voters: [member], outgoing: [], learners: [] };
  const genesis = { cluster, group, configuration, machineVersion, activation };
  const draft = { kind: EntryKind.genesis, payload: encodeGenesis(genesis) };
  const [entry] = new Framer(cluster, hasher).seal([draft], toIndex(1), toTerm(1), time);
  return entry as Entry;
}
