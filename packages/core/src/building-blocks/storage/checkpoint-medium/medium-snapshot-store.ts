import { CONTRACTS, type PluginDescriptor } from '../../../contracts/descriptor.ts';
import type { StoreCallback } from '../../../contracts/storage/log-store.ts';
import type {
  ChunkName,
  Manifest,
  SnapshotLease,
  SnapshotStore,
} from '../../../contracts/storage/snapshot-store.ts';
import { SmaltiError } from '../../../errors/smalti-error.ts';
import type { Timer } from '../../../ports/clock.ts';
import { type Cursor, sameCursor } from '../../../vocabulary/cursor.ts';
import { nameOfChunk } from '../../checkpoint/chunk-name.ts';
import { NEWEST_CHECKPOINT_VERSION } from '../../checkpoint/format.ts';
import { reach } from '../../checkpoint/reach.ts';
import { closedError, storageErrorOf } from '../medium/medium-errors.ts';
import type { CheckpointMedium } from './checkpoint-medium.ts';
import type { SnapshotStoreOver } from './snapshot-store-over.ts';
import { chunkKey, encodeManifest, manifestKey } from './stored-values.ts';

interface Lease {
  readonly root: ChunkName | null;
  untilMs: number;
  /** The chunks that were put during a lease without a root. */
  readonly put: Set<ChunkName>;
}

const COLLECT_EVERY_MS = 5000;

/**
 * The store that `snapshotStoreOver` creates. It runs one operation at a time, so that garbage collection
 * cannot overlap a put or a commit.
 */
export class MediumSnapshotStore implements SnapshotStore {
  readonly descriptor: PluginDescriptor;
  readonly durable = true;
  readonly checkpointVersion = NEWEST_CHECKPOINT_VERSION;
  readonly #medium: CheckpointMedium;
  readonly #ports: SnapshotStoreOver;
  readonly #chunks: Set<ChunkName>;
  /** The stored chunks that have failed their hash check in this process. */
  readonly #damaged = new Set<ChunkName>();
  /** The manifests, by the index of their anchor. */
  readonly #manifests: Map<number, Manifest>;
  readonly #leases = new Set<Lease>();
  /** Resolves when all submitted operations have ended. */
  #queue = Promise.resolve();
  /** The error with which every later operation fails. */
  #fault: SmaltiError | null = null;
  /** An earlier process may have left garbage. */
  #mayHaveGarbage = true;
  #timer: Timer;

  constructor(
    medium: CheckpointMedium,
    ports: SnapshotStoreOver,
    chunks: ChunkName[],
    manifests: Manifest[],
  ) {
    this.descriptor = {
      ...ports.plugin,
      contract: 'snapshot-store',
      contractVersion: CONTRACTS['snapshot-store'],
    };
    this.#medium = medium;
    this.#ports = ports;
    this.#chunks = new Set(chunks);
    this.#manifests = new Map(manifests.map((manifest) => [manifest.anchor.index, manifest]));
    this.#timer = this.#collectLater();
  }

  manifests(): readonly Manifest[] {
    return [...this.#manifests.values()].sort((a, b) => a.anchor.index - b.anchor.index);
  }

  has(name: ChunkName): boolean {
    return this.#chunks.has(name) && !this.#damaged.has(name);
  }

  get(name: ChunkName, done: StoreCallback<Uint8Array | null>): void {
    // After a read error the chunk stays, because the node reads it again.
    this.#submit(done, () => this.#read(name).catch(() => null));
  }

  put(chunks: ReadonlyMap<ChunkName, Uint8Array>, done: StoreCallback, onProgress?: () => void): void {
    const batch = [...chunks];
    this.#submit(done, async () => {
      const misnamed = batch.find(([name, bytes]) => nameOfChunk(bytes, this.#ports.hasher) !== name);
      if (misnamed !== undefined)
        throw new SmaltiError('STORAGE_CORRUPT', `the bytes of chunk ${misnamed[0]} have another hash`);
      this.#mayHaveGarbage = true;
      const absent = new Map<ChunkName, Uint8Array>();
      for (const [name, bytes] of batch) {
        const isIntact = this.has(name) && (await this.#read(name).catch(() => null)) !== null;
        if (isIntact) onProgress?.();
        else absent.set(name, bytes);
      }
      await this.#writeChunks(absent, onProgress);
      for (const { root, put } of this.#leases) if (root === null) for (const [name] of batch) put.add(name);
    });
  }

  commit(manifest: Manifest, done: StoreCallback, onProgress?: () => void): void {
    this.#submit(done, async () => {
      const reached = new Set<ChunkName>();
      await this.#mark(manifest.root, reached, onProgress);
      const part = [...reached].find((name) => !this.has(name));
      if (part !== undefined)
        throw new SmaltiError('STORAGE_RANGE', `the checkpoint lacks chunk ${part}`, { details: { part } });
      const saved = encodeManifest(manifest, this.#ports.hasher);
      await this.#change('write', () => this.#medium.write(manifestKey(manifest.anchor), saved));
      this.#manifests.set(manifest.anchor.index, manifest);
      this.#mayHaveGarbage = true;
    });
  }

  drop(anchor: Cursor, done: StoreCallback): void {
    this.#submit(done, async () => {
      const manifest = this.#manifests.get(anchor.index);
      if (manifest === undefined || !sameCursor(manifest.anchor, anchor)) return;
      await this.#change('remove', () => this.#medium.remove([manifestKey(anchor)]));
      this.#manifests.delete(anchor.index);
      this.#mayHaveGarbage = true;
    });
  }

