import {
  type CommittedLog,
  cursor,
  type Entry,
  EntryKind,
  type Index,
  textCodec,
  toIndex,
  toTerm,
  writeSafeInteger,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { encodeOutcome } from '@smalti/core-internal';
import { nodeCompressor } from '@smalti/platform-node';
import { encodeMarker } from '@smalti/raft/internal';
import { Simulation } from '@smalti/simulator';
import type { MemoryArchive } from '@smalti/storage-memory';
import { ArchiveClient } from '../src/index.ts';
import type { UploaderOptions } from '../src/upload/checkpoint-uploader.ts';
import { ArchiveUploader } from './layout-1/archive-uploader.ts';
import { LogUploader } from './layout-1/log-uploader.ts';
import {
  buildCheckpoint,
  type Checkpoint,
  hasher,
  header,
  items,
  SMALL_FORMAT,
  toChunkSource,
} from './support.ts';

export const START_TIME = Date.UTC(2026, 0, 1);
export const { cluster: CLUSTER } = header(1);
export const { signal } = new AbortController();

/** A scripted replica that leads: a committed log, its checkpoints, and their uploaders in layout 1. */
export class Replica implements CommittedLog {
  base: Index = toIndex(0);
  /** Group time. */
  now = START_TIME;
  leadMs = 0;
  term = 7;
  /** False for a deposed leader, whose read barrier fails. */
  hasQuorum = true;
  /** The number of items in the next checkpoint. */
  size = 20;
  entries: Entry[] = [];
  checkpoints: Checkpoint[] = [];
  readonly warnings: string[] = [];
  readonly client: ArchiveClient;
  readonly uploader: ArchiveUploader;
  logUploader: LogUploader;
  readonly #archive: MemoryArchive;
  readonly #options: UploaderOptions;
  #hasUploaded = false;
  readonly #remembered: { index: number; time: number }[] = [];

  constructor(archive: MemoryArchive, options: UploaderOptions = {}) {
    const { clock, random } = new Simulation().node('n1').ports;
    const wallNow = (): number => this.now - this.leadMs;
    const nodeClock = { now: () => clock.now(), setTimer: clock.setTimer.bind(clock), wallNow };
    const warn = (message: string): void => void this.warnings.push(message);
    this.#archive = archive;
    this.#options = options;
    this.client = new ArchiveClient(archive, {
      clock: nodeClock,
      random,
      hasher,
      compressor: nodeCompressor,
    });
    const readBarrier = async (): Promise<void> => {
      if (!this.hasQuorum) throw new Error('no quorum');
    };
    const evidence = { log: this, remembered: this.#remembered, readBarrier };
    this.uploader = new ArchiveUploader(this.client, { ...options, warn }, evidence);
    this.logUploader = this.#createLogUploader();
  }

  /** A new uploader lists the archive before its first upload. */
  #createLogUploader(): LogUploader {
    return new LogUploader(this.client, {
      cluster: CLUSTER,
      log: this,
      checkpoints: () => this.checkpoints.map(({ manifest }) => manifest),
      date: async ({ length }) => ({ leadMs: this.leadMs, count: length }),
      warn: (message) => this.warnings.push(message),
    });
  }

  get commit(): Index {
    return toIndex(this.entries.length);
  }

  async read(first: number): Promise<readonly Entry[]> {
    return first <= this.base ? [] : this.entries.slice(first - 1);
  }

  /**
   * Returns a replica with the same log and new uploaders: the next leader, or a copy of the data directory.
   */
  copy(): Replica {
    const { base, now, leadMs, size, term } = this;
    const state = {
      base,
      now,
      leadMs,
      size,
      term,
      entries: [...this.entries],
      checkpoints: [...this.checkpoints],
    };
    return Object.assign(new Replica(this.#archive, this.#options), state);
  }

  /** Commits commands, one every `everyMs`. */
  write(count: number, everyMs = 1_000): void {
    for (let left = count; left > 0; left--) {
      this.now += everyMs;
      this.#append(EntryKind.command, textCodec.encode(`command ${this.commit + 1} `.repeat(20)));
    }
  }

  /** Sets the clock back, or forward again for a negative step, and logs that in a segment of its own. */
  async setClockBack(ms: number): Promise<void> {
    await this.uploadLog();
    this.leadMs += ms;
    this.#append(EntryKind.tick, new Uint8Array(24));
    await this.uploadLog();
  }

  /**
   * Lets `idleMs` pass, and logs a jump of group time. As a leader does, it allows for a drift of 1/64 of the
   * idle time.
   */
  jumpAhead(ms: number, idleMs: number): void {
    const payload = new Uint8Array(8);
    writeSafeInteger(new DataView(payload.buffer), 0, Math.ceil(ms - idleMs / 64));
    this.now += idleMs + ms;
    this.#append(EntryKind.tick, payload);
  }

  /** Begins a new term, after `ms` of group time. */
  restart(ms = 0): void {
    [this.now, this.term] = [this.now + ms, this.term + 1];
    this.#append(EntryKind.empty, new Uint8Array(0));
  }

  /** Takes a checkpoint, and returns its index. */
  checkpoint(): number {
    const marker = this.#append(EntryKind.marker, encodeMarker({ format: SMALL_FORMAT }));
    const checkpoint = buildCheckpoint(
      { machine: items(this.size, `${this.now}`) },
      { ...header(marker), anchor: cursor(this.term, marker), time: this.now },
    );
    this.#append(
      EntryKind.outcome,
      encodeOutcome({ verdict: 'agreed', marker, root: checkpoint.manifest.root }),
    );
    this.checkpoints.push(checkpoint);
    return marker;
  }

  /** Drops the entries up to the last checkpoint, and the earlier checkpoints. */
  compact(): void {
    this.checkpoints = this.checkpoints.slice(-1);
    this.base = this.checkpoints[0]?.manifest.anchor.index ?? this.base;
  }

  /** Takes a checkpoint, and uploads it and the log. Returns its index. */
  async backUp(): Promise<number> {
    const index = this.checkpoint();
    await this.upload();
    return index;
  }

  /**
   * Uploads the last checkpoint and the log.
   * @param indexes those of the compacted entries that the node remembers.
   */
  async upload(indexes: readonly number[] = []): Promise<void> {
    const remembered = indexes.map((index) => ({ index, time: (this.entries[index - 1] as Entry).stamp }));
    const { manifest, chunks } = this.checkpoints.at(-1) as Checkpoint;
    this.#remembered.splice(0, Infinity, ...remembered);
    await this.uploader.upload({
      manifest,
      parts: toChunkSource(chunks),
      signal,
      leadMs: this.leadMs,
      expectsBackups: this.#hasUploaded,
    });
    this.#hasUploaded = true;
    this.logUploader = this.#createLogUploader();
    await this.uploadLog();
  }

  uploadLog(): Promise<void> {
    return this.logUploader.upload(signal);
  }

  #append(kind: EntryKind, payload: Uint8Array): Index {
    const index = toIndex(this.commit + 1);
    this.entries.push(
      ...new Framer(CLUSTER, hasher).seal([{ kind, payload }], index, toTerm(this.term), this.now),
    );
    return index;
  }
}
