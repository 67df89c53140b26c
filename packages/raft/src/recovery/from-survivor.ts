import {
  type ChunkName,
  type Cursor,
  type Entry,
  type GroupLog,
  type HardState,
  type Hasher,
  type Index,
  invariant,
  type Manifest,
  SmaltiError,
  type SnapshotStore,
} from '@smalti/core';
import { openRoot } from '@smalti/core/checkpoint';
import { awaitCallback } from '../async/await-callback.ts';
import { openGenesisEntry } from '../bootstrap/bootstrap.ts';
import { refuseUsedCheckpointStore } from '../bootstrap/earlier-checkpoints.ts';
import { continueFromCheckpoint, createGenesisEntry, type Founder } from './from-checkpoint.ts';
import { type GroupStores, reachableChunks } from './group-stores.ts';
import type { SurvivingReplica } from './surviving-replica.ts';
import { Translator } from './translator.ts';

/** The approximate number of bytes of log entries to copy in one batch. */
const COPY_BATCH_BYTES = 1024 * 1024;

/**
 * Creates a new cluster from one surviving replica: its checkpoint and the whole log after it, including
 * uncommitted entries. Every entry keeps its index, and is committed in the new cluster. The state, machine
 * version, activation, group time and client sessions carry over; the old members and checkpoint agreements
 * do not.
 *
 * Memory use does not grow with the state, and no state machine is needed. `from` is not modified. After an
 * error, `to` must be discarded.
 *
 * @param survivor the result of `inspectSurvivor` for `from`.
 * @param to empty stores, including a snapshot store if `from` has one.
 * @throws SmaltiError `STORAGE_CORRUPT` if an entry or the checkpoint is damaged, `STORAGE_VERSION` if this
 *   release does not know an entry's kind, `STORAGE_FOREIGN` if `to` has a checkpoint, or the stores' errors.
 */
export async function bootstrapFromSurvivor(
  from: GroupStores,
  survivor: SurvivingReplica,
  founder: Founder,
  to: GroupStores,
  hasher: Hasher,
): Promise<void> {
  if (to.checkpoints !== null) refuseUsedCheckpointStore(to.checkpoints);
  const { checkpoint, last, term } = survivor;
  const hardState = (commit: Index): HardState => ({ term, vote: null, commit, doubt: false });
  const start =
    checkpoint === null
      ? await beginWithGenesisEntry(from.log, founder, to.log, hardState, hasher)
      : await beginWithCheckpoint(from, checkpoint, founder, to, hardState, hasher);
  const translator = new Translator(from.log, survivor.cluster, founder.cluster, hasher);
  for (let next = (start.index + 1) as Index; next <= last.index;) {
    const entries = await awaitCallback<readonly Entry[]>((done) =>
      from.log.read(next, last.index, COPY_BATCH_BYTES, done),
    );
    if (entries.length === 0)
      throw new SmaltiError('STORAGE_CORRUPT', `entry ${next} is missing from the log`);
    const translated: Entry[] = [];
    for (const entry of entries) translated.push(await translator.translate(entry));
    await awaitCallback((done) => to.log.write({ entries: translated }, done));
    next = (next + entries.length) as Index;
  }
  await awaitCallback((done) => to.log.write({ hardState: hardState(last.index) }, done));
}

type CreateHardState = (commit: Index) => HardState;

async function beginWithGenesisEntry(
  from: GroupLog,
  founder: Founder,
  to: GroupLog,
  hardState: CreateHardState,
  hasher: Hasher,
): Promise<Cursor> {
  const { entry: old, genesis } = openGenesisEntry(
    from.configurations[0]?.frame ?? new Uint8Array(0),
    hasher,
  );
  const genesisEntry = createGenesisEntry(old.stamp, /* mark: recovered-genesis */ genesis, founder, hasher);
  await awaitCallback((done) =>
    to.write({ entries: [genesisEntry], hardState: hardState(genesisEntry.index) }, done),
  );
  return genesisEntry;
}

async function beginWithCheckpoint(
  { checkpoints: old }: GroupStores,
  { root: name }: Manifest,
  founder: Founder,
  { log, checkpoints: store }: GroupStores,
  hardState: CreateHardState,
  hasher: Hasher,
): Promise<Cursor> {
  invariant(old !== null && store !== null, 'a checkpoint has a source store and a target store');
  const bytes = await awaitCallback<Uint8Array | null>((done) => old.get(name, done));
  const {
    manifest,
    parts: chunks,
    birth,
  } = continueFromCheckpoint(openRoot(name, bytes ?? new Uint8Array(0), hasher), founder, hasher);
  const lease = store.lease(null, Number.POSITIVE_INFINITY);
  try {
    for await (const some of reachableChunks(old, name, hasher)) await putChunks(store, some, name);
    await putChunks(store, chunks, null);
    await awaitCallback((done) => store.commit(manifest, done));
  } finally {
    lease.release();
  }
  const { anchor } = manifest;
  await awaitCallback((done) => log.resetTo(anchor, hardState(anchor.index), birth, done));
  return anchor;
}

/**
 * @param without the name of a chunk to leave out: the old checkpoint's root, which is not needed any more.
 */
async function putChunks(
  store: SnapshotStore,
  chunks: ReadonlyMap<ChunkName, Uint8Array>,
  without: ChunkName | null,
): Promise<void> {
  const wanted = new Map([...chunks].filter(([name]) => name !== without));
  if (wanted.size > 0) await awaitCallback((done) => store.put(wanted, done));
}
