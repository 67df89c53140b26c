import { type ChunkName, type DiskFile, invariant } from '@smalti/core';
import {
  abandon,
  allocate,
  call,
  open,
  type Steps,
  syncDirectory,
  truncate,
  writeAndSync,
} from '@smalti/core/steps';
import type { ChunkIndex } from '../chunk-index.ts';
import { isDiskFull } from '../errors.ts';
import { bytesInBatch, encodeBatch, roundUpToSector } from '../format/batch.ts';
import { listChunks } from '../format/index-file.ts';
import { ChunkReads, type PeerResponse } from './chunk-reads.ts';
import type { Environment } from './environment.ts';
import { IndexFiles } from './index-files.ts';
import { returnWriter, takeWriter } from './kept-writer.ts';
import { type Pack, packPath } from './pack.ts';
import { removeFile } from './small-files.ts';

/** For batches smaller than this, disk space is preallocated in steps of this many bytes. */
const PREALLOCATION_BYTES = 256 * 1024;

/** A chunk and its name. */
export type NamedChunk = readonly [ChunkName, Uint8Array];

/** The pack files of a store, which hold its chunks. Writes must not overlap; reads may be concurrent. */
export class PackFiles {
  readonly indexFiles: IndexFiles;
  readonly #env: Environment;
  readonly #index: ChunkIndex;
  readonly #packs = new Set<Pack>();
  readonly #reader: ChunkReads;
  /** The pack being written, or null if a new one must be created. */
  #currentPack: Pack | null = null;
  /** The only pack that is not parked. `seal` does not park it, because a write may still be in flight. */
  #newestPack: Pack | null = null;
  /** True if a new pack's directory entry has not been synced yet. */
  #needsDirectorySync = false;
  #lastPackNumber = 0;
  #batchSequence = 0;

  constructor(env: Environment, index: ChunkIndex) {
    this.#env = env;
    this.#index = index;
    this.indexFiles = new IndexFiles(env);
    this.#reader = new ChunkReads(env, index, this.indexFiles);
  }

  get packs(): ReadonlySet<Pack> {
    return this.#packs;
  }

