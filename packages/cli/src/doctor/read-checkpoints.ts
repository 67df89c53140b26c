import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  type ChunkName,
  type GroupId,
  type Hasher,
  type Manifest,
  SmaltiError,
  type SnapshotStore,
  type StoreIdentity,
} from '@smalti/core';
import { type CheckpointRoot, DamagedChunk, openRoot, reach } from '@smalti/core/checkpoint';
import { type DirectoryStores, NODE_FOLDERS, readStoreRecord } from '@smalti/node/internal';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { type ChunksOwner, findChunksOwner } from '@smalti/storage-chunks';
import { awaitStore } from '../data-directory/await-store.ts';
import { damageFinding, type Finding, isReadFailure, toDamageFinding } from './finding.ts';
import { explainCheckpointWarning, findingsLogger } from './findings-logger.ts';

/** A checkpoint, and whether it is complete. */
export interface CheckpointReport {
  readonly index: number;
  readonly term: number;
  /** True if a majority has agreed on this checkpoint. */
  readonly agreed: boolean;
  /** The version of the checkpoint's format. */
  readonly format: number;
  readonly bytes: number;
  /** The number of chunks. Equal chunks are stored only once on disk. */
  readonly parts: number;
  /** The number of the checkpoint's chunks that are missing or corrupt. */
  readonly missing: number;
}

/** The opened checkpoints of a node. */
export interface OpenedCheckpoints {
  readonly owner: ChunksOwner;
  readonly store: SnapshotStore;
  readonly reports: readonly CheckpointReport[];
  /** The roots of the complete checkpoints, by name. */
  readonly roots: ReadonlyMap<ChunkName, CheckpointRoot>;
}

/**
 * Opens the checkpoints in a node's directory read-only, and checks that each is complete. Returns null if
 * there are no readable checkpoints.
 * @param node the owner of the directory; null if it is unknown.
 * @param groups the groups in the node's log.
 */
export async function readCheckpoints(
  directory: string,
  node: StoreIdentity | null,
  groups: readonly GroupId[],
  stores: DirectoryStores,
  findings: Finding[],
): Promise<OpenedCheckpoints | null> {
  const folder = join(directory, NODE_FOLDERS.checkpoints);
  if (!existsSync(folder)) return null;
  const [group] = groups.length === 1 ? groups : [];
  // Opening the store as the node does finds whatever would keep the node from starting.
  const expected = node === null || group === undefined ? null : { ...node, group };
  const platform = nodePlatform({ logger: findingsLogger(folder, explainCheckpointWarning, findings) });
  try {
    const disk = await openDisk(folder, { readOnly: 'shared' });
    if (readdirSync(folder).length === 0) return null;
    const recorded = await readStoreRecord(folder);
    const found =
      recorded?.group === undefined
        ? (expected ?? (await findChunksOwner({ ...platform, disk })))
        : { node: recorded.node, incarnation: recorded.incarnation, group: recorded.group };
    if (found === null) return null;
    // Check against the node's identity, because a node accepts only its own checkpoints.
    const owner = { ...found, ...node };
    const store = await stores.openCheckpoints(platform, owner);
    const reports: CheckpointReport[] = [];
    const roots = new Map<ChunkName, CheckpointRoot>();
    const intact = new Set<ChunkName>();
    for (const manifest of store.manifests()) {
      const { anchor, agreed, format, bytes } = manifest;
      const { chunks, missing, root } = await checkChunks(store, manifest, platform.hasher, intact);
      reports.push({ ...anchor, agreed, format, bytes, parts: chunks, missing });
      if (root !== null && missing === 0) roots.set(manifest.root, root);
      else if (agreed && !findings.some(isReadFailure))
        findings.push(incompleteFinding(folder, manifest, chunks, missing));
    }
    return { owner, store, reports, roots };
  } catch (error) {
    findings.push(toDamageFinding(error));
    return null;
  }
}

function incompleteFinding(folder: string, { anchor }: Manifest, chunks: number, missing: number): Finding {
  const text =
    `${folder}: the checkpoint at index ${anchor.index} has ${missing} of ${chunks} chunks missing or corrupt. ` +
    'The node fetches them from its peers when they are needed; if no peer is left, restore the group from a ' +
    'backup';
  return damageFinding('STORAGE_CORRUPT', text);
}

/**
 * Reads every chunk of a checkpoint, because `has` may be true for a damaged one.
 * @param intact the chunks that were read already, which grows. Checkpoints share most of their chunks.
 */
async function checkChunks(
  store: SnapshotStore,
  { root: name }: Manifest,
  hasher: Hasher,
  intact: Set<ChunkName>,
): Promise<{ readonly chunks: number; readonly missing: number; readonly root: CheckpointRoot | null }> {
  const get = (chunk: ChunkName) => awaitStore<Uint8Array | null>((done) => store.get(chunk, done));
  let [chunks, missing] = [0, 0];
  try {
    const search = reach(name, hasher, () => false);
    for (let step = search.next(); step.done !== true;) {
      if ('get' in step.value) {
        step = search.next(await Promise.all(step.value.get.map(get)));
        continue;
      }
      chunks += step.value.names.length;
      const unread = step.value.names.filter((chunk) => !intact.has(chunk));
      const found = await Promise.all(unread.map(get));
      for (const [i, chunk] of unread.entries()) {
        if (found[i] === null) missing += 1;
        else intact.add(chunk);
      }
      step = search.next();
    }
    const bytes = await get(name);
    return { chunks, missing, root: bytes === null ? null : openRoot(name, bytes, hasher) };
  } catch (error) {
    // The chunk matches its hash, but does not belong to this checkpoint.
    if (error instanceof DamagedChunk) return { chunks, missing: missing + 1, root: null };
    throw error;
  }
}

/** Returns the root of a checkpoint that is known to be complete. `inspectSurvivor` needs this lookup. */
export function readRoot(
  { roots }: Pick<OpenedCheckpoints, 'roots'>,
  { root, anchor }: Manifest,
): CheckpointRoot {
  const found = roots.get(root);
  if (found !== undefined) return found;
  throw new SmaltiError('STORAGE_CORRUPT', `the checkpoint at index ${anchor.index} is incomplete`);
}

/** Returns true if the checkpoints belong to the group. */
export function belongsToGroup(
  checkpoints: OpenedCheckpoints | null,
  group: GroupId,
): checkpoints is OpenedCheckpoints {
  return checkpoints?.owner.group === group;
}
