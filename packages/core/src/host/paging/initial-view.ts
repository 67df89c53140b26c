import { compareBytes } from '../../codec/compare-bytes.ts';
import type { CheckpointView, KeyPosition } from '../../contracts/machine/checkpoint-view.ts';
import type { SnapshotItem, SnapshotSpan } from '../../contracts/machine/state-machine.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';

/** A view of the items with which a state machine was created. They are in memory, because no checkpoint has them. */
export class InitialView implements CheckpointView {
  /** Null would stand for the empty state. No checkpoint has this root, so `changesSince` of a later view returns null for it. */
  readonly root = '0'.repeat(64) as ChunkName;
  readonly length: number;
  readonly #beforeSeek: () => void;
  /** Null after the release. */
  #items: readonly SnapshotItem[] | null;

  constructor(items: readonly SnapshotItem[], beforeSeek: () => void) {
    this.length = items.length;
    this.#items = items;
    this.#beforeSeek = beforeSeek;
  }

  seek(key: Uint8Array): KeyPosition {
    this.#beforeSeek();
    const items = this.#requireItems();
    let rank = 0;
    for (let end = items.length; rank < end; ) {
      const middle = (rank + end) >> 1;
      const item = items[middle] as SnapshotItem;
      const order = compareBytes(item.key, key);
      if (order === 0) return { rank: middle, value: item.value.slice() };
      if (order < 0) rank = middle + 1;
      else end = middle;
    }
    return { rank, value: undefined };
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    return this.#requireItems().slice(from, to).map(copyItem);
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

  #requireItems(): readonly SnapshotItem[] {
    if (this.#items === null) throw new Error('the view of the initial state was released');
    return this.#items;
  }
}

export function copyItem({ key, value }: SnapshotItem): SnapshotItem {
  return { key: new Uint8Array(key), value: new Uint8Array(value) };
}
