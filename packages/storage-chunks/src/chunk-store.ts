import {
  type ChunkName,
  type Cursor,
  type DiskLock,
  declareBorrower,
  type Index,
  type Manifest,
  type PluginDescriptor,
  type SmaltiError,
  type SnapshotLease,
  type SnapshotStore,
  type StoreCallback,
  sameCursor,
} from '@smalti/core';
import { release, run, type Steps, syncDirectory } from '@smalti/core/steps';
import type { ChunkIndex } from './chunk-index.ts';
import { CollectionSchedule } from './collection-schedule.ts';
import { Collector } from './collector.ts';
import { closedError, diskFailedError, incompleteCheckpoint } from './errors.ts';
import type { Environment } from './files/environment.ts';
import { dropSpareWriter } from './files/kept-writer.ts';
import type { PackFiles } from './files/pack-files.ts';
import { putFile, removeFile } from './files/small-files.ts';
import { encodeManifest, manifestPath, UNFINISHED_MANIFEST } from './format/manifest-file.ts';
import { Journal } from './journal.ts';
import { Leases } from './leases.ts';
import { Rescanner } from './rescans.ts';
import { markTree } from './tree-marker.ts';

const DESCRIPTOR: PluginDescriptor = Object.freeze({
  name: '@smalti/storage-chunks',
  version: '0.10.0-dev',
  contract: 'snapshot-store',
  contractVersion: 1,
});

/** The components of an open store. */
export interface ChunkStoreDeps {
  readonly env: Environment;
  readonly lock: DiskLock;
  readonly index: ChunkIndex;
  readonly files: PackFiles;
  /** True if the disk's files have `readNow`. */
  readonly canReadNow: boolean;
  readonly manifests: readonly Manifest[];
  /** The log indices of manifests that exist on disk but cannot be read. */
  readonly unreadable: readonly Index[];
}

/** A snapshot store that keeps chunks in pack files, and each manifest in its own file. */
export class ChunkStore implements SnapshotStore {
  static {
    declareBorrower(ChunkStore.prototype.get);
    declareBorrower(ChunkStore.prototype.getMany);
  }

  readonly descriptor = DESCRIPTOR;
  readonly checkpointVersion: number = 2;
  readonly durable = true;
  declare readonly getNow?: (name: ChunkName) => Uint8Array | null;
  declare readonly measureFreeSpace?: (done: StoreCallback<number>) => void;
  readonly #deps: ChunkStoreDeps;
  readonly #journal: Journal;
  readonly #leases: Leases;
  readonly #schedule: CollectionSchedule;
  readonly #collector: Collector;
  readonly #rescanner: Rescanner;
  #manifests: readonly Manifest[];
  /**
   * The indices of unreadable manifests. Any such manifest suspends garbage collection, because the chunks
   * that it references are unknown.
   */
  #unreadableManifests: readonly Index[];
  /**
   * A manifest whose file exists but whose directory entry is not synced yet. It suspends garbage collection.
   */
  #unsyncedManifest: Manifest | null = null;
  #isClosed = false;

