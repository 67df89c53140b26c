import type { Hasher, SnapshotItem } from '@smalti/core';
import { invariant } from '@smalti/core';
import type { ChunkMemory, CutChunk } from '@smalti/core/checkpoint';
import {
  type CheckpointFormat,
  type CheckpointHeader,
  type CheckpointRoot,
  checkFormat,
  encodeFormat,
  encodeRoot,
  type Section,
  TreeBuilder,
} from '@smalti/core/checkpoint';
import type { Subtree } from '@smalti/core/internal';
import { isBeforeFrontier, nameNewChunk } from '@smalti/core/internal';
import { type KeyRange, keysToConvert } from './conversion-ranges.ts';
import { type ItemSource, readItemBatches, readItems } from './item-source.ts';
import {
  borrowUnchangedItems,
  clipRun,
  SectionWork,
  SpanComparison,
  type SpanPositions,
  type StoredBase,
  type UnchangedRun,
} from './unchanged.ts';

/**
 * The number of bytes charged to a step's budget for comparing one span of items, and for visiting one node
 * of the previous Merkle tree.
 */
const SPAN_COST = 16;
const NODE_COST = 64;

/**
 * The metadata that a `CheckpointCutter` retains about its checkpoint, so that the next checkpoint can be
 * incremental. The metadata includes none of the state's data.
 */
export interface CheckpointBase {
  /**
   * The checkpoint format and the state machine version. Chunks are reused only if both stay the same. A step
   * of the conversion to format 2 does not count as a change of the format.
   */
  readonly encoding: string;
  /** The checkpoint format, from which a later cutter learns which keys it must convert. */
  readonly format?: CheckpointFormat;
  /** The sections of the earlier checkpoint, by name. */
  readonly sections: ReadonlyMap<
    string,
    {
      /** The top of the section's Merkle tree. */
      readonly top: Subtree;
      /** The positions of the snapshot's spans among the section's items. */
      readonly positions: SpanPositions;
    }
  >;
}

/** Returns the value of {@link CheckpointBase.encoding}. */
export function describeEncoding(format: CheckpointFormat, machineVersion: number): string {
  return `${encodeFormat(format).join()} ${machineVersion}`;
}

/** A section that is being split into chunks. */
interface OpenSection {
  readonly name: string;
  readonly source: ItemSource;
  readonly builder: TreeBuilder;
  /**
   * The runs of unchanged items that the cutter has not passed yet, in reverse order: the next run is at the
   * end.
   */
  readonly runs: UnchangedRun[];
  /** The top of the earlier tree that the runs refer to. */
  readonly earlierTop: Subtree | undefined;
  readonly positions: SpanPositions;
  readonly work: SectionWork;
}

/** The input of a {@link CheckpointCutter}. */
export interface CheckpointCutterOptions {
  /** The metadata that goes into the root chunk. */
  readonly header: CheckpointHeader;
  /** The items of each section, by section name. They must not change until the cutter has finished. */
  readonly sections: ReadonlyMap<string, ItemSource>;
  /** Computes the SHA-256 hashes that name the chunks. */
  readonly hasher: Hasher;
  /** Allocates the bytes of chunks. By default each chunk gets its own buffer. */
  readonly memory?: ChunkMemory;
  /**
   * The `base` of an earlier cutter. With a base, the cutter neither reads nor returns subtrees whose items
   * are unchanged according to the sources' `spans`. The caller must therefore still have the chunks of those
   * subtrees. The resulting root is the same as without a base.
   */
  readonly base?: CheckpointBase | null;
  /**
   * If true, the cutter also reads the items whose spans come from a `CheckpointView`. By default, it reuses
   * the view's chunks for those items, if the formats allow that.
   */
  readonly ignoresViews?: boolean;
}

/** A finished checkpoint. */
export interface CutCheckpoint {
  readonly root: CheckpointRoot;
  /** The hash of the root, which identifies the whole state. */
  readonly name: CutChunk['name'];
  /** The total size of all chunks, including the root, as recorded in the manifest. */
  readonly bytes: number;
}

/**
 * Splits a state snapshot incrementally into a Merkle tree of chunks, using content-defined chunking. The
 * output depends only on the header and the items, never on the sizes passed to `step`. The cutter does no
 * I/O, and holds only the tree's inner nodes and one leaf in memory: the caller stores the chunks, and
 * calls `step` until `result` is set.
 */
