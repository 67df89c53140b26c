import { type ChunkName, DiskError, type Index, invariant, type Manifest } from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { list, open, read, readFile, type Steps, size, unlink } from '@smalti/core/steps';
import type { ChunkIndex } from './chunk-index.ts';
import { isDiskFull } from './errors.ts';
import type { Environment } from './files/environment.ts';
import { type Pack, packNumber, packPath } from './files/pack.ts';
import type { NamedChunk, PackFiles } from './files/pack-files.ts';
import { replaceFile } from './files/small-files.ts';
import {
  type BatchHead,
  decodeHead,
  HEAD_BYTES,
  readBody,
  roundUpToSector,
  SECTOR_BYTES,
} from './format/batch.ts';
import { type ListedBatch, listChunks } from './format/index-file.ts';
import {
  decodeManifest,
  encodeManifest,
  indexOfManifest,
  manifestPath,
  UNFINISHED_MANIFEST,
} from './format/manifest-file.ts';
import { markTree } from './tree-marker.ts';

/** The number of bytes read at a time when scanning for a batch header. */
const SCAN_WINDOW_BYTES = 64 * 1024;

/**
 * After an I/O error, a range is read in blocks of this size, so that a bad sector costs at most its own
 * batch.
 */
const BLOCK_BYTES = 4096;

/** The maximum number of batch headers that are read at once. */
const MAX_HEAD_READS = 64;

/** The number of chunks in the store is estimated from this share of its packs. */
const SAMPLED_PACKS_SHARE = 1 / 8;

/**
 * The pauses before a manifest is read again after an I/O error, in milliseconds. Only a start reads
 * manifests.
 */
const MANIFEST_PAUSES_MS = [100, 400, 1_500];

/**
 * The batch with the highest number. Only this batch can be readable from the page cache without being
 * durable. A start reuses the number of a batch that a read error hides, so of two batches with one number,
 * the later counts.
 */
interface NewestBatch {
  sequence: number;
  chunks: readonly NamedChunk[];
  /** The batch's pack, offset, end and bytes. It is null if there is no batch, or an index file lists it. */
  place: {
    readonly pack: Pack;
    readonly at: number;
    readonly end: number;
    /** This is null if a part of the batch is unreadable. */
    readonly bytes: Uint8Array | null;
  } | null;
}

/** A valid batch header and its offset in the pack. */
interface FoundHead {
  readonly head: BatchHead;
  readonly at: number;
}

/** The manifests of a directory. */
export interface FoundManifests {
  readonly manifests: readonly Manifest[];
  /**
   * The log indices of unreadable manifests. Their files are kept, because a later start may be able to read
   * them.
   */
  readonly unreadable: readonly Index[];
}

/**
 * Finds the chunks and manifests of a directory. Damaged chunks, and damaged or unreadable manifests, are
 * treated as missing. The newest batch and the manifests are rewritten, because after a kill or a failed
 * fsync they may exist only in the page cache.
 */
export function* recover(env: Environment, index: ChunkIndex, files: PackFiles): Steps<FoundManifests> {
  const names = yield* list(env.disk);
  const newest: NewestBatch = { sequence: 0, chunks: [], place: null };
  // Read the packs in the order they were written, so that the later of two copies of a chunk wins.
  const numbers = names.flatMap((name) => packNumber(name) ?? []).sort((a, b) => a - b);
  const { indexFiles } = files;
  // The last pack is always scanned, because a crash may have torn its newest batch.
  indexFiles.adopt(names, env.options.verifyAtOpen ? [] : numbers.slice(0, -1));
  const sampledPacks = Math.ceil(SAMPLED_PACKS_SHARE * numbers.length);
  for (const [i, number] of numbers.entries()) {
    if (i === sampledPacks) index.expectGrowth(numbers.length / sampledPacks);
    const pack = yield* openPack(env, number);
    files.adopt(pack);
    const { intact, hasUnlisted } = yield* readPack(env, index, pack, yield* indexFiles.read(pack), newest);
    if (hasUnlisted) for (const batch of intact) indexFiles.add(pack, batch);
    // The unscanned part must not be overwritten.
    if (pack.hasUnscanned) files.seal(pack);
  }
  yield* indexFiles.removeDistrusted();
  files.continueAfter(newest.sequence);
  const found = yield* readManifests(env, names);
  try {
    yield* rewriteNewest(files, newest);
    yield* rewriteManifests(env, found);
  } catch (error) {
    if (!isDiskFull(error) || !(yield* discardIfUnneeded(env, index, files, newest, found))) throw error;
    yield* rewriteManifests(env, found);
  }
  // Index files come last, because they may list only durable batches, and must not take the space that the
  // start needs.
  yield* files.writeIndexFiles();
  return found;
}

/**
 * Makes the newest batch durable in its place. A copy would not do: once it is removed, a later start takes
 * the original for durable. Only a batch with unreadable blocks is copied, because a rewrite would replace
 * them with zeros.
 */
function* rewriteNewest(files: PackFiles, { chunks, place }: NewestBatch): Steps<void> {
  if (place === null) return;
  if (place.bytes === null) yield* files.write(chunks);
  else yield* files.rewrite(place.pack, place.at, place.bytes);
}

