import { type ClusterId, type Entry, EntryKind, fromHex, type Hasher, payloadOf, toHex } from '@smalti/core';
import type { Ancestry, Epoch } from '@smalti/core/internal';
import { EPOCH_ID_BYTES, type LogRecord, leadChangeOf, recordOf } from '../engine/log/records.ts';
import {
  decodeElectionStep,
  decodeTimeJump,
  ELECTION_TICK_BYTES,
  MIN_CLOCK_STEP_MS,
} from '../engine/time/time-jumps.ts';

/** A replica remembers at most this many epochs, and this many changes after a checkpoint marker. Beyond that, it forgets the oldest. */
export const MAX_EPOCHS = 4_096;

/** The part of an ancestry that a table holds. */
export type AncestryState = Pick<Ancestry, 'leadMs' | 'epochs' | 'origin'>;
type Change = (state: AncestryState) => AncestryState;

const BLANK_STATE: AncestryState = { leadMs: 0, epochs: [], origin: null };

/**
 * Derives the epochs, the calendar offset and the origin from the applied entries.
 *
 * A checkpoint holds none of them, so the leader logs a table just before the checkpoint's outcome. Every replica adopts that table, and
 * repeats the changes that the leader had not applied. An outcome without a table stands for a blank table as of the marker. After an
 * outcome, a replica that has started from the checkpoint therefore agrees with one that has applied the whole log.
 */
export class AncestryInLog {
  state = BLANK_STATE;
  /** The group time of the last applied entry. */
  time = 0;
  /** False between the install of a checkpoint and its outcome. */
  isComplete = true;
  /** The index of the last applied term record, or of the tick before it. */
  electionIndex = 0;
  readonly #cluster: ClusterId;
  readonly #hasher: Hasher;
  readonly #warn: (text: string) => void;
  #term = 0;
  #tableIndex = 0;
  /** The changes after the marker that awaits its outcome, or null without such a marker. */
  #changes: { readonly index: number; readonly change: Change }[] | null = null;

  constructor(cluster: ClusterId, hasher: Hasher, warn: (text: string) => void) {
    this.#cluster = cluster;
    this.#hasher = hasher;
    this.#warn = warn;
  }

  /** Starts again after a checkpoint's marker, or before the first entry if the index is 0. */
  onInstalled(at: { readonly index: number; readonly term: number }, time: number): void {
    this.state = BLANK_STATE;
    this.time = time;
    this.isComplete = at.index === 0;
    this.#term = at.term;
    this.#changes = this.isComplete ? null : [];
  }

  onEntryApplied(entry: Entry): void {
    this.time = entry.stamp;
    if (entry.kind !== EntryKind.command) this.#fold(entry);
  }

  #fold(entry: Entry): void {
    const { index, kind } = entry;
    const beginsTerm = entry.term !== this.#term;
    this.#term = entry.term;
    const record = recordOf(entry, ({ message }) =>
      this.#warn(`ignoring the malformed record in entry ${index}: ${message}`),
    );
    const isElectionTick =
      beginsTerm && kind === EntryKind.tick && payloadOf(entry).length === ELECTION_TICK_BYTES;
    // The leader of an older release logs no random bytes, so no epoch could name its entries.
    if (beginsTerm && !isElectionTick && record?.type !== 'term')
      this.#change(index, (state) => ({ ...state, epochs: [] }));
    if (record !== null) this.#foldRecord(entry, record);
    // The term record that follows has the exact step, but the tick may be committed without it.
    else if (isElectionTick) this.#foldStep(entry, decodeElectionStep(payloadOf(entry)), '');
    else if (kind === EntryKind.tick) this.#foldStep(entry, decodeTimeJump(payloadOf(entry)), null);
    else if (kind === EntryKind.marker) this.#changes = [];
    else if (kind === EntryKind.outcome) {
      if (this.#tableIndex !== index - 1) this.#adopt(BLANK_STATE, 0);
      this.#changes = null;
    }
  }

  #foldRecord(entry: Entry, record: LogRecord): void {
    if ('cluster' in record && record.cluster !== this.#cluster) return;
    switch (record.type) {
      case 'term':
        this.#foldStep(entry, record.jumpMs, record.host);
        return;
      case 'clock':
        this.#foldStep(entry, record.jumpMs, null);
        return;
      case 'origin': {
        const { origin } = record;
        this.#change(entry.index, (state) => ({ ...state, origin }));
        return;
      }
      case 'table':
        this.#tableIndex = entry.index;
        this.#adopt({ leadMs: record.leadMs, epochs: record.epochs, origin: record.origin }, record.asOf);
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
        this.#change(entry.index, () => ({ leadMs, epochs, origin }));
      }
    }
  }

  /** @param newHost the host of a new leader, whose entry always begins an epoch; otherwise null. */
  #foldStep(entry: Entry, jumpMs: number, newHost: string | null): void {
    if (newHost !== null) this.electionIndex = entry.index;
    const offsetChange = leadChangeOf(entry);
    const stepMs = jumpMs + (offsetChange === null ? 0 : Math.abs(offsetChange.leadMs - offsetChange.previousMs));
    const beginsEpoch = newHost !== null || stepMs >= MIN_CLOCK_STEP_MS;
    if (!beginsEpoch && offsetChange === null) return;
    // The copy releases the buffer in which the entry was read.
    const [first, time, frame] = [entry.index, entry.stamp, Uint8Array.from(entry.frame)];
    this.#change(first, (state) => {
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

  #change(index: number, change: Change): void {
    this.state = change(this.state);
    if (this.#changes !== null && this.#changes.push({ index, change }) > MAX_EPOCHS) this.#changes.shift();
  }

  #adopt(table: AncestryState, asOf: number): void {
    if (this.#changes === null) return;
    this.state = table;
    this.isComplete = true;
    for (const { index, change } of this.#changes) if (index > asOf) this.state = change(this.state);
  }
}
