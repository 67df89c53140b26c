import type { ChunkName } from '@smalti/core';
import { ChunkTable, type Row } from './chunk-table.ts';
import type { Pack } from './files/pack.ts';
import { forEachListed, type ListedBatch } from './format/index-file.ts';

export type { Row } from './chunk-table.ts';

/** The location of a chunk. */
export interface ChunkLocation {
  readonly pack: Pack;
  readonly at: number;
  readonly length: number;
}

/** The column numbers within a chunk's index row. */
const PACK_COLUMN = 0;
const OFFSET_COLUMN = 1;
const LENGTH_COLUMN = 2;
/** The logical time of the chunk's latest put: see {@link ChunkIndex.clock}. */
const TOUCHED_COLUMN = 3;
/** The last index generation in which the chunk's subtree was found complete. */
const COMPLETE_IN_COLUMN = 4;
/** The state of the stored copy, as far as this process knows: a {@link CopyState}. */
const COPY_STATE_COLUMN = 5;
/** The CRC-32 of bytes whose SHA-256 this process has verified, or {@link UNKNOWN_CRC}. */
const CRC_COLUMN = 6;
const COLUMN_COUNT = 7;

/** A chunk whose CRC really has this value always gets the full check. */
const UNKNOWN_CRC = 0;

/**
 * A copy is `unread` if it is known only from an index file, and `unreadable` if its last read failed with an
 * I/O error.
 */
const CopyState = { intact: 0, unread: 1, unreadable: 2 } as const;

/** The pack number of unused rows. */
const NO_PACK = 0xffff_ffff;

/** The index of all durable chunks in the store. */
export class ChunkIndex {
  /** Called after a damaged chunk has been removed. */
  onDamage: () => void = () => {};
  /** Called after the chunks of a missing pack file have been removed. */
  onPackLost: (pack: Pack) => void = () => {};
  readonly #table = new ChunkTable(COLUMN_COUNT);
  /** The packs that hold indexed chunks, by number. */
  readonly #packs = new Map<number, Pack>();
  /** The unreadable chunks that were written again since the last successful read of any chunk. */
  readonly #rewrittenChunks = new Set<ChunkName>();
  /** A logical clock that orders puts. It must stay below 2^32, which allows for a petabyte of puts. */
  clock = 1;
  /** Incremented when a chunk is lost or becomes unreadable, or a collection round starts. */
  generation = 1;
  /**
   * A subtree that was found complete in this generation or a later one is still complete: each chunk in it
   * is indexed, is not known to be unreadable, and has a generation at least as high as its parent's. It is
   * at most `generation`, and is raised before any chunk leaves the index.
   */
  wholeSince = 1;

  has(name: ChunkName): boolean {
    return this.find(name) !== null;
  }

  find(name: ChunkName): Row | null {
    return this.#table.find(name);
  }

  /** Finds the name whose bytes start at `offset`. */
  findAt(bytes: Uint8Array, offset: number): Row | null {
    return this.#table.findAt(bytes, offset);
  }

  /** Prepares the index for `factor` times as many chunks as it has. */
  expectGrowth(factor: number): void {
    this.#table.reserve(factor * this.#table.rows);
  }

  get(name: ChunkName): ChunkLocation | null {
    const row = this.find(name);
    const pack = row === null ? null : this.packOf(row);
    if (row === null || pack === null) return null;
    return { pack, at: this.offsetOf(row), length: this.lengthOf(row) };
  }

  /** Records the location of a durable, intact chunk. */
  set(name: ChunkName, pack: Pack, at: number, length: number, crc = UNKNOWN_CRC): void {
    const found = this.find(name);
    if (found !== null && this.isUnreadable(found)) this.#rewrittenChunks.add(name);
    if (found !== null) this.#detachFromPack(found);
    this.#place(found ?? this.#table.add(name), pack, at, length, CopyState.intact, crc);
  }

