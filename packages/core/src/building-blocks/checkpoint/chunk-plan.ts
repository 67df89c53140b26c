import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import { invariant } from '../../errors/invariant.ts';
import type { Hasher } from '../../ports/hasher.ts';
import {
  checkChunk,
  type ExpectedChunk,
  maxBytesOf,
  mayHaveChildren,
  subtreeBytes,
} from './expected-chunk.ts';
import type { CheckpointFormat } from './format.ts';
import type { CheckpointRoot } from './root.ts';
import { openRoot } from './verify.ts';

/** The options of a {@link ChunkPlan}. */
export interface ChunkPlanOptions {
  /** The root hash of the checkpoint whose chunks are wanted. */
  readonly root: ChunkName;
  /** Computes the SHA-256 hashes by which the data is verified. */
  readonly hasher: Hasher;
  /**
   * Returns true if this chunk and its whole subtree are stored locally, for example because the chunk is
   * reachable from the root of a complete checkpoint. The plan then skips the subtree. A chunk that is merely
   * present may lack descendants: `take` returns it like any other, and the caller supplies its bytes from
   * the local store. `isChildless` is true for a chunk that has no descendants.
   */
  readonly whole: (name: ChunkName, isChildless?: boolean) => boolean;
}

/**
 * The byte counts of a checkpoint, as far as they are known. A chunk that occurs in several places counts
 * once for each.
 */
export interface PlanBytes {
  /** The size of all chunks, or 0 until the root is known. */
  readonly total: number;
  /** The size of the chunks passed to `add`. */
  readonly added: number;
  /** The size of the subtrees skipped because they are complete locally. */
  readonly reused: number;
}

/** Sibling chunks that `take` has not returned yet. */
interface PendingSiblings {
  readonly chunks: readonly ExpectedChunk[];
  /**
   * The index of the next chunk, and its byte offset in the checkpoint. Offsets count a chunk once for each
   * reference to it.
   */
  next: number;
  at: number;
}

/** A chunk returned by `take`, with its byte offset in the checkpoint. */
interface InFlightChunk {
  readonly expected: ExpectedChunk;
  readonly at: number;
}

/**
 * Works out which chunks of a checkpoint are missing while they are being fetched. It descends only into
 * subtrees that are not complete locally. Chunks may be added in any order, and each is verified against its
 * parent.
 *
 * `take` returns chunks in the order in which the checkpoint is read, so a reader can start before all have
 * arrived. That order also bounds the plan's memory to the tree height times the fan-out, plus the chunks in
 * flight.
 */
export class ChunkPlan {
  readonly #deps: ChunkPlanOptions;
  /**
   * A stack of the chunks that `take` has yet to return, grouped into runs of sibling chunks. The next run is
   * on top. No run starts inside the byte range of another run.
   */
  readonly #pending: PendingSiblings[] = [];
  /**
   * The chunks in flight. Several parents may refer to the same chunk, and the chunk must match each parent's
   * description.
   */
  readonly #inFlight = new Map<ChunkName, InFlightChunk[]>();
  #isRootTaken = false;
  #root: CheckpointRoot | null = null;
  #totalBytes = 0;
  #addedBytes = 0;
  #reusedBytes = 0;

  constructor(deps: ChunkPlanOptions) {
    this.#deps = deps;
  }

  /** The root, or null until it has been added. */
  get root(): CheckpointRoot | null {
    return this.#root;
  }

  /** True when no chunk of the checkpoint is missing. */
  get done(): boolean {
    return this.#root !== null && this.#pending.length === 0 && this.#inFlight.size === 0;
  }

  /** The number of chunks taken but not yet added. */
  get underWay(): number {
    return this.#inFlight.size + (this.#isRootTaken && this.#root === null ? 1 : 0);
  }

