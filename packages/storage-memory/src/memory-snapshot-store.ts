import {
  type ChunkName,
  type Clock,
  type Cursor,
  type Hasher,
  type Manifest,
  type PluginDescriptor,
  type Scheduler,
  SmaltiError,
  type SnapshotLease,
  type SnapshotStore,
  type StoreCallback,
  sameCursor,
  showCursor,
} from '@smalti/core';
import { DamagedChunk, nameOfChunk, reach } from '@smalti/core/checkpoint';
import { WriteQueue } from './write-queue.ts';

/** The contents of a memory snapshot store. This object takes the place of a checkpoint directory. */
export interface MemorySnapshots {
  /** The stored chunks. */
  readonly parts: Map<ChunkName, Uint8Array>;
  /** The checkpoints that have been committed and not dropped. */
  manifests: readonly Manifest[];
}

/** The options of a {@link MemorySnapshotStore}. */
export interface MemorySnapshotStoreOptions {
  /** Provides the time at which leases expire. */
  readonly clock: Clock;
  /** Defers the store's callbacks, which must never run synchronously. */
  readonly scheduler: Scheduler;
  /** Computes the SHA-256 hashes by which the data is verified. */
  readonly hasher: Hasher;
  /** The contents of an earlier store. By default the store starts empty. */
  readonly data?: MemorySnapshots;
  /** The maximum total size of all chunks, in bytes. The default is unlimited. */
  readonly capacity?: number;
  /**
   * Set this if the next store always receives this store's `data`, even after a crash, as in a simulation.
   * The default is false.
   */
  readonly durable?: boolean;
}

const DESCRIPTOR: PluginDescriptor = Object.freeze({
  name: '@smalti/storage-memory',
  version: '0.10.0-dev',
  contract: 'snapshot-store',
  contractVersion: 1,
});

/** The delay before unreferenced chunks are garbage-collected. */
const COLLECT_AFTER_MS = 1000;
/** The longest timer that is set. A lease may never expire, but a timer needs a finite delay. */
const DAY_MS = 86_400_000;

interface Lease {
  readonly root: ChunkName | null;
  until: number;
  /** For a lease without a root, the chunks that were put while it was held. */
  readonly put: Set<ChunkName>;
}

/**
 * A {@link SnapshotStore} in memory, for tests and for groups that need not outlive their processes. To use
 * it in `openSmalti` or `composeNode`, pass
 * `plugins: { logStore: memoryStore, checkpointStore: MemorySnapshotStore }`.
 */
export class MemorySnapshotStore implements SnapshotStore {
  readonly descriptor = DESCRIPTOR;
  readonly checkpointVersion: number = 2;
  readonly durable: boolean;
  /**
   * The store's contents after all completed changes. Pass this object to the next store after `close` or
   * `crash`.
   */
  readonly data: MemorySnapshots;
  /** The maximum total size of all chunks, in bytes. A test may change it at any time. */
  capacity: number;
  readonly #options: MemorySnapshotStoreOptions;
  readonly #queue: WriteQueue;
  readonly #leases = new Set<Lease>();
  #fault: SmaltiError | null = null;
  #hasCrashed = false;
  #onDamage: () => void = () => {};
  #collectTimer: { cancel(): void } | null = null;
  /** The fault listener. Null once it has been called or the store is closing. */
  #onFault: ((error: SmaltiError) => void) | null = null;

  constructor(options: MemorySnapshotStoreOptions) {
    this.#options = options;
    this.durable = options.durable ?? false;
    this.data = options.data ?? { parts: new Map(), manifests: [] };
    this.capacity = options.capacity ?? Number.POSITIVE_INFINITY;
    this.#queue = new WriteQueue(options.scheduler, () => {});
    // An earlier store may have left garbage from unfinished work.
    this.#collectLater(COLLECT_AFTER_MS);
  }

  manifests(): readonly Manifest[] {
    return this.data.manifests;
  }

  has(name: ChunkName): boolean {
    return this.data.parts.has(name);
  }

