import { type Entry, type Index, invariant, offset } from '@smalti/core';
import type { GroupState } from './group-state.ts';

/** A write that was submitted and is not durable yet. */
interface PendingWrite {
  readonly ticket: number;
  /** The entries of this write that no later write has truncated. */
  entries: readonly Entry[];
  /** The index from which this write truncates durable entries, or null if it truncates none. */
  readonly cut: Index | null;
}

/** The entries that a read returns. */
export interface ReadPlan {
  /** The number of leading entries that must be read from disk. */
  readonly onDisk: number;
  /** The remaining entries, which are still in memory. */
  readonly inMemory: readonly Entry[];
}

/** The submitted entries that are not durable yet, as an overlay on the durable ones. */
export class PendingEntries {
  readonly #state: GroupState;
  #writes: PendingWrite[] = [];
  #ticketCounter = 0;

  constructor(state: GroupState) {
    this.#state = state;
  }

  /**
   * Adds a write, which truncates durable and pending entries from `cut` on. Returns the id to pass to
   * `settle`.
   */
  add(entries: readonly Entry[], cut: Index | null): number {
    if (cut !== null) {
      for (const write of this.#writes) {
        const newest = write.entries.at(-1);
        if (newest !== undefined && newest.index >= cut) {
          write.entries = write.entries.filter(({ index }) => index < cut);
        }
      }
    }
    const ticket = ++this.#ticketCounter;
    this.#writes.push({ ticket, entries, cut });
    return ticket;
  }

  /** Removes a write that is now part of the durable state. Writes must be settled in submission order. */
  settle(ticket: number): void {
    const first = this.#writes.shift();
    invariant(first?.ticket === ticket, 'writes become durable in their order');
  }

  clear(): void {
    this.#writes = [];
  }

  /** Returns the total size of the entries from `index` on. */
  bytesFrom(index: Index): number {
    return this.bytesBetween(index, Number.MAX_SAFE_INTEGER as Index);
  }

  /** Returns the total size of the entries from `from` to `until`, inclusive. */
  bytesBetween(from: Index, until: Index): number {
    let bytes = 0;
    const { index } = this.#state;
    const durable = Math.min(this.#lastDurable(), until);
    for (let at = Math.max(from, index.first); at <= durable; at++) bytes += index.lengthOf(at as Index);
    for (const { entries } of this.#writes) {
      for (const entry of entries)
        if (entry.index >= from && entry.index <= until) bytes += entry.frame.length;
    }
    return bytes;
  }

  /**
   * Chooses as many entries as fit in `maxBytes`, but at least one. The range from `from` to `until` must be
   * in the log.
   */
  choose(from: Index, until: Index, maxBytes: number): ReadPlan {
    const durable = Math.min(this.#lastDurable(), until);
    let bytes = 0;
    let onDisk = 0;
    for (let at = from; at <= durable; at = offset(at, 1)) {
      bytes += this.#state.index.lengthOf(at);
      if (onDisk > 0 && bytes > maxBytes) return { onDisk, inMemory: [] };
      onDisk += 1;
    }
    const inMemory: Entry[] = [];
    for (const { entries } of this.#writes) {
      const newest = entries.at(-1);
      if (newest === undefined || newest.index < from) continue;
      for (const entry of entries) {
        if (entry.index < from || entry.index > until) continue;
        bytes += entry.frame.length;
        if (onDisk + inMemory.length > 0 && bytes > maxBytes) return { onDisk, inMemory };
        inMemory.push(entry);
      }
    }
    return { onDisk, inMemory };
  }

  /** Returns the index of the last durable entry that no pending write truncates. */
  #lastDurable(): number {
    let last: number = this.#state.log.last.index;
    for (const { cut } of this.#writes) if (cut !== null && cut <= last) last = cut - 1;
    return last;
  }
}
