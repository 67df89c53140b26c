/** Counts the live entries in each segment, and their bytes. */
export class SegmentUse {
  readonly #entryCounts = new Map<number, number>();
  readonly #byteCounts = new Map<number, number>();
  /** The total size of the frames of all live entries. */
  total = 0;

  add(segment: number, bytes: number): void {
    this.#adjustCounts(segment, 1, bytes);
  }

  remove(segment: number, bytes: number): void {
    this.#adjustCounts(segment, -1, -bytes);
  }

  isUsed(segment: number): boolean {
    return (this.#entryCounts.get(segment) ?? 0) > 0;
  }

  bytesIn(segment: number): number {
    return this.#byteCounts.get(segment) ?? 0;
  }

  forget(segment: number): void {
    this.#entryCounts.delete(segment);
    this.#byteCounts.delete(segment);
  }

  #adjustCounts(segment: number, entries: number, bytes: number): void {
    this.#entryCounts.set(segment, (this.#entryCounts.get(segment) ?? 0) + entries);
    this.#byteCounts.set(segment, this.bytesIn(segment) + bytes);
    this.total += bytes;
  }
}