  /** The total, added and reused bytes so far. */
  get bytes(): PlanBytes {
    return { total: this.#totalBytes, added: this.#addedBytes, reused: this.#reusedBytes };
  }

  /**
   * Returns up to `max` missing chunks and marks them as in flight. The result is empty if no further chunk
   * is known yet.
   */
  take(max: number): readonly ChunkName[] {
    if (this.#root === null) {
      if (this.#isRootTaken || max < 1) return [];
      this.#isRootTaken = true;
      return [this.#deps.root];
    }
    const { format } = this.#root;
    const names: ChunkName[] = [];
    while (names.length < max) {
      const next = this.#takeNext(format);
      if (next === null) break;
      const { name } = next.expected;
      const taken = this.#inFlight.get(name);
      if (taken !== undefined) {
        taken.push(next);
      } else if (this.#deps.whole(name, !mayHaveChildren(next.expected, format))) {
        this.#reusedBytes += subtreeBytes(next.expected, format);
      } else {
        this.#inFlight.set(name, [next]);
        names.push(name);
      }
    }
    return names;
  }

  /**
   * Adds a chunk returned by `take`. Returns false, and does nothing, if the chunk is not in flight.
   *
   * @throws DamagedChunk if verification fails. The chunk stays in flight and can be added again.
   */
  add(name: ChunkName, bytes: Uint8Array): boolean {
    if (this.#root === null) {
      if (!this.#isRootTaken || name !== this.#deps.root) return false;
      this.#acceptRoot(openRoot(name, bytes, this.#deps.hasher), bytes.length);
      return true;
    }
    const taken = this.#inFlight.get(name);
    if (taken === undefined) return false;
    const { format } = this.#root;
    const checked = taken.map(({ expected, at }) => {
      const { below } = checkChunk(bytes, expected, format, this.#deps.hasher);
      return { below, at: at + bytes.length };
    });
    this.#inFlight.delete(name);
    for (const { below, at } of checked) {
      this.#addedBytes += bytes.length;
      this.#pushPending(below, at);
    }
    return true;
  }

  /**
   * Puts back a chunk that will not arrive, so that `take` returns it next. Does nothing if the chunk is not
   * in flight.
   */
  giveBack(name: ChunkName): void {
    if (this.#root === null && name === this.#deps.root) this.#isRootTaken = false;
    const taken = this.#inFlight.get(name);
    if (taken === undefined) return;
    this.#inFlight.delete(name);
    for (const { expected, at } of taken) this.#pushPending([expected], at);
  }

  /**
   * Estimates the size in bytes of a chunk in flight. The result is exact if the chunk has no children, or
   * belongs to an item that was too large for a leaf. Call this only after the root is known.
   */
  likelyBytes(name: ChunkName): number {
    const [taken] = this.#inFlight.get(name) ?? [];
    if (taken?.expected.kind === 'split') return maxBytesOf(taken.expected, this.format);
    return taken === undefined || mayHaveChildren(taken.expected, this.format)
      ? this.format.targetBytes
      : subtreeBytes(taken.expected, this.format);
  }

  /**
   * Returns true if a chunk in flight may have children, which would be taken next. Call this only after the
   * root is known.
   */
  mayNameOthers(name: ChunkName): boolean {
    const [taken] = this.#inFlight.get(name) ?? [];
    return taken !== undefined && mayHaveChildren(taken.expected, this.format);
  }

  /** The format of the checkpoint. Read it only after the root is known. */
  get format(): CheckpointFormat {
    invariant(this.#root !== null, 'the root of a plan is known');
    return this.#root.format;
  }

  #acceptRoot(root: CheckpointRoot, bytes: number): void {
    this.#root = root;
    this.#addedBytes = bytes;
    this.#totalBytes = root.sections.reduce((sum, section) => sum + section.bytes, bytes);
    const tops: ExpectedChunk[] = [];
    for (const { top, items, bytes: all } of root.sections) {
      if (top !== null) tops.push({ kind: 'node', name: top, level: null, items, bytes: all });
    }
    this.#pushPending(tops, bytes);
  }

  /** Removes and returns the first chunk that has not been taken. */
  #takeNext(format: CheckpointFormat): InFlightChunk | null {
    const run = this.#pending.at(-1);
    if (run === undefined) return null;
    const { at } = run;
    const expected = run.chunks[run.next] as ExpectedChunk;
    run.next += 1;
    run.at += subtreeBytes(expected, format);
    if (run.next === run.chunks.length) this.#pending.pop();
    return { expected, at };
  }

  #pushPending(chunks: readonly ExpectedChunk[], at: number): void {
    if (chunks.length === 0) return;
    // Chunks arrive roughly in the order they were taken, so their children belong at or near the top of the
    // stack.
    let place = this.#pending.length;
    while (place > 0 && (this.#pending[place - 1] as PendingSiblings).at < at) place -= 1;
    this.#pending.splice(place, 0, { chunks, next: 0, at });
  }
}
