import { type HardState, type LogWrite, NO_HARD_STATE } from '../../contracts/storage/log-store.ts';
import type { Entry } from '../../formats/entry.ts';
import type { Cursor, Index, Term } from '../../vocabulary/cursor.ts';
import { bringsConfiguration, LogIndex } from './log-index.ts';

/**
 * One group's log and hard state in memory, updated synchronously. It suits stores that hold the whole log in
 * memory, and the part of any log that must be visible immediately. The arrays it exposes are never mutated.
 */
export class LogState extends LogIndex<Entry> {
  /** The current hard state, which includes the term and the vote. */
  hardState: HardState = NO_HARD_STATE;
  /** The total size of the frames, in bytes. */
  bytes = 0;
  #entries: Entry[] = [];

  constructor() {
    super((entry) => (bringsConfiguration(entry) ? entry : null));
  }

  /** Behaves like `GroupLog.termAt`. */
  override termAt(index: Index): Term | undefined {
    return index === 0 ? (0 as Term) : super.termAt(index);
  }

  /**
   * Returns the entries of an inclusive range, clamped to the log: as many as fit in `maxBytes`, but at least
   * one if any exists.
   */
  read(first: Index, last: Index, maxBytes: number): readonly Entry[] {
    const found: Entry[] = [];
    let bytes = 0;
    for (let at = this.#position(Math.max(first, this.base.index + 1)); at < this.#entries.length; at++) {
      const entry = this.#entries[at] as Entry;
      bytes += entry.frame.length;
      if (entry.index > last || (found.length > 0 && bytes > maxBytes)) break;
      found.push(entry);
    }
    return found;
  }

  /** Applies a write that `check` has accepted. */
  write({ truncateFrom, entries = [], hardState }: LogWrite): void {
    if (truncateFrom !== undefined) this.truncate(truncateFrom);
    this.append(entries);
    if (hardState !== undefined) this.hardState = hardState;
  }

  override append(entries: readonly Entry[]): void {
    super.append(entries);
    for (const entry of entries) {
      this.#entries.push(entry);
      this.bytes += entry.frame.length;
    }
  }

  override truncate(from: Index): void {
    const position = this.#position(from);
    super.truncate(from);
    this.#drop(position, Number.POSITIVE_INFINITY);
  }

  /** Removes the entries up to and including `through`, which must not be beyond the end of the log. */
  override prune(through: Index): void {
    const count = through - this.base.index;
    super.prune(through);
    this.#drop(0, count);
  }

  /**
   * Makes `cursor` the base. If the log has an entry with that index and term, keeps the entries after it.
   * Otherwise it empties the log.
   */
  reset(cursor: Cursor, hardState: HardState, configuration: Entry | null): void {
    if (!this.rebase(cursor, configuration)) this.#drop(0, Number.POSITIVE_INFINITY);
    this.hardState = hardState;
  }

  /** Returns a copy that later changes to this state do not affect. */
  clone(): LogState {
    const copy = new LogState().take(this);
    copy.hardState = this.hardState;
    copy.bytes = this.bytes;
    copy.#entries = [...this.#entries];
    return copy;
  }

  #drop(position: number, count: number): void {
    for (const entry of this.#entries.splice(position, count)) this.bytes -= entry.frame.length;
  }

  #position(index: number): number {
    return index - this.base.index - 1;
  }
}