  /** The size of all packs, with their garbage. */
  get storedBytes(): number {
    let bytes = 0;
    for (const { end } of this.#packs) bytes += end;
    return bytes;
  }

  /** Adds a pack whose number is higher than all others. Writing continues in that pack, if it has space. */
  adopt(pack: Pack): void {
    if (this.#newestPack?.removed === false) this.#newestPack.file.park?.();
    this.#packs.add(pack);
    this.#lastPackNumber = pack.number;
    this.#newestPack = pack;
    this.#currentPack = pack;
  }

  /** Continues batch numbering after `sequence`, the highest number that recovery found. */
  continueAfter(sequence: number): void {
    this.#batchSequence = Math.max(this.#batchSequence, sequence);
  }

  /**
   * Reads a chunk. `done` is called once, asynchronously, with null if the chunk is missing, damaged or
   * unreadable. Only a damaged chunk is removed from the index.
   */
  get(name: ChunkName, done: (bytes: Uint8Array | null) => void): void {
    this.#reader.get(name, done);
  }

  /** Reads a chunk as {@link get} does, but synchronously. The disk's files must have `readNow`. */
  getNow(name: ChunkName): Uint8Array | null {
    return this.#reader.getNow(name);
  }

  /** Reads several chunks, each as {@link get} does. */
  getMany(
    names: readonly ChunkName[],
    done: (chunks: (Uint8Array | null)[]) => void,
    response?: PeerResponse,
  ): void {
    const chunks: (Uint8Array | null)[] = names.map(() => null);
    let left = names.length;
    if (left === 0) this.#env.scheduler.endOfTurn(() => done(chunks));
    for (const [i, name] of names.entries()) {
      const onRead = (bytes: Uint8Array | null): void => {
        chunks[i] = bytes;
        if (--left === 0) done(chunks);
      };
      this.#reader.get(name, onRead, response);
    }
  }

  /** Calls {@link getMany} as a step. */
  read(names: readonly ChunkName[]): Steps<(Uint8Array | null)[]> {
    return call((done) => this.getMany(names, (chunks) => done(null, chunks)));
  }

  /**
   * Writes chunks in as many batches as needed, and indexes each chunk as soon as it is durable. A chunk that
   * was already stored moves to the new location.
   *
   * @throws DiskError `full` if space ran out: some chunks may be stored, and the call can be retried. Any
   * other error is fatal.
   */
  *write(chunks: readonly NamedChunk[]): Steps<void> {
    const { batchBytes } = this.#env.options;
    for (let at = 0; at < chunks.length;) {
      let bytes = 0;
      let to = at;
      while (to < chunks.length && (to === at || bytes < batchBytes)) {
        bytes += bytesInBatch(chunks[to]?.[1].length ?? 0);
        to += 1;
      }
      yield* this.#writeBatch(chunks.slice(at, to));
      at = to;
    }
  }

  /** Writes the missing index files of the packs that are no longer written to. */
  writeIndexFiles(): Steps<void> {
    return this.indexFiles.writeAllBut(this.#currentPack);
  }

  /**
   * Stops writing to a pack, because it is about to be removed or the disk is full. It then gets no index
   * file.
   */
  seal(pack: Pack): void {
    this.indexFiles.discard(pack);
    if (this.#currentPack === pack) this.#currentPack = null;
  }

  /**
   * Removes a pack that has no chunks left in the index, and no reads in flight. The removal need not be
   * durable.
   */
  *remove(pack: Pack): Steps<void> {
    invariant(pack.chunks === 0, `${pack.file.path} is removed only when it holds no chunks`);
    this.seal(pack);
    yield* this.indexFiles.remove(pack);
    yield* removeFile(this.#env.disk, pack.file.path);
    this.#packs.delete(pack);
    pack.removed = true;
    yield* abandon(pack.file);
  }

  /**
   * Seals a pack, and deletes its batches from the offset `at` on. None of their chunks may be in the index.
   * The deletion need not be durable.
   */
  *truncate(pack: Pack, at: number): Steps<void> {
    this.seal(pack);
    yield* this.#withWritableFile(pack, (file) => truncate(file, at));
    pack.end = at;
    pack.allocated = at;
  }

  /**
   * Makes `bytes`, which were read from a pack at the offset `at`, durable. They and the file's length are
   * written again, because after a failed fsync, the next one succeeds without writing the lost changes.
   */
  rewrite(pack: Pack, at: number, bytes: Uint8Array): Steps<void> {
    return this.#withWritableFile(pack, function* (file) {
      yield* truncate(file, pack.allocated);
      yield* writeAndSync(file, at, bytes);
    });
  }

  *closeAll(): Steps<void> {
    for (const pack of this.#packs) yield* abandon(pack.file);
  }

  /** Opens a pack again for `work`. The pack's own file may be parked, and then allows only reads. */
  *#withWritableFile(pack: Pack, work: (file: DiskFile) => Steps<void>): Steps<void> {
    const file = yield* open(this.#env.disk, packPath(pack.number), 'existing');
    try {
      yield* work(file);
    } finally {
      yield* abandon(file);
    }
  }

  *#writeBatch(chunks: readonly NamedChunk[]): Steps<void> {
    const { clock, scheduler, hasher, meter } = this.#env;
    const pack = yield* this.#packToWrite();
    const began = clock.now();
    // Never reuse a batch's sequence number, even if the batch failed: that batch may still be on disk.
    this.#batchSequence += 1;
    const numbers = { sequence: this.#batchSequence, pack: pack.number };
    const writer = takeWriter();
    const { bytes, head, placed } = encodeBatch(chunks, numbers, hasher, writer);
    const crcs = placed.map((chunk) => hasher.crc32(chunk.bytes));
    scheduler.pacer?.worked(clock.now() - began);
    // Large batches skip preallocation, because zero-filling would write their bytes twice.
    if (bytes.length < PREALLOCATION_BYTES) yield* this.#allocate(pack, pack.end + bytes.length);
    yield* this.#truncateIfFull(pack, writeAndSync(pack.file, pack.end, bytes));
    pack.allocated = Math.max(pack.allocated, pack.end + bytes.length);
    for (const [i, { name, bytes: chunk, at }] of placed.entries())
      this.#index.set(name, pack, pack.end + at, chunk.length, crcs[i]);
    this.indexFiles.add(pack, { at: pack.end, head, chunks: listChunks(placed) });
    pack.end += roundUpToSector(bytes.length);
    returnWriter(writer);
    meter.count('chunks.written_bytes', bytes.length);
  }

  *#packToWrite(): Steps<Pack> {
    const pack = this.#hasSpace(this.#currentPack) ? this.#currentPack : yield* this.#newPack();
    // The pack's directory entry must be durable before any write to it is acknowledged.
    if (this.#needsDirectorySync) yield* syncDirectory(this.#env.disk);
    this.#needsDirectorySync = false;
    return pack;
  }

  #hasSpace(pack: Pack | null): pack is Pack {
    return pack !== null && pack.end < this.#env.options.packBytes;
  }

  *#newPack(): Steps<Pack> {
    const number = this.#lastPackNumber + 1;
    this.#lastPackNumber = number;
    const file = yield* open(this.#env.disk, packPath(number), 'create');
    this.#needsDirectorySync = true;
    const pack = { number, file, end: 0, allocated: 0, chunks: 0, reading: 0, removed: false };
    this.adopt(pack);
    return pack;
  }

  /** Preallocates space, so that a full disk is detected before anything is written. */
  *#allocate(pack: Pack, bytes: number): Steps<void> {
    if (bytes <= pack.allocated) return;
    const wanted = Math.ceil(bytes / PREALLOCATION_BYTES) * PREALLOCATION_BYTES;
    yield* this.#truncateIfFull(pack, allocate(pack.file, wanted));
    pack.allocated = wanted;
  }

  /** Runs `work`. If the disk is full, truncates any partial write so that the work can be retried. */
  *#truncateIfFull(pack: Pack, work: Steps<void>): Steps<void> {
    try {
      yield* work;
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      try {
        yield* truncate(pack.file, pack.end);
        pack.allocated = pack.end;
      } catch (uncut) {
        if (!isDiskFull(uncut)) throw uncut;
        // The partial write must not be overwritten, so continue in a new pack.
        this.seal(pack);
      }
      throw error;
    }
  }
}
