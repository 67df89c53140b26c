import type { Chooser } from './crash-choice.ts';

/** The unit that a disk writes atomically, in bytes. */
export const SECTOR_BYTES = 512;
/** The unit in which space is allocated to files, in bytes. */
export const BLOCK_BYTES = 4096;

/** Returns the total size of the blocks that a range touches. */
export function blockBytes(offset: number, length: number): number {
  if (length === 0) return 0;
  const first = Math.floor(offset / BLOCK_BYTES);
  return (Math.ceil((offset + length) / BLOCK_BYTES) - first) * BLOCK_BYTES;
}

/** One unsynced version of a sector's contents. */
interface SectorVersion {
  readonly id: number;
  readonly bytes: Uint8Array;
  /** True if a truncate zeroed the sector. This version survives a crash only together with that truncate. */
  readonly cut: boolean;
  /** True if a sync of this version failed. As on Linux, later syncs succeed without writing it. */
  orphan: boolean;
}

/** One unsynced change of the file's length. */
interface LengthChange {
  readonly id: number;
  readonly length: number;
  orphan: boolean;
}

const ZEROS = new Uint8Array(SECTOR_BYTES);

/**
 * The contents of one file: its durable state and every unsynced change, by sector. It is synchronous and injects no faults.
 * Sector contents are immutable, so that clones can share them.
 */
export class SectorFile {
  #durable = new Map<number, Uint8Array>();
  #unsynced = new Map<number, SectorVersion[]>();
  #durableLength = 0;
  #lengths: LengthChange[] = [];
  #blocks = new Set<number>();
  #lastChange = 0;

  get length(): number {
    return this.#lengths.at(-1)?.length ?? this.#durableLength;
  }

  /** The total size of the file's allocated blocks. */
  get occupied(): number {
    return this.#blocks.size * BLOCK_BYTES;
  }

  /** The id of the latest change. A sync submitted now covers all changes up to it. */
  get lastChange(): number {
    return this.#lastChange;
  }

