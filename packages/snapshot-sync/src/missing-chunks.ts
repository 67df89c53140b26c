import {
  type Anchor,
  type ChunkName,
  type Hasher,
  SmaltiError,
  type SnapshotLease,
  type SnapshotWriter,
} from '@smalti/core';
import {
  type CheckpointRoot,
  ChunkPlan,
  DamagedChunk,
  isNameOf,
  MAX_ROOT_BYTES,
  type PlanBytes,
  SEGMENT_BOUNDS,
} from '@smalti/core/checkpoint';
import type { SessionContext } from './context.ts';
import type { Settings } from './options.ts';
import { WantedChunks } from './wanted-chunks.ts';

/**
 * The memory budget reserved for a Merkle tree chunk that may have children, as a multiple of the format's
 * `maxBytes`.
 */
const COST_OF_NODE = SEGMENT_BOUNDS;
/** The bookkeeping overhead of a chunk in flight, in bytes. */
const COST_OF_NAME = 512;
/** The maximum number of concurrent local reads, kept below the runtime's limit per session. */
const MAX_LOCAL_READS = 32;
/** While a put is in flight, the next put waits until this many bytes have accumulated. */
const PUT_BYTES = 256 * 1024;
/** The maximum bytes of puts in flight. The runtime rejects more, unless they belong to a single put. */
const MAX_PUT_BYTES = 16 * 1024 * 1024;
/**
 * The share of the memory limit (`windowBytes`) that may hold data which is received but not yet durable. A
 * crash loses this data.
 */
const UNSYNCED_SHARE = 1 / 4;
/** After this many installs have reported missing chunks, the whole checkpoint is checked again. */
const MAX_REPAIRS = 16;
/** The duration of leases on the local store, in milliseconds: just below the runtime's maximum. */
const LEASE_MS = 110_000;
/** How many of the most recently fetched checkpoints stay leased. The runtime allows only a few leases. */
const MAX_ROOTS = 8;

/** The result of receiving a chunk. */
export type ArrivalResult = 'good' | 'unneeded' | 'damaged';

/**
 * Tracks the chunks of one checkpoint that this node lacks. It walks the inner nodes of the Merkle tree, from
 * the local store where possible, and stores new chunks as they arrive. Stored leaves, and subtrees that the
 * store knows to be whole, are not read: the install or a later read verifies them.
 */
export class MissingChunks {
  readonly #settings: Settings;
  readonly #cx: SessionContext;
  /** Cached, because it is needed for every chunk and each access to the context runs a revocation check. */
  readonly #hasher: Hasher;
  readonly #store: SnapshotWriter;
  /** The lease that protects every chunk that this session stores from garbage collection. */
  readonly #lease: SnapshotLease;
  /**
   * The leases that protect the chunks of earlier sessions from garbage collection, one per checkpoint. The
   * current checkpoint's lease is last.
   */
  readonly #rootLeases: SnapshotLease[] = [];
  #anchor: Anchor;
  #plan: ChunkPlan;
  /** True once stored leaves are no longer trusted. Every chunk is then read. */
  #readsAllChunks = false;
  /** True if the current plan has skipped a chunk with children. */
  #hasSkippedSubtree = false;
  /** The chunks that installs have reported missing. */
  readonly #repairedChunks = new Set<ChunkName>();
  #repairCount = 0;
  /** The chunks taken from the fetch plan but not yet obtained, with the memory reserved for each. */
  readonly #neededChunks = new Map<ChunkName, number>();
  #neededBytes = 0;
  /** The needed chunks that have not been requested from a peer. */
  readonly #unrequested = new WantedChunks();
  /** The needed chunks that may be in the local store. */
  #localCandidates: ChunkName[] = [];
  #localReads = 0;
  /** The chunks that an install reported missing. They are verified only by their hash. */
  readonly #reportedMissing = new Set<ChunkName>();
  #batch = new Map<ChunkName, Uint8Array>();
  #batchBytes = 0;
  #puttingBytes = 0;
  /** The total bytes of valid chunks received from peers. It never decreases. */
  fetchedBytes = 0;
  /** The peak bytes of chunks that were fetched but not yet stored. */
  peakHeldBytes = 0;
  /** The number of chunks found locally. A skipped subtree counts as one. */
  reused = 0;
  /** The error that ends the session, or null. */
  failure: SmaltiError | null = null;

  constructor(settings: Settings, anchor: Anchor, view: SnapshotWriter, cx: SessionContext) {
    this.#settings = settings;
    this.#cx = cx;
    this.#hasher = cx.hasher;
    this.#store = view;
    this.#anchor = anchor;
    this.#lease = view.lease(null, cx.clock.now() + LEASE_MS);
    this.#rootLeases.push(view.lease(anchor.root, cx.clock.now() + LEASE_MS));
    this.#plan = this.#newPlan();
  }

