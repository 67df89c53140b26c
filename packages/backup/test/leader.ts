import { type Clock, type Entry, textCodec, toHex } from '@smalti/core';
import type { Ancestry, AncestryPort, Epoch } from '@smalti/core-internal';
import { MemoryArchive } from '@smalti/storage-memory';
import { expect } from 'vitest';
import { PLACEHOLDER_BODY } from '../src/ancestry/epoch-objects.ts';
import { shortName } from '../src/archive/log-layout.ts';
import { ArchiveClient, ArchivedHistory, type ClusterOrigin, type RestorePoint } from '../src/index.ts';
import { ArchiveWriter, type ArchiveWriterOptions } from '../src/internal.ts';
import { CLUSTER, Replica, signal } from './replica.ts';
import { type Checkpoint, hasher, toChunkSource } from './support.ts';

export const [MINUTE, HOUR, DAY] = [60_000, 3_600_000, 86_400_000];
/** With these options, each few checkpoints fill a generation, and only the newest generation is kept. */
export const KEEP_LITTLE = { retention: { generations: 1, days: 0 }, packBytes: 4_096 };

/** A scripted leader of the current release. The uploaders that it inherits write layout 1. */
export class Leader extends Replica implements AncestryPort {
  host = 'production';
  origin: ClusterOrigin | null = null;
  epochs: Epoch[] = [];
  /** The index at which the state machine has stopped, or null if it applies every entry. */
  stoppedAt: number | null = null;
  recordedEpoch: string | null = null;
  readonly archive: MemoryArchive;
  readonly #options: Partial<ArchiveWriterOptions>;
  #writer: ArchiveWriter | null = null;

  constructor(archive = new MemoryArchive(), options: Partial<ArchiveWriterOptions> = {}) {
    super(archive, options);
    this.archive = archive;
    this.#options = options;
    this.restart();
  }

  /** Calendar time. */
  get date(): number {
    return this.now - this.leadMs;
  }

  get name(): string {
    return this.epochs.at(-1)?.id.slice(0, 8) ?? '';
  }