  /** Returns the size of the new blocks that a write to this range would need. */
  lacking(offset: number, length: number): number {
    let missing = 0;
    for (let block = Math.floor(offset / BLOCK_BYTES); block * BLOCK_BYTES < offset + length; block++) {
      if (!this.#blocks.has(block)) missing += BLOCK_BYTES;
    }
    return missing;
  }

  /** Writes bytes. To model a partly failed write, `keeps` decides for each sector whether it is written. */
  write(offset: number, bytes: Uint8Array, keeps: () => boolean = () => true): void {
    const id = ++this.#lastChange;
    const end = offset + bytes.length;
    for (let sector = Math.floor(offset / SECTOR_BYTES); sector * SECTOR_BYTES < end; sector++) {
      if (!keeps()) continue;
      const start = sector * SECTOR_BYTES;
      const content = this.#sector(sector).slice();
      const from = Math.max(start, offset);
      content.set(bytes.subarray(from - offset, Math.min(start + SECTOR_BYTES, end) - offset), from - start);
      this.#addVersion(sector, { id, bytes: content, cut: false, orphan: false });
    }
    this.#allocateBlocks(offset, bytes.length);
    if (end > this.length) this.#lengths.push({ id, length: end, orphan: false });
  }

  read(offset: number, length: number): Uint8Array {
    const end = Math.min(offset + length, this.length);
    const bytes = new Uint8Array(Math.max(0, end - offset));
    for (let sector = Math.floor(offset / SECTOR_BYTES); sector * SECTOR_BYTES < end; sector++) {
      const content = this.#writtenSector(sector);
      // Most of a preallocated file has never been written, and the result is already zero-filled.
      if (content === undefined) continue;
      const start = sector * SECTOR_BYTES;
      const from = Math.max(start, offset);
      const to = Math.min(start + SECTOR_BYTES, end);
      const isWhole = to - from === SECTOR_BYTES;
      bytes.set(isWhole ? content : content.subarray(from - start, to - start), from - offset);
    }
    return bytes;
  }

  /** Allocates every block below `length`, and grows the file to that length if it is shorter. */
  allocate(length: number): void {
    const id = ++this.#lastChange;
    this.#allocateBlocks(0, length);
    if (length > this.length) this.#lengths.push({ id, length, orphan: false });
  }

  truncate(length: number): void {
    const id = ++this.#lastChange;
    if (length < this.length) {
      for (const sector of new Set([...this.#durable.keys(), ...this.#unsynced.keys()])) {
        const start = sector * SECTOR_BYTES;
        if (start + SECTOR_BYTES <= length) continue;
        const content = this.#sector(sector).slice();
        content.fill(0, Math.max(0, length - start));
        this.#addVersion(sector, { id, bytes: content, cut: true, orphan: false });
      }
      this.#freeBlocks(length);
    }
    this.#lengths.push({ id, length, orphan: false });
  }

  /** Applies a successful sync: the changes up to `upTo` become durable. */
  commit(upTo: number): void {
    const covered = (change: { id: number; orphan: boolean }): boolean => change.id <= upTo && !change.orphan;
    for (const [sector, versions] of this.#unsynced) {
      const last = versions.findLastIndex(covered);
      if (last < 0) continue;
      this.#setDurable(sector, (versions[last] as SectorVersion).bytes);
      if (last === versions.length - 1) this.#unsynced.delete(sector);
      else versions.splice(0, last + 1);
    }
    const last = this.#lengths.findLastIndex(covered);
    if (last >= 0) {
      this.#durableLength = (this.#lengths[last] as LengthChange).length;
      this.#lengths.splice(0, last + 1);
    }
  }

  /** Applies a failed sync: the changes up to `upTo` stay in the cache, and no later sync writes them. */
  forsake(upTo: number): void {
    for (const change of [...this.#lengths, ...[...this.#unsynced.values()].flat()]) {
      if (change.id <= upTo) change.orphan = true;
    }
  }

  /** Applies a power loss: the length and each sector take one of the values they have had since the last sync. */
  crash(path: string, choose: Chooser): void {
    const { length, id: cutsKept } = this.#chooseLength(path, choose);
    for (const [sector, versions] of this.#unsynced) {
      const base = versions.findLastIndex(({ cut, id }) => cut && id <= cutsKept);
      const candidates = [
        versions[base]?.bytes ?? this.#durable.get(sector) ?? ZEROS,
        ...versions.filter(({ cut }, at) => at > base && !cut).map(({ bytes }) => bytes),
      ];
      const offset = sector * SECTOR_BYTES;
      const chosen =
        candidates.length === 1 ? 0 : choose({ kind: 'sector', path, offset }, candidates.length);
      let content = candidates[chosen] as Uint8Array;
      const before = candidates[chosen - 1];
      const tear = before === undefined ? 0 : choose({ kind: 'tear', path, offset }, SECTOR_BYTES);
      if (before !== undefined && tear > 0) {
        content = content.slice();
        content.set(before.subarray(tear), tear);
      }
      this.#setDurable(sector, content);
    }
    this.#unsynced.clear();
    this.#lengths = [];
    this.#durableLength = length;
    for (const [sector, content] of this.#durable) {
      const kept = length - sector * SECTOR_BYTES;
      if (kept <= 0) this.#durable.delete(sector);
      else if (kept < SECTOR_BYTES) this.#setDurable(sector, content.slice().fill(0, kept));
    }
    this.#freeBlocks(length);
  }

  /** Flips bits of one byte, in the cache and on the disk alike. */
  corrupt(offset: number, xor: number): void {
    const sector = Math.floor(offset / SECTOR_BYTES);
    const flip = (bytes: Uint8Array): Uint8Array => {
      const flipped = bytes.slice();
      flipped[offset % SECTOR_BYTES] = (flipped[offset % SECTOR_BYTES] as number) ^ xor;
      return flipped;
    };
    this.#setDurable(sector, flip(this.#durable.get(sector) ?? ZEROS));
    const versions = this.#unsynced.get(sector);
    if (versions !== undefined) {
      this.#unsynced.set(
        sector,
        versions.map((version) => ({ ...version, bytes: flip(version.bytes) })),
      );
    }
  }

  clone(): SectorFile {
    const copy = new SectorFile();
    copy.#durable = new Map(this.#durable);
    for (const [sector, versions] of this.#unsynced) {
      copy.#unsynced.set(
        sector,
        versions.map((version) => ({ ...version })),
      );
    }
    copy.#durableLength = this.#durableLength;
    copy.#lengths = this.#lengths.map((change) => ({ ...change }));
    copy.#blocks = new Set(this.#blocks);
    copy.#lastChange = this.#lastChange;
    return copy;
  }

  /** File systems apply length changes in order, so a prefix of them survives. */
  #chooseLength(path: string, choose: Chooser): { length: number; id: number } {
    const before = { length: this.#durableLength, id: 0 };
    if (this.#lengths.length === 0) return { ...before, id: Number.POSITIVE_INFINITY };
    const kept = choose({ kind: 'length', path }, this.#lengths.length + 1);
    return this.#lengths[kept - 1] ?? before;
  }

  #sector(sector: number): Uint8Array {
    return this.#writtenSector(sector) ?? ZEROS;
  }

  /** Returns a sector's current contents, or undefined if it was never written. */
  #writtenSector(sector: number): Uint8Array | undefined {
    return this.#unsynced.get(sector)?.at(-1)?.bytes ?? this.#durable.get(sector);
  }

  #addVersion(sector: number, version: SectorVersion): void {
    const versions = this.#unsynced.get(sector);
    if (versions === undefined) this.#unsynced.set(sector, [version]);
    else versions.push(version);
  }

  #setDurable(sector: number, bytes: Uint8Array): void {
    this.#durable.set(sector, bytes);
  }

  #allocateBlocks(offset: number, length: number): void {
    for (let block = Math.floor(offset / BLOCK_BYTES); block * BLOCK_BYTES < offset + length; block++) {
      this.#blocks.add(block);
    }
  }

  #freeBlocks(length: number): void {
    for (const block of this.#blocks) if (block * BLOCK_BYTES >= length) this.#blocks.delete(block);
  }
}
