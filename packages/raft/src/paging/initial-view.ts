import type {
  CheckpointView,
  ChunkName,
  KeyPosition,
  Snapshot,
  SnapshotItem,
  SnapshotSpan,
} from '@smalti/core';
import { compareBytes } from '@smalti/core';
import { DamagedChunk } from '@smalti/core/checkpoint';
import { CHECK_HEAP } from '@smalti/core-internal';
import { CheckedSnapshot } from '../cutting/checked-snapshot.ts';

/** An initial state is copied up to this size. Each item adds the memory of its two arrays to its bytes. */
const MAX_COPY_BYTES = 16 * 1024 * 1024;
const ITEM_OVERHEAD_BYTES = 256;
const COPY_BATCH_ITEMS = 16;

/** The items with which a state machine was created. No checkpoint has them. */
export type InitialItems = Pick<Snapshot, 'length' | 'items' | 'release'>;

/**
 * Takes over the first snapshot of a state machine. A small one is copied and released, because an open
 * snapshot may hold a transaction. A large one stays open and is read on demand, because it may exceed the
 * memory.
 */
export function keepInitialItems(snapshot: Snapshot): InitialItems {
  let isKept = false;
  try {
    const { length } = snapshot;
    const copy = copyIfSmall(snapshot);
    if (copy !== null) return { length, items: (from, to) => copy.slice(from, to), release() {} };
    // The given wrapper refuses reads while the state is damaged, but a repair needs these items.
    const inner = snapshot instanceof CheckedSnapshot ? snapshot.inner : snapshot;
    const source = new CheckedSnapshot(inner, { method: 'the first createSnapshot', released() {} });
    isKept = true;
    return { length, items: (from, to) => source.items(from, to), release: () => snapshot.release() };
  } finally {
    if (!isKept) snapshot.release();
  }
}

function copyIfSmall(snapshot: Snapshot): SnapshotItem[] | null {
  const { length } = snapshot;
  const copy: SnapshotItem[] = [];
  let bytes = length * ITEM_OVERHEAD_BYTES;
  for (let from = 0; from < length; from += COPY_BATCH_ITEMS) {
    for (const item of snapshot.items(from, Math.min(length, from + COPY_BATCH_ITEMS))) {
      bytes += item.key.length + item.value.length;
      if (bytes > MAX_COPY_BYTES) return null;
      copy.push(copyItem(item));
    }
  }
  return copy;
}

/** A view of the items with which a state machine was created. */
export class InitialView implements CheckpointView {
  /**
   * Null would stand for the empty state. No checkpoint has this root, so `changesSince` of a later view
   * returns null for it.
   */
  readonly root = '0'.repeat(64) as ChunkName;
  readonly length: number;
  readonly [CHECK_HEAP]: () => void;
  readonly #onFailed: (error: DamagedChunk) => void;
  /** Null after the release. */
  #items: InitialItems | null;

  constructor(items: InitialItems, checkHeap: () => void, onFailed: (error: DamagedChunk) => void) {
    this.length = items.length;
    this.#items = items;
    this[CHECK_HEAP] = checkHeap;
    this.#onFailed = onFailed;
  }

  seek(key: Uint8Array): KeyPosition {
    this[CHECK_HEAP]();
    let rank = 0;
    for (let end = this.length; rank < end;) {
      const middle = (rank + end) >> 1;
      const item = this.#read(middle, middle + 1)[0] as SnapshotItem;
      const order = compareBytes(item.key, key);
      if (order === 0) return { rank: middle, value: new Uint8Array(item.value) };
      if (order < 0) rank = middle + 1;
      else end = middle;
    }
    return { rank, value: undefined };
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    checkRange(from, to, this.length);
    return this.#read(from, to).map(copyItem);
  }

  /** The span has no chunks to reuse, so a checkpoint reads its items. */
  span(from: number, to: number): SnapshotSpan {
    return { length: to - from };
  }

  changesSince(): null {
    return null;
  }

  release(): void {
    this.#items = null;
  }

  /**
   * A failed read concerns this node alone. It counts as damage, so that a command which catches the error
   * has no effect.
   */
  #read(from: number, to: number): readonly SnapshotItem[] {
    if (this.#items === null) throw new Error('the view of the initial state was released');
    try {
      return this.#items.items(from, to);
    } catch (error) {
      this.#onFailed(new DamagedChunk(this.root, `cannot read the initial state: ${String(error)}`, error));
      throw error;
    }
  }
}

/** @throws RangeError unless the range lies within a view of `length` items. */
export function checkRange(from: number, to: number, length: number): void {
  if (Number.isInteger(from) && Number.isInteger(to) && from >= 0 && from <= to && to <= length) return;
  throw new RangeError(`invalid range ${from} to ${to}: the view has ${length} items`);
}

export function copyItem({ key, value }: SnapshotItem): SnapshotItem {
  return { key: new Uint8Array(key), value: new Uint8Array(value) };
}