  constructor(deps: ChunkStoreDeps) {
    const { env, index, files, manifests, unreadable } = deps;
    this.#deps = deps;
    this.#unreadableManifests = unreadable;
    this.#manifests = [...manifests].sort((a, b) => a.anchor.index - b.anchor.index);
    this.#schedule = new CollectionSchedule({
      clock: env.clock,
      options: env.options,
      storedBytes: () => files.storedBytes,
      checkpointBytes: () => Math.max(0, ...this.#manifests.map(({ bytes }) => bytes)),
      runRound: (done) =>
        this.#collector.runRound((result) => {
          dropSpareWriter();
          done(result);
        }),
    });
    this.#journal = new Journal(env, index, files, this.#schedule);
    if (deps.canReadNow) this.getNow = (name) => (this.#journal.fault === null ? files.getNow(name) : null);
    const { disk } = env;
    if (disk.measureFreeSpace !== undefined)
      this.measureFreeSpace = (done) =>
        disk.measureFreeSpace?.((error, bytes) =>
          done(error && diskFailedError(disk.location, error), bytes),
        );
    this.#leases = new Leases(env.clock, index, (leased) => {
      if (!this.#manifests.some(({ root }) => root === leased)) this.#schedule.wake();
    });
    const roots = (): ChunkName[] | null =>
      this.#unreadableManifests.length > 0 || this.#unsyncedManifest !== null
        ? null
        : this.#manifests.map(({ root }) => root);
    this.#collector = new Collector({
      env,
      index,
      files,
      journal: this.#journal,
      leases: this.#leases,
      schedule: this.#schedule,
      roots,
    });
    this.#rescanner = new Rescanner(deps, this.#journal, () => this.#schedule.wakeUrgently());
    // An earlier process may have left garbage from unfinished work.
    this.#schedule.wakeUrgently();
  }

  manifests(): readonly Manifest[] {
    return this.#manifests;
  }

  has(name: ChunkName): boolean {
    return this.#deps.index.has(name);
  }

  hasTree(name: ChunkName): boolean {
    const { index } = this.#deps;
    return index.isComplete(name, index.wholeSince);
  }

  get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void {
    const { env, files } = this.#deps;
    const fault = this.#isClosed ? closedError(env.disk.location) : this.#journal.fault;
    if (fault !== null) env.scheduler.endOfTurn(() => done(fault, null));
    else files.get(name, (bytes) => done(null, bytes));
  }

  getMany(
    names: readonly ChunkName[],
    allocate: (length: number) => Uint8Array,
    done: StoreCallback<readonly (Uint8Array | null)[]>,
  ): void {
    const { env, files } = this.#deps;
    const fault = this.#isClosed ? closedError(env.disk.location) : this.#journal.fault;
    if (fault !== null) env.scheduler.endOfTurn(() => done(fault, []));
    else files.getMany(names, (chunks) => done(null, chunks), { allocate });
  }

  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback, onProgress?: () => void): void {
    this.#collector.supply(chunks);
    // Copy the map, because the caller may change it.
    this.#journal.put(new Map(chunks), done, onProgress);
  }

  commit(manifest: Manifest, done: StoreCallback, onProgress?: () => void): void {
    const kept = { ...manifest };
    this.#journal.submit(() => this.#commit(kept), done, onProgress);
  }

  drop(anchor: Cursor, done: StoreCallback): void {
    this.#journal.submit(() => this.#dropCheckpoint(anchor), done);
  }

  lease(root: ChunkName | null, untilMs: number): SnapshotLease {
    if (root !== null) this.#collector.protect(root);
    return this.#leases.take(root, untilMs);
  }

  collectNow(): void {
    this.#schedule.recordDiskFull();
  }

  onDamage(listener: () => void): void {
    this.#deps.index.onDamage = listener;
  }

  onFault(listener: (error: SmaltiError) => void): void {
    if (!this.#isClosed) this.#journal.onFault(listener);
  }

  close(done: StoreCallback): void {
    const { env } = this.#deps;
    if (this.#isClosed) {
      env.scheduler.endOfTurn(() => done(null));
      return;
    }
    this.#isClosed = true;
    this.#schedule.stop();
    this.#leases.stop();
    this.#collector.stop();
    this.#rescanner.stop();
    this.#journal.close(() => run(this.#releaseResources(), () => env.scheduler.endOfTurn(() => done(null))));
  }

  *#commit(manifest: Manifest): Steps<void> {
    const { env, index } = this.#deps;
    const { disk, hasher } = env;
    dropSpareWriter();
    yield* this.#syncManifest();
    // This also marks the checkpoint's chunks as live for a garbage collection round that has begun to sweep.
    const incomplete = yield* markTree(this.#deps, manifest.root, { generation: index.wholeSince });
    if (incomplete !== null) {
      const unreadable: ChunkName[] = [];
      for (const row of incomplete.rows)
        if (index.packOf(row) !== null && index.isUnreadable(row)) unreadable.push(index.nameOf(row));
      throw incompleteCheckpoint(manifest.anchor, incomplete.chunk, incomplete.why, unreadable);
    }
    const path = manifestPath(manifest.anchor.index);
    yield* putFile(disk, path, UNFINISHED_MANIFEST, encodeManifest(manifest, hasher));
    this.#unsyncedManifest = manifest;
    yield* this.#syncManifest();
  }

  /**
   * Makes the last written manifest durable and visible. If the disk is full, this is retried before the next
   * change.
   */
  *#syncManifest(): Steps<void> {
    const manifest = this.#unsyncedManifest;
    if (manifest === null) return;
    yield* syncDirectory(this.#deps.env.disk);
    this.#unsyncedManifest = null;
    const others = this.#manifests.filter(({ anchor }) => anchor.index !== manifest.anchor.index);
    this.#manifests = [...others, manifest].sort((a, b) => a.anchor.index - b.anchor.index);
    this.#unreadableManifests = this.#unreadableManifests.filter((index) => index !== manifest.anchor.index);
    this.#schedule.wake();
  }

  *#dropCheckpoint(anchor: Cursor): Steps<void> {
    const { disk } = this.#deps.env;
    yield* this.#syncManifest();
    if (!this.#manifests.some((manifest) => sameCursor(manifest.anchor, anchor))) return;
    const kept = this.#manifests.filter((manifest) => !sameCursor(manifest.anchor, anchor));
    // Callers cannot drop unreadable manifests. Such manifests become obsolete once a newer checkpoint is
    // dropped, provided that an agreed checkpoint remains.
    const outlived = kept.some(({ agreed }) => agreed)
      ? this.#unreadableManifests.filter((index) => index < anchor.index)
      : [];
    for (const index of [...outlived, anchor.index]) yield* removeFile(disk, manifestPath(index));
    yield* syncDirectory(disk);
    this.#manifests = kept;
    this.#unreadableManifests = this.#unreadableManifests.filter((index) => !outlived.includes(index));
    this.#schedule.wake();
  }

  *#releaseResources(): Steps<void> {
    const { files, lock } = this.#deps;
    try {
      // A full disk may have prevented this so far. After a disk failure nothing more is written.
      if (this.#journal.fault?.code === 'STORAGE_CLOSED') yield* files.indexFiles.removeDistrusted();
    } finally {
      yield* files.closeAll();
      yield* release(lock);
    }
  }
}
