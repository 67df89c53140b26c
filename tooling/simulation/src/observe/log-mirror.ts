import {
  type Configuration,
  type Cursor,
  type Entry,
  type HardState,
  type LogWrite,
  type MemberKey,
  NO_HARD_STATE,
  ORIGIN,
  type TermStart,
} from '@smalti/core';
import { type CheckpointEntry, checkpointEntriesIn } from './checkpoint-entries.ts';
import { type ConfigurationAt, configurationsIn } from './configurations.ts';

/**
 * A log, reduced to the term of the entry at each index. Index 0 precedes the first entry. It includes
 * compacted entries and those covered by an installed checkpoint, because the state contains them.
 */
export type Terms = number[];

/** A log as its store reports it. */
export interface StoredLog {
  readonly base: Cursor;
  readonly last: number;
  readonly terms: readonly TermStart[];
  readonly hard: HardState;
  /** The configuration entries. */
  readonly configurations: readonly Entry[];
}

/**
 * The simulator's copy of a node's log: what the node has submitted to its store, and what its store has
 * reported as durable.
 */
export class LogMirror {
  /** The term at each index, as last submitted to the store. */
  readonly terms: Terms = [0];
  hard: HardState = NO_HARD_STATE;
  /** The log's configurations in order, as last submitted. */
  configurations: ConfigurationAt[] = [];
  /** The log's checkpoint marker and outcome entries, as last submitted. */
  checkpointEntries: CheckpointEntry[] = [];
  /** The position just before the log's first entry, as last submitted to the store. */
  base: Cursor = ORIGIN;
  /** The term at each index, as of the last completed write. */
  readonly durableTerms: Terms = [0];
  durableHard: HardState = NO_HARD_STATE;
  /**
   * The log, including the writes that were rejected since the last completed write. A full disk may have
   * persisted the rejected writes anyway.
   */
  refusedTerms: Terms | null = null;
  /** The member key of the node's current directory. */
  key: MemberKey | null = null;
  /** A fault has corrupted the disk, so nothing can be expected of its contents. */
  damaged = false;
  /** The terms of committed entries by index, used for the compacted prefix of a log. */
  readonly #committedTerms: Terms;
  /**
   * For each data directory that the node has had, the entries that it reported as durable and did not
   * truncate. Entries stay in this map after a disk is lost or damaged, because a leader that counts an
   * earlier acknowledgement cannot know of the loss.
   */
  readonly #durableByDirectory = new Map<MemberKey, Terms>();
  /**
   * The checkpoint marker and outcome entries that the log has or once had. Some reappear in the log when a
   * write is rejected.
   */
  readonly #seenCheckpointEntries = new Map<string, CheckpointEntry>();

  constructor(committed: Terms) {
    this.#committedTerms = committed;
  }

  get last(): number {
    return this.terms.length - 1;
  }

  /** The log's newest configuration, which is in force as soon as it is appended (Raft §6). */
  get configuration(): Configuration | null {
    return this.configurations.at(-1)?.configuration ?? null;
  }

  /** Returns the configuration in force at this index. */
  configurationAt(index: number): Configuration | null {
    return this.configurations.findLast((at) => at.index <= index)?.configuration ?? null;
  }

  /** Returns the configuration in force at this index, and all later ones. */
  configurationsSince(index: number): readonly Configuration[] {
    const first = this.configurations.findLastIndex((at) => at.index <= index);
    return this.configurations.slice(Math.max(0, first)).map(({ configuration }) => configuration);
  }

  /** Returns the term of the entry that a directory has had on disk at this index. */
  durableTermAt(key: MemberKey, index: number): number | undefined {
    return this.#durableByDirectory.get(key)?.[index];
  }

  submitted(write: LogWrite): void {
    const { truncateFrom, entries = [] } = write;
    applyWrite(this.terms, write);
    if (truncateFrom !== undefined) {
      this.configurations = this.configurations.filter(({ index }) => index < truncateFrom);
      this.checkpointEntries = this.checkpointEntries.filter(({ index }) => index < truncateFrom);
    }
    this.configurations.push(...configurationsIn(entries));
    for (const entry of checkpointEntriesIn(entries)) this.#addCheckpointEntry(entry);
    if (write.hardState !== undefined) this.hard = write.hardState;
  }

