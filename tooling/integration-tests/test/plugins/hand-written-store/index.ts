import {
  type ChunkName,
  type Clock,
  type Cursor,
  type Hasher,
  jsonCodec,
  type Manifest,
  type PluginDescriptor,
  type Scheduler,
  SmaltiError,
  type SnapshotLease,
  type SnapshotStore,
  type StoreCallback,
  sameCursor,
  type Timer,
} from '@smalti/core';
import { nameOfChunk, reach, toChunkName } from '@smalti/core/checkpoint';
import { storageErrorOf } from '@smalti/core/storage';
import { type Medium, type MediumOptions, openMedium } from './medium.ts';

/** The options that this store uses, out of those that a node passes to `plugins.checkpointStore`. */
export interface StoreOptions extends MediumOptions {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly hasher: Hasher;
}

interface Lease {
  readonly root: ChunkName | null;
  untilMs: number;
  /** The chunks that were put during a lease without a root. */
  readonly put: Set<ChunkName>;
}

const COLLECT_EVERY_MS = 5000;
const CHUNK_PREFIX = 'chunk-';
const MANIFEST_PREFIX = 'manifest-';
/** A manifest is stored with a checksum. A chunk needs none, because its name is its hash. */
const savedCodec = jsonCodec<{ readonly manifest: Manifest; readonly checksum: number }>();
const manifestCodec = jsonCodec<Manifest>();

/** Opens a node's checkpoint store. */
export async function openStore(options: StoreOptions): Promise<SnapshotStore> {
  const medium = await openMedium(options);
  try {
    const keys = await medium.keys();
    const chunks = keys.filter((key) => key.startsWith(CHUNK_PREFIX));
    const manifests: Manifest[] = [];
    for (const key of keys.filter((each) => each.startsWith(MANIFEST_PREFIX))) {
      // Never skip an unreadable manifest: the store would then collect the chunks of its checkpoint.
      const { manifest, checksum } = savedCodec.decode(await medium.read(key));
      if (manifest === undefined || checksum !== checksumOf(manifest, options.hasher))
        throw new SmaltiError('STORAGE_CORRUPT', `${medium.location}: ${key} is damaged`);
      manifests.push(manifest);
    }
    const names = chunks.map((key) => toChunkName(key.slice(CHUNK_PREFIX.length)));
    return new Store(medium, options, names, manifests);
  } catch (error) {
    await medium.close();
    throw storageErrorOf(error, medium.location);
  }
}

function checksumOf(manifest: Manifest, hasher: Hasher): number {
  return hasher.crc32(manifestCodec.encode(manifest));
}

/** Runs one operation at a time, so that garbage collection cannot overlap a put or a commit. */
class Store implements SnapshotStore {
  readonly descriptor: PluginDescriptor = {
    name: 'chunk-files',
    version: '0.1.0',
    contract: 'snapshot-store',
    contractVersion: 1,
  };
  /** A node compacts its log only if its checkpoints are durable. */
  readonly durable = true;
  /** `reach` reads the checkpoints of this format and of older ones. */
  readonly checkpointVersion = 2;
  readonly #medium: Medium;
  readonly #ports: StoreOptions;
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

  constructor(medium: Medium, ports: StoreOptions, chunks: ChunkName[], manifests: Manifest[]) {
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
      for (const [name, bytes] of batch) {
        const isIntact = (await this.#read(name).catch(() => null)) !== null;
        if (!isIntact) await this.#medium.write(CHUNK_PREFIX + name, bytes);
        this.#chunks.add(name);
        this.#damaged.delete(name);
        for (const lease of this.#leases) if (lease.root === null) lease.put.add(name);
        onProgress?.();
      }
    });
  }

  commit(manifest: Manifest, done: StoreCallback, onProgress?: () => void): void {
    this.#submit(done, async () => {
      const reached = new Set<ChunkName>();
      await this.#mark(manifest.root, reached, onProgress);
      const part = [...reached].find((name) => !this.has(name));
      if (part !== undefined)
        throw new SmaltiError('STORAGE_RANGE', `the checkpoint lacks chunk ${part}`, { details: { part } });
      const saved = savedCodec.encode({ manifest, checksum: checksumOf(manifest, this.#ports.hasher) });
      await this.#medium.write(MANIFEST_PREFIX + manifest.anchor.index, saved);
      this.#manifests.set(manifest.anchor.index, manifest);
      this.#mayHaveGarbage = true;
    });
  }

  drop(anchor: Cursor, done: StoreCallback): void {
    this.#submit(done, async () => {
      const manifest = this.#manifests.get(anchor.index);
      if (manifest === undefined || !sameCursor(manifest.anchor, anchor)) return;
      await this.#medium.remove([MANIFEST_PREFIX + anchor.index]);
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
      this.#fault = new SmaltiError('STORAGE_CLOSED', `${this.#medium.location} is closed`);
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

  /**
   * Returns null for a chunk that is missing or damaged. A damaged chunk counts as missing from then on, and
   * can be put again. This method must not change the medium, because `get` and `put` ignore its errors.
   */
  async #read(name: ChunkName): Promise<Uint8Array | null> {
    if (!this.has(name)) return null;
    const bytes = await this.#medium.read(CHUNK_PREFIX + name);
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
      if (!this.#mayHaveGarbage) return;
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
    await this.#medium.remove(garbage.map((name) => CHUNK_PREFIX + name));
  }
}
