import { type ClusterId, type Entry, EntryKind, fromHex, type Hasher, payloadOf, toHex } from '@smalti/core';
import type { Ancestry, Epoch } from '@smalti/core-internal';
import { EPOCH_ID_BYTES, type LogRecord, leadChangeOf, recordOf } from '../engine/log/records.ts';
import {
  decodeElectionStep,
  decodeTimeJump,
  ELECTION_TICK_BYTES,
  MIN_CLOCK_STEP_MS,
} from '../engine/time/time-jumps.ts';

/**
 * A replica remembers at most this many epochs, and this many changes after a checkpoint marker. Beyond that,
 * it forgets the oldest.
 */
export const MAX_EPOCHS = 4_096;

/** A `table` record holds this part of an ancestry. */
export type AncestryState = Pick<Ancestry, 'leadMs' | 'epochs' | 'origin'>;
type Change = (state: AncestryState) => AncestryState;

const EMPTY_STATE: AncestryState = { leadMs: 0, epochs: [], origin: null };

/**
 * Computes a replica's *ancestry* from the entries that it applies. The ancestry consists of the log's
 * epochs, the calendar offset, and the origin of a restored cluster. An *epoch* is a range of entries that
 * one leader appended while the clock ran without a step. Its id is a hash of the previous epoch's id and its
 * own first entry, so the archive can tell copies of a cluster apart.
 *
 * All replicas must compute the same ancestry, although a checkpoint does not contain it. A checkpoint begins
 * with a *marker* entry and is concluded by an *outcome* entry, and the leader logs its ancestry in a `table`
 * record just before the outcome. Every replica then replaces its own ancestry with that table, and reapplies
 * the changes that are newer than the table. An outcome without a table counts as an empty table at the
 * marker. After the outcome, a replica that has started from the checkpoint therefore agrees with one that
 * has applied the whole log.
 */
export class AncestryInLog {
  state = EMPTY_STATE;
  /** The group time of the last applied entry. */
  time = 0;
  /** False after this replica has installed a checkpoint, until it applies the table or the outcome. */
  isComplete = true;
  /** The index of the last applied `term` record, or of the tick entry before it. */
  electionIndex = 0;
  readonly #cluster: ClusterId;
  readonly #hasher: Hasher;
  readonly #warn: (text: string) => void;
  #term = 0;
  #tableIndex = 0;
  /** The changes since the last checkpoint marker, or null once that checkpoint has its outcome. */
  #changesSinceMarker: { readonly index: number; readonly change: Change }[] | null = null;

  constructor(cluster: ClusterId, hasher: Hasher, warn: (text: string) => void) {
    this.#cluster = cluster;
    this.#hasher = hasher;
    this.#warn = warn;
  }

  /**
   * Resets the ancestry, because the replica has installed the checkpoint at `at`. Index 0 means a new log.
   */
  onInstalled(at: { readonly index: number; readonly term: number }, time: number): void {
    this.state = EMPTY_STATE;
    this.time = time;
    this.isComplete = at.index === 0;
    this.#term = at.term;
    this.#changesSinceMarker = this.isComplete ? null : [];
  }

  onEntryApplied(entry: Entry): void {
    this.time = entry.stamp;
    if (entry.kind !== EntryKind.command) this.#applyEntry(entry);
  }

  #applyEntry(entry: Entry): void {
    const { index, kind } = entry;
    const beginsTerm = entry.term !== this.#term;
    this.#term = entry.term;
    const record = recordOf(entry, ({ message }) =>
      this.#warn(`ignoring the malformed record in entry ${index}: ${message}`),
    );
    const isElectionTick =
      beginsTerm && kind === EntryKind.tick && payloadOf(entry).length === ELECTION_TICK_BYTES;
    // Releases up to 0.6.0 logged no random bytes. No epoch could identify such a term's entries, so all end.
    if (beginsTerm && !isElectionTick && record?.type !== 'term')
      this.#applyChange(index, (state) => ({ ...state, epochs: [] }));
    if (record !== null) this.#applyRecord(entry, record);
    // The `term` record after this tick has the exact jump, but the tick may be committed without it.
    else if (isElectionTick)
      this.#applyElectionOrClockChange(entry, decodeElectionStep(payloadOf(entry)), '');
    else if (kind === EntryKind.tick)
      this.#applyElectionOrClockChange(entry, decodeTimeJump(payloadOf(entry)), null);
    else if (kind === EntryKind.marker) this.#changesSinceMarker = [];
    else if (kind === EntryKind.outcome) {
      if (this.#tableIndex !== index - 1) this.#resetToTable(EMPTY_STATE, 0);
      this.#changesSinceMarker = null;
    }
  }

