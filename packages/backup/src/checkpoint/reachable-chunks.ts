import {
  DamagedPart,
  type Hasher,
  type Manifest,
  type PartName,
  type ReachStep,
  reach,
  SmaltiError,
} from '@smalti/core';
import { RecentNames } from './recent-names.ts';

/** The number of chunks requested at once. Together with the maximum chunk size, this number bounds the memory of a Merkle tree walk. */
const MAX_BATCH_PARTS = 64;

/** The source of a checkpoint's chunks (parts), e.g. a `SnapshotStore` wrapped by {@link partsOf}. */
export interface PartSource {
  /** Returns the bytes of each chunk in order, with null for a missing or corrupt chunk. Called with at most 64 names. */
  get(names: readonly PartName[]): Promise<readonly (Uint8Array | null)[]>;
}

/** A checkpoint to back up. */
export interface ArchiveContent {
  /** An agreed checkpoint. The caller must hold a lease on its root until the backup is complete. */
  readonly manifest: Manifest;
  readonly parts: PartSource;
  readonly hasher: Hasher;
}

/** @throws SmaltiError `STORAGE_RANGE` if the checkpoint is not agreed. */
export function requireAgreed({ agreed, anchor }: Manifest): void {
  if (agreed) return;
  const message = `the checkpoint at index ${anchor.index} is not agreed yet, and only an agreed checkpoint can be backed up`;
  throw new SmaltiError('STORAGE_RANGE', message, { retryable: true });
}

/**
 * Yields the chunks reachable from the root, in batches. The root comes first, and every other chunk comes after a chunk that refers to it.
 * A chunk that
 * `isWanted` rejects is left out, but its descendants are still visited. A batch may be empty.
 *
 * @throws SmaltiError `STORAGE_CORRUPT` with `details.part` if a part is missing or corrupt.
 */
export async function* reachedParts(
  { manifest, parts, hasher }: ArchiveContent,
  isWanted: (name: PartName) => boolean = () => true,
): AsyncGenerator<readonly (readonly [PartName, Uint8Array])[], void> {
  const recent = new RecentNames();
  const search = reach(manifest.root, hasher, (name) => /* mark: skips-subtree */ recent.has(name));
  try {
    let step: IteratorResult<ReachStep, void> = search.next();
    while (step.done !== true) {
      if ('get' in step.value) {
        step = search.next(await readAll(parts, step.value.get));
        continue;
      }
      const names = [...new Set(step.value.names)];
      for (let at = 0; at < names.length; at += MAX_BATCH_PARTS) {
        const some = names.slice(at, at + MAX_BATCH_PARTS).filter(isWanted);
        const read = some.length === 0 ? [] : await readAll(parts, some);
        yield read.map((bytes, i) => [some[i] as PartName, bytes]);
      }
      for (const name of names) recent.add(name);
      step = search.next();
    }
  } catch (error) {
    if (error instanceof DamagedPart) throw damaged(error.part, error.message, error);
    throw error;
  }
}

/** @throws SmaltiError `STORAGE_CORRUPT` if a chunk is missing. */
export async function readAll(parts: PartSource, names: readonly PartName[]): Promise<readonly Uint8Array[]> {
  const answers = await parts.get(names);
  return names.map((name, i) => answers[i] ?? refuse(name));
}

function refuse(part: PartName): never {
  throw damaged(part, `chunk ${part}: it is missing`);
}

function damaged(part: PartName, what: string, cause?: unknown): SmaltiError {
  const message = `the checkpoint cannot be backed up: ${what}; back up another node, or wait until this one has repaired it`;
  return new SmaltiError('STORAGE_CORRUPT', message, { cause, details: { part } });
}
