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
 * The contents of one file: its durable state and every unsynced change, by sector. It is synchronous and
 * injects no faults. Sector contents are immutable, so that clones can share them.
 */
export class SectorFile {
  #durableSectors = new Map<number, Uint8Array>();
  #unsyncedSectors = new Map<number, SectorVersion[]>();
  #durableLength = 0;
  #lengthChanges: LengthChange[] = [];
  #allocatedBlocks = new Set<number>();
  #lastChangeId = 0;

  get length(): number {
    return this.#lengthChanges.at(-1)?.length ?? this.#durableLength;
  }

  /** The total size of the file's allocated blocks. */
  get occupied(): number {
    return this.#allocatedBlocks.size * BLOCK_BYTES;
  }

  /** The id of the latest change. A sync submitted now covers all changes up to it. */
  get lastChange(): number {
    return this.#lastChangeId;
  }

  /** Returns the size of the new blocks that a write to this range would need. */
  lacking(offset: number, length: number): number {
    let missing = 0;
    for (let block = Math.floor(offset / BLOCK_BYTES); block * BLOCK_BYTES < offset + length; block++) {
      if (!this.#allocatedBlocks.has(block)) missing += BLOCK_BYTES;
    }
    return missing;
  }

  /** Writes bytes. To model a partly failed write, `keeps` decides for each sector whether it is written. */
  write(offset: number, bytes: Uint8Array, keeps: () => boolean = () => true): void {
    const id = ++this.#lastChangeId;
    const end = offset + bytes.length;
    for (let sector = Math.floor(offset / SECTOR_BYTES); sector * SECTOR_BYTES < end; sector++) {
      if (!keeps()) continue;
      const start = sector * SECTOR_BYTES;
      const content = this.#readSector(sector).slice();
      const from = Math.max(start, offset);
      content.set(bytes.subarray(from - offset, Math.min(start + SECTOR_BYTES, end) - offset), from - start);
      this.#addVersion(sector, { id, bytes: content, cut: false, orphan: false });
    }
    this.#allocateBlocks(offset, bytes.length);
    if (end > this.length) this.#lengthChanges.push({ id, length: end, orphan: false });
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
    const id = ++this.#lastChangeId;
    this.#allocateBlocks(0, length);
    if (length > this.length) this.#lengthChanges.push({ id, length, orphan: false });
  }

  truncate(length: number): void {
    const id = ++this.#lastChangeId;
    if (length < this.length) {
      for (const sector of new Set([...this.#durableSectors.keys(), ...this.#unsyncedSectors.keys()])) {
        const start = sector * SECTOR_BYTES;
        if (start + SECTOR_BYTES <= length) continue;
        const content = this.#readSector(sector).slice();
        content.fill(0, Math.max(0, length - start));
        this.#addVersion(sector, { id, bytes: content, cut: true, orphan: false });
      }
      this.#freeBlocks(length);
    }
    this.#lengthChanges.push({ id, length, orphan: false });
  }

  /** Applies a successful sync: the changes up to `upTo` become durable. */
  commit(upTo: number): void {
    const covered = (change: { id: number; orphan: boolean }): boolean => change.id <= upTo && !change.orphan;
    for (const [sector, versions] of this.#unsyncedSectors) {
      const last = versions.findLastIndex(covered);
      if (last < 0) continue;
      this.#setDurable(sector, (versions[last] as SectorVersion).bytes);
      if (last === versions.length - 1) this.#unsyncedSectors.delete(sector);
      else versions.splice(0, last + 1);
    }
    const last = this.#lengthChanges.findLastIndex(covered);
    if (last >= 0) {
      this.#durableLength = (this.#lengthChanges[last] as LengthChange).length;
      this.#lengthChanges.splice(0, last + 1);
    }
  }

  /** Applies a failed sync: the changes up to `upTo` stay in the cache, and no later sync writes them. */
  forsake(upTo: number): void {
    for (const change of [...this.#lengthChanges, ...[...this.#unsyncedSectors.values()].flat()]) {
      if (change.id <= upTo) change.orphan = true;
    }
  }

  /**
   * Applies a power loss: the length and each sector take one of the values they have had since the last
   * sync.
   */
  crash(path: string, choose: Chooser): void {
    const { length, id: cutsKept } = this.#chooseLength(path, choose);
    for (const [sector, versions] of this.#unsyncedSectors) {
      const base = versions.findLastIndex(({ cut, id }) => cut && id <= cutsKept);
      const candidates = [
        versions[base]?.bytes ?? this.#durableSectors.get(sector) ?? ZEROS,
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
    this.#unsyncedSectors.clear();
    this.#lengthChanges = [];
    this.#durableLength = length;
    for (const [sector, content] of this.#durableSectors) {
      const kept = length - sector * SECTOR_BYTES;
      if (kept <= 0) this.#durableSectors.delete(sector);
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
    this.#setDurable(sector, flip(this.#durableSectors.get(sector) ?? ZEROS));
    const versions = this.#unsyncedSectors.get(sector);
    if (versions !== undefined) {
      this.#unsyncedSectors.set(
        sector,
        versions.map((version) => ({ ...version, bytes: flip(version.bytes) })),
      );
    }
  }

  clone(): SectorFile {
    const copy = new SectorFile();
    copy.#durableSectors = new Map(this.#durableSectors);
    for (const [sector, versions] of this.#unsyncedSectors) {
      copy.#unsyncedSectors.set(
        sector,
        versions.map((version) => ({ ...version })),
      );
    }
    copy.#durableLength = this.#durableLength;
    copy.#lengthChanges = this.#lengthChanges.map((change) => ({ ...change }));
    copy.#allocatedBlocks = new Set(this.#allocatedBlocks);
    copy.#lastChangeId = this.#lastChangeId;
    return copy;
  }

  /** File systems apply length changes in order, so a prefix of them survives. */
  #chooseLength(path: string, choose: Chooser): { length: number; id: number } {
    const before = { length: this.#durableLength, id: 0 };
    if (this.#lengthChanges.length === 0) return { ...before, id: Number.POSITIVE_INFINITY };
    const kept = choose({ kind: 'length', path }, this.#lengthChanges.length + 1);
    return this.#lengthChanges[kept - 1] ?? before;
  }

  #readSector(sector: number): Uint8Array {
    return this.#writtenSector(sector) ?? ZEROS;
  }

  /** Returns a sector's current contents, or undefined if it was never written. */
  #writtenSector(sector: number): Uint8Array | undefined {
    return this.#unsyncedSectors.get(sector)?.at(-1)?.bytes ?? this.#durableSectors.get(sector);
  }

  #addVersion(sector: number, version: SectorVersion): void {
    const versions = this.#unsyncedSectors.get(sector);
    if (versions === undefined) this.#unsyncedSectors.set(sector, [version]);
    else versions.push(version);
  }

  #setDurable(sector: number, bytes: Uint8Array): void {
    this.#durableSectors.set(sector, bytes);
  }

  #allocateBlocks(offset: number, length: number): void {
    for (let block = Math.floor(offset / BLOCK_BYTES); block * BLOCK_BYTES < offset + length; block++) {
      this.#allocatedBlocks.add(block);
    }
  }

  #freeBlocks(length: number): void {
    for (const block of this.#allocatedBlocks)
      if (block * BLOCK_BYTES >= length) this.#allocatedBlocks.delete(block);
  }
}
