import type { MemoryUse } from '@smalti/raft';
import type { GroupInternals } from '@smalti/raft/internal';
import { UNSHARED_FRACTION } from './kv-memory.ts';

/** Less than this share of the limit is not worth waiting for. */
export const MIN_RETAINED_SHARE = 1 / 64;
/** Retained memory is reported only below this share of free memory, where the first writes wait. */
const SHORT_SHARE = UNSHARED_FRACTION + MIN_RETAINED_SHARE;
/** The first collection that ends after a checkpoint may have begun before its end. */
const COLLECTIONS_AFTER_CHECKPOINT = 2;
/** A shortage counts as lasting once neither its checkpoint nor a collection has advanced for this long. */
const MAX_STALL_MS = 10_000;
const COLLECT_EVERY_MS = 1_000;

type CheckpointActivity = ReturnType<GroupInternals['checkpointActivity']>;

/**
 * Estimates the overwritten and deleted data that a checkpoint's snapshot keeps in memory. It is the free
 * memory that the node has lost since the checkpoint began, and that the growth of the state does not
 * explain. It counts until garbage collections after the checkpoint have measured the memory again.
 */
export class RetainedMeter {
  /** The size of the state that would have filled the node before the checkpoint. */
  #capacityBytes = 0;
  /** No snapshot keeps more than the largest state since then. */
  #largestStateBytes = 0;
  #collectionsLeft = 0;
  #activity: CheckpointActivity = { hasSnapshot: false, progressCount: 0 };
  /** Null unless the last measurement has reported retained memory. */
  #stallsAt: number | null = null;
  #nextCollectionAt = 0;

  /** Returns the bytes to report with `use`. They are 0 unless memory is short. */
  measure(now: number, use: MemoryUse, stateBytes: number, activity: CheckpointActivity): number {
    const hasAdvanced = activity.progressCount !== this.#activity.progressCount;
    this.#activity = activity;
    if (hasAdvanced || activity.hasSnapshot) this.#collectionsLeft = COLLECTIONS_AFTER_CHECKPOINT;
    if (hasAdvanced) this.#stallsAt = null;
    if (this.#collectionsLeft === 0 || now >= (this.#stallsAt ?? Number.POSITIVE_INFINITY)) this.reset();
    const free = use.limit - use.used;
    this.#capacityBytes = Math.max(this.#capacityBytes, free + stateBytes);
    this.#largestStateBytes = Math.max(this.#largestStateBytes, use.state ?? Number.POSITIVE_INFINITY);
    const retained = Math.min(this.#capacityBytes - free - stateBytes, this.#largestStateBytes, use.used);
    const isAwaited = retained >= use.limit * MIN_RETAINED_SHARE && free < use.limit * SHORT_SHARE;
    this.#stallsAt = isAwaited ? (this.#stallsAt ?? now + MAX_STALL_MS) : null;
    return isAwaited ? Math.round(retained) : 0;
  }

  /** Makes the next measurement count all used memory as lasting. */
  reset(): void {
    this.#capacityBytes = Number.NEGATIVE_INFINITY;
    this.#largestStateBytes = 0;
  }

  /** Call this after a full collection, and before the next measurement. */
  collected(): void {
    this.#collectionsLeft = Math.max(0, this.#collectionsLeft - 1);
    this.#nextCollectionAt = 0;
  }

  /** Call this periodically. Returns true if a collection should now free what a checkpoint has kept. */
  wantsCollection(now: number): boolean {
    if (this.#stallsAt === null || this.#activity.hasSnapshot || now < this.#nextCollectionAt) return false;
    this.#nextCollectionAt = now + COLLECT_EVERY_MS;
    return true;
  }
}
