import type { Cursor, Index, Term, TermStart } from '@smalti/core';

/** The maximum number of rows in one message. Each takes at most 16 bytes on the wire. */
export const MAX_TERM_ROWS = 4096;

/**
 * The terms of committed entries, as announced by a leader. An index and a term identify one entry, so the
 * table distinguishes committed entries from those of a deposed leader, whichever peer sends them.
 */
export class TermTable {
  /** The entry just before the first one that the table covers. */
  readonly since: Cursor;
  readonly rows: readonly TermStart[];
  /** The last index covered, or infinity if the last row is open-ended. */
  readonly through: number;

  constructor(since: Cursor, rows: readonly TermStart[], through: number) {
    this.since = since;
    this.rows = rows;
    this.through = through;
  }

  /**
   * True if the last row is open-ended: every entry that the announcing leader commits later has that row's
   * term.
   */
  get isOpen(): boolean {
    return this.through === Number.POSITIVE_INFINITY;
  }

  termAt(index: Index): Term | undefined {
    if (index === this.since.index) return this.since.term;
    if (index < this.since.index || index > this.through) return undefined;
    let low = 0;
    let high = this.rows.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const row = this.rows[middle];
      if (row !== undefined && row.first <= index) low = middle + 1;
      else high = middle;
    }
    return this.rows[low - 1]?.term;
  }

  /** Returns the last index of a row. */
  lastIndexOfRow(row: number): number {
    const next = this.rows[row + 1];
    return next === undefined ? this.through : next.first - 1;
  }

  /**
   * Returns this table cut off at `through`. If that index is committed, the result is valid under any
   * leader.
   */
  truncatedTo(through: Index): TermTable {
    if (through >= this.through) return this;
    return new TermTable(
      this.since,
      this.rows.filter((row) => row.first <= through),
      through,
    );
  }

  /** Returns this table, extended at both ends with an older one where the two adjoin. */
  mergedWith(older: TermTable): TermTable {
    const { since, rows } = this.#prefixedWith(older);
    if (older.through <= this.through || older.since.index > this.through) {
      return new TermTable(since, rows, this.through);
    }
    const after = (this.through + 1) as Index;
    const term = older.termAt(after);
    const begin = term === undefined || term === rows.at(-1)?.term ? [] : [{ first: after, term }];
    const more = older.rows.filter((row) => row.first > after);
    return new TermTable(since, [...rows, ...begin, ...more], older.through);
  }

  #prefixedWith(older: TermTable): Pick<TermTable, 'since' | 'rows'> {
    const { since, rows } = this;
    if (older.since.index >= since.index || older.termAt(since.index) !== since.term) return this;
    const before = older.rows.filter((row) => row.first <= since.index);
    // Adjacent rows of the same term are merged.
    const goesOn = rows[0]?.term === before.at(-1)?.term;
    return { since: older.since, rows: [...before, ...rows.slice(goesOn ? 1 : 0)] };
  }

  /** Returns why this table is invalid for a leader of `term`, or null. */
  findDefect(term: Term): string | null {
    let before = { first: this.since.index, term: this.since.term };
    for (const [i, row] of this.rows.entries()) {
      if (i === 0 ? row.first !== before.first + 1 : row.first <= before.first) {
        return `its row of term ${row.term} begins at ${row.first}, after ${before.first}`;
      }
      // The first row may continue the term of `since`.
      if (row.term < before.term || (i > 0 && row.term === before.term) || row.term > term) {
        return `its row at ${row.first} has term ${row.term}, but the previous row has term ${before.term} and the leader has term ${term}`;
      }
      before = row;
    }
    if (this.rows.length === 0 || this.rows.length > MAX_TERM_ROWS) {
      return `its table has ${this.rows.length} rows, but must have 1 to ${MAX_TERM_ROWS}`;
    }
    return this.through < before.first ? `its last row begins after its end at ${this.through}` : null;
  }
}