  get writer(): ArchiveWriter {
    const warn = (message: string): void => void this.warnings.push(message);
    const source = {
      cluster: CLUSTER,
      log: this,
      checkpoints: () => this.checkpoints.map(({ manifest }) => manifest),
      date: async (entries: readonly Entry[]) => ({
        leadMs: this.#leadAt(entries[0]?.index ?? 0),
        count: entries.length,
      }),
      warn,
    };
    const options = { term: this.term, warn, ...this.#options };
    this.#writer ??= new ArchiveWriter(this.createClient(), source, this, options);
    return this.#writer;
  }

  /** Returns a client whose monotonic clock follows group time. By default, its timers never fire. */
  createClient(setTimer = this.client.ports.clock.setTimer): ArchiveClient {
    const clock: Clock = { now: () => this.now, wallNow: () => this.date, setTimer };
    return new ArchiveClient(this.archive, { ...this.client.ports, clock }, 1);
  }

  current(): Ancestry {
    const index = this.stoppedAt ?? this.commit;
    const epochs = this.epochs.filter(({ first }) => first <= index);
    return {
      index,
      time: this.entries[index - 1]?.stamp ?? 0,
      leadMs: this.leadMs,
      epochs,
      origin: this.origin,
    };
  }

  async switchLayout(): Promise<void> {
    this.write(1, 0);
    this.#beginEpoch(0, this.leadMs);
  }

  async appendEntry(): Promise<void> {
    if (!this.hasQuorum || this.stoppedAt !== null) throw new Error('not applied');
    this.write(1, 0);
  }

  noteRecorded(epoch: string): void {
    this.recordedEpoch = epoch;
  }

  /**
   * Returns the leader of the next term, after an outage of `ms`. It is a successor or a copy, depending on
   * whether this one goes on.
   */
  elect(host = this.host, ms = 0): Leader {
    const { base, now, leadMs, size, term, origin } = this;
    const lists = {
      entries: [...this.entries],
      checkpoints: [...this.checkpoints],
      epochs: [...this.epochs],
    };
    const next = Object.assign(
      new Leader(this.archive, this.#options),
      { base, now, leadMs, size, term, origin, host },
      lists,
    );
    next.restart(ms);
    if (next.epochs.length > 0) next.#beginEpoch(ms, leadMs);
    return next;
  }

  /** Sets the clock forward, or back for a negative step, a second after the last entry. */
  stepClock(ms: number): void {
    const previousLeadMs = this.leadMs;
    const jumpMs = Math.max(0, ms - previousLeadMs);
    this.leadMs = Math.max(0, previousLeadMs - ms);
    this.write(1, 1_000 + jumpMs);
    this.#beginEpoch(jumpMs, previousLeadMs);
  }

  /** Takes a checkpoint, and uploads it and the log through the writer. Returns its index. */
  async save(): Promise<number> {
    await this.writer.prepare(signal);
    const index = this.checkpoint();
    await this.saveAgain();
    return index;
  }

  /**
   * Like `save`, but joins the layouts as a leader of releases 0.7.0 to 0.9.0 did: it continues the old log
   * past the checkpoint, and stores a bridge before the checkpoint and an end after it.
   */
  async handOver(): Promise<number> {
    await this.writer.prepare(signal);
    const index = this.checkpoint();
    await this.uploadLog();
    const mark = (folder: string, at: number, suffix: string | number) =>
      this.archive.put(
        `v2/${CLUSTER}/${folder}/${this.epochs.at(-1)?.id}-${at}-${suffix}`,
        PLACEHOLDER_BODY,
        signal,
      );
    await this.flush();
    await mark('bridges', index, shortName((this.checkpoints.at(-1) as Checkpoint).manifest));
    await this.saveAgain();
    await mark('ends', this.commit, this.now);
    return index;
  }

  /** Uploads the last checkpoint and the log. */
  async saveAgain(): Promise<void> {
    const { manifest, chunks } = this.checkpoints.at(-1) as Checkpoint;
    await this.writer.prepare(signal);
    await this.writer.uploadCheckpoint({
      manifest,
      parts: toChunkSource(chunks),
      signal,
      leadMs: this.#leadAt(manifest.anchor.index),
    });
    this.writer.log.refresh(this.writer.checkpoints.listedCheckpoints);
    await this.flush();
  }

  /**
   * Saves a checkpoint every 12 hours, for long enough that `KEEP_LITTLE` gives up everything from before.
   */
  async workForDays(): Promise<void> {
    for (let left = 10; left > 0; left--) {
      this.write(1, 12 * HOUR);
      await this.save();
    }
  }

  async flush(): Promise<void> {
    await this.writer.prepare(signal);
    await this.writer.log.upload(signal);
  }

  /** Runs the check of each minute, and returns true if that asks for another upload. */
  async check(): Promise<boolean> {
    await this.flush();
    return await this.writer.checkpoints.hasChanged(signal, await this.writer.log.check(signal));
  }

  keys(pattern: RegExp | string = ''): string[] {
    return [...this.archive.objects.keys()].filter((key) => key.match(pattern)).sort();
  }

  lose(pattern: RegExp | string): void {
    expect(this.keys(pattern)).not.toEqual([]);
    for (const key of this.keys(pattern)) this.archive.objects.delete(key);
  }

  histories(): Promise<ArchivedHistory[]> {
    return ArchivedHistory.list(this.client, CLUSTER, signal);
  }

  /** Returns the history that this leader's name selects, or the only one. */
  async history(): Promise<ArchivedHistory> {
    const all = await this.histories();
    const named = all.filter((each) => all.length === 1 || each.isNamed(this.name));
    expect(named).toHaveLength(1);
    return named[0] as ArchivedHistory;
  }

  /**
   * Returns the ranges of this leader's history, and checks that each of their indexes restores exactly this
   * leader's log.
   */
  async verifiedRanges(given?: ArchivedHistory): Promise<number[][]> {
    const history = given ?? (await this.history());
    const ranges = history.ranges(
      [...(await history.wholeCheckpoints(signal)).keys()].sort((a, b) => a.index - b.index),
    );
    for (const { from, to } of ranges) {
      for (let { index } = from; index <= to.index; index++) {
        const point = (await history.find({ index }, signal)) as RestorePoint;
        const restored: Entry[] = [];
        for await (const entries of point.entries(signal)) restored.push(...entries);
        const start = point.checkpoint.index;
        expect(point.checkpoint.time).toBe(this.entries[start - 1]?.stamp);
        expect(restored.map(({ frame }) => toHex(frame))).toEqual(
          this.entries.slice(start, index).map(({ frame }) => toHex(frame)),
        );
      }
    }
    return ranges.map(({ from, to }) => [from.index, to.index]);
  }

  /** Returns the index that a time selects and those of the warnings, the indexes of a refusal, or null. */
  async select(time: number): Promise<{ index: number; jumps: number[] } | { refused: number[] } | null> {
    const indexes = (points: readonly { index: number }[]) => points.map(({ index }) => index);
    return await (await this.history()).find({ time }, signal).then(
      (point) => point && { index: point.index, jumps: indexes(point.skipped) },
      (error) => (error.details?.points ? { refused: indexes(error.details.points) } : Promise.reject(error)),
    );
  }

  #leadAt(index: number): number {
    return this.epochs.findLast(({ first }) => first <= index)?.leadMs ?? this.leadMs;
  }

  #beginEpoch(jumpMs: number, previousLeadMs: number): void {
    const { host, leadMs, commit: first, now: time } = this;
    const parent = this.epochs.at(-1)?.id ?? null;
    const id = toHex(hasher.sha256(textCodec.encode(`${parent} ${host} ${first}`))).slice(0, 16);
    this.epochs.push({ id, parent, first, time, leadMs, previousLeadMs, jumpMs, host });
  }
}