  lease(root: ChunkName | null, untilMs: number): SnapshotLease {
    const lease: Lease = { root, untilMs, put: new Set() };
    this.#leases.add(lease);
    return {
      root,
      renew: (until) => {
        if (lease.untilMs > this.#ports.clock.now()) lease.untilMs = Math.max(lease.untilMs, until);
      },
      release: () => this.#endLease(lease),
    };
  }

  close(done: StoreCallback): void {
    this.#timer.cancel();
    this.#enqueue(done, () => {
      this.#fault = closedError(this.#medium.location);
      return this.#medium.close();
    });
  }

  /** Queues an operation, which fails if the store has failed or is closed by then. */
  #submit<T>(done: StoreCallback<T>, work: () => Promise<T>): void {
    this.#enqueue(done, () => (this.#fault === null ? work() : Promise.reject(this.#fault)));
  }

  #enqueue<T>(done: StoreCallback<T>, work: () => Promise<T>): void {
    // `done` runs outside the promise, so that an error in it does not end the queue.
    const { scheduler } = this.#ports;
    this.#queue = this.#queue.then(work).then(
      (value) => scheduler.nextTurn(() => done(null, value)),
      (thrown: unknown) => {
        const error = storageErrorOf(thrown, this.#medium.location);
        if (error.code === 'STORAGE_FAILED') this.#fault ??= error;
        scheduler.nextTurn(() => done(error, undefined as T));
      },
    );
  }

  /** Changes the medium. After any error but that of a full medium, its content is unknown. */
  async #change(method: keyof CheckpointMedium, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (thrown) {
      const error = storageErrorOf(thrown, this.#medium.location, method);
      if (error.code === 'STORAGE_FULL' || error.code === 'STORAGE_FAILED') throw error;
      throw storageErrorOf(new Error(error.message, { cause: error }), this.#medium.location, method);
    }
  }

  /** Writes chunks. `has` counts a chunk only once it is durable. */
  async #writeChunks(chunks: ReadonlyMap<ChunkName, Uint8Array>, onProgress = (): void => {}): Promise<void> {
    const medium = this.#medium;
    const onWritten = (name: ChunkName): void => {
      this.#chunks.add(name);
      this.#damaged.delete(name);
      onProgress();
    };
    const writeMany = medium.writeMany?.bind(medium);
    if (writeMany === undefined) {
      for (const [name, bytes] of chunks) {
        await this.#change('write', () => medium.write(chunkKey(name), bytes));
        onWritten(name);
      }
    } else if (chunks.size > 0) {
      const values = new Map([...chunks].map(([name, bytes]) => [chunkKey(name), bytes]));
      await this.#change('writeMany', () => writeMany(values, onProgress));
      for (const name of chunks.keys()) onWritten(name);
    }
  }

  /**
   * Returns null for a chunk that is missing or damaged. A damaged chunk counts as missing from then on, and
   * can be put again. This method must not change the medium, because `get` and `put` ignore its errors.
   */
  async #read(name: ChunkName): Promise<Uint8Array | null> {
    if (!this.has(name)) return null;
    const bytes = await this.#medium.read(chunkKey(name));
    if (nameOfChunk(bytes, this.#ports.hasher) === name) return bytes;
    this.#damaged.add(name);
    return null;
  }

  /** Adds the chunks below `root` to `reached`. Returns false if a missing chunk hides its children. */
  async #mark(root: ChunkName, reached: Set<ChunkName>, onProgress?: () => void): Promise<boolean> {
    let isComplete = true;
    const walk = reach(root, this.#ports.hasher, (name) => reached.has(name));
    for (let step = walk.next(); step.done !== true;) {
      const parents: (Uint8Array | null)[] = [];
      if ('names' in step.value) for (const name of step.value.names) reached.add(name);
      else for (const name of step.value.get) parents.push(await this.#read(name));
      isComplete &&= !parents.includes(null);
      onProgress?.();
      step = walk.next(parents);
    }
    return isComplete;
  }

  #endLease(lease: Lease): void {
    if (this.#leases.delete(lease)) this.#mayHaveGarbage = true;
  }

  #collectLater(): Timer {
    const { clock } = this.#ports;
    return clock.setTimer(COLLECT_EVERY_MS, () => {
      this.#timer = this.#collectLater();
      for (const lease of this.#leases) if (lease.untilMs <= clock.now()) this.#endLease(lease);
      if (!this.#mayHaveGarbage || this.#ports.copyOf !== undefined) return;
      this.#mayHaveGarbage = false;
      // The next operation reports a fatal error. After any other error, the next round tries again.
      this.#submit<void>(
        (error) => {
          this.#mayHaveGarbage ||= error !== null;
        },
        () => this.#collect(),
      );
    });
  }

  /** Removes the chunks that no manifest and no lease reaches. */
  async #collect(): Promise<void> {
    const reached = new Set<ChunkName>();
    // The children of a lost chunk are unknown, and the repair of its checkpoint needs them.
    for (const { root } of this.manifests()) if (!(await this.#mark(root, reached))) return;
    // This loop also visits the leases that are taken while it waits.
    for (const { root } of this.#leases) if (root !== null) await this.#mark(root, reached);
    const leases = [...this.#leases];
    const isNeeded = (name: ChunkName) => reached.has(name) || leases.some(({ put }) => put.has(name));
    const garbage = [...this.#chunks].filter((name) => !isNeeded(name));
    if (garbage.length === 0) return;
    // Forget the chunks before the next await, or a new lease could rely on them.
    for (const name of garbage) {
      this.#chunks.delete(name);
      this.#damaged.delete(name);
    }
    // If a full medium refuses, the next start finds the remaining chunks. A retry could name removed keys.
    await this.#change('remove', () => this.#medium.remove(garbage.map(chunkKey)));
  }
}
