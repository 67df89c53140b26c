// This file defines the writes that a service logs for one command, and applies them to a store. Every
// replica applies them in the same order: first the cleared ranges, and then the keys.
import type { PagedState } from './paged-state.ts';
import { ITEM_OVERHEAD_BYTES, memoryOf, type Store } from './store.ts';

export type AnyStore = Store | PagedState;

/**
 * One run has this effect on the store: the ranges are cleared, and then the keys are written. An undefined
 * value deletes its key.
 */
export interface Writes {
  readonly ranges: readonly (readonly [from: string, to: string])[];
  readonly keys: readonly (readonly [key: string, value: string | undefined])[];
}

export function applyWrites(store: AnyStore, { ranges, keys }: Writes): void {
  for (const [from, to] of ranges) store.clear(from, to);
  for (const [key, value] of keys) store.put(key, value);
}

/**
 * Estimates the bytes by which the writes would enlarge the store. Cleared keys are only counted, because
 * they may be many.
 */
export function netGrowth(store: AnyStore, { ranges, keys }: Writes): number {
  let growth = 0;
  for (const [from, to] of ranges) growth -= store.count(from, to) * ITEM_OVERHEAD_BYTES;
  for (const [key, value] of keys) {
    const previous = store.get(key);
    const isCounted = previous !== undefined && ranges.some(([from, to]) => key >= from && key < to);
    growth += memoryOf(key, value) - memoryOf(key, previous) + (isCounted ? ITEM_OVERHEAD_BYTES : 0);
  }
  return growth;
}
