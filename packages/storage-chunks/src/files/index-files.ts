import { DiskError } from '@smalti/core';
import { abandon, open, readFile, type Steps, syncDirectory, writeAndSync } from '@smalti/core/steps';
import { isDiskFull } from '../errors.ts';
import {
  decodeIndex,
  encodeEntry,
  encodeIndex,
  indexPath,
  type ListedBatch,
  packOfIndex,
} from '../format/index-file.ts';
import type { Environment } from './environment.ts';
import type { Pack } from './pack.ts';
import { removeFile } from './small-files.ts';

/**
 * The index files of a store's packs, which spare a start from reading the packs. They are only a cache: a
 * start scans every batch that no index lists. So any of them may be lost or torn, and a full disk fails none
 * of these methods. Changes must not overlap.
 */
export class IndexFiles {
  readonly #env: Environment;
  /** The encoded entries of the packs whose index has yet to be written, by batch number. */
  readonly #unwrittenEntries = new Map<Pack, Map<number, Uint8Array>>();
  /** The numbers of the packs that have an index file, or may have one again after a crash. */
  readonly #packsWithIndex = new Set<number>();
  /** The numbers of the packs whose index file must be removed, because it may list a damaged chunk. */
  readonly #distrustedPacks = new Set<number>();
  #onDistrust = (): void => {};

  constructor(env: Environment) {
    this.#env = env;
  }

  /**
   * Takes over the index files among a directory's `names`, and distrusts all but those of the packs in
   * `trusted`.
   */
  adopt(names: readonly string[], trusted: readonly number[]): void {
    for (const number of names.flatMap((name) => packOfIndex(name) ?? [])) {
      this.#packsWithIndex.add(number);
      this.#distrustedPacks.add(number);
    }
    for (const number of trusted) this.#distrustedPacks.delete(number);
  }

  /**
   * Returns the batches that a pack's index lists, by offset. A missing, distrusted, unreadable or damaged
   * index lists none.
   */
  *read(pack: Pack): Steps<ReadonlyMap<number, ListedBatch>> {
    const { disk, hasher } = this.#env;
    const { number } = pack;
    if (!this.#packsWithIndex.has(number) || this.#distrustedPacks.has(number)) return new Map();
    let batches: readonly ListedBatch[] | null = null;
    try {
      batches = decodeIndex(yield* readFile(disk, indexPath(number)), number, hasher);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
    // The scan may find damage, which a later start that can read this file would forget.
    if (batches === null) this.distrust(pack);
    return new Map(batches?.map((batch) => [batch.at, batch]));
  }

  /** Adds a batch to the index that will be written for its pack. */
  add(pack: Pack, batch: ListedBatch): void {
    const entries = this.#unwrittenEntries.get(pack) ?? new Map<number, Uint8Array>();
    this.#unwrittenEntries.set(pack, entries.set(batch.head.sequence, encodeEntry(batch)));
  }

  /** Takes back all batches that were added for a pack. */
  discard(pack: Pack): void {
    this.#unwrittenEntries.delete(pack);
  }

  /**
   * Makes the next start scan what a pack holds now, because it may have damage. This is durable after
   * {@link removeDistrusted}.
   */
  distrust(pack: Pack): void {
    this.discard(pack);
    if (!this.#packsWithIndex.has(pack.number) || this.#distrustedPacks.has(pack.number)) return;
    this.#distrustedPacks.add(pack.number);
    this.#onDistrust();
  }

  /** Sets the listener that is called when {@link removeDistrusted} has new work. */
  onDistrust(listener: () => void): void {
    this.#onDistrust = listener;
  }

  /** Durably removes the distrusted indexes. If the disk is full, they are left for the next call. */
  *removeDistrusted(): Steps<void> {
    if (this.#distrustedPacks.size > 0)
      yield* ignoreDiskFull(this.#removeDurably([...this.#distrustedPacks]));
  }

  /**
   * Writes the index of every pack with added batches, except `current`. If the disk is full, that is left to
   * the next start.
   */
  *writeAllBut(current: Pack | null): Steps<void> {
    for (const [pack, entries] of this.#unwrittenEntries) {
      if (pack === current) continue;
      this.discard(pack);
      yield* ignoreDiskFull(this.#write(pack.number, entries.values()));
    }
  }

  /**
   * Removes the index of a pack that is being removed. The removal need not be durable: a start removes an
   * index without a pack.
   */
  *remove({ number }: Pack): Steps<void> {
    if (this.#packsWithIndex.delete(number))
      yield* ignoreDiskFull(removeFile(this.#env.disk, indexPath(number)));
  }

  *#removeDurably(numbers: readonly number[]): Steps<void> {
    for (const number of numbers) yield* removeFile(this.#env.disk, indexPath(number));
    yield* syncDirectory(this.#env.disk);
    for (const number of numbers) {
      this.#packsWithIndex.delete(number);
      this.#distrustedPacks.delete(number);
    }
  }

  *#write(number: number, entries: Iterable<Uint8Array>): Steps<void> {
    const { disk, hasher } = this.#env;
    const path = indexPath(number);
    if (this.#packsWithIndex.has(number)) yield* removeFile(disk, path);
    // From here on, damage that a read finds leads to the removal of this file.
    this.#packsWithIndex.add(number);
    const file = yield* open(disk, path, 'create');
    try {
      yield* writeAndSync(file, 0, encodeIndex(number, entries, hasher));
    } catch (error) {
      if (isDiskFull(error)) yield* removeFile(disk, path);
      throw error;
    } finally {
      yield* abandon(file);
    }
  }
}

/** Runs `work`, and ignores a full disk. */
function* ignoreDiskFull(work: Steps<void>): Steps<void> {
  try {
    yield* work;
  } catch (error) {
    if (!isDiskFull(error)) throw error;
  }
}