  completed(write: LogWrite): void {
    this.refusedTerms = null;
    applyWrite(this.durableTerms, write);
    applyWrite(this.#directoryTerms, write);
    if (write.hardState !== undefined) this.durableHard = write.hardState;
  }

  /**
   * Returns true if the log has this entry. If so, resetting the log to this entry keeps the later entries.
   */
  has({ index, term }: Pick<CheckpointEntry, 'index' | 'term'>): boolean {
    return this.terms[index] === term;
  }

  /**
   * Records a submitted log reset.
   * @param now the log as the store reports it.
   */
  reset(now: StoredLog): void {
    this.#adoptStoredLog(now);
    if (!this.checkpointEntries.some(({ index }) => index === now.base.index))
      this.#addCheckpointEntry({ ...now.base, outcome: null });
  }

  /** Records that a log reset is durable. */
  resetCompleted(cursor: Cursor, hard: HardState): void {
    for (const terms of [this.durableTerms, this.#directoryTerms]) {
      if (terms[cursor.index] === cursor.term) continue;
      terms.length = 1;
      this.#fillCompacted(terms, cursor);
    }
    this.durableHard = hard;
  }

  /** Records that a write and all later ones were rejected. The log reverts to what the store reports. */
  refused(now: StoredLog): void {
    this.refusedTerms ??= [...this.terms];
    this.#adoptStoredLog(now);
  }

  /** Records that a store was opened on the previous process's data. */
  recovered(now: StoredLog): void {
    this.#adoptStoredLog(now);
    this.refusedTerms = null;
    this.#replaceTerms(this.durableTerms, now);
    this.durableHard = now.hard;
    const held = this.#directoryTerms;
    // Remember the entries that a damaged disk has lost, because the node did once acknowledge them.
    const lost = this.damaged ? held.slice(now.last + 1) : [];
    this.#replaceTerms(held, now);
    held.push(...lost);
  }

  /** Records an empty disk. Later writes belong to a new directory. */
  wiped(): void {
    const empty: StoredLog = { base: ORIGIN, last: 0, terms: [], hard: NO_HARD_STATE, configurations: [] };
    this.#adoptStoredLog(empty);
    this.refusedTerms = null;
    this.#replaceTerms(this.durableTerms, empty);
    this.durableHard = NO_HARD_STATE;
    this.key = null;
    this.damaged = false;
    this.#seenCheckpointEntries.clear();
    this.checkpointEntries = [];
  }

  get #directoryTerms(): Terms {
    if (this.key === null) throw new Error('a directory that has a log has a name');
    const held = this.#durableByDirectory.get(this.key) ?? [0];
    this.#durableByDirectory.set(this.key, held);
    return held;
  }

  #adoptStoredLog(now: StoredLog): void {
    this.#replaceTerms(this.terms, now);
    this.base = now.base;
    this.hard = now.hard;
    this.configurations = configurationsIn(now.configurations);
    this.checkpointEntries = [...this.#seenCheckpointEntries.values()]
      .filter((entry) => this.has(entry))
      .sort(byIndex);
  }

  #addCheckpointEntry(entry: CheckpointEntry): void {
    this.#seenCheckpointEntries.set(`${entry.index} ${entry.term}`, entry);
    this.checkpointEntries = [...this.checkpointEntries, entry].sort(byIndex);
  }

  #replaceTerms(terms: Terms, { base, last, terms: runs }: StoredLog): void {
    terms.length = 1;
    this.#fillCompacted(terms, base);
    for (const [i, { first, term }] of runs.entries()) {
      const end = (runs[i + 1]?.first ?? last + 1) - 1;
      for (let index: number = first; index <= end; index++) terms[index] = term;
    }
  }

  /**
   * Fills in the compacted prefix of the log, up to the given base entry, with the terms of the committed
   * entries.
   */
  #fillCompacted(terms: Terms, { index, term }: Cursor): void {
    for (let i = 1; i < index; i++) terms[i] = this.#committedTerms[i] ?? -1;
    if (index > 0) terms[index] = term;
  }
}

function byIndex(a: CheckpointEntry, b: CheckpointEntry): number {
  return a.index - b.index;
}

function applyWrite(terms: Terms, { truncateFrom, entries = [] }: LogWrite): void {
  if (truncateFrom !== undefined) terms.length = Math.min(terms.length, truncateFrom);
  for (const { index, term } of entries as readonly Entry[]) terms[index] = term;
}
