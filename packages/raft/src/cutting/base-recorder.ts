import type { Hasher, SnapshotSpan } from '@smalti/core';
import type { CheckpointRoot, Section } from '@smalti/core/checkpoint';
import { TreeBuilder } from '@smalti/core/checkpoint';
import type { WalkedLeaf } from '@smalti/core/internal';
import { type CheckpointBase, describeEncoding } from './checkpoint-cutter.ts';

/**
 * One in this many spans is left out of the base, so the next checkpoint reads its items. A load that changes
 * many items then fails that checkpoint's vote, before a rolling upgrade has spread the bug to a majority.
 */
const SPANS_PER_SAMPLE = 64;

/**
 * Records the base of an incremental checkpoint while a section of a stored checkpoint is loaded into a
 * snapshot. The base equals that of the cutter which built the checkpoint, but may allow less reuse. It is
 * valid only if the snapshot has exactly the section's items.
 */
export class BaseRecorder {
  readonly #root: CheckpointRoot;
  readonly #section: Section;
  readonly #hasher: Hasher;
  /** Rebuilds the inner nodes from the leaves, and so derives their outlines by the cutter's own rules. */
  readonly #builder: TreeBuilder;
  readonly #positions = new Map<SnapshotSpan, number>();
  #spanCount = 0;
  #spannedItems = 0;

  constructor(root: CheckpointRoot, section: Section, hasher: Hasher) {
    this.#root = root;
    this.#section = section;
    this.#hasher = hasher;
    this.#builder = new TreeBuilder(root.format, hasher, () => {});
  }

  /** Adds the section's next leaf. */
  addLeaf({ name, items, bytes, last, lastKey }: WalkedLeaf): void {
    // A leaf that is not known to be sealed may have ended because the next item did not fit.
    let lookahead = last?.isSealed === true ? 0 : 1;
    if (this.#builder.items + items === this.#section.items) lookahead = Number.POSITIVE_INFINITY;
    const crc = this.#hasher.crc32(lastKey);
    this.#builder.graft({ name, items, bytes, last, level: 0, crc, lookahead, outline: null });
  }

  /** Adds the next span of the snapshot into which the section was loaded. */
  addSpan(span: SnapshotSpan): void {
    // The sample differs between checkpoints.
    const isSampled = (this.#root.anchor.index + this.#spanCount) % SPANS_PER_SAMPLE === 0;
    if (!isSampled) this.#positions.set(span, /* mark: loaded-position */ this.#spannedItems);
    this.#spanCount += 1;
    this.#spannedItems += span.length;
  }

  /**
   * Returns the base after the last leaf and span. Returns null if the section is empty, if the spans cover
   * another number of items, or if a cutter would not have built this tree.
   */
  finish(): CheckpointBase | null {
    const { format, machine } = this.#root;
    const section = this.#section;
    this.#builder.finish();
    const { top } = this.#builder;
    if (top === null || top.name !== section.top || this.#spannedItems !== section.items) return null;
    return {
      encoding: describeEncoding(format, machine.version),
      format,
      sections: new Map([[section.name, { top: /* mark: loaded-tree */ top, positions: this.#positions }]]),
    };
  }
}
