import {
  type ChunkName,
  type Cursor,
  cursor,
  EntryKind,
  type GroupLog,
  type Manifest,
  type SmaltiError,
  type SnapshotItem,
  textCodec,
  toClusterId,
  toIncarnation,
  toIndex,
  toPeerId,
  toTerm,
} from '@smalti/core';
import { type CheckpointRoot, encodeRoot, nameOfChunk, openRoot, TreeBuilder } from '@smalti/core/checkpoint';
import { Framer } from '@smalti/core/internal';
import { encodeOutcome } from '@smalti/core-internal';
import { nodeHasher } from '@smalti/platform-node';
import { bootstrapFromCheckpoint } from '@smalti/raft';
import { StateSection } from '@smalti/raft/internal';
import type { SimRandom } from '@smalti/simulator';
import { type CopiedStores, FORGED_VALUE } from './directory-copy.ts';
import { emptyValues, KvSnapshot } from './kv-snapshot.ts';
import { toPromise } from './side-process.ts';

type Chunks = Map<ChunkName, Uint8Array>;

/** A checkpoint that was placed in a directory where it does not belong. */
interface Misplacement {
  /**
   * The error code with which a node must fail when it starts from this checkpoint. Null if the node skips
   * the checkpoint as it would a corrupt one.
   */
  readonly code: SmaltiError['code'] | null;
  /** Builds the replacement root and adds its new chunks. */
  readonly buildRoot: (own: CheckpointRoot, chunks: Chunks) => CheckpointRoot;
  /**
   * Returns the log position to write into the misplaced checkpoint, or null if this log has no such
   * position. Default: the position of the node's own checkpoint.
   */
  readonly place?: (log: GroupLog) => Cursor | null;
}

const NO_BYTES = new Uint8Array(0);

/** Returns a position before the start of the log. */
function positionBeforeLog({ base }: GroupLog): Cursor | null {
  return base.index < 2 ? null : cursor(1, base.index - 1);
}

/**
 * Returns a position after the log, as if the process had crashed between fetching the checkpoint and
 * resetting the log.
 */
function positionAfterLog({ last, hardState }: GroupLog): Cursor {
  return cursor(hardState.term + 1, last.index + 1);
}

/** Returns the same checkpoint with different items in one section. */
function withItems(
  own: CheckpointRoot,
  chunks: Chunks,
  name: string,
  items: readonly SnapshotItem[],
): CheckpointRoot {
  const builder = new TreeBuilder(own.format, nodeHasher, (chunk) => chunks.set(chunk.name, chunk.bytes));
  for (const item of items) for (const _ of builder.add(item));
  const others = own.sections.filter((section) => section.name !== name);
  const sections = [...others, { name, ...builder.finish() }].sort((a, b) => (a.name < b.name ? -1 : 1));
  return { ...own, sections };
}

/** Builds a state that the group never agreed on. */
function forgeState(own: CheckpointRoot, chunks: Chunks): CheckpointRoot {
  const values = emptyValues();
  values.set(FORGED_VALUE, FORGED_VALUE);
  const state = new KvSnapshot(values, { last: 1, sum: 1 });
  return withItems(own, chunks, StateSection.machine, state.items(0, state.length));
}

/** Builds the checkpoint of another cluster that was bootstrapped from the same state. */
function forgeOtherCluster(own: CheckpointRoot, chunks: Chunks): CheckpointRoot {
  const member = { id: toPeerId('n9'), incarnation: toIncarnation('9'.repeat(32)), address: 'n9' } as const;
  const founder = {
    cluster: toClusterId('9'.repeat(32)),
    group: own.group,
    member: { ...member, preference: 'normal' },
  } as const;
  const { manifest, parts: others } = bootstrapFromCheckpoint(own, founder, nodeHasher);
  for (const [name, bytes] of others) chunks.set(name, bytes);
  // Pretend that the other cluster's log has reached the same position.
  return {
    ...openRoot(manifest.root, others.get(manifest.root) ?? NO_BYTES, nodeHasher),
    anchor: own.anchor,
  };
}

/** Builds an entry that contains no configuration. */
function emptyFrame({ cluster, time }: CheckpointRoot): Uint8Array {
  const draft = { kind: EntryKind.empty, payload: NO_BYTES };
  return new Framer(cluster, nodeHasher).seal([draft], toIndex(1), toTerm(1), time)[0]?.frame ?? NO_BYTES;
}