  get anchor(): Anchor {
    return this.#anchor;
  }

  /** The checkpoint's root, or null until it has arrived. */
  get root(): CheckpointRoot | null {
    return this.#plan.root;
  }

  get bytes(): PlanBytes {
    return this.#plan.bytes;
  }

  /** The bytes still missing. This is 0 until the root has arrived. */
  get missingBytes(): number {
    const { total, added, reused } = this.#plan.bytes;
    return total - added - reused;
  }

  /** The number of chunks that have not been requested. */
  get wanted(): number {
    return this.#unrequested.size;
  }

  /** True if a chunk is known to be missing from the local store, and no local read is in progress. */
  get needsPeers(): boolean {
    return (
      this.#localReads + this.#localCandidates.length === 0 &&
      this.#neededChunks.size + this.#reportedMissing.size > 0
    );
  }

  /** True if so much received data is not yet durable that requests must pause. */
  get full(): boolean {
    return this.#puttingBytes + this.#batchBytes >= this.#settings.windowBytes * UNSYNCED_SHARE;
  }

  /** True when all chunks are in the store. */
  get done(): boolean {
    const idle = this.#localReads === 0 && this.#puttingBytes === 0 && this.#batch.size === 0;
    return idle && this.#plan.done && this.#reportedMissing.size === 0;
  }

  needs(name: ChunkName): boolean {
    return this.#neededChunks.has(name) || this.#reportedMissing.has(name);
  }