function* rewriteManifests({ disk, hasher }: Environment, { manifests }: FoundManifests): Steps<void> {
  for (const manifest of manifests) {
    const bytes = encodeManifest(manifest, hasher);
    yield* replaceFile(disk, manifestPath(manifest.anchor.index), UNFINISHED_MANIFEST, bytes);
  }
}

/**
 * Deletes the newest batch if every checkpoint is complete without it, and returns false otherwise. A
 * download that has filled the disk leaves such a batch. Only an open store can collect the rest of it.
 */
function* discardIfUnneeded(
  env: Environment,
  index: ChunkIndex,
  files: PackFiles,
  { chunks, place }: NewestBatch,
  { manifests, unreadable }: FoundManifests,
): Steps<boolean> {
  if (place === null || place.end !== place.pack.end || place.pack.hasUnscanned) return false;
  if (unreadable.length > 0) return false;
  for (const [name] of chunks) {
    const row = index.find(name);
    if (row !== null) index.forget(row);
  }
  for (const { root } of manifests) {
    if ((yield* markTree({ env, index, files }, root, { generation: index.wholeSince })) !== null)
      return false;
  }
  yield* files.truncate(place.pack, place.at);
  return true;
}

/**
 * Scans a sealed pack again, and adds the chunks that the index lacks. As at a start, those of its newest
 * batch are copied.
 */
export function* rescanPack(env: Environment, index: ChunkIndex, files: PackFiles, pack: Pack): Steps<void> {
  const scanned: Pack = { ...pack, end: 0, hasUnscanned: false };
  const newest: NewestBatch = { sequence: 0, chunks: [], place: null };
  const places = new Map<ChunkName, readonly [at: number, length: number]>();
  const set: ChunkIndex['set'] = (name, _, at, length) => void places.set(name, [at, length]);
  const setListed = (): void => invariant(false, 'a rescan uses no index file');
  yield* readPack(env, { set, setListed }, scanned, new Map(), newest);
  files.continueAfter(newest.sequence);
  for (const [name] of newest.chunks) places.delete(name);
  for (const [name, place] of places) if (!index.has(name)) index.set(name, pack, ...place);
  pack.end = Math.max(pack.end, scanned.end);
  // The write comes last, because the disk may be full.
  yield* files.write(newest.chunks.filter(([name]) => !index.has(name)));
  pack.hasUnscanned = scanned.hasUnscanned === true;
}

function* openPack({ disk }: Environment, number: number): Steps<Pack> {
  const file = yield* open(disk, packPath(number), 'existing');
  const allocated = yield* size(file);
  return { number, file, end: 0, allocated, chunks: 0, reading: 0, removed: false };
}

/**
 * Enters a pack's chunks into `index`. The body of a batch is read unless `listed` has a batch with the same
 * header at the same offset. Every header is compared, because a release that knows no index files may have
 * changed the pack, or reused its number.
 */
function* readPack(
  env: Environment,
  index: Pick<ChunkIndex, 'set' | 'setListed'>,
  pack: Pack,
  listed: ReadonlyMap<number, ListedBatch>,
  newest: NewestBatch,
): Steps<{ readonly intact: readonly ListedBatch[]; readonly hasUnlisted: boolean }> {
  const length = pack.allocated;
  const intact: ListedBatch[] = [];
  const heads = yield* readHeads(env, pack, [...listed.keys()]);
  let hasUnlisted = false;
  try {
    while (pack.end < length) {
      const from = pack.end;
      const found = heads.get(from) ?? (yield* findHead(env, pack, from, length));
      if (found === null) break;
      const { head, at } = found;
      const bodyBytes = Math.min(head.bodyBytes, length - at - HEAD_BYTES);
      const entry = listed.get(at);
      const end = at + roundUpToSector(HEAD_BYTES + head.bodyBytes);
      const { sequence } = head;
      if (entry !== undefined && isSameHead(entry.head, head) && bodyBytes === head.bodyBytes) {
        index.setListed(entry, pack);
        intact.push(entry);
        // A listed batch needs no rewrite: it was synced or rewritten before it was listed.
        if (sequence >= newest.sequence) Object.assign(newest, { sequence, chunks: [], place: null });
      } else {
        const source = { file: pack.file, hasUnscanned: false };
        const bytes = yield* salvageRead(source, at, HEAD_BYTES + bodyBytes);
        pack.hasUnscanned ||= source.hasUnscanned;
        const { good, isIntact } = goodChunks(env, bytes.subarray(HEAD_BYTES), head);
        for (const chunk of good) index.set(chunk.name, pack, at + chunk.at, chunk.bytes.length);
        if (isIntact) intact.push({ at, head, chunks: listChunks(good) });
        hasUnlisted ||= isIntact;
        if (sequence >= newest.sequence) {
          newest.sequence = sequence;
          newest.chunks = good.map((chunk) => [chunk.name, chunk.bytes]);
          newest.place = { pack, at, end, bytes: source.hasUnscanned ? null : bytes };
        }
      }
      pack.end = end;
    }
  } catch (error) {
    // Keep the chunks found before the unreadable range.
    if (!(error instanceof DiskError)) throw error;
    env.logger.warn('a pack file cannot be read to its end', { file: packPath(pack.number), error });
    pack.end = roundUpToSector(length);
    pack.hasUnscanned = true;
  }
  return { intact, hasUnlisted };
}

