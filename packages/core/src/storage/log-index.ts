import { type Entry, EntryKind } from '../entry/entry.ts';
import { invariant, violated } from '../errors/invariant.ts';
import { type Cursor, type Index, ORIGIN, offset, type Term } from '../vocabulary/cursor.ts';
import type { LogExtent, LogWrite, TermStart } from './log-store.ts';

/** Whether an entry says who the members are. */
export function bringsConfiguration({ kind }: Entry): boolean {
  return kind === EntryKind.genesis || kind === EntryKind.configuration;
}

/** The cursors of a log are all of one shape: at the first of another, V8 drops the compiled code of all that read them. */
function copyOf({ index, term }: Cursor): Cursor {
  return { index, term };
}

/** Follows what becomes of a log without having its entries. Lists that it gave out never change. */
export class LogIndex<Brought extends { readonly index: Index }> implements LogExtent<Brought> {
  base: Cursor = copyOf(ORIGIN);
  terms: readonly TermStart[] = [];
  configurations: readonly Brought[] = [];
  /** What to keep of an entry that brings a configuration; null for others. */
  readonly #broughtBy: (entry: Entry) => Brought | null;
  /** Of the last entry, if there is one. */
  #end: Cursor = copyOf(ORIGIN);

  constructor(broughtBy: (entry: Entry) => Brought | null) {
    this.#broughtBy = broughtBy;
  }

  /** The last entry, or the base if there is none. */
  get last(): Cursor {
    return this.terms.length === 0 ? this.base : this.#end;
  }

  /** Becomes what is known of another log. */
  take({ base, last, terms, configurations }: LogExtent<Brought>): this {
    this.base = copyOf(base);
    this.#end = copyOf(last);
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

  /** The run of one term that has the entry at the index; undefined if there is no such entry. */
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

  /** @throws InvariantError if the entries do not follow what is there; nothing has changed then. */
  check({ truncateFrom, entries = [] }: LogWrite): void {
    const { base, last } = this;
    if (truncateFrom !== undefined && truncateFrom <= base.index)
      violated(`entries from ${truncateFrom} on are removed, and the log begins after ${base.index}`);
    let { index, term } = last;
    if (truncateFrom !== undefined && truncateFrom <= index) {
      index = offset(truncateFrom, -1);
      term = this.termAt(index) as Term;
    }
    for (const entry of entries) {
      if (entry.index !== index + 1 || entry.term < term)
        violated(`entry ${entry.index} of term ${entry.term} is to follow entry ${index} of term ${term}`);
      ({ index, term } = entry);
    }
  }

  /** Adds entries that were checked. */
  append(entries: readonly Entry[]): void {
    const newest = entries.at(-1);
    if (newest === undefined) return;
    let { terms, configurations } = this;
    for (const entry of entries) {
      const { index, term } = entry;
      if (terms.at(-1)?.term !== term) terms = [...terms, { first: index, term }];
      const brought = this.#broughtBy(entry);
      if (brought !== null) configurations = [...configurations, brought];
    }
    this.terms = terms;
    this.configurations = configurations;
    this.#end = { index: newest.index, term: newest.term };
  }

  /** Removes the entries from that index on, which is above the base. */
  truncate(from: Index): void {
    if (from > this.last.index) return;
    const index = offset(from, -1);
    const term = this.termAt(index) as Term;
    this.terms = this.terms.filter(({ first }) => first < from);
    this.configurations = this.configurations.filter((brought) => brought.index < from);
    this.#end = { index, term };
  }

  /** Removes the entries up to that index, which the log reaches. */
  prune(through: Index): void {
    if (through <= this.base.index) return;
    const term = this.termAt(through);
    invariant(term !== undefined, `entry ${through}, up to which the log is pruned, is there`);
    const first = offset(through, 1);
    const next = this.termAt(first);
    const later = this.terms.filter((run) => run.first > first);
    this.terms = next === undefined ? later : [{ first, term: next }, ...later];
    const inForce = this.configurations.findLastIndex(({ index }) => index <= through);
    this.configurations = this.configurations.slice(Math.max(0, inForce));
    this.base = { index: through, term };
  }

  /** Makes `cursor` the base, and keeps what follows it if exactly that entry is here: true then. */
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