export class CheckpointCutter {
  readonly #deps: CheckpointCutterOptions;
  readonly #buildSteps: Generator<void, CutCheckpoint>;
  /** Empty until the spans of all sections have been compared. */
  #sections: readonly OpenSection[] = [];
  #newChunks: CutChunk[] = [];
  #processedBytes = 0;
  #reusedBytes = 0;
  /** The bytes that the current step may still process. */
  #budgetBytes = 0;
  #base: CheckpointBase | null = null;
  #result: CutCheckpoint | null = null;
  #viewTime: number | null = null;

  /** @throws RangeError if the format is unknown or invalid. */
  constructor(deps: CheckpointCutterOptions) {
    checkFormat(deps.header.format);
    this.#deps = deps;
    this.#buildSteps = this.#build();
  }

  /** The finished checkpoint, or null while items remain. */
  get result(): CutCheckpoint | null {
    return this.#result;
  }

  /**
   * The bytes processed so far: the items that fit in a leaf, plus the chunks of the larger items, which are
   * split.
   */
  get done(): number {
    return this.#processedBytes;
  }

  /** The size of the subtrees that were reused from the earlier checkpoint (`base`) so far, in bytes. */
  get reused(): number {
    return this.#reusedBytes;
  }

  /** An estimate of the share of the work that is done, from 0 to 1. It never falls. */
  get share(): number {
    if (this.#result !== null) return 1;
    let [done, total] = [0, 0];
    for (const { work, builder } of this.#sections) {
      done += work.before(builder.items);
      total += work.total;
    }
    return total === 0 ? 0 : done / total;
  }

  /** The metadata that lets a later cutter build its checkpoint incrementally, or null while items remain. */
  get base(): CheckpointBase | null {
    return this.#base;
  }

  /**
   * The group time of the earlier checkpoint whose `CheckpointView` this cutter has used as its base, or null
   * if it has used no view.
   */
  get viewTime(): number | null {
    return this.#viewTime;
  }

  /**
   * Processes about `bytes` more bytes, overshooting by at most one item or chunk. Returns the completed
   * chunks, children before parents and the root last. A chunk may be returned again if the same bytes occur
   * in several places. After an error the cutter is unusable.
   *
   * @throws InvariantError if the items are not in canonical order.
   * @throws RangeError if an item or the root exceeds its size limit. Errors of the item source are passed
   * on.
   */
  step(bytes: number): readonly CutChunk[] {
    invariant(bytes > 0, 'a step has some bytes');
    if (this.#result !== null) return [];
    this.#budgetBytes = bytes;
    const { value, done: ended } = this.#buildSteps.next();
    if (ended === true) {
      invariant(value !== undefined, 'nothing is cut after an error');
      this.#result = value;
    }
    const out = this.#newChunks;
    this.#newChunks = [];
    return out;
  }

  /** Builds the checkpoint. This generator yields at the end of each step, as the other generators do. */
  *#build(): Generator<void, CutCheckpoint> {
    const { header, sections: sources, hasher } = this.#deps;
    const sections: Section[] = [];
    const remembered = new Map<string, { top: Subtree; positions: SpanPositions }>();
    const opened: OpenSection[] = [];
    for (const name of [...sources.keys()].sort()) opened.push(yield* this.#openSection(name));
    this.#sections = opened;
    for (const section of opened) {
      const { name, source, builder, earlierTop, positions } = section;
      if (earlierTop !== undefined) yield* this.#reuseSubtrees(section, [earlierTop], 0);
      yield* this.#addItems(section, source.length);
      sections.push({ name, ...builder.finish() });
      if (builder.top !== null && positions.size > 0) remembered.set(name, { top: builder.top, positions });
    }
    const root = { ...header, sections };
    const bytes = encodeRoot(root);
    const name = nameNewChunk(bytes, hasher);
    this.#newChunks.push({ name, bytes });
    this.#base = {
      encoding: describeEncoding(header.format, header.machine.version),
      format: header.format,
      sections: remembered,
    };
    return { root, name, bytes: sections.reduce((sum, tree) => sum + tree.bytes, bytes.length) };
  }

  /** Finds the items of a section whose chunks can be reused. */
  *#openSection(name: string): Generator<void, OpenSection> {
    const { header, sections, hasher, memory, base, ignoresViews = false } = this.#deps;
    let source = sections.get(name) as ItemSource;
    const baseFormat = base?.format ?? header.format;
    const earlier =
      base?.encoding === describeEncoding(baseFormat, header.machine.version)
        ? base.sections.get(name)
        : undefined;
    const comparison = yield* this.#compareSpans(source, earlier?.positions);
    const { positions, stored } = comparison;
    // A view's spans vouch for the bytes of the items, so the state machine version does not matter.
    const hasBase = stored === null ? earlier !== undefined : !ignoresViews;
    const keys = hasBase ? keysToConvert(stored?.format ?? baseFormat, header.format) : 'all';
    let runs: readonly UnchangedRun[] = [];
    let earlierTop: Subtree | undefined;
    if (keys !== 'all') {
      this.#viewTime = stored?.time ?? this.#viewTime;
      earlierTop = stored?.top() ?? earlier?.top;
      runs = keys === 'none' ? comparison.runs : yield* this.#clipRuns(comparison, source, keys);
      if (stored !== null && source.isPaged === true)
        source = borrowUnchangedItems(source, stored, comparison.runs);
    }
    const builder = new TreeBuilder(header.format, hasher, (chunk) => this.#newChunks.push(chunk), memory);
    const work = new SectionWork(runs, source.length);
    return { name, source, builder, runs: runs.toReversed(), earlierTop, positions, work };
  }

  /** Returns the unchanged runs without the items that this checkpoint converts. */
  *#clipRuns(
    { runs, stored }: SpanComparison,
    source: ItemSource,
    keys: KeyRange,
  ): Generator<void, UnchangedRun[]> {
    const from = yield* this.#findRank(keys.from, stored, source);
    const to = keys.to === null ? Number.POSITIVE_INFINITY : yield* this.#findRank(keys.to, stored, source);
    return runs.flatMap((run) => {
      const shift = stored === null ? run.shift : 0;
      return clipRun(run, from - shift, to - shift);
    });
  }

