import { ownBytes } from '../../../codec/own-bytes.ts';
import type { HardState, LogWrite } from '../../../contracts/storage/log-store.ts';
import type { Entry } from '../../../formats/entry.ts';
import { type Cursor, type Index, offset } from '../../../vocabulary/cursor.ts';
import type { GroupId } from '../../../vocabulary/ids.ts';
import { bringsConfiguration, LogIndex } from '../log-index.ts';
import type { LogChange, LogOutline } from './log-medium.ts';

/**
 * The entries selected for a read. Those from index `first` to index `kept` are in the storage backend
 * (medium). The entries in `fresh` come after them, and are in memory.
 */
export interface ReadSelection {
  readonly first: Index;
  readonly kept: Index;
  readonly fresh: readonly Entry[];
}

/**
 * The in-memory state of a log, including all submitted changes. It does not hold the entries that the
 * storage backend (medium) has already stored. Each write operation returns the changes that the backend must
 * commit.
 */
export class OutlinedLog extends LogIndex<Entry> {
  readonly group: GroupId;
  hardState: HardState;
  /** The total size of all frames. */
  bytes = 0;
  /** The frame size of each entry after the base. The array may extend beyond the last entry. */
  #frameSizes: number[];
  /** The entries of each change in flight, except entries that have since been truncated. */
  #inFlight: (readonly Entry[])[] = [];

  constructor(outline: LogOutline) {
    super((entry) => (bringsConfiguration(entry) ? copyEntry(entry) : null));
    this.take(outline);
    this.group = outline.group;
    this.hardState = outline.hardState;
    this.#frameSizes = [...outline.lengths];
    this.bytes = this.#bytesBetween(0, this.#frameSizes.length);
  }

  /** Starts a change. Returns a function that rolls back this change and all later ones. */
  begin(): () => void {
    const { base, last, terms, configurations, hardState, bytes } = this;
    const lengths = this.#frameSizes;
    this.#inFlight.push([]);
    return () => {
      this.take({ base, last, terms, configurations });
      this.hardState = hardState;
      this.bytes = bytes;
      this.#frameSizes = lengths;
      this.#inFlight = [];
    };
  }

  /** Marks the oldest change in flight as durable. */
  markOldestDurable(): void {
    this.#inFlight.shift();
  }

  /** Applies a write that `check` has accepted. */
  write({ truncateFrom, entries = [], hardState }: LogWrite): readonly LogChange[] {
    const { group } = this;
    const changes: LogChange[] = [];
    if (truncateFrom !== undefined && truncateFrom <= this.last.index) {
      this.truncate(truncateFrom);
      changes.push({ kind: 'truncate', group, from: truncateFrom });
    }
    if (entries.length > 0) {
      // Copy the array, because the caller may reuse it.
      const own = [...entries];
      this.append(own);
      this.#inFlight.splice(-1, 1, own);
      changes.push({ kind: 'append', group, entries: own });
    }
    if (hardState !== undefined) changes.push(this.#setHardState(hardState));
    return changes;
  }

  /** Removes the entries up to and including `through`, which must not be beyond the end of the log. */
  compact(through: Index): readonly LogChange[] {
    if (through <= this.base.index) return [];
    this.prune(through);
    return [this.#baseChange()];
  }

  /** Resets the log as described for `GroupLog.resetTo`. */
  reset(cursor: Cursor, hardState: HardState, configuration: Entry | null): readonly LogChange[] {
    const from = offset(this.base.index, 1);
    const isHere = this.rebase(cursor, configuration && copyEntry(configuration));
    const dropped: readonly LogChange[] = isHere ? [] : [{ kind: 'truncate', group: this.group, from }];
    return [...dropped, this.#baseChange(), this.#setHardState(hardState)];
  }

  /**
   * Selects the entries of a range, clamped to the log: as many as fit in `maxBytes`, but at least one if any
   * exists.
   */
  selectForRead(first: Index, last: Index, maxBytes: number): ReadSelection {
    const from = Math.max(first, this.base.index + 1);
    const end = Math.min(last, this.last.index);
    let until = from - 1;
    for (let bytes = 0; until < end; until++) {
      bytes += this.#frameSizes[until - this.base.index] ?? 0;
      if (until >= from && bytes > maxBytes) break;
    }
    const fresh = this.#inFlight.flat().filter(({ index }) => index >= from && index <= until);
    const kept = (fresh[0]?.index ?? until + 1) - 1;
    return { first: from as Index, kept: kept as Index, fresh };
  }

  override append(entries: readonly Entry[]): void {
    super.append(entries);
    for (const { index, frame } of entries) {
      this.#frameSizes[index - this.base.index - 1] = frame.length;
      this.bytes += frame.length;
    }
  }

  override truncate(from: Index): void {
    const left = from - this.base.index - 1;
    this.bytes -= this.#bytesBetween(left, this.last.index - this.base.index);
    this.#frameSizes = this.#frameSizes.slice(0, left);
    this.#inFlight = this.#inFlight.map((entries) => entries.filter(({ index }) => index < from));
    super.truncate(from);
  }

  override prune(through: Index): void {
    const count = through - this.base.index;
    if (count <= 0) return;
    this.bytes -= this.#bytesBetween(0, count);
    this.#frameSizes = this.#frameSizes.slice(count);
    super.prune(through);
  }

  override rebase(cursor: Cursor, inForce: Entry | null): boolean {
    const isHere = super.rebase(cursor, inForce);
    if (!isHere) {
      this.bytes = 0;
      this.#frameSizes = [];
      this.#inFlight = this.#inFlight.map(() => []);
    }
    return isHere;
  }

  #setHardState(hardState: HardState): LogChange {
    this.hardState = hardState;
    return { kind: 'hard-state', group: this.group, hardState };
  }

  #baseChange(): LogChange {
    const { group, base, configurations } = this;
    const configuration = configurations.find(({ index }) => index <= base.index) ?? null;
    return { kind: 'base', group, base, configuration };
  }

  #bytesBetween(from: number, until: number): number {
    let bytes = 0;
    for (let at = from; at < until; at++) bytes += this.#frameSizes[at] ?? 0;
    return bytes;
  }
}

/** Returns a copy of the entry that does not keep a large batch buffer alive. */
function copyEntry(entry: Entry): Entry {
  return { ...entry, frame: ownBytes(entry.frame) };
}
