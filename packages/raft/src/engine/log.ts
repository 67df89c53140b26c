import {
  type Configuration,
  type Cursor,
  decodeConfiguration,
  decodeGenesis,
  type Entry,
  EntryKind,
  type Index,
  invariant,
  keyOf,
  type LogExtent,
  LogIndex,
  type Member,
  type MemberKey,
  membersOf,
  payloadOf,
  type Term,
  type TermStart,
} from '@smalti/core';
import { EntryWindow } from './entry-window.ts';

export interface ConfigurationAt {
  readonly index: Index;
  readonly configuration: Configuration;
}

/** The configuration that an entry brings, or null. */
export function configurationOf(entry: Entry): Configuration | null {
  if (entry.kind === EntryKind.genesis) return decodeGenesis(payloadOf(entry)).configuration;
  if (entry.kind === EntryKind.configuration) return decodeConfiguration(payloadOf(entry));
  return null;
}

/**
 * What the engine knows of the log: the term of every entry (a short table, since terms seldom change), every
 * configuration, and a window of recent entries in memory. Everything else is read from the store when needed.
 */
export class EngineLog {
  readonly #index: LogIndex<ConfigurationAt>;
  readonly #window: EntryWindow;

  constructor(shape: LogExtent<ConfigurationAt>, windowLimit: number) {
    this.#window = new EntryWindow(windowLimit);
    this.#index = new LogIndex<ConfigurationAt>((entry) => {
      const configuration = configurationOf(entry);
      return configuration === null ? null : { index: entry.index, configuration };
    }).take(shape);
    invariant(shape.configurations.length > 0, 'a log has a configuration');
  }

  get base(): Cursor {
    return this.#index.base;
  }

  get last(): Cursor {
    return this.#index.last;
  }

  /** The newest configuration in the log: in force as soon as it is there (Raft §6). */
  get configuration(): Configuration {
    const newest = this.#index.configurations.at(-1);
    invariant(newest !== undefined, 'a log has a configuration');
    return newest.configuration;
  }

  /** Which entry brought it. */
  get configurationIndex(): Index {
    return this.#index.configurations.at(-1)?.index ?? (0 as Index);
  }

  /** The members of the newest configuration, and of the one before while the newest may still be cut. */
  membersSince(commit: Index): Member[] {
    const all = this.#index.configurations;
    const newest = all.at(-1);
    const before = all.at(-2);
    const members = newest === undefined ? [] : membersOf(newest.configuration);
    if (newest === undefined || before === undefined || newest.index <= commit) return members;
    return [...membersOf(before.configuration), ...members];
  }

  /** The newest configuration that is committed, and those after it. */
  since(commit: Index): readonly { readonly index: Index; readonly configuration: Configuration }[] {
    const first = Math.max(
      0,
      this.#index.configurations.findLastIndex((at) => at.index <= commit),
    );
    return this.#index.configurations.slice(first);
  }

  /**
   * True if a configuration names it that is committed: entry 1 is, as soon as it is there, and what is in force at the
   * base. Older ones go with the entries that were pruned: whoever was removed since then gets no entries any more.
   */
  everNamed(key: MemberKey, commit: Index): boolean {
    const names = (configuration: Configuration): boolean =>
      membersOf(configuration).some((member) => keyOf(member) === key);
    return this.#index.configurations.some(
      ({ index, configuration }) => index <= Math.max(commit, this.base.index, 1) && names(configuration),
    );
  }

  /** The term of the entry at the index; undefined below the base and above the end. */
  termAt(index: Index): Term | undefined {
    return this.#index.termAt(index);
  }

  /** The greatest index, at most `from`, whose term is at most `term`: where a common prefix may end. */
  lastAtMost(from: Index, term: Term): Cursor {
    let index = Math.min(from, this.last.index) as Index;
    while (index > this.base.index) {
      const here = this.termAt(index);
      invariant(here !== undefined, `the term at ${index} is known`);
      if (here <= term) return { index, term: here };
      index = ((this.#index.runAt(index)?.first ?? this.base.index + 1) - 1) as Index;
    }
    return this.base;
  }

  /** Where each term begins from the index on, its own first; at most so many rows, and where they end if that cuts them. */
  termRows(from: Index, most: number): { readonly rows: TermStart[]; readonly through: Index | null } {
    const rows: TermStart[] = [];
    const term = this.termAt(from);
    if (term !== undefined) rows.push({ first: from, term });
    for (const start of this.#index.terms) {
      if (start.first <= from) continue;
      if (rows.length === most) return { rows, through: (start.first - 1) as Index };
      rows.push(start);
    }
    return { rows, through: null };
  }

  /** Adds entries that follow the end. */
  append(entries: readonly Entry[]): void {
    this.#index.check({ entries });
    this.#index.append(entries);
    this.#window.append(entries);
  }

  /** Up to there all is committed, and may be kept in a way that is cheaper to keep and dearer to read. */
  pack(commit: Index): void {
    this.#window.pack(commit);
  }

  /** Removes the entries from the index on. */
  truncateFrom(index: Index): void {
    this.#index.check({ truncateFrom: index });
    this.#window.truncate(Math.max(0, index - this.windowFirst));
    this.#index.truncate(index);
  }

  /** Forgets the entries up to there. */
  pruneTo(base: Index): void {
    this.#window.prune(base + 1 - this.windowFirst);
    this.#index.prune(base);
  }

  /**
   * Makes that the base, under the configuration in force there. What follows exactly that entry stays; if it is not
   * here, nothing does.
   *
   * @returns whether it was here.
   */
  resetTo(base: Cursor, inForce: ConfigurationAt): boolean {
    const { windowFirst } = this;
    const holds = this.#index.rebase(base, inForce);
    this.#window.prune(holds ? base.index + 1 - windowFirst : this.#window.length);
    return holds;
  }

  /** The first index that is in memory; one past the end if none is. */
  get windowFirst(): Index {
    return (this.last.index + 1 - this.#window.length) as Index;
  }

  get(index: Index): Entry | undefined {
    return this.#window.at(index - this.windowFirst);
  }

  /** Entries from `first` on, up to `last` and as many bytes, at least one; null if `first` is not in memory. */
  slice(first: Index, last: Index, maxBytes: number): Entry[] | null {
    const { windowFirst } = this;
    if (first < windowFirst) return null;
    return this.#window.slice(first - windowFirst, last + 1 - windowFirst, maxBytes);
  }
}
