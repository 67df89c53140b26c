import type { LogExtent, LogWrite, TermStart } from '../../contracts/storage/log-store.ts';
import { invariant, violated } from '../../errors/invariant.ts';
import { type Entry, EntryKind } from '../../formats/entry.ts';
import { type Cursor, type Index, ORIGIN, offset, type Term } from '../../vocabulary/cursor.ts';

/** Returns true if the entry sets the group's configuration. */
export function bringsConfiguration({ kind }: Entry): boolean {
  return kind === EntryKind.genesis || kind === EntryKind.configuration;
}

/**
 * Copies a cursor, so that all cursors of a log have the same object shape. A second shape would make V8
 * deoptimize all code that reads them.
 */
function copyCursor({ index, term }: Cursor): Cursor {
  return { index, term };
}

/**
 * Tracks a log's bounds, terms and configurations without holding its entries. The arrays it exposes are
 * never mutated.
 */
export class LogIndex<Brought extends { readonly index: Index }> implements LogExtent<Brought> {
  base: Cursor = copyCursor(ORIGIN);
  terms: readonly TermStart[] = [];
  configurations: readonly Brought[] = [];
  /**
   * Returns the value under which this index records a configuration entry or genesis entry. Returns null for
   * other entries.
   */
  readonly #toConfigurationValue: (entry: Entry) => Brought | null;
  /** The cursor of the last entry, if there is one. */
  #lastCursor: Cursor = copyCursor(ORIGIN);

  constructor(broughtBy: (entry: Entry) => Brought | null) {
    this.#toConfigurationValue = broughtBy;
  }

  /** The last entry, or the base if there is none. */
  get last(): Cursor {
    return this.terms.length === 0 ? this.base : this.#lastCursor;
  }

  /** Copies the bounds, terms and configurations of another log into this index. */
  take({ base, last, terms, configurations }: LogExtent<Brought>): this {
    this.base = copyCursor(base);
    this.#lastCursor = copyCursor(last);
    this.terms = terms;
    this.configurations = configurations;
    return this;
  }

  /** The term of the entry at the index, or of the base; undefined below the base and above the end. */
  termAt(index: Index): Term | undefined {
    if (index === this.last.index) return this.last.term;
    if (index === this.base.index) return this.base.term;
    return this.runAt(index)?.term;
  }

  /**
   * Returns the run of consecutive entries with the same term that contains the index, or undefined if the
   * log has no such entry.
   */
  runAt(index: Index): TermStart | undefined {
    if (index <= this.base.index || index > this.last.index) return undefined;
    let low = 0;
    let high = this.terms.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if ((this.terms[middle]?.first ?? 0) <= index) low = middle;
      else high = middle - 1;
    }
    return this.terms[low];
  }

  /**
   * Validates a write without changing anything.
   * @throws InvariantError if its entries do not continue the log.
   */
  check({ truncateFrom, entries = [] }: LogWrite): void {
    const { base, last } = this;
    if (truncateFrom !== undefined && truncateFrom <= base.index)
      violated(`cannot truncate from entry ${truncateFrom}: the log starts after ${base.index}`);
    let { index, term } = last;
    if (truncateFrom !== undefined && truncateFrom <= index) {
      index = offset(truncateFrom, -1);
      term = this.termAt(index) as Term;
    }
    for (const entry of entries) {
      if (entry.index !== index + 1 || entry.term < term)
        violated(`entry ${entry.index} of term ${entry.term} cannot follow entry ${index} of term ${term}`);
      ({ index, term } = entry);
    }
  }

  /** Appends entries that `check` has accepted. */
  append(entries: readonly Entry[]): void {
    const newest = entries.at(-1);
    if (newest === undefined) return;
    let { terms, configurations } = this;
    for (const entry of entries) {
      const { index, term } = entry;
      if (terms.at(-1)?.term !== term) terms = [...terms, { first: index, term }];
      const brought = this.#toConfigurationValue(entry);
      if (brought !== null) configurations = [...configurations, brought];
    }
    this.terms = terms;
    this.configurations = configurations;
    this.#lastCursor = { index: newest.index, term: newest.term };
  }

  /** Removes the entries from index `from` on, which must be above the base. */
  truncate(from: Index): void {
    if (from > this.last.index) return;
    const index = offset(from, -1);
    const term = this.termAt(index) as Term;
    this.terms = this.terms.filter(({ first }) => first < from);
    this.configurations = this.configurations.filter((brought) => brought.index < from);
    this.#lastCursor = { index, term };
  }

  /** Removes the entries up to and including `through`, which must not be beyond the end of the log. */
  prune(through: Index): void {
    if (through <= this.base.index) return;
    const term = this.termAt(through);
    invariant(term !== undefined, `entry ${through}, up to which the log is pruned, exists`);
    const first = offset(through, 1);
    const next = this.termAt(first);
    const later = this.terms.filter((run) => run.first > first);
    this.terms = next === undefined ? later : [{ first, term: next }, ...later];
    const inForce = this.configurations.findLastIndex(({ index }) => index <= through);
    this.configurations = this.configurations.slice(Math.max(0, inForce));
    this.base = { index: through, term };
  }

  /**
   * Makes `cursor` the base. If the log has an entry with that index and term, keeps the entries after it and
   * returns true. Otherwise it empties the log and returns false.
   */
  rebase(cursor: Cursor, inForce: Brought | null): boolean {
    const isHere = cursor.index >= this.base.index && this.termAt(cursor.index) === cursor.term;
    if (isHere) this.prune(cursor.index);
    else this.take({ base: cursor, last: cursor, terms: [], configurations: [] });
    if (inForce !== null) {
      const later = this.configurations.filter(({ index }) => index > cursor.index);
      this.configurations = [inForce, ...later];
    }
    return isHere;
  }
}