  #applyRecord(entry: Entry, record: LogRecord): void {
    if ('cluster' in record && record.cluster !== this.#cluster) return;
    switch (record.type) {
      case 'term':
        this.#applyElectionOrClockChange(entry, record.jumpMs, record.host);
        return;
      case 'clock':
        this.#applyElectionOrClockChange(entry, record.jumpMs, null);
        return;
      case 'origin': {
        const { origin } = record;
        this.#applyChange(entry.index, (state) => ({ ...state, origin }));
        return;
      }
      case 'table':
        this.#tableIndex = entry.index;
        this.#resetToTable(
          { leadMs: record.leadMs, epochs: record.epochs, origin: record.origin },
          record.asOf,
        );
        return;
      case 'switch': {
        const { leadMs, origin, host } = record;
        const start = {
          first: entry.index,
          time: entry.stamp,
          leadMs,
          previousLeadMs: leadMs,
          jumpMs: 0,
          host,
        };
        const epochs = [this.#createEpoch(null, entry.frame, start)];
        this.#applyChange(entry.index, () => ({ leadMs, epochs, origin }));
      }
    }
  }

  /**
   * Updates the calendar offset, and begins an epoch at an election or at a large step of the clock. A log
   * without epochs gets none here: only the `switch` record begins the first.
   * @param newHost the host of the new leader if the entry belongs to an election; otherwise null.
   */
  #applyElectionOrClockChange(entry: Entry, jumpMs: number, newHost: string | null): void {
    if (newHost !== null) this.electionIndex = entry.index;
    const offsetChange = leadChangeOf(entry);
    const stepMs =
      jumpMs + (offsetChange === null ? 0 : Math.abs(offsetChange.leadMs - offsetChange.previousMs));
    const beginsEpoch = newHost !== null || stepMs >= MIN_CLOCK_STEP_MS;
    if (!beginsEpoch && offsetChange === null) return;
    // The change may be kept for a while. With a copy of the frame, it does not retain the read buffer.
    const [first, time, frame] = [entry.index, entry.stamp, Uint8Array.from(entry.frame)];
    this.#applyChange(first, (state) => {
      const leadMs = offsetChange?.leadMs ?? state.leadMs;
      const parent = state.epochs.at(-1);
      if (!beginsEpoch || parent === undefined) return { ...state, leadMs };
      const start = {
        first,
        time,
        leadMs,
        previousLeadMs: state.leadMs,
        jumpMs,
        host: newHost ?? parent.host,
      };
      const epochs = [...state.epochs.slice(1 - MAX_EPOCHS), this.#createEpoch(parent.id, frame, start)];
      return { ...state, leadMs, epochs };
    });
  }

  #createEpoch(parent: string | null, frame: Uint8Array, start: Omit<Epoch, 'id' | 'parent'>): Epoch {
    const hash = this.#hasher.sha256(fromHex(parent ?? ''), frame);
    return { id: toHex(hash.subarray(0, EPOCH_ID_BYTES)), parent, ...start };
  }

  /** Applies a change, and keeps it for `#resetToTable` while a checkpoint awaits its outcome. */
  #applyChange(index: number, change: Change): void {
    this.state = change(this.state);
    if (this.#changesSinceMarker !== null && this.#changesSinceMarker.push({ index, change }) > MAX_EPOCHS)
      this.#changesSinceMarker.shift();
  }

  /** Replaces the state with a table, and reapplies the changes after the index `asOf`. */
  #resetToTable(table: AncestryState, asOf: number): void {
    if (this.#changesSinceMarker === null) return;
    this.state = table;
    this.isComplete = true;
    for (const { index, change } of this.#changesSinceMarker)
      if (index > asOf) this.state = change(this.state);
  }
}