/**
 * Reads a range, with zeros in place of unreadable blocks.
 * @throws DiskError if a whole scan window in a row is unreadable.
 */
function* salvageRead(
  pack: Pick<Pack, 'file' | 'hasUnscanned'>,
  from: number,
  length: number,
): Steps<Uint8Array> {
  try {
    return yield* read(pack.file, from, length);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
  const bytes = new Uint8Array(length);
  for (let at = 0, failedBytes = 0; at < length;) {
    const size = Math.min(length - at, BLOCK_BYTES - ((from + at) % BLOCK_BYTES));
    try {
      bytes.set(yield* read(pack.file, from + at, size), at);
      failedBytes = 0;
    } catch (error) {
      failedBytes += size;
      if (!(error instanceof DiskError) || failedBytes >= SCAN_WINDOW_BYTES) throw error;
      pack.hasUnscanned = true;
    }
    at += size;
  }
  return bytes;
}

function isSameHead(a: BatchHead, b: BatchHead): boolean {
  return a.sequence === b.sequence && a.bodyBytes === b.bodyBytes && a.bodyCrc === b.bodyCrc;
}

/**
 * Reads the batch headers at `offsets` concurrently. An invalid or unreadable header is left out, so that the
 * scan handles it.
 */
function* readHeads(env: Environment, pack: Pack, offsets: readonly number[]): Steps<Map<number, FoundHead>> {
  const heads = new Map<number, FoundHead>();
  for (let from = 0; from < offsets.length; from += MAX_HEAD_READS) {
    const some = offsets.slice(from, from + MAX_HEAD_READS);
    let pending = some.length;
    yield (resume) => {
      for (const at of some)
        pack.file.readAt(at, HEAD_BYTES, (error, bytes) => {
          const head = error === null ? decodeHead(bytes, pack.number, env.hasher) : null;
          if (head !== null) heads.set(at, { head, at });
          if (--pending === 0) resume(null, undefined);
        });
    };
  }
  return heads;
}

/** Finds the next valid batch header at or after `from`. Valid batches may follow a damaged one. */
function* findHead(env: Environment, pack: Pack, from: number, length: number): Steps<FoundHead | null> {
  for (let window = from; window < length; window += SCAN_WINDOW_BYTES) {
    const bytes = yield* salvageRead(pack, window, Math.min(SCAN_WINDOW_BYTES, length - window));
    for (let at = 0; at < bytes.length; at += SECTOR_BYTES) {
      const head = decodeHead(bytes.subarray(at, at + HEAD_BYTES), pack.number, env.hasher);
      if (head !== null) return { head, at: window + at };
    }
  }
  return null;
}

/**
 * Returns a batch's good chunks: all if its CRC matches, and otherwise only those whose hash matches their
 * name.
 */
function goodChunks({ hasher, logger, meter }: Environment, body: Uint8Array, head: BatchHead) {
  const chunks = readBody(body);
  if (body.length === head.bodyBytes && hasher.crc32(body) === head.bodyCrc)
    return { good: chunks, isIntact: true };
  const good = chunks.filter(({ name, bytes }) => nameOfChunk(bytes, hasher) === name);
  meter.count('chunks.damaged_batches');
  logger.warn('a batch of chunks is damaged', {
    batch: head.sequence,
    parts: chunks.length,
    good: good.length,
  });
  return { good, isIntact: false };
}

function* readManifestFile({ disk, clock }: Environment, name: string): Steps<Uint8Array> {
  for (const pauseMs of MANIFEST_PAUSES_MS) {
    try {
      return yield* readFile(disk, name);
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'io') throw error;
    }
    yield (resume) => clock.setTimer(pauseMs, () => resume(null, undefined));
  }
  return yield* readFile(disk, name);
}

function* readManifests(env: Environment, names: readonly string[]): Steps<FoundManifests> {
  const { disk, hasher, logger } = env;
  const manifests: Manifest[] = [];
  const unreadable: Index[] = [];
  for (const name of names) {
    const index = indexOfManifest(name);
    if (index === null) continue;
    let bytes: Uint8Array;
    try {
      bytes = yield* readManifestFile(env, name);
    } catch (error) {
      if (!(error instanceof DiskError) || error.code !== 'io') throw error;
      logger.warn('ignoring a checkpoint whose manifest cannot be read', {
        file: `${disk.location}/${name}`,
        error,
      });
      unreadable.push(index);
      continue;
    }
    const manifest = decodeManifest(bytes, hasher);
    if (manifest === null || manifestPath(manifest.anchor.index) !== name) {
      logger.warn('discarding a checkpoint whose manifest is damaged', { name });
      yield* unlink(disk, name);
      continue;
    }
    manifests.push(manifest);
  }
  return { manifests, unreadable };
}
