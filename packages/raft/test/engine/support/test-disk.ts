import type { Anchor, Entry, HardState, Index } from '@smalti/core';
import type { Effect, LogMetadata } from '../../../src/engine/io.ts';
import { createLogMetadata } from './members.ts';

/** A reset of the log. `prefix` represents the checkpoint that is installed with the reset. */
type Reset = Extract<Effect, { type: 'reset' }> & { readonly prefix: readonly Entry[] };
export type Write = Extract<Effect, { type: 'persist' }> | Reset;

/**
 * A log, including the pruned entries, which stand in for the checkpointed state. Entry `i` is at `i - 1`;
 * those up to `base` count as pruned.
 */
interface StoredLog {
  readonly entries: readonly Entry[];
  readonly base: number;
}

/** One node's disk: the durable data, and the writes in flight, which may or may not survive a crash. */
export class TestDisk {
  hardState: HardState;
  /** Entry `i` is at `i - 1`. Entries up to `base` are pruned, and stand in for the checkpointed state. */
  durable: readonly Entry[];
  base = 0;
  pending: Write[] = [];
  /** The log before each truncation, which a stale copy of the disk would still serve. */
  readonly logsBeforeTruncation: (readonly Entry[])[] = [];
  /** The newest checkpoint that is marked as agreed. */
  anchor: Anchor | null = null;
  /** While true, writes fail when they would complete. */
  full = false;
  /** While true, no write completes automatically. */
  held = false;
  /** How long a write takes. */
  delayMs = 1;

  constructor(hardState: HardState, entries: readonly Entry[]) {
    this.hardState = hardState;
    this.durable = entries;
  }

  /** The entries that reads see, including all submitted writes. */
  get visible(): readonly Entry[] {
    return this.#visibleLog.entries;
  }

  get #visibleLog(): StoredLog {
    return this.pending.reduce(applyWrite, { entries: this.durable, base: this.base });
  }

  get shape(): LogMetadata {
    return createLogMetadata(this.durable, this.base);
  }

  /** Makes the oldest write durable. */
  completeFirst(): Write {
    const write = this.pending.shift();
    if (write === undefined) throw new Error('no write is in flight');
    this.#makeDurable(write);
    return write;
  }

  /** Fails all writes in flight, as a full disk does. */
  refuseAll(): { seq: number; shape: LogMetadata } {
    const first = this.pending[0];
    if (first === undefined) throw new Error('no write is in flight');
    this.pending = [];
    return { seq: first.seq, shape: this.shape };
  }

  /** Simulates a power loss. The first `landed` writes in flight reach the disk, but are not acknowledged. */
  crash(landed = 0): void {
    for (const write of this.pending.slice(0, landed)) this.#makeDurable(write);
    this.pending = [];
  }

  /** Simulates recovery from a corrupt last batch that may have been acknowledged. */
  loseLastWrite(entries: number): void {
    this.durable = this.durable.slice(0, this.durable.length - entries);
    const commit = Math.min(this.hardState.commit, this.durable.length) as Index;
    this.hardState = { ...this.hardState, commit, doubt: true };
  }

  /**
   * Prunes immediately. Does nothing while a reset is in flight, because the prune would have to follow it.
   */
  prune(through: number): void {
    if (this.pending.some((write) => write.type === 'reset')) return;
    this.base = Math.max(this.base, through);
  }

  read(first: Index, last: Index, maxBytes: number): readonly Entry[] {
    const found: Entry[] = [];
    let bytes = 0;
    const { entries, base } = this.#visibleLog;
    for (const entry of entries.slice(Math.max(first - 1, base), last)) {
      bytes += entry.frame.length;
      if (bytes > maxBytes && found.length > 0) break;
      found.push(entry);
    }
    return found;
  }

  #makeDurable(write: Write): void {
    const before = this.durable;
    const { entries, base } = applyWrite({ entries: before, base: this.base }, write);
    const isTruncated = entries.length < before.length || entries[before.length - 1] !== before.at(-1);
    if (isTruncated) this.logsBeforeTruncation.push(before);
    this.durable = entries;
    this.base = base;
    if (write.hardState !== null) this.hardState = write.hardState;
  }
}

function applyWrite({ entries, base }: StoredLog, write: Write): StoredLog {
  if (write.type === 'reset') {
    const { index, term } = write.cursor;
    const holds = index >= base && entries[index - 1]?.term === term;
    return { entries: holds ? entries : write.prefix, base: index };
  }
  if (write.truncateFrom === null && write.entries.length === 0) return { entries, base };
  const kept = write.truncateFrom === null ? entries : entries.slice(0, write.truncateFrom - 1);
  const first = write.entries[0]?.index;
  if (first !== undefined && first !== kept.length + 1) {
    throw new Error(`a write begins at ${first}, the log ends at ${kept.length}`);
  }
  return { entries: [...kept, ...write.entries], base };
}
