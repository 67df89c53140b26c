// This file implements the store of a machine with paging. It presents a checkpoint on disk (the *view*) and
// the later changes in memory (the *overlay*) as one sorted map. When a snapshot has been stored as a new
// checkpoint, the state switches to that checkpoint, and drops the changes that it contains from memory.
import type { CheckpointView, Snapshot, SnapshotItem, SnapshotSpan } from '@smalti/core';
import { binaryToBytes, fromCharCodes } from '../values/binary-string.ts';
import { Overlay, type Piece } from './overlay.ts';
import type { StateDigest } from './state-digest.ts';

/** The number of states that read each view. The last one releases it. */
const readerCountByView = new WeakMap<CheckpointView, number>();
let captureCount = 0;

/**
 * A paged state with keys and values as binary strings, or a snapshot of one. A state and its snapshots form
 * a history. When one snapshot is stored, it and everything later in that history move to the new view.
 */
export class PagedState implements Snapshot {
  #overlay = new Overlay(null);
  #history = new Set<PagedState>([this]);
  /** The position of a snapshot in its history. The state that is written comes after all. */
  #ordinal = Number.POSITIVE_INFINITY;
  /** The layout of a snapshot's items, computed when they are first read. */
  #pieces: readonly Piece[] | null = null;

  /** Takes over the view. */
  constructor(view: CheckpointView | null = null) {
    this.#setOverlay(new Overlay(view));
  }

  get isPaged(): boolean {
    return true;
  }

  get length(): number {
    return this.#overlay.length;
  }

  /** An estimate of the memory of the changes. */
  get bytes(): number {
    return this.#overlay.bytes;
  }

  get(key: string): string | undefined {
    return this.#overlay.get(key);
  }

  /** Stores the value, or deletes the key if the value is undefined. Returns true if the key existed. */
  put(key: string, value: string | undefined, digest?: StateDigest | null): boolean {
    return this.#overlay.put(key, value, digest);
  }

  /** Deletes the keys `from`, inclusive, to `to`, exclusive. */
  clear(from: string, to: string): void {
    this.#overlay.clear(from, to);
  }

