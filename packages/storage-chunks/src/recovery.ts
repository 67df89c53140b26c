import { DiskError, type Index, type Manifest, nameOfPart } from '@smalti/core';
import { list, open, read, readFile, type Steps, size, unlink } from '@smalti/core/steps';
import type { Environment } from './files/environment.ts';
import { type Pack, packNumber, packPath } from './files/pack.ts';
import type { NamedPart, PackFiles } from './files/pack-files.ts';
import { replaceFile } from './files/small-files.ts';
import { type BatchHead, decodeHead, HEAD_BYTES, readBody, roundUp, SECTOR_BYTES } from './format/batch.ts';
import {
  decodeManifest,
  encodeManifest,
  indexOfManifest,
  manifestPath,
  UNFINISHED_MANIFEST,
} from './format/manifest-file.ts';
import type { PartIndex } from './part-index.ts';

/** The number of bytes read at a time when scanning for a batch header. */
const SCAN_WINDOW_BYTES = 64 * 1024;

/** The batch with the highest number. Only this batch can be readable from the page cache without being durable. */
interface Newest {
  sequence: number;
  parts: readonly NamedPart[];
}

/** The manifests of a directory. */
export interface FoundManifests {
  readonly manifests: readonly Manifest[];
  /** The log indices of unreadable manifests. Their files are kept, because a later start may be able to read them. */
  readonly unreadable: readonly Index[];
}

/**
 * Reads all packs and manifests of a directory. Damaged chunks, and damaged or unreadable manifests, are treated as missing. The newest
 * batch and the manifests are rewritten, because after a kill or a failed fsync they may exist only in the page cache.
 */
export function* recover(env: Environment, index: PartIndex, files: PackFiles): Steps<FoundManifests> {
  const names = yield* list(env.disk);
  const newest: Newest = { sequence: 0, parts: [] };
  // Read the packs in the order they were written, so that the later of two copies of a chunk wins.
  const numbers = names.flatMap((name) => packNumber(name) ?? []).sort((a, b) => a - b);
  for (const number of numbers) yield* readPack(env, index, files, number, newest);
  files.goOnAfter(newest.sequence);
  if (newest.parts.length > 0) yield* files.write(newest.parts);
  return yield* readManifests(env, names);
}

function* readPack(
  env: Environment,
  index: PartIndex,
  files: PackFiles,
  number: number,
  newest: Newest,
): Steps<void> {
  const file = yield* open(env.disk, packPath(number), 'existing');
  const length = yield* size(file);
  const pack: Pack = { number, file, end: 0, allocated: length, parts: 0, reading: 0, removed: false };
  files.adopt(pack);
  try {
    for (let at = 0; at < length; ) {
      const found = yield* findHead(env, pack, at, length);
      if (found === null) break;
      const { head, at: start } = found;
      const body = yield* read(
        file,
        start + HEAD_BYTES,
        Math.min(head.bodyBytes, length - start - HEAD_BYTES),
      );
      const good = goodParts(env, body, head);
      for (const { name, bytes, at: within } of good) index.set(name, pack, start + within, bytes.length);
      if (head.sequence > newest.sequence) {
        newest.sequence = head.sequence;
        newest.parts = good.map(({ name, bytes }) => [name, bytes]);
      }
      pack.end = start + roundUp(HEAD_BYTES + head.bodyBytes);
      at = pack.end;
    }
  } catch (error) {
    // Treat an unreadable range as damage, and keep the chunks found before it.
    if (!(error instanceof DiskError)) throw error;
    env.logger.warn('a pack file cannot be read to its end', { file: packPath(number), error });
    pack.end = roundUp(length);
  }
}

/** Finds the next valid batch header at or after `from`. Valid batches may follow a damaged one. */
function* findHead(
  env: Environment,
  { file, number }: Pack,
  from: number,
  length: number,
): Steps<{ readonly head: BatchHead; readonly at: number } | null> {
  for (let window = from; window < length; window += SCAN_WINDOW_BYTES) {
    const bytes = yield* read(file, window, Math.min(SCAN_WINDOW_BYTES, length - window));
    for (let at = 0; at < bytes.length; at += SECTOR_BYTES) {
      const head = decodeHead(bytes.subarray(at, at + HEAD_BYTES), number, env.hasher);
      if (head !== null) return { head, at: window + at };
    }
  }
  return null;
}

/** Returns all chunks if the batch's CRC matches, and otherwise only those whose hash matches their name. */
function goodParts({ hasher, logger, meter }: Environment, body: Uint8Array, head: BatchHead) {
  const parts = readBody(body);
  if (body.length === head.bodyBytes && hasher.crc32(body) === head.bodyCrc) return parts;
  const good = parts.filter(({ name, bytes }) => nameOfPart(bytes, hasher) === name);
  meter.count('chunks.damaged_batches');
  logger.warn('a batch of chunks is damaged', {
    batch: head.sequence,
    parts: parts.length,
    good: good.length,
  });
  return good;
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
      bytes = yield* readFile(disk, name);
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
    yield* replaceFile(disk, name, UNFINISHED_MANIFEST, encodeManifest(manifest, hasher));
    manifests.push(manifest);
  }
  return { manifests, unreadable };
}
