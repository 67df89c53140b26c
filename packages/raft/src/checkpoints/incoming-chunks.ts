import type { ChunkName, Clock, Scheduler, SnapshotStore, StoreCallback } from '@smalti/core';
import { isCachedAsVerified } from '@smalti/core/checkpoint';
import { TimeSlice } from '@smalti/core/steps';

/** The maximum bytes of chunks held in memory for the reader. Further chunks are read from the store. */
const MAX_HELD_BYTES = 64 * 1024 * 1024;
/**
 * Limits reading per event loop turn, in milliseconds and in deliveries of chunks. Receiving takes about as
 * long in each turn, so with a shorter time the chunks would pile up in memory.
 */
const TURN_LIMITS = { ms: 20, most: 8 };

type ChunkCallback = StoreCallback<Uint8Array | null>;

/**
 * Serves a checkpoint's chunks to a reader while they are being fetched. Newly arrived chunks come from
 * memory, and the others from the store. A read of a missing chunk waits until the chunk arrives.
 */
export class IncomingChunks implements Pick<SnapshotStore, 'get'> {
  readonly #store: Pick<SnapshotStore, 'has' | 'get'>;
  readonly #scheduler: Scheduler;
  readonly #heldChunks = new Map<ChunkName, Uint8Array>();
  #heldBytes = 0;
  readonly #waitersByChunk = new Map<ChunkName, ChunkCallback[]>();
  #pendingDeliveries: (() => void)[] = [];
  /** Keeps reading from starving other work. */
  readonly #timeSlice: TimeSlice;
  #hasAllArrived = false;

  constructor(store: Pick<SnapshotStore, 'has' | 'get'>, clock: Pick<Clock, 'now'>, scheduler: Scheduler) {
    this.#store = store;
    this.#scheduler = scheduler;
    this.#timeSlice = new TimeSlice(clock, scheduler, TURN_LIMITS);
  }

  get(name: ChunkName, done: ChunkCallback): void {
    const bytes = this.#heldChunks.get(name);
    if (bytes !== undefined) {
      this.#heldChunks.delete(name);
      this.#heldBytes -= bytes.length;
      this.#queueDelivery(done, bytes);
    } else if (this.#hasAllArrived || this.#store.has(name)) {
      this.#store.get(name, done);
    } else {
      const awaited = this.#waitersByChunk.get(name);
      if (awaited === undefined) this.#waitersByChunk.set(name, [done]);
      else awaited.push(done);
    }
  }

  /** Receives chunks that are being written to the store. */
  addChunks(chunks: ReadonlyMap<ChunkName, Uint8Array>): void {
    if (this.#hasAllArrived) return;
    for (const [name, bytes] of chunks) {
      // Do not hold an unverified chunk in memory: its buffer may be overwritten once the chunk has been
      // stored.
      if (!isCachedAsVerified(name, bytes)) continue;
      const awaited = this.#waitersByChunk.get(name);
      if (awaited !== undefined) {
        this.#waitersByChunk.delete(name);
        for (const done of awaited) this.#queueDelivery(done, bytes);
      } else if (this.#heldBytes + bytes.length <= MAX_HELD_BYTES && !this.#heldChunks.has(name)) {
        this.#heldChunks.set(name, bytes);
        this.#heldBytes += bytes.length;
      }
    }
  }

  /** Serves waiting reads after a write to the store has completed. */
  stored(): void {
    for (const [name, awaited] of this.#waitersByChunk) {
      if (!this.#hasAllArrived && !this.#store.has(name)) continue;
      this.#waitersByChunk.delete(name);
      for (const done of awaited) this.#store.get(name, done);
    }
  }

  /** Signals that no more chunks will arrive, so a chunk that is not in the store is missing. */
  end(): void {
    this.#hasAllArrived = true;
    this.stored();
  }

  #queueDelivery(done: ChunkCallback, bytes: Uint8Array): void {
    this.#pendingDeliveries.push(() => done(null, bytes));
    if (this.#pendingDeliveries.length > 1) return;
    if (this.#timeSlice.did(1)) {
      this.#scheduler.nextTurn(() => {
        this.#timeSlice.begin();
        this.#deliverQueued();
      });
    } else {
      this.#scheduler.endOfTurn(() => this.#deliverQueued());
    }
  }

  #deliverQueued(): void {
    const given = this.#pendingDeliveries;
    this.#pendingDeliveries = [];
    for (const give of given) give();
  }
}
