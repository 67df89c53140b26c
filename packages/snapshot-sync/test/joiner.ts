import {
  type Anchor,
  type ChunkName,
  invariant,
  NO_HARD_STATE,
  SmaltiError,
  type SnapshotLease,
  type SnapshotWriter,
  type StoreCallback,
} from '@smalti/core';
import { DamagedChunk, verifyCheckpoint } from '@smalti/core/checkpoint';
import { simHasher } from '@smalti/simulator';
import type { MemorySnapshotStore } from '@smalti/storage-memory';
import { HarnessJoiner } from '@smalti/sync-harness';
import type { SnapshotSyncMessage } from '../src/index.ts';
import type { Harness, JoinerOptions } from './harness.ts';

/** The runtime's limit on one session's bytes in flight. */
const MAX_PUT_BYTES = 16 * 1024 * 1024;
/** The limit on one session's active leases. */
const MAX_LEASES = 16;

/** The lagging node, with a checkpoint store and the checks that the runtime makes. */
export class Joiner extends HarnessJoiner<SnapshotSyncMessage> {
  store: MemorySnapshotStore;
  /** The errors with which the next installs fail. */
  refuseInstalls: SmaltiError[] = [];
  /** Checkpoints before this index are obsolete. */
  oldestGood = 0;
  /** How long an install takes, in milliseconds. */
  installMs = 5;
  /** The additional latency of a put, in milliseconds. */
  putMs = 0;
  /** The peak number of chunk bytes that were received but not yet durable. */
  maxConcurrentPuts = 0;
  /** Called at each put. */
  onPut = (): void => {};
  #puttingBytes = 0;
  /** The session's leases and their expiry times. */
  #leases = new Map<SnapshotLease, number>();
  readonly #harness: Harness;

  constructor(harness: Harness, options: JoinerOptions) {
    super(harness, options);
    this.#harness = harness;
    this.store = harness.openStore(this.node, options.own ?? []);
  }

  get storedBytes(): number {
    return [...this.store.data.parts.values()].reduce((sum, { length }) => sum + length, 0);
  }

  /** The time at which the session's first lease expires. */
  get leasedUntil(): number {
    return Math.min(...this.#leases.values());
  }

  /** Loses all data that was not durable. A new process opens the remaining data. */
  override crash(): void {
    super.crash();
    this.store.crash();
    this.store = this.#harness.openStore(this.node, [], this.store.data);
    this.#puttingBytes = 0;
    this.#leases.clear();
  }

  protected override snapshots(): SnapshotWriter {
    const { store } = this;
    return {
      manifests: () => store.manifests(),
      has: (name) => store.has(name),
      get: (name, done) => store.get(name, this.answer(done)),
      lease: (root, until) => this.#takeLease(root, until),
      put: (chunks, done) => this.#put(chunks, this.answer(done)),
    };
  }

  #takeLease(root: ChunkName | null, until: number): SnapshotLease {
    const { now } = this.#harness.sim;
    for (const [lease, end] of this.#leases) if (end <= now) this.#leases.delete(lease);
    invariant(this.#leases.size < MAX_LEASES, 'a session has so many leases at most');
    const lease = this.store.lease(root, until);
    const owned: SnapshotLease = {
      root,
      renew: (end) => {
        lease.renew(end);
        if (this.#leases.has(owned)) this.#leases.set(owned, end);
      },
      release: () => {
        lease.release();
        this.#leases.delete(owned);
      },
    };
    this.#leases.set(owned, until);
    return owned;
  }

  #put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback): void {
    const bytes = [...chunks.values()].reduce((sum, { length }) => sum + length, 0);
    const within = this.#puttingBytes === 0 || this.#puttingBytes + bytes <= MAX_PUT_BYTES;
    invariant(within, 'a session has so much under way at most');
    this.#puttingBytes += bytes;
    this.maxConcurrentPuts = Math.max(this.maxConcurrentPuts, this.#puttingBytes);
    this.onPut();
    const { store } = this;
    const reported: StoreCallback = (error) => {
      this.#puttingBytes -= bytes;
      done(error);
    };
    this.#harness.sim.schedule(this.putMs, 'put', () => store.put(chunks, reported));
  }

  protected override install(anchor: Anchor, done: StoreCallback): void {
    const fault = this.refuseInstalls.shift() ?? this.#checkInstall(anchor);
    this.#harness.sim.schedule(this.installMs, 'install', () => {
      if (fault !== null) {
        done(fault);
        return;
      }
      this.installs.push(anchor);
      this.log.resetTo(anchor.at, NO_HARD_STATE, null, (error) => {
        this.verified = { ...this.log.last };
        this.mustInstall = false;
        done(error);
      });
    });
  }

  /** Checks all chunks, and returns the error that the runtime would report, or null. */
  #checkInstall(anchor: Anchor): SmaltiError | null {
    if (anchor.at.index < this.oldestGood) return new SmaltiError('SYNC_REFUSED', 'it is too old');
    const { parts: chunks } = this.store.data;
    const walk = verifyCheckpoint(anchor.root, simHasher);
    try {
      for (let step = walk.next(); step.done !== true;) {
        step =
          'get' in step.value
            ? walk.next(step.value.get.map((name) => chunks.get(name) ?? null))
            : walk.next();
      }
    } catch (error) {
      if (!(error instanceof DamagedChunk)) throw error;
      // Delete the chunk, as any store does when a read finds it corrupt.
      chunks.delete(error.part);
      return new SmaltiError('SYNC_REFUSED', error.message, { details: { part: error.part } });
    }
    return null;
  }
}