  /**
   * Records the chunks of a batch that only an index file shows. A start enters millions, so no string or
   * object is made for one.
   */
  setListed(batch: ListedBatch, pack: Pack): void {
    forEachListed(batch.chunks, (name, at, length) => {
      const found = this.#table.findWords(name);
      if (found !== null) this.#detachFromPack(found);
      this.#place(
        found ?? this.#table.addWords(name),
        pack,
        batch.at + at,
        length,
        CopyState.unread,
        UNKNOWN_CRC,
      );
    });
  }

  #place(row: Row, pack: Pack, at: number, length: number, copyState: number, crc: number): void {
    if (pack.chunks === 0) this.#packs.set(pack.number, pack);
    pack.chunks += 1;
    this.#table.set(row, PACK_COLUMN, pack.number);
    this.#table.set(row, OFFSET_COLUMN, at);
    this.#table.set(row, LENGTH_COLUMN, length);
    this.#table.set(row, TOUCHED_COLUMN, this.clock);
    this.#table.set(row, COPY_STATE_COLUMN, copyState);
    this.#table.set(row, CRC_COLUMN, crc);
  }

  /**
   * Returns true if a chunk is unreadable, or is known only from an index file, so that later damage has gone
   * unnoticed.
   */
  isUnread(name: ChunkName): boolean {
    const row = this.find(name);
    return row !== null && this.#table.get(row, COPY_STATE_COLUMN) !== CopyState.intact;
  }

  /** Returns true if the chunk is known to have this CRC-32. */
  hasCrc(name: ChunkName, crc: number): boolean {
    const row = this.find(name);
    return row !== null && crc !== UNKNOWN_CRC && this.#table.get(row, CRC_COLUMN) === crc;
  }

  /** Records that a chunk was read and found intact. */
  markVerified(name: ChunkName, crc?: number): void {
    const row = this.find(name);
    if (row !== null) this.#table.set(row, COPY_STATE_COLUMN, CopyState.intact);
    if (row !== null && crc !== undefined) this.#table.set(row, CRC_COLUMN, crc);
    if (this.#rewrittenChunks.size > 0) this.#rewrittenChunks.clear();
  }

  /** Returns true if the last read of a row's chunk failed with an I/O error. */
  isUnreadable(row: Row): boolean {
    return this.#table.get(row, COPY_STATE_COLUMN) === CopyState.unreadable;
  }

  /**
   * Records that a chunk was put again. Returns false if it must be written, because it is missing or
   * unreadable. While the device fails every read, a chunk is replaced only once, because further copies
   * would only fill the disk.
   */
  touch(name: ChunkName): boolean {
    const row = this.find(name);
    if (row === null) return false;
    this.touchRow(row);
    return !this.isUnreadable(row) || this.#rewrittenChunks.has(name);
  }

  /** Protects a chunk from garbage collection as if it had just been put. */
  touchRow(row: Row): void {
    this.#table.set(row, TOUCHED_COLUMN, this.clock);
  }

  /**
   * Removes a damaged chunk. Does nothing if the chunk has moved meanwhile.
   *
   * @param isPackLost also removes the other chunks of its pack, so that one repair fetches them all.
   */
  removeDamaged(name: ChunkName, place: ChunkLocation, isPackLost: boolean): void {
    const row = this.#rowAt(name, place);
    if (row === null) return;
    this.#recordLoss();
    for (const lost of isPackLost ? this.rows() : [row])
      if (this.packOf(lost) === place.pack) this.forget(lost);
    place.pack.damagedIn = this.generation;
    if (isPackLost) this.onPackLost(place.pack);
    this.onDamage();
  }

  /**
   * Records an I/O error, and keeps the chunk. Returns false if the chunk was already unreadable, or has
   * moved meanwhile.
   */
  setUnreadable(name: ChunkName, place: ChunkLocation): boolean {
    const row = this.#rowAt(name, place);
    if (row === null || this.isUnreadable(row)) return false;
    this.#table.set(row, COPY_STATE_COLUMN, CopyState.unreadable);
    this.#recordLoss();
    return true;
  }

  /** The parents of a chunk are unknown, so no subtree counts as complete after a loss. */
  #recordLoss(): void {
    this.generation += 1;
    this.wholeSince = this.generation;
  }

  #rowAt(name: ChunkName, { pack, at }: ChunkLocation): Row | null {
    const row = this.find(name);
    return row !== null && this.packOf(row) === pack && this.offsetOf(row) === at ? row : null;
  }

  /** Returns true if the chunk's subtree was found complete in `generation` or later. */
  isComplete(name: ChunkName, generation: number): boolean {
    const row = this.find(name);
    return row !== null && this.completeIn(row) >= generation;
  }

  /** Iterates over the rows in use. Rows added or removed during the iteration may or may not be included. */
  *rows(): IterableIterator<Row> {
    for (let row = 0; row < this.#table.rows; row++) if (this.packOf(row) !== null) yield row;
  }

  nameOf(row: Row): ChunkName {
    return this.#table.nameOf(row);
  }

  /** Returns the pack that holds a row's chunk, or null if the row is unused. */
  packOf(row: Row): Pack | null {
    return this.#packs.get(this.#table.get(row, PACK_COLUMN)) ?? null;
  }

  offsetOf(row: Row): number {
    return this.#table.get(row, OFFSET_COLUMN);
  }

  lengthOf(row: Row): number {
    return this.#table.get(row, LENGTH_COLUMN);
  }

  touchedAt(row: Row): number {
    return this.#table.get(row, TOUCHED_COLUMN);
  }

  /** Returns the last generation in which the chunk's subtree was found complete, or 0. */
  completeIn(row: Row): number {
    return this.#table.get(row, COMPLETE_IN_COLUMN);
  }

  /** Records that the chunk's subtree is complete in `generation`. */
  setComplete(row: Row, generation: number): void {
    this.#table.set(row, COMPLETE_IN_COLUMN, Math.max(this.completeIn(row), generation));
  }

  /**
   * Removes a chunk from the index. The chunk must be either damaged, or garbage that no live chunk
   * references.
   */
  forget(row: Row): void {
    this.#detachFromPack(row);
    this.#table.set(row, PACK_COLUMN, NO_PACK);
    this.#table.remove(row);
  }

  #detachFromPack(row: Row): void {
    const pack = this.packOf(row);
    if (pack === null) return;
    pack.chunks -= 1;
    if (pack.chunks === 0) this.#packs.delete(pack.number);
  }
}