  /**
   * Returns the number of items before a key: in the stored tree if there is one, and otherwise in the
   * source.
   */
  *#findRank(key: Uint8Array, stored: StoredBase | null, source: ItemSource): Generator<void, number> {
    if (stored !== null) return stored.seek(key).rank;
    let low = 0;
    for (let high = source.length; low < high;) {
      const middle = Math.floor((low + high) / 2);
      const item = readItems(source, middle, middle + 1)[0] as SnapshotItem;
      if (isBeforeFrontier(item.key, key)) low = middle + 1;
      else high = middle;
      if (this.#spendBudget(item.key.length + item.value.length)) yield;
    }
    return low;
  }

  *#compareSpans(source: ItemSource, earlier: SpanPositions | undefined): Generator<void, SpanComparison> {
    const comparison = new SpanComparison(earlier);
    if (source.spans === undefined) return comparison;
    for (const span of source.spans()) {
      comparison.add(span);
      if (this.#spendBudget(SPAN_COST)) yield;
    }
    comparison.finish(source.length);
    return comparison;
  }

  /**
   * Reuses the largest unchanged subtrees within `siblings`. They belong to the previous checkpoint's tree,
   * where they began at item `firstRank`. Before each unchanged subtree is attached to the new tree, the
   * items that precede it are added. Most siblings are unchanged, so their path starts no generator.
   */
  *#reuseSubtrees(
    section: OpenSection,
    siblings: readonly Subtree[],
    firstRank: number,
  ): Generator<void, void> {
    const { runs, builder } = section;
    let end = firstRank;
    for (const subtree of siblings) {
      const start = end;
      end += subtree.items;
      if (this.#spendBudget(NODE_COST)) yield;
      while ((runs.at(-1)?.to ?? end) <= start) runs.pop();
      const run = runs.at(-1);
      if (run === undefined || run.from >= end) continue;
      const isUnchanged = run.from <= start && end + subtree.lookahead <= run.to;
      if (isUnchanged && builder.items !== start + run.shift)
        yield* this.#addItems(section, start + run.shift);
      if (isUnchanged && builder.graft(subtree)) this.#reusedBytes += subtree.bytes;
      else if (subtree.level > 0)
        yield* this.#reuseSubtrees(section, subtree.outline?.children() ?? [], start);
    }
  }

  /** Reads and adds the items up to `end`, exclusive. */
  *#addItems({ source, builder }: OpenSection, end: number): Generator<void, void> {
    invariant(builder.items <= end, 'the spans that two snapshots share are in the same order in both');
    for (const items of readItemBatches(source, this.#deps.header.format.targetBytes, builder.items, end)) {
      for (const item of items) {
        if (builder.addShort(item)) {
          if (this.#countProcessed(item.key.length + item.value.length)) yield;
        } else {
          for (const bytes of builder.add(item)) if (this.#countProcessed(bytes)) yield;
        }
      }
    }
  }

  #countProcessed(bytes: number): boolean {
    this.#processedBytes += bytes;
    return this.#spendBudget(bytes);
  }

  /** Subtracts `bytes` from the step's budget. Returns true if the budget is used up. */
  #spendBudget(bytes: number): boolean {
    this.#budgetBytes -= bytes;
    return this.#budgetBytes <= 0;
  }
}
