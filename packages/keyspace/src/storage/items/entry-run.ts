import type { ItemCursor } from '@smalti/core';
import { DATA_TYPES, type DataType } from '../data-types.ts';
import { entryBytes } from '../entries/collection.ts';
import { orderKeyOf, readScore } from '../entries/number-text.ts';
import type { OpenCollection } from '../entries/open-collection.ts';
import type { Type } from '../entries/types.ts';
import { type LeafSource, MAX_NODE_ITEMS, MIN_NODE_ITEMS, type TreeNode } from '../tree/index.ts';
import type { KvItem } from '../values/item.ts';
import { DECODED_STRING_BYTES, MAX_RUN_BYTES, type TextRun, type TextRunWriter } from '../values/text-run.ts';

/**
 * A run with enough entries for a leaf is full at this many bytes, because the first write to any of its
 * entries decodes all of them.
 */
const FULL_RUN_BYTES = 32 * 1024;
/** A longer entry is decoded at once, so that a run can hold enough entries for a leaf. */
const MAX_UNDECODED_ENTRY_BYTES = MAX_RUN_BYTES / MIN_NODE_ITEMS;
/**
 * Runs begin only after this many consecutive entries that they could have held. A run and a leaf for only a
 * few entries would cost more heap and time than they save.
 */
const ENTRIES_BEFORE_RUN = MAX_NODE_ITEMS;
/**
 * The heap of an entry in a sorted set's `order` index, without the member: a string, a score and two slots.
 */
const ORDER_ENTRY_BYTES = DECODED_STRING_BYTES + 24;
/** A lookup in a run is slower than one in a filled leaf, but much cheaper than filling the leaf. */
const LOOKUPS_BEFORE_FILL = 16;
const ENTRY_OVERHEAD_BYTES = /* @__PURE__ */ entryBytes('', '');

type Leaf = TreeNode<string, KvItem>;

/** Appends the loaded entries of one large collection to its trees, as leaves that are not decoded yet. */
export class EntryRunLoader {
  readonly #dataType: DataType;
  readonly #isScored: boolean;
  readonly #collection: OpenCollection;
  readonly #runs: TextRunWriter;
  /** Each entry's member and value, for the entries that have no leaf yet; null if there are none. */
  #run: TextRun | null = null;
  #count = 0;
  /** The number of consecutive entries, up to the last one, that a run could hold. */
  #suitableEntries = 0;
  /** For a sorted set, the scores of those entries. */
  readonly #scores: number[] = [];
  /** The last key of a sorted set's `order` index; null if it must be looked up. */
  #lastOrderKey: string | null = null;

  constructor(type: Type, collection: OpenCollection, runs: TextRunWriter) {
    this.#dataType = DATA_TYPES[type];
    this.#isScored = type === 'zset';
    this.#collection = collection;
    this.#runs = runs;
  }

  /**
   * Adds the cursor's current entry, whose member must sort after all others. Returns false if the caller
   * must decode the entry and append it itself.
   * @param memberFrom the offset of the member in the cursor's key.
   */
  add(item: ItemCursor, memberFrom: number): boolean {
    const textFrom = this.#dataType.textFrom(item);
    const memberBytes = item.keyTo - memberFrom;
    const suitsRun = textFrom >= 0 && memberBytes + item.valueTo - textFrom <= MAX_UNDECODED_ENTRY_BYTES;
    this.#suitableEntries = suitsRun ? this.#suitableEntries + 1 : 0;
    const addedBytes = 2 * DECODED_STRING_BYTES + (this.#isScored ? ORDER_ENTRY_BYTES + memberBytes : 0);
    if (this.#suitableEntries <= ENTRIES_BEFORE_RUN || !this.#runs.reserve(addedBytes)) {
      this.endRun();
      this.#lastOrderKey = null;
      return false;
    }
    this.#run ??= this.#runs.begin();
    this.#runs.add(item.keyBytes, memberFrom, item.keyTo);
    this.#runs.add(item.valueBytes, textFrom, item.valueTo);
    if (this.#isScored) this.#scores[this.#count] = readScore(item.valueBytes, textFrom);
    this.#count++;
    if (this.#count >= (this.#run.bytes < FULL_RUN_BYTES ? MAX_NODE_ITEMS : MIN_NODE_ITEMS)) this.endRun();
    return true;
  }

  /** Appends a leaf for the entries that were added since the last one. */
  endRun(): void {
    const [run, count] = [this.#run, this.#count];
    if (run === null) return;
    const { entries, order } = this.#collection.treesForLeaf(run.bytes + count * ENTRY_OVERHEAD_BYTES);
    const source = new EntryRun(run, this.#dataType);
    source.entries = entries.appendLeaf(run.textAt(0), count, source);
    this.#run = null;
    this.#count = 0;
    if (!this.#isScored) return;
    const scores = this.#scores;
    const orderKeyAt = (i: number): string => orderKeyOf(scores[i] as number, run.textAt(2 * i));
    const low = orderKeyAt(0);
    this.#lastOrderKey ??= order.at(order.size - 1)?.[0] ?? '';
    // Jobs have nearly the same order by id and by score.
    if (low > this.#lastOrderKey && isAscending(scores, count)) {
      source.order = order.appendLeaf(low, count, { fill: () => source.fill() });
      this.#lastOrderKey = orderKeyAt(count - 1);
    } else {
      for (let i = 0; i < count; i++) order.append(orderKeyAt(i), '');
      this.#lastOrderKey = null;
    }
  }
}

/**
 * Fills a leaf of a collection's entries, and the leaf of the `order` index with the same members, if any.
 */
class EntryRun implements LeafSource<string, KvItem> {
  entries: Leaf | null = null;
  order: Leaf | null = null;
  readonly #run: TextRun;
  readonly #dataType: DataType;
  #lookups = 0;

  constructor(run: TextRun, dataType: DataType) {
    this.#run = run;
    this.#dataType = dataType;
  }

  get(member: string): string | undefined {
    if (++this.#lookups === LOOKUPS_BEFORE_FILL) this.fill();
    for (let low = 0, high = (this.entries as Leaf).size; low < high;) {
      const middle = (low + high) >> 1;
      const found = this.#run.textAt(2 * middle);
      if (found === member) return this.#run.textAt(2 * middle + 1);
      if (found < member) low = middle + 1;
      else high = middle;
    }
    return undefined;
  }

  /** Fills both leaves, so that neither keeps the run alive. */
  fill(): void {
    const texts = this.#run.decode();
    const members = new Array<string>(texts.length / 2);
    const values = new Array<string>(members.length);
    for (let i = 0; i < members.length; i++) {
      members[i] = texts[2 * i] as string;
      values[i] = texts[2 * i + 1] as string;
    }
    this.entries?.fill(members, values);
    this.order?.fill(
      members.map((member, i) => this.#dataType.orderOf(member, values[i] as string) as string),
      members.map(() => ''),
    );
  }
}

function isAscending(scores: readonly number[], count: number): boolean {
  for (let i = 1; i < count; i++) if ((scores[i] as number) < (scores[i - 1] as number)) return false;
  return true;
}
