import {
  DamagedPart,
  type Hasher,
  type Manifest,
  type PartName,
  type ReachStep,
  reach,
  SmaltiError,
} from '@smalti/core';
import { encodeEnd, encodeMagic, encodeManifest, recordHead } from './format.ts';
import { RecentNames } from './recent-names.ts';
import { Seal } from './seal.ts';

/** The number of parts requested at once. With the maximum part size, this bounds the writer's memory. */
const MAX_BATCH_PARTS = 64;
/** The approximate size of each yielded piece, in bytes. */
const PIECE_BYTES = 64 * 1024;

/** Where the parts of a checkpoint come from, e.g. a `SnapshotStore` by {@link partsOf}. */
export interface PartSource {
  /** Returns the bytes of each part in order, with null for a missing or corrupt part. Called with at most 64 names. */
  get(names: readonly PartName[]): Promise<readonly (Uint8Array | null)[]>;
}

/** The input of `writeArchive`. */
export interface ArchiveContent {
  /** An agreed checkpoint. The caller must hold a lease on its root until the archive is complete. */
  readonly manifest: Manifest;
  readonly parts: PartSource;
  readonly hasher: Hasher;
}

/**
 * Streams an archive in pieces of about 64 KiB, which the caller owns. Parts are read on demand, so the consumer sets the pace and memory
 * does not grow with the checkpoint.
 *
 * @throws SmaltiError `STORAGE_RANGE` if the checkpoint is not agreed, or `STORAGE_CORRUPT` with `details.part` if a part is missing or
 *   corrupt. The output so far is then not a valid archive. Errors of `parts` are passed on.
 */
export async function* writeArchive(content: ArchiveContent): AsyncGenerator<Uint8Array, void> {
  const { manifest, hasher } = content;
  if (!manifest.agreed) {
    const message = `the checkpoint at index ${manifest.anchor.index} is not agreed yet, and only an agreed checkpoint can be backed up`;
    throw new SmaltiError('STORAGE_RANGE', message, { retryable: true });
  }
  const head = encodeManifest(manifest);
  const seal = new Seal(head, hasher);
  const pieces = new Pieces();
  pieces.add(encodeMagic());
  pieces.add(recordHead(head, hasher));
  pieces.add(head);
  let [records, bytes] = [0, 0];
  for await (const [name, part] of reached(content)) {
    pieces.add(recordHead(part, hasher));
    pieces.add(part);
    seal.add(name);
    records += 1;
    bytes += part.length;
    if (pieces.length >= PIECE_BYTES) yield pieces.take();
  }
  pieces.add(encodeEnd({ records, bytes, seal: seal.bytes }, hasher));
  yield pieces.take();
}

/** Yields all parts reachable from the root: the root first, and every other part after one that refers to it. */
async function* reached({ manifest, parts, hasher }: ArchiveContent): AsyncGenerator<[PartName, Uint8Array]> {
  const recent = new RecentNames();
  const search = reach(manifest.root, hasher, (name) => recent.has(name));
  try {
    let step: IteratorResult<ReachStep, void> = search.next();
    while (step.done !== true) {
      if ('get' in step.value) {
        step = search.next(await all(parts, step.value.get));
        continue;
      }
      const names = [...new Set(step.value.names)];
      for (let at = 0; at < names.length; at += MAX_BATCH_PARTS) {
        const some = names.slice(at, at + MAX_BATCH_PARTS);
        for (const [i, bytes] of (await all(parts, some)).entries()) yield [some[i] as PartName, bytes];
      }
      for (const name of names) recent.add(name);
      step = search.next();
    }
  } catch (error) {
    if (error instanceof DamagedPart) throw damaged(error.part, error.message, error);
    throw error;
  }
}

async function all(parts: PartSource, names: readonly PartName[]): Promise<readonly Uint8Array[]> {
  const answers = await parts.get(names);
  return names.map((name, i) => answers[i] ?? refuse(name));
}

function refuse(part: PartName): never {
  throw damaged(part, `part ${part}: it is missing`);
}

function damaged(part: PartName, what: string, cause?: unknown): SmaltiError {
  const message = `the checkpoint cannot be backed up: ${what}; back up another node, or wait until this one has repaired it`;
  return new SmaltiError('STORAGE_CORRUPT', message, { cause, details: { part } });
}

/** Joins small arrays into larger pieces, so that the consumer gets fewer of them. */
class Pieces {
  #list: Uint8Array[] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  add(bytes: Uint8Array): void {
    this.#list.push(bytes);
    this.#length += bytes.length;
  }

  take(): Uint8Array {
    const whole = new Uint8Array(this.#length);
    let at = 0;
    for (const bytes of this.#list) {
      whole.set(bytes, at);
      at += bytes.length;
    }
    this.#list = [];
    this.#length = 0;
    return whole;
  }
}
