/**
 * The committed log of a model cluster, and the state after each entry. It is the oracle that restores are
 * compared with.
 */
import {
  type ChunkName,
  cursor,
  type Entry,
  EntryKind,
  type Manifest,
  textCodec,
  toClusterId,
  toGroupId,
  toHex,
  toIndex,
  toPeerId,
  toTerm,
  writeSafeInteger,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { type Epoch, encodeOutcome } from '@smalti/core-internal';
import { nodeHasher as hasher } from '@smalti/platform-node';
import { CheckpointCutter, encodeSkip, itemSource, nameOfEntry } from '@smalti/raft/internal';
import type { SimRandom, Simulation } from '@smalti/simulator';

export const CLUSTER = toClusterId('c3'.repeat(16));
export const DAY_MS = 86_400_000;
/** Dates pass this much faster than timers, so that a week of backups takes few events. */
export const CALENDAR_SPEEDUP = 1_200;
const KEY_COUNT = 48;
const VALUE_BYTES = 100;
const NO_PAYLOAD = new Uint8Array(0);

export interface Checkpoint {
  readonly manifest: Manifest;
  readonly chunks: ReadonlyMap<ChunkName, Uint8Array>;
}

/** A committed entry, and the state after it. Two logs share the points from before their fork. */
export interface LogPoint {
  readonly entry: Entry;
  readonly values: readonly Uint8Array[];
  /** The date of the commit by a correct clock. */
  readonly trueTime: number;
  /** The date of the commit by the cluster's calendar. */
  readonly calendarTime: number;
  /** The epochs up to this entry, oldest first. There are none before the switch to layout 2. */
  readonly epochs: readonly Epoch[];
  /** The markers of the checkpoints that are agreed after this entry; at most the newest two. */
  readonly agreed: readonly LogPoint[];
  /** The checkpoint at this entry, if it is a marker. */
  readonly checkpoint?: Checkpoint;
}

/** Returns the date by a correct clock. */
export function trueTimeOf(sim: Simulation): number {
  return Math.floor(sim.wallStart + sim.now * CALENDAR_SPEEDUP);
}

export function buildCheckpoint(
  values: readonly Uint8Array[],
  index: number,
  time: number,
  term = 1,
): Checkpoint {
  const items = values.map((value, i) => ({ key: textCodec.encode(`key ${100 + i}`), value }));
  const anchor = cursor(term, index);
  const cutter = new CheckpointCutter({
    header: {
      format: { version: 1, minBytes: 256, targetBytes: 384, maxBytes: 512 },
      cluster: CLUSTER,
      group: toGroupId('a1'.repeat(32)),
      anchor,
      time,
      machine: { signature: 'test/items/1', version: 1 },
      configuration: Uint8Array.of(1),
    },
    sections: new Map([['machine', itemSource(items)]]),
    hasher,
  });
  const chunks = new Map<ChunkName, Uint8Array>();
  while (cutter.result === null) for (const { name, bytes } of cutter.step(65_536)) chunks.set(name, bytes);
  const { name: root, bytes } = cutter.result;
  return { manifest: { anchor, root, format: 1, bytes, agreed: true }, chunks };
}

export class ModelLog {
  readonly name: string;
  /** The point of entry `i` is at `i - 1`. */
  readonly points: LogPoint[];
  /** The error of the clocks of the voters. */
  clockErrorMs = 0;
  /** How far group time is ahead of the true time. It never shrinks. */
  aheadMs = 0;
  /** The logged calendar offset. */
  leadMs = 0;
  /** The marker that has no outcome yet. */
  marker: LogPoint | null = null;
  /** The command that stops the state machine until it is skipped. */
  poison: Entry | null = null;
  readonly #sim: Simulation;
  readonly #random: SimRandom;
  readonly #framer = new Framer(CLUSTER, hasher);
  #term = 1;
  #values: readonly Uint8Array[];

  /** @param original the log whose data directories are copied. */
  constructor(sim: Simulation, name: string, original?: ModelLog) {
    this.name = name;
    this.#sim = sim;
    this.#random = sim.random.fork(`log of ${name}`);
    this.points = [...(original?.points ?? [])];
    this.#values = this.points.at(-1)?.values ?? Array.from({ length: KEY_COUNT }, () => this.#newValue());
    if (original === undefined) return;
    this.#term = original.#term;
    ({ aheadMs: this.aheadMs, leadMs: this.leadMs, marker: this.marker, poison: this.poison } = original);
  }

  get groupTime(): number {
    return trueTimeOf(this.#sim) + this.aheadMs;
  }

  at(index: number): LogPoint | undefined {
    return this.points[index - 1];
  }

  beginTerm(): void {
    this.#term += 1;
    this.#append(EntryKind.empty, NO_PAYLOAD, this.#nextEpoch());
  }

  switchLayout(): void {
    if (!this.#isSwitched) this.#append(EntryKind.empty, NO_PAYLOAD, { epochs: [this.#createEpoch()] });
  }

  appendEmpty(): void {
    this.#append(EntryKind.empty);
  }

  /** Commits the entry that is due, or a command. */
  advance(): void {
    const random = this.#random;
    if (this.clockErrorMs > this.aheadMs) this.#appendTimeJump();
    if (this.leadMs !== this.aheadMs - this.clockErrorMs && random.chance(0.5)) this.#appendCalendarOffset();
    else if (this.marker !== null && random.chance(0.6)) this.#closeMarker(this.marker);
    else if (this.poison !== null && random.chance(0.3)) this.#skipPoison(this.poison);
    else if (this.poison === null && this.marker === null && random.chance(0.01))
      this.poison = this.#append(EntryKind.command, this.#newValue()).entry;
    else {
      const value = this.#newValue();
      this.#values = this.#values.with(random.below(this.#values.length), value);
      this.#append(EntryKind.command, value);
    }
  }

  /** Deletes two thirds of the keys for good, and returns the point before. */
  deleteByMistake(): LogPoint {
    const before = this.points.at(-1) as LogPoint;
    this.#values = this.#values.slice(0, KEY_COUNT / 3);
    this.#append(EntryKind.command, this.#newValue());
    return before;
  }

  /** Begins a checkpoint, unless one is open or the state machine has stopped. */
  openMarker(): void {
    if (this.marker !== null || this.poison !== null) return;
    const checkpoint = buildCheckpoint(this.#values, this.points.length + 1, this.groupTime, this.#term);
    this.marker = this.#append(EntryKind.marker, NO_PAYLOAD, { checkpoint });
  }

  #closeMarker(point: LogPoint): void {
    const { anchor, root } = (point.checkpoint as Checkpoint).manifest;
    const marker = anchor.index;
    this.marker = null;
    if (this.#random.chance(0.05))
      this.#append(EntryKind.outcome, encodeOutcome({ verdict: 'abandoned', marker }));
    else {
      const agreed = [...(this.points.at(-1) as LogPoint).agreed.slice(-1), point];
      this.#append(EntryKind.outcome, encodeOutcome({ verdict: 'agreed', marker, root }), { agreed });
    }
  }

  #appendTimeJump(): void {
    const payload = new Uint8Array(8);
    writeSafeInteger(new DataView(payload.buffer), 0, this.clockErrorMs - this.aheadMs);
    this.aheadMs = this.clockErrorMs;
    this.#append(EntryKind.tick, payload, this.#nextEpoch());
  }

  #appendCalendarOffset(): void {
    // The payload of this tick has 8 bytes each for a jump of time, the new calendar offset and the previous
    // offset.
    const payload = new Uint8Array(24);
    writeSafeInteger(new DataView(payload.buffer), 16, this.leadMs);
    this.leadMs = this.aheadMs - this.clockErrorMs;
    writeSafeInteger(new DataView(payload.buffer), 8, this.leadMs);
    this.#append(EntryKind.tick, payload, this.#nextEpoch());
  }

  get #isSwitched(): boolean {
    return (this.points.at(-1)?.epochs.length ?? 0) > 0;
  }

  /** Returns the facts of an entry that begins a term, or logs a step of the clock. */
  #nextEpoch(): Partial<LogPoint> {
    return this.#isSwitched
      ? { epochs: [...(this.points.at(-1) as LogPoint).epochs, this.#createEpoch()] }
      : {};
  }

  #createEpoch(): Epoch {
    const { entry, epochs, trueTime, calendarTime } = this.points.at(-1) as LogPoint;
    return {
      id: toHex(this.#random.bytes(8)),
      parent: epochs.at(-1)?.id ?? null,
      first: entry.index + 1,
      time: this.groupTime,
      leadMs: this.leadMs,
      previousLeadMs: entry.stamp - calendarTime,
      jumpMs: this.aheadMs - (entry.stamp - trueTime),
      host: this.name,
    };
  }

  #skipPoison(poison: Entry): void {
    this.poison = null;
    const skip = { entry: nameOfEntry(poison), by: toPeerId('n1'), reason: 'it throws' };
    this.#append(EntryKind.skip, encodeSkip(skip));
  }

  #append(kind: EntryKind, payload: Uint8Array = NO_PAYLOAD, facts: Partial<LogPoint> = {}): LogPoint {
    const index = toIndex(this.points.length + 1);
    const [entry] = this.#framer.seal([{ kind, payload }], index, toTerm(this.#term), this.groupTime);
    const point = {
      entry: entry as Entry,
      values: this.#values,
      trueTime: trueTimeOf(this.#sim),
      calendarTime: this.groupTime - this.leadMs,
      epochs: this.points.at(-1)?.epochs ?? [],
      agreed: this.points.at(-1)?.agreed ?? [],
      ...facts,
    };
    this.points.push(point);
    return point;
  }

  #newValue(): Uint8Array {
    return this.#random.bytes(VALUE_BYTES);
  }
}