  /** Switches to another checkpoint. Chunks already stored are kept. */
  moveTo(anchor: Anchor): void {
    this.#anchor = anchor;
    this.#readsAllChunks = false;
    this.#repairedChunks.clear();
    this.#repairCount = 0;
    if (this.#rootLeases.length === MAX_ROOTS) this.#rootLeases.shift()?.release();
    this.#rootLeases.push(this.#store.lease(anchor.root, this.#cx.clock.now() + LEASE_MS));
    this.#resetPlan();
  }

  /** Extends the local leases after progress. */
  renew(): void {
    const until = this.#cx.clock.now() + LEASE_MS;
    this.#lease.renew(until);
    this.#rootLeases.at(-1)?.renew(until);
  }

  /** Releases the local leases, once a committed checkpoint protects the chunks. */
  release(): void {
    this.#lease.release();
    for (const lease of this.#rootLeases.splice(0)) lease.release();
  }

  /** Finds more missing chunks while the memory window has space. Called on each poll. */
  fill(): void {
    while (this.#hasCapacity) {
      const [name] = this.#plan.take(1);
      if (name === undefined) break;
      const cost = this.#costOf(name);
      this.#neededChunks.set(name, cost);
      this.#neededBytes += cost;
      if (this.#store.has(name)) this.#localCandidates.push(name);
      else this.#unrequested.add(name);
    }
    while (this.#localReads < MAX_LOCAL_READS && this.#readNextLocal());
  }

  /**
   * True if the memory window has space for any one chunk. An empty window always admits one, whatever its
   * size.
   */
  get #hasCapacity(): boolean {
    const held = this.#puttingBytes + this.#batchBytes + this.#neededBytes;
    return held === 0 || held + this.#maxCost <= this.#settings.windowBytes;
  }

  get #maxCost(): number {
    return this.#plan.root === null ? MAX_ROOT_BYTES : COST_OF_NODE * this.#plan.format.maxBytes;
  }

  #costOf(name: ChunkName): number {
    const isKnown = this.#plan.root !== null && !this.#plan.mayNameOthers(name);
    return isKnown ? this.#plan.likelyBytes(name) + COST_OF_NAME : this.#maxCost;
  }

  /**
   * Takes up to `max` unrequested chunks totalling about `bytes`, among those that `may` accepts. Takes at
   * least one such chunk if there is any, but none while `full` is true.
   */
  pick(max: number, bytes: number, may: (name: ChunkName) => boolean): readonly ChunkName[] {
    const names: ChunkName[] = [];
    if (this.full) return names;
    let left = bytes;
    for (const name of this.#unrequested) {
      if (names.length >= max) break;
      if (!may(name)) continue;
      left -= this.#plan.root === null ? MAX_ROOT_BYTES : this.#plan.likelyBytes(name);
      if (left < 0 && names.length > 0) break;
      names.push(name);
    }
    for (const name of names) this.#unrequested.delete(name);
    return names;
  }

  /** Requeues a chunk whose request failed. */
  requeue(name: ChunkName): void {
    if (this.needs(name)) this.#unrequested.requeue(name);
  }

  /** Verifies a received chunk and queues it for storing. */
  arrived(name: ChunkName, bytes: Uint8Array): ArrivalResult {
    if (!this.needs(name)) return 'unneeded';
    if (this.#reportedMissing.has(name) && !isNameOf(name, bytes, this.#hasher)) return 'damaged';
    if (this.#neededChunks.has(name) && !this.#addToPlan(name, bytes)) return 'damaged';
    this.#reportedMissing.delete(name);
    this.#unrequested.delete(name);
    this.#batch.set(name, bytes);
    this.#batchBytes += bytes.length;
    this.fetchedBytes += bytes.length;
    this.peakHeldBytes = Math.max(this.peakHeldBytes, this.#puttingBytes + this.#batchBytes);
    return 'good';
  }

  /** Stores the received chunks. Called on each poll. */
  flush(): void {
    if (this.#batch.size === 0) return;
    const bytes = this.#batchBytes;
    if (this.#puttingBytes > 0 && (bytes < PUT_BYTES || this.#puttingBytes + bytes > MAX_PUT_BYTES)) return;
    const batch = this.#batch;
    this.#batch = new Map();
    this.#batchBytes = 0;
    this.#puttingBytes += bytes;
    this.#store.put(batch, (error) => {
      this.#puttingBytes -= bytes;
      if (error !== null) this.#fail(`the store rejected a chunk: ${error.message}`, error);
    });
  }

  /** Fetches the chunks that an install reported missing, even if the store claims to have them. */
  repair(chunks: readonly ChunkName[]): void {
    // A store that fails every read would otherwise receive the whole checkpoint.
    const repeated = chunks.find((chunk) => this.#repairedChunks.has(chunk));
    for (const chunk of chunks) this.#repairedChunks.add(chunk);
    if (repeated === undefined && ++this.#repairCount <= MAX_REPAIRS) {
      // More of a skipped subtree may be gone, and each install would report only one chunk of it.
      if (this.#hasSkippedSubtree) this.#resetPlan();
      for (const chunk of new Set(chunks)) {
        this.#reportedMissing.add(chunk);
        this.#unrequested.add(chunk);
      }
      return;
    }
    if (repeated !== undefined || this.#readsAllChunks) {
      this.#fail(`chunk ${repeated ?? chunks[0]} of the checkpoint keeps disappearing after it is stored`);
      return;
    }
    this.#readsAllChunks = true;
    this.#resetPlan();
  }

  #resetPlan(): void {
    this.#hasSkippedSubtree = false;
    this.#plan = this.#newPlan();
    this.#neededChunks.clear();
    this.#neededBytes = 0;
    this.#unrequested.clear();
    this.#localCandidates = [];
    this.#localReads = 0;
    this.#reportedMissing.clear();
  }

  #newPlan(): ChunkPlan {
    const whole = (name: ChunkName, isChildless = false): boolean => {
      if (this.#readsAllChunks) return false;
      if (!(isChildless ? this.#store.has(name) : this.#store.hasTree?.(name))) return false;
      this.#hasSkippedSubtree ||= !isChildless;
      this.reused += 1;
      return true;
    };
    return new ChunkPlan({ root: this.#anchor.root, hasher: this.#hasher, whole });
  }

  /** Starts reading the next chunk that should be in the store. Returns false if there is none. */
  #readNextLocal(): boolean {
    const name = this.#localCandidates.shift();
    if (name === undefined) return false;
    const plan = this.#plan;
    this.#localReads += 1;
    this.#store.get(name, (_, bytes) => {
      if (this.#plan !== plan) return;
      this.#localReads -= 1;
      if (bytes !== null && this.#addToPlan(name, bytes)) this.reused += 1;
      else this.requeue(name);
    });
    return true;
  }

  /** Adds a chunk to the fetch plan. Returns false if the chunk fails verification. */
  #addToPlan(name: ChunkName, bytes: Uint8Array): boolean {
    try {
      this.#plan.add(name, bytes);
    } catch (error) {
      if (!(error instanceof DamagedChunk)) throw error;
      // If the hash matches, no peer can send better bytes. The parent chunk then describes this chunk
      // wrongly, although a majority agreed on the checkpoint.
      if (isNameOf(name, bytes, this.#hasher))
        this.#fail(`the checkpoint is invalid: ${error.message}`, error);
      return false;
    }
    this.#neededBytes -= this.#neededChunks.get(name) ?? 0;
    this.#neededChunks.delete(name);
    return true;
  }

  #fail(message: string, cause?: unknown): void {
    this.failure ??= new SmaltiError('CANNOT_SYNC', message, { cause });
  }
}