  get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void {
    const error = this.#fault;
    const bytes = this.#read(name);
    this.#defer(() => done(error, error === null ? bytes : null));
  }

  getNow(name: ChunkName): Uint8Array | null {
    return this.#fault === null ? this.#read(name) : null;
  }

  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback): void {
    for (const [name, bytes] of chunks) {
      const actual = nameOfChunk(bytes, this.#options.hasher);
      if (actual === name) continue;
      const message = `a chunk was put as ${name}, but its content hashes to ${actual}: nothing was stored`;
      this.#defer(() => done(new SmaltiError('STORAGE_CORRUPT', message)));
      return;
    }
    const copies = [...chunks].map(([name, bytes]) => [name, Uint8Array.from(bytes)] as const);
    this.#submit(() => this.#storeChunks(copies), done);
  }

  commit(manifest: Manifest, done: StoreCallback): void {
    const kept = { ...manifest };
    let refused: SmaltiError | null = null;
    const commit = (): null => {
      const { missing } = this.#findReachable(kept.root);
      if (missing !== undefined) {
        const message = `the checkpoint at ${showCursor(kept.anchor)} is incomplete: chunk ${missing} is missing`;
        refused = new SmaltiError('STORAGE_RANGE', message, { retryable: true, details: { part: missing } });
        return null;
      }
      const others = this.data.manifests.filter(({ anchor }) => anchor.index !== kept.anchor.index);
      this.data.manifests = [...others, kept].sort((a, b) => a.anchor.index - b.anchor.index);
      return null;
    };
    this.#submit(commit, (error) => done(error ?? refused));
  }

  drop(anchor: Cursor, done: StoreCallback): void {
    const drop = (): null => {
      this.data.manifests = this.data.manifests.filter((each) => !sameCursor(each.anchor, anchor));
      this.#collectLater(COLLECT_AFTER_MS);
      return null;
    };
    this.#submit(drop, done);
  }

  lease(root: ChunkName | null, untilMs: number): SnapshotLease {
    const lease: Lease = { root, until: untilMs, put: new Set() };
    this.#leases.add(lease);
    this.#collectLater(COLLECT_AFTER_MS);
    return {
      root,
      renew: (until) => {
        if (lease.until > this.#options.clock.now()) lease.until = Math.max(lease.until, until);
      },
      release: () => {
        if (this.#leases.delete(lease)) this.#collectLater(COLLECT_AFTER_MS);
      },
    };
  }

  onDamage(listener: () => void): void {
    this.#onDamage = listener;
  }

  onFault(listener: (error: SmaltiError) => void): void {
    if (this.#fault?.code === 'STORAGE_CLOSED') return;
    this.#onFault = listener;
    if (this.#fault !== null) this.#defer(() => this.#reportFault());
  }

  close(done: StoreCallback): void {
    this.#onFault = null;
    if (this.#fault !== null) {
      this.#defer(() => done(null));
      return;
    }
    this.#fault = new SmaltiError('STORAGE_CLOSED', 'the checkpoints are closed');
    this.#collectTimer?.cancel();
    this.#queue.submit({ owner: this, keep: () => null, done });
  }

  /** Simulates a process crash, for tests. Pending changes are lost, and no more callbacks run. */
  crash(): void {
    this.#hasCrashed = true;
    this.#queue.takeAll();
    this.#collectTimer?.cancel();
    this.#fault = new SmaltiError('STORAGE_CLOSED', 'the store has crashed');
  }

  /** Simulates a permanent disk failure, for tests. */
  fail(): void {
    const error = new SmaltiError('STORAGE_FAILED', 'injected fault');
    this.#fault = error;
    const pending = this.#queue.takeAll();
    this.#defer(() => {
      for (const { done } of pending) done(error);
      this.#reportFault();
    });
  }

  /** Returns a verified copy of a chunk, or null. A damaged chunk is removed. */
  #read(name: ChunkName): Uint8Array | null {
    const bytes = this.data.parts.get(name);
    if (bytes === undefined) return null;
    if (nameOfChunk(bytes, this.#options.hasher) === name) return Uint8Array.from(bytes);
    this.data.parts.delete(name);
    this.#onDamage();
    return null;
  }

  #reportFault(): void {
    const listener = this.#onFault;
    if (this.#fault === null || listener === null) return;
    this.#onFault = null;
    listener(this.#fault);
  }

  #submit(keep: () => SmaltiError | null, done: StoreCallback): void {
    const fault = this.#fault;
    if (fault !== null) this.#defer(() => done(fault));
    else this.#queue.submit({ owner: {}, keep, done });
  }

  #defer(work: () => void): void {
    this.#options.scheduler.nextTurn(() => {
      if (!this.#hasCrashed) work();
    });
  }

  #storeChunks(chunks: readonly (readonly [ChunkName, Uint8Array])[]): SmaltiError | null {
    const { parts: kept } = this.data;
    const fresh = chunks.filter(([name]) => !kept.has(name));
    const wanted = [...kept.values(), ...fresh.map(([, bytes]) => bytes)].reduce(
      (sum, { length }) => sum + length,
      0,
    );
    if (fresh.length > 0 && wanted > this.capacity) {
      const message = `no space is left: ${wanted} bytes of chunks exceed the capacity of ${this.capacity}`;
      return new SmaltiError('STORAGE_FULL', message, { retryable: true });
    }
    for (const [name, bytes] of fresh) kept.set(name, bytes);
    for (const lease of this.#leases) for (const [name] of chunks) lease.put.add(name);
    return null;
  }

  /**
   * Returns the chunks reachable from `root`, the first missing one, and whether the loss of an inner node
   * hides others.
   */
  #findReachable(root: ChunkName) {
    const { parts: chunks } = this.data;
    const names = new Set<ChunkName>();
    let missing: ChunkName | undefined;
    let lacksParent = false;
    try {
      const search = reach(root, this.#options.hasher, (name) => names.has(name));
      for (let step = search.next(); step.done !== true;) {
        if ('get' in step.value) {
          const parents = step.value.get.map((name) => chunks.get(name) ?? null);
          lacksParent ||= parents.includes(null);
          step = search.next(parents);
          continue;
        }
        missing ??= step.value.names.find((name) => !chunks.has(name));
        for (const name of step.value.names) names.add(name);
        step = search.next();
      }
    } catch (error) {
      if (!(error instanceof DamagedChunk)) throw error;
      // The read removes a corrupt chunk. Otherwise no `put` would replace it, and every later commit would
      // fail too.
      this.#read(error.part);
      return { names, missing: missing ?? error.part, lacksParent: true };
    }
    return { names, missing, lacksParent };
  }

  #collectLater(afterMs: number): void {
    if (this.#fault !== null) return;
    this.#collectTimer?.cancel();
    this.#collectTimer = this.#options.clock.setTimer(afterMs, () => this.#collect());
  }

  #collect(): void {
    const now = this.#options.clock.now();
    for (const lease of this.#leases) if (lease.until <= now) this.#leases.delete(lease);
    const leases = [...this.#leases];
    const roots = [
      ...this.data.manifests.map(({ root }) => root),
      ...leases.flatMap(({ root }) => root ?? []),
    ];
    const needed = new Set(leases.filter(({ root }) => root === null).flatMap(({ put }) => [...put]));
    let isPaused = false;
    for (const root of roots) {
      const { names, lacksParent } = this.#findReachable(root);
      for (const name of names) needed.add(name);
      // The children of a lost inner node are unknown, and a repair may need them.
      isPaused ||= lacksParent && this.data.manifests.some((manifest) => manifest.root === root);
    }
    if (!isPaused)
      for (const name of this.data.parts.keys()) if (!needed.has(name)) this.data.parts.delete(name);
    const ends = leases.map(({ until }) => until - now);
    if (ends.length > 0) this.#collectLater(Math.min(DAY_MS, ...ends));
  }
}
