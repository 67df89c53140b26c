import {
  type Configuration,
  type Cursor,
  type Entry,
  EntryKind,
  type Index,
  invariant,
  type LogExtent,
  type Member,
  type MemberKey,
  type PeerId,
  payloadOf,
  type Term,
  type TermStart,
} from '@smalti/core';
import { decodeConfiguration, keyOf, membersOf } from '@smalti/core/internal';
import { LogIndex } from '@smalti/core/storage';
import { decodeGenesis } from '../../formats/genesis.ts';
import { EntryWindow } from './entry-window.ts';

export interface ConfigurationAt {
  readonly index: Index;
  readonly configuration: Configuration;
}

/** Returns the configuration in an entry, or null if it has none. */
export function decodeEntryConfiguration(entry: Entry): Configuration | null {
  if (entry.kind === EntryKind.genesis) return decodeGenesis(payloadOf(entry)).configuration;
  if (entry.kind === EntryKind.configuration) return decodeConfiguration(payloadOf(entry));
  return null;
}

/**
 * The engine's view of the log. It holds a table of terms (short, because terms rarely change), every
 * configuration, and a window of recent entries. Other entries are read from the store on demand.
 */
export class EngineLog {
  readonly #logIndex: LogIndex<ConfigurationAt>;
  readonly #window: EntryWindow;

  constructor(shape: LogExtent<ConfigurationAt>, windowLimit: number) {
    this.#window = new EntryWindow(windowLimit);
    this.#logIndex = new LogIndex<ConfigurationAt>((entry) => {
      const configuration = decodeEntryConfiguration(entry);
      return configuration === null ? null : { index: entry.index, configuration };
    }).take(shape);
    invariant(shape.configurations.length > 0, 'a log has a configuration');
  }

  get base(): Cursor {
    return this.#logIndex.base;
  }

  get last(): Cursor {
    return this.#logIndex.last;
  }

  /** The newest configuration in the log. It takes effect as soon as it is appended (Raft §6). */
  get configuration(): Configuration {
    const newest = this.#logIndex.configurations.at(-1);
    invariant(newest !== undefined, 'a log has a configuration');
    return newest.configuration;
  }

  /** The index of the newest configuration's entry. */
  get configurationIndex(): Index {
    return this.#logIndex.configurations.at(-1)?.index ?? (0 as Index);
  }

  /**
   * Returns the members of the newest configuration and, while that configuration is uncommitted, also the
   * members of the previous one.
   */
  membersSince(commit: Index): Member[] {
    const all = this.#logIndex.configurations;
    const newest = all.at(-1);
    const before = all.at(-2);
    const members = newest === undefined ? [] : membersOf(newest.configuration);
    if (newest === undefined || before === undefined || newest.index <= commit) return members;
    return [...membersOf(before.configuration), ...members];
  }

  /** Returns the newest configuration at or before `commit`, and all later ones. */
  configurationsSince(
    commit: Index,
  ): readonly { readonly index: Index; readonly configuration: Configuration }[] {
    const first = Math.max(
      0,
      this.#logIndex.configurations.findLastIndex((at) => at.index <= commit),
    );
    return this.#logIndex.configurations.slice(first);
  }

  /**
   * Returns true if a committed configuration includes the member. Entry 1 and the configuration at the base
   * always count as committed. Older configurations are lost with compaction. A removed member receives no
   * further entries, unless another incarnation has its id. It may then forget its removal, and join like a
   * new node. That is safe, because it catches up first, and a quorum without it has committed the removal.
   */
  wasEverMember(key: MemberKey, commit: Index): boolean {
    const names = (configuration: Configuration): boolean =>
      membersOf(configuration).some((member) => keyOf(member) === key);
    return this.#logIndex.configurations.some(
      ({ index, configuration }) => index <= Math.max(commit, this.base.index, 1) && names(configuration),
    );
  }

  /** Returns the ids of all members for which {@link wasEverMember} is true, possibly with duplicates. */
  allTimeMemberIds(commit: Index): PeerId[] {
    return this.#logIndex.configurations
      .filter(({ index }) => index <= Math.max(commit, this.base.index, 1))
      .flatMap(({ configuration }) => membersOf(configuration).map(({ id }) => id));
  }

  /** The term of the entry at the index; undefined below the base and above the end. */
  termAt(index: Index): Term | undefined {
    return this.#logIndex.termAt(index);
  }

  /**
   * Returns the last entry at or before `from` whose term is at most `term`. That is the last entry at which
   * two logs may still match.
   */
  lastWithTermAtMost(from: Index, term: Term): Cursor {
    let index = Math.min(from, this.last.index) as Index;
    while (index > this.base.index) {
      const here = this.termAt(index);
      invariant(here !== undefined, `the term at ${index} is known`);
      if (here <= term) return { index, term: here };
      index = ((this.#logIndex.runAt(index)?.first ?? this.base.index + 1) - 1) as Index;
    }
    return this.base;
  }

  /**
   * Returns the first index of each term from `from` on, up to `max` rows. `through` is the last index
   * covered if rows were left out.
   */
  termRows(from: Index, max: number): { readonly rows: TermStart[]; readonly through: Index | null } {
    const rows: TermStart[] = [];
    const term = this.termAt(from);
    if (term !== undefined) rows.push({ first: from, term });
    for (const start of this.#logIndex.terms) {
      if (start.first <= from) continue;
      if (rows.length === max) return { rows, through: (start.first - 1) as Index };
      rows.push(start);
    }
    return { rows, through: null };
  }

  /** Adds entries that follow the end. */
  append(entries: readonly Entry[]): void {
    this.#logIndex.check({ entries });
    this.#logIndex.append(entries);
    this.#window.append(entries);
  }

  /** Packs committed entries into a form that is cheaper to keep and slower to read. */
  pack(commit: Index): void {
    this.#window.pack(commit);
  }

  /** Removes the entries from the index on. */
  truncateFrom(index: Index): void {
    this.#logIndex.check({ truncateFrom: index });
    this.#window.truncate(Math.max(0, index - this.windowFirst));
    this.#logIndex.truncate(index);
  }

  /** Drops the entries up to and including `base`. */
  pruneTo(base: Index): void {
    this.#window.prune(base + 1 - this.windowFirst);
    this.#logIndex.prune(base);
  }

  /**
   * Makes `base` the log's base, with the configuration that is active there. Later entries stay only if the
   * log holds exactly that entry.
   *
   * @returns whether the log held that entry.
   */
  resetTo(base: Cursor, inForce: ConfigurationAt): boolean {
    const { windowFirst } = this;
    const holds = this.#logIndex.rebase(base, inForce);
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

  /**
   * Returns entries from `first` to `last`, limited to `maxBytes` but at least one; null if `first` is not in
   * memory.
   */
  slice(first: Index, last: Index, maxBytes: number): Entry[] | null {
    const { windowFirst } = this;
    if (first < windowFirst) return null;
    return this.#window.slice(first - windowFirst, last + 1 - windowFirst, maxBytes);
  }
}
