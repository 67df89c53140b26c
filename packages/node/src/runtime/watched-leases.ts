import {
  type ChunkName,
  type Clock,
  type Cursor,
  declareBorrower,
  type Manifest,
  type SmaltiError,
  type SnapshotLease,
  type SnapshotStore,
  type StoreCallback,
} from '@smalti/core';
import { supportsGetMany } from '@smalti/core/internal';
import type { KvLease } from '../service/kv-checkpoints.ts';

/** A checkpoint lease and its expiry time, in milliseconds of the monotonic clock. */
interface HeldLease {
  readonly root: ChunkName | null;
  until: number;
}

/** Wraps a checkpoint store to track its leases, which the store itself does not expose. */
export class WatchedLeases implements SnapshotStore {
  static {
    declareBorrower(WatchedLeases.prototype.get);
  }

  readonly descriptor;
  readonly durable: boolean;
  readonly checkpointVersion: number;
  declare readonly getNow?: (name: ChunkName) => Uint8Array | null;
  declare readonly getMany?: NonNullable<SnapshotStore['getMany']>;
  declare readonly hasTree?: (name: ChunkName) => boolean;
  declare readonly measureFreeSpace?: (done: StoreCallback<number>) => void;
  readonly #store: SnapshotStore;
  readonly #clock: Pick<Clock, 'now'>;
  readonly #heldLeases = new Set<HeldLease>();

  constructor(store: SnapshotStore, clock: Pick<Clock, 'now'>) {
    this.descriptor = store.descriptor;
    this.durable = store.durable ?? false;
    this.checkpointVersion = store.checkpointVersion ?? 1;
    if (typeof store.getNow === 'function') this.getNow = store.getNow.bind(store);
    if (supportsGetMany(store)) this.getMany = declareBorrower(store.getMany.bind(store));
    if (typeof store.hasTree === 'function') this.hasTree = store.hasTree.bind(store);
    if (typeof store.measureFreeSpace === 'function')
      this.measureFreeSpace = store.measureFreeSpace.bind(store);
    this.#store = store;
    this.#clock = clock;
  }

  /** The active leases, in the order in which they were taken. */
  get leases(): readonly KvLease[] {
    const now = this.#forgetEnded();
    return [...this.#heldLeases].map(({ root, until }) => ({ root, leftMs: until - now }));
  }

  manifests(): readonly Manifest[] {
    return this.#store.manifests();
  }

  has(name: ChunkName): boolean {
    return this.#store.has(name);
  }

  get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void {
    this.#store.get(name, done);
  }

  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback, onProgress?: () => void): void {
    this.#store.put(chunks, done, onProgress);
  }

  commit(manifest: Manifest, done: StoreCallback, onProgress?: () => void): void {
    this.#store.commit(manifest, done, onProgress);
  }

  drop(anchor: Cursor, done: StoreCallback): void {
    this.#store.drop(anchor, done);
  }

  lease(root: ChunkName | null, untilMs: number): SnapshotLease {
    this.#forgetEnded();
    const lease = this.#store.lease(root, untilMs);
    const held: HeldLease = { root, until: untilMs };
    this.#heldLeases.add(held);
    return {
      root,
      renew: (until) => {
        lease.renew(until);
        if (held.until > this.#clock.now()) held.until = Math.max(held.until, until);
      },
      release: () => {
        lease.release();
        this.#heldLeases.delete(held);
      },
    };
  }

  collectNow(): void {
    this.#store.collectNow?.();
  }

  onDamage(listener: () => void): void {
    this.#store.onDamage?.(listener);
  }

  onFault(listener: (error: SmaltiError) => void): void {
    this.#store.onFault?.(listener);
  }

  close(done: StoreCallback): void {
    this.#store.close(done);
  }

  /** Leases expire without notification, so drop the expired ones here. Returns the current time. */
  #forgetEnded(): number {
    const now = this.#clock.now();
    for (const held of this.#heldLeases) if (held.until <= now) this.#heldLeases.delete(held);
    return now;
  }
}
