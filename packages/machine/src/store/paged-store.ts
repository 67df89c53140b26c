import type { CheckpointView, Snapshot, SnapshotItem } from '@smalti/core';
import { binaryToBytes, fromCharCodes } from '../values/binary-string.ts';
import { PagedState } from './paged-state.ts';

/**
 * A sorted map of bytes for a hand-written state machine with paging. It reads its checkpoint on demand, and
 * holds only the changes since then in memory. Without paging, all its items count as changes. It has no
 * rollback, so a command must reject before it writes.
 *
 * @example
 * ```ts
 * import { bytesCodec, PagedStore, type SnapshotStateMachine } from 'smalti';
 *
 * // A command adds its bytes to a set, and a query returns them if they are in it.
 * export function byteSet(): SnapshotStateMachine<Uint8Array, Uint8Array, Uint8Array> {
 *   const store = new PagedStore();
 *   const none = new Uint8Array(0);
 *   return {
 *     descriptor: { name: 'byte-set', version: '1.0.0', contract: 'state-machine', contractVersion: 1 },
 *     signature: 'example.com/byte-set/1',
 *     commands: bytesCodec,
 *     queries: bytesCodec,
 *     results: bytesCodec,
 *     apply(key) {
 *       store.set(key, none);
 *       return none;
 *     },
 *     query: (key) => (store.get(key) === undefined ? none : key),
 *     createSnapshot: () => store.capture(),
 *     emptySnapshot: () => PagedStore.snapshotOf(null),
 *     openSnapshot: (view) => PagedStore.snapshotOf(view),
 *     installSnapshot: (snapshot) => store.install(snapshot),
 *     get overlayBytes() {
 *       return store.overlayBytes;
 *     },
 *   };
 * }
 * ```
 */
export class PagedStore {
  readonly #state = new PagedState();

  /**
   * Returns a snapshot for {@link install}. The snapshot has the items of `view`, and takes ownership of
   * `view`. If `view` is null, the snapshot is empty.
   */
  static snapshotOf(view: CheckpointView | null): Snapshot {
    return new PagedState(view);
  }

  /** The number of items. */
  get size(): number {
    return this.#state.length;
  }

  /** An estimate of the memory of the changes that no checkpoint has yet, in bytes. */
  get overlayBytes(): number {
    return this.#state.bytes;
  }

  /**
   * Returns a copy of the value, or undefined if the key does not exist. It may read the disk synchronously.
   */
  get(key: Uint8Array): Uint8Array | undefined {
    const value = this.#state.get(fromCharCodes(key));
    return value === undefined ? undefined : binaryToBytes(value);
  }

  /**
   * Stores a copy of the value. The first write of a key since the last checkpoint looks the key up on disk.
   */
  set(key: Uint8Array, value: Uint8Array): void {
    this.#state.put(fromCharCodes(key), fromCharCodes(value));
  }

  /** Returns true if the key existed. */
  delete(key: Uint8Array): boolean {
    return this.#state.put(fromCharCodes(key), undefined);
  }

  /** Deletes the keys in the range from `from` (inclusive) to `to` (exclusive), without reading them. */
  clear(from: Uint8Array, to: Uint8Array): void {
    this.#state.clear(fromCharCodes(from), fromCharCodes(to));
  }

  /**
   * Iterates in the order of the keys' bytes, starting at `from`, which need not exist. Writes during the
   * iteration are allowed.
   */
  *entries(from: Uint8Array, reverse = false): IterableIterator<SnapshotItem> {
    for (const [key, value] of this.#state.entries(fromCharCodes(from), reverse))
      yield { key: binaryToBytes(key), value: binaryToBytes(value) };
  }

  /**
   * Returns a snapshot in O(1). When the runtime calls the snapshot's `stored` method, this store frees the
   * memory of the changes that the snapshot includes.
   */
  capture(): Snapshot & Required<Pick<Snapshot, 'spans' | 'stored'>> {
    return this.#state.capture();
  }

  /**
   * Replaces the items with those of a snapshot from {@link snapshotOf}. The caller still releases the
   * snapshot.
   */
  install(snapshot: Snapshot): void {
    if (!(snapshot instanceof PagedState))
      throw new TypeError('the snapshot must come from PagedStore.snapshotOf');
    this.#state.install(snapshot);
  }
}