  /** Returns the number of keys from `from`, inclusive, to `to`, exclusive. */
  count(from: string, to: string): number {
    return Math.max(0, this.#overlay.rankOf(to) - this.#overlay.rankOf(from));
  }

  /** Iterates in byte order, starting at `from`. Writes during the iteration are allowed. */
  *entries(from: string, reverse: boolean): IterableIterator<[key: string, value: string]> {
    let [last, isPast] = [from, false];
    let cursor: ViewCursor | undefined;
    for (;;) {
      const overlay = this.#overlay;
      if (cursor?.view !== overlay.view) cursor = new ViewCursor(overlay, last, isPast, reverse);
      const stored = cursor.peek(overlay);
      const [key, change] = overlay.nextChange(last, isPast, reverse) ?? [];
      const isChangeNext =
        key !== undefined && (stored === undefined || (reverse ? key >= stored[0] : key <= stored[0]));
      const next = isChangeNext ? ([key, change?.value] as const) : stored;
      if (next === undefined) return;
      [last, isPast] = [next[0], true];
      if (next[1] === undefined) {
        const end = overlay.endOfDeletedRun(last, reverse);
        last = end.key;
        cursor.skip(end.rank);
        continue;
      }
      if (stored?.[0] === last) cursor.skip();
      yield [last, next[1]];
    }
  }

  /**
   * Returns a function that undoes all later writes. It reads nothing, and no snapshot may be taken or stored
   * in between.
   */
  savepoint(): () => void {
    const saved = this.#overlay.clone();
    return () => {
      this.#overlay = saved;
    };
  }

  /** Returns a snapshot in O(1). */
  capture(): PagedState {
    const snapshot = new PagedState();
    snapshot.#ordinal = ++captureCount;
    snapshot.#joinHistory(this);
    return snapshot;
  }

  /** Replaces the state with a snapshot's, which starts a new history. */
  install(snapshot: PagedState): void {
    snapshot.#history.delete(snapshot);
    snapshot.#history = new Set([snapshot]);
    snapshot.#ordinal = 0;
    this.#joinHistory(snapshot);
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    this.#pieces ??= this.#overlay.pieces();
    const items: SnapshotItem[] = [];
    for (let i = findPiece(this.#pieces, from); i < this.#pieces.length && from + items.length < to; i++) {
      const piece = this.#pieces[i] as Piece;
      if ('key' in piece) {
        items.push({ key: binaryToBytes(piece.key), value: binaryToBytes(piece.value) });
        continue;
      }
      const shift = piece.rank - piece.at;
      const end = Math.min(to, piece.at + piece.length);
      for (const item of this.#overlay.view?.items(from + items.length + shift, end + shift) ?? [])
        items.push(item);
    }
    return items;
  }

  *spans(): Iterable<SnapshotSpan> {
    this.#pieces ??= this.#overlay.pieces();
    const view = this.#overlay.view as CheckpointView;
    let changed = 0;
    for (const piece of this.#pieces) {
      if ('key' in piece) {
        changed += 1;
        continue;
      }
      if (changed > 0) yield { length: changed };
      changed = 0;
      yield view.span(piece.rank, piece.rank + piece.length);
    }
    if (changed > 0) yield { length: changed };
  }

  append(items: readonly SnapshotItem[]): void {
    this.#pieces = null;
    for (const { key, value } of items) this.put(fromCharCodes(key), fromCharCodes(value));
  }

  stored(view: CheckpointView): void {
    const stored = this.#overlay;
    // This snapshot moves too. If a later one was stored first, nothing else moves, and this snapshot's
    // release ends the view.
    for (const state of this.#history) {
      const overlay = state.#overlay;
      if (overlay.view === stored.view && state.#ordinal >= this.#ordinal)
        state.#setOverlay(overlay.rebasedOn(view, stored));
    }
  }

  release(): void {
    this.#history.delete(this);
    this.#history = new Set([this]);
    this.#setOverlay(new Overlay(null));
  }

  #joinHistory(other: PagedState): void {
    this.#history.delete(this);
    this.#history = other.#history.add(this);
    this.#setOverlay(other.#overlay.clone());
  }

  #setOverlay(overlay: Overlay): void {
    const [before, { view }] = [this.#overlay.view, overlay];
    this.#overlay = overlay;
    this.#pieces = null;
    if (view !== null) readerCountByView.set(view, (readerCountByView.get(view) ?? 0) + 1);
    if (before === null) return;
    const left = (readerCountByView.get(before) ?? 1) - 1;
    readerCountByView.set(before, left);
    if (left === 0) before.release();
  }
}

/** A position among the items of an overlay's view, which passes over cleared ranges. */
class ViewCursor {
  readonly view: CheckpointView | null;
  readonly #direction: 1 | -1;
  #rank: number;
  #item: { readonly rank: number; readonly entry: readonly [key: string, value: string] } | undefined;

  /**
   * Starts at `key`, which need not exist.
   * @param isPast true to exclude `key` itself.
   */
  constructor(overlay: Overlay, key: string, isPast: boolean, reverse: boolean) {
    const { rank, isInView } = overlay.seekInView(key);
    this.view = overlay.view;
    this.#direction = reverse ? -1 : 1;
    if (isInView) this.#rank = isPast ? rank + this.#direction : rank;
    else this.#rank = reverse ? rank - 1 : rank;
  }

  peek(overlay: Overlay): readonly [key: string, value: string] | undefined {
    const rank = overlay.skipCleared(this.#rank, this.#direction < 0);
    this.#rank = rank;
    if (this.view === null || rank < 0 || rank >= this.view.length) return undefined;
    if (this.#item?.rank !== rank) {
      const { key, value } = this.view.items(rank, rank + 1)[0] as SnapshotItem;
      this.#item = { rank, entry: [fromCharCodes(key), fromCharCodes(value)] };
    }
    return this.#item.entry;
  }

  /** Moves past the item at `rank`, which is the current item by default. */
  skip(rank = this.#rank): void {
    this.#rank = rank + this.#direction;
  }
}

/** Returns the index of the piece that holds the item `at`, or the number of pieces if there is none. */
function findPiece(pieces: readonly Piece[], at: number): number {
  let low = 0;
  for (let high = pieces.length; low < high;) {
    const middle = (low + high) >> 1;
    const piece = pieces[middle] as Piece;
    if (piece.at + piece.length <= at) low = middle + 1;
    else high = middle;
  }
  return low;
}