export const MISPLACEMENTS: Readonly<Record<string, Misplacement>> = {
  'of another place': {
    code: null,
    buildRoot: (own, chunks) => {
      const { index, term } = own.anchor;
      return { ...forgeState(own, chunks), anchor: cursor(term, index + 1) };
    },
  },
  'that another cluster was born with': {
    code: null,
    buildRoot: (own, chunks) => {
      const { configuration } = forgeOtherCluster(own, new Map());
      return withItems(forgeState(own, chunks), chunks, StateSection.birth, [
        { key: NO_BYTES, value: configuration },
      ]);
    },
  },
  'that was never born': {
    code: null,
    buildRoot: (own, chunks) =>
      withItems(forgeState(own, chunks), chunks, StateSection.birth, [
        { key: NO_BYTES, value: textCodec.encode('no') },
      ]),
  },
  'without members': {
    code: null,
    buildRoot: (own, chunks) => ({ ...forgeState(own, chunks), configuration: emptyFrame(own) }),
  },
  'without client sessions': {
    code: null,
    buildRoot: (own, chunks) => {
      const { sections, ...rest } = forgeState(own, chunks);
      return { ...rest, sections: sections.filter(({ name }) => name !== StateSection.sessions) };
    },
  },
  'that the log does not go on from': {
    code: null,
    place: positionBeforeLog,
    buildRoot: forgeState,
  },
  'that was just fetched': { code: null, place: positionAfterLog, buildRoot: (own) => own },
  'with a section of a later release': {
    code: 'STORAGE_VERSION',
    buildRoot: (own, chunks) => withItems(own, chunks, 'wishes', [{ key: NO_BYTES, value: NO_BYTES }]),
  },
  'of a later version of the machine': {
    code: 'STORAGE_VERSION',
    buildRoot: (own) => ({ ...own, machine: { ...own.machine, version: 99 } }),
  },
  'of a version that is not known any more': {
    code: 'STORAGE_VERSION',
    buildRoot: (own) => ({ ...own, machine: { ...own.machine, version: 0 } }),
  },
  'of another machine': {
    code: 'STORAGE_FOREIGN',
    buildRoot: (own) => ({ ...own, machine: { ...own.machine, signature: 'seeds/shelf/1' } }),
  },
  'that the machine refuses': {
    code: 'MACHINE_FAILED',
    buildRoot: (own, chunks) =>
      withItems(own, chunks, StateSection.machine, [
        { key: Uint8Array.of(1), value: textCodec.encode('no') },
      ]),
  },
  'of another cluster': { code: 'STORAGE_FOREIGN', buildRoot: forgeOtherCluster },
  'of another cluster that the log does not go on from': {
    code: 'STORAGE_FOREIGN',
    place: positionBeforeLog,
    buildRoot: forgeOtherCluster,
  },
};

/**
 * Replaces the newest checkpoint.
 * @returns false if there is no checkpoint, or the log has no position of the kind that the replacement
 * needs.
 */
export async function replaceCheckpoint(
  { log, checkpoints }: CopiedStores,
  { buildRoot, place }: Misplacement,
  random: SimRandom,
): Promise<boolean> {
  const manifests = checkpoints.manifests();
  const newest = manifests.findLast(({ agreed }) => agreed);
  const anchor = place === undefined ? newest?.anchor : place(log);
  if (newest === undefined || anchor == null) return false;
  const bytes = await toPromise<Uint8Array | null>((done) => checkpoints.get(newest.root, done));
  const chunks: Chunks = new Map();
  const root = buildRoot({ ...openRoot(newest.root, bytes ?? NO_BYTES, nodeHasher), anchor }, chunks);
  const chunk = encodeRoot(root);
  const name = nameOfChunk(chunk, nodeHasher);
  chunks.set(name, chunk);
  const all = root.sections.reduce((sum, section) => sum + section.bytes, chunk.length);
  const manifest: Manifest = { anchor, root: name, format: root.format.version, bytes: all, agreed: true };
  const lease = checkpoints.lease(null, Number.POSITIVE_INFINITY);
  await toPromise((done) => checkpoints.put(chunks, done));
  await toPromise((done) => checkpoints.commit(manifest, done));
  lease.release();
  // Sometimes leave the other checkpoints in place, so that the node can start from one of them.
  if (place !== positionBeforeLog && random.chance(0.5)) return true;
  for (const other of manifests) {
    if (other.anchor.index !== anchor.index) await toPromise((done) => checkpoints.drop(other.anchor, done));
  }
  return true;
}

/**
 * Appends checkpoint records unknown to this release, and the outcome of a nonexistent checkpoint.
 * @returns the end of the log.
 */
export async function appendFutureRecords({ log, checkpoints }: CopiedStores): Promise<number> {
  const newest = checkpoints.manifests().findLast(({ agreed }) => agreed);
  const { index, term } = log.last;
  const root =
    newest === undefined
      ? null
      : await toPromise<Uint8Array | null>((done) => checkpoints.get(newest.root, done));
  if (newest === undefined || root === null) return 0;
  const { cluster } = openRoot(newest.root, root, nodeHasher);
  const [last] = await toPromise<readonly { readonly stamp: number }[]>((done) =>
    log.read(index, index, 1, done),
  );
  const later = Uint8Array.of(99);
  const none = encodeOutcome({ verdict: 'abandoned', marker: toIndex(1) });
  const drafts = [
    { kind: EntryKind.marker, payload: later },
    { kind: EntryKind.outcome, payload: later },
    { kind: EntryKind.outcome, payload: none },
  ];
  const first = toIndex(index + 1);
  const entries = new Framer(cluster, nodeHasher).seal(drafts, first, term, last?.stamp ?? 0);
  const commit = toIndex(index + drafts.length);
  await toPromise((done) => log.write({ entries, hardState: { ...log.hardState, commit } }, done));
  return commit;
}
