import type {
  CheckpointView,
  ChunkName,
  Clock,
  Hasher,
  ItemChange,
  KeyPosition,
  Snapshot,
  SnapshotItem,
  SnapshotLease,
  SnapshotSpan,
  SnapshotStore,
} from '@smalti/core';
import type { CheckpointRoot } from '@smalti/core/checkpoint';
import {
  type CheckpointFormat,
  DamagedChunk,
  DEFAULT_CHECKPOINT_FORMAT,
  openRoot,
} from '@smalti/core/checkpoint';
import type { NodeRef, Subtree } from '@smalti/core/internal';
import { describeType, isBytes } from '@smalti/core/internal';
import type { PagedReads } from '@smalti/core-internal';
import { CHECK_HEAP } from '@smalti/core-internal';
import { StateSection } from '../cutting/state-sections.ts';
import { type StoredBase, StoredSpan } from '../cutting/unchanged.ts';
import { ChunkCache } from './chunk-cache.ts';
import { ConversionSteps } from './conversion-steps.ts';
import { checkRange, copyItem, type InitialItems, InitialView, keepInitialItems } from './initial-view.ts';
import { isStackOverflow, SpeculativeReads } from './speculative-reads.ts';
import { StoredSubtree } from './stored-subtree.ts';
import { type ChunkSource, StoredTree } from './stored-tree.ts';
import { changesBetween } from './tree-changes.ts';

const NO_ITEMS = { top: null, items: 0, bytes: 0 } as const;

/** The dependencies of {@link CheckpointViews}. */
export interface CheckpointViewsDeps {
  readonly store: Pick<SnapshotStore, 'lease' | 'manifests'> & Required<Pick<SnapshotStore, 'getNow'>>;
  readonly hasher: Hasher;
  /** The limit of the cache that all views share, in bytes. */
  readonly cacheBytes: number;
}

/** A checkpoint whose chunks are all in the store. */
export interface StoredCheckpoint {
  readonly name: ChunkName;
  readonly root: CheckpointRoot;
}

/**
 * Opens the views of one store's checkpoints. It owns their cache, and records when one of them fails to read
 * a chunk.
 */
export class CheckpointViews {
  /** Called during the read that finds damage, which may be within a call of the state machine. */
  onDamage: () => void = () => {};
  /**
   * Called before each `seek` of a view, and by its {@link CHECK_HEAP}. An error reaches the state machine,
   * and does not count as damage.
   */
  checkHeap: () => void = () => {};
  /** The format of the checkpoint that was adopted last, or null. */
  format: CheckpointFormat | null = null;
  /**
   * The chunks whose read has failed. The store may still claim to have them, so a repair reads them again,
   * and prunes this set.
   */
  readonly suspects = new Set<ChunkName>();
  readonly #deps: CheckpointViewsDeps;
  readonly #source: ChunkSource;
  #initialItems: InitialItems | null = null;
  readonly #openViews = new Set<StoredView>();
  /** The tree of each checkpoint's view. A state machine may release a view before it is adopted. */
  readonly #trees = new WeakMap<CheckpointView, StoredTree>();
  readonly #conversion = new ConversionSteps((read) => this.probe(read));
  #damage: DamagedChunk | null = null;
  #coldReads = 0;
  #isProbing = false;
  /** Set while the handlers of a service run. */
  #speculation: SpeculativeReads | null = null;

  constructor(deps: CheckpointViewsDeps) {
    this.#deps = deps;
    this.#source = {
      hasher: deps.hasher,
      cache: new ChunkCache(deps.cacheBytes),
      read: (name) => {
        this.#coldReads += 1;
        if (this.#speculation === null) return deps.store.getNow(name);
        return this.#speculation.read(() => deps.store.getNow(name));
      },
      damaged: (error) => this.report(error),
    };
  }

  /**
   * The last failed read since {@link repair}, or null. While it is set, the state that the views belong to
   * cannot be trusted.
   */
  get damage(): DamagedChunk | null {
    return this.#damage;
  }

  /** The memory that the cache uses, in bytes. */
  get cachedBytes(): number {
    return this.#source.cache.bytes;
  }

  /** The number of chunks that were read from the store. */
  get coldReads(): number {
    return this.#coldReads;
  }

  /** Records that a chunk of the state is damaged or missing. */
  report(error: DamagedChunk): void {
    if (this.#isProbing) return;
    if (this.#speculation !== null && isStackOverflow(error.cause)) {
      this.clearCache();
      return;
    }
    this.#damage = error;
    this.suspects.add(error.part);
    this.onDamage();
  }

  /**
   * Runs reads on which no result depends. A damaged chunk ends them, but is not recorded, so the intact data
   * stays readable.
   */
  probe(read: () => void): void {
    this.#isProbing = true;
    try {
      read();
    } catch {
      // The first read that needs the chunk reports it.
    } finally {
      this.#isProbing = false;
    }
  }

  /** Empties the cache. Call it after a read was terminated, which may have left the cache half updated. */
  clearCache(): void {
    this.#source.cache.clear();
  }

  /** Returns the controls with which a service runs its handlers on these views. */
  createPagedReads(clock: Pick<Clock, 'now'>): PagedReads {
    const reads = new SpeculativeReads(clock);
    return {
      get readMs() {
        return reads.stopTiming();
      },
      speculate: (work) => {
        const outer = this.#speculation;
        this.#speculation = reads;
        try {
          work();
        } finally {
          this.#speculation = outer;
          reads.stopTiming();
        }
      },
      clearCache: () => this.clearCache(),
    };
  }

  /** Takes over a new state machine's snapshot as the initial state, which is otherwise empty. */
  setInitialState(snapshot: Snapshot): void {
    this.#initialItems = keepInitialItems(snapshot);
  }

  /**
   * Opens a view of a checkpoint, or of the initial state if it is null. The view reads nothing yet, and
   * leases the checkpoint until it is released.
   *
   * @param isRepair true if `changesSince` must return null, as it does while there is damage.
   */
  open(checkpoint: StoredCheckpoint | null, isRepair = false): CheckpointView {
    const checkHeap = (): void => this.checkHeap();
    if (checkpoint === null && this.#initialItems !== null && this.#initialItems.length > 0)
      return new InitialView(this.#initialItems, checkHeap, (error) => this.report(error));
    const tree = this.#openTree(checkpoint?.root ?? null);
    const view: StoredView = new StoredView(checkpoint, tree, {
      lease: (root) => this.#deps.store.lease(root, Number.MAX_SAFE_INTEGER),
      earlier: isRepair || this.#damage !== null ? () => null : (root) => this.#openEarlierTree(root),
      checkHeap,
      failed: (error) => this.report(error),
      released: () => this.#openViews.delete(view),
    });
    this.#openViews.add(view);
    if (checkpoint !== null) this.#trees.set(view, tree);
    return view;
  }

  /**
   * Records that the state machine has moved to a view. An open view alone proves nothing, because its
   * install may still fail.
   */
  adopt(view: CheckpointView): void {
    const tree = this.#trees.get(view);
    if (tree === undefined) return;
    this.format = tree.format;
    this.#conversion.follow(tree);
  }

  /**
   * Returns the frontier that converts about `stepBytes` more of the adopted checkpoint to format 2, or
   * `'all'` if no more than that is left. Returns null if no checkpoint was adopted, or if a read fails. The
   * result is computed once for each adopted view.
   */
  nextFrontier(stepBytes: number): Uint8Array | 'all' | null {
    return this.#conversion.nextFrontier(stepBytes);
  }

  /**
   * Reads a checkpoint's root. Returns null if that chunk is missing or damaged, which is not recorded as
   * damage.
   */
  find(name: ChunkName): StoredCheckpoint | null {
    const bytes = this.#source.read(name);
    try {
      return bytes === null ? null : { name, root: openRoot(name, bytes, this.#deps.hasher) };
    } catch (error) {
      if (error instanceof DamagedChunk) return null;
      throw error;
    }
  }

  /**
   * Forgets the damage, and runs `install`, which must replace the state with `view`. If there was damage,
   * the other views are then released. They may still need the lost chunk, and each read of it would start
   * another repair.
   */
  repair(view: CheckpointView, install: () => void): void {
    const stale = this.#damage === null ? [] : [...this.#openViews].filter((each) => each !== view);
    this.#damage = null;
    try {
      install();
      this.adopt(view);
    } finally {
      for (const each of stale) each.release();
    }
  }

  /** Releases all views, and the initial state. */
  close(): void {
    for (const view of this.#openViews) view.release();
    this.#initialItems?.release();
    this.#initialItems = null;
  }

  /** Returns the tree of a checkpoint that is known to be complete, or null. */
  #openEarlierTree(name: ChunkName | null): StoredTree | null {
    if (name === null) return this.#openTree(null);
    const isKept = ({ root }: { readonly root: ChunkName | null }): boolean => root === name;
    const found = [...this.#deps.store.manifests(), ...this.#openViews].some(isKept) ? this.find(name) : null;
    return found === null ? null : this.#openTree(found.root);
  }

  #openTree(root: CheckpointRoot | null): StoredTree {
    const section = root?.sections.find(({ name }) => name === StateSection.machine);
    return new StoredTree(section ?? NO_ITEMS, root?.format ?? DEFAULT_CHECKPOINT_FORMAT, this.#source);
  }
}

interface ViewOwner {
  lease(root: ChunkName): SnapshotLease;
  earlier(root: ChunkName | null): StoredTree | null;
  checkHeap(): void;
  failed(error: DamagedChunk): void;
  released(): void;
}

class StoredView implements CheckpointView, StoredBase {
  readonly root: ChunkName | null;
  readonly length: number;
  readonly format: CheckpointFormat;
  readonly time: number;
  readonly #owner: ViewOwner;
  readonly #leases = new Set<SnapshotLease>();
  /** Null after the release. */
  #tree: StoredTree | null;

  constructor(checkpoint: StoredCheckpoint | null, tree: StoredTree, owner: ViewOwner) {
    this.root = checkpoint?.name ?? null;
    this.length = tree.length;
    this.format = tree.format;
    this.time = checkpoint?.root.time ?? 0;
    this.#tree = tree;
    this.#owner = owner;
    this.#takeLease(this.root);
  }

  get isReleased(): boolean {
    return this.#tree === null;
  }

  [CHECK_HEAP](): void {
    this.#owner.checkHeap();
  }

  seek(key: Uint8Array): KeyPosition {
    if (!isBytes(key))
      throw new TypeError(`the key of seek is ${describeType(key)}, but must be a Uint8Array`);
    this.#owner.checkHeap();
    return this.#guardRead((tree) => tree.seek(key));
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    checkRange(from, to, this.length);
    return this.#guardRead((tree) => tree.borrowItems(from, to).map(copyItem));
  }

  borrowItems(from: number, to: number): readonly SnapshotItem[] {
    return this.#guardRead((tree) => tree.borrowItems(from, to));
  }

  span(from: number, to: number): SnapshotSpan {
    checkRange(from, to, this.length);
    return new StoredSpan(this, from, to - from);
  }

  top(): Subtree {
    const tree = this.#requireTree();
    return new StoredSubtree(tree, tree.top as NodeRef);
  }

  changesSince(root: ChunkName | null): Iterable<ItemChange> | null {
    this.#requireTree();
    const earlier = this.#owner.earlier(root);
    return earlier === null ? null : this.#changes(earlier, this.#takeLease(root));
  }

  release(): void {
    this.#tree = null;
    for (const lease of this.#leases) lease.release();
    this.#leases.clear();
    this.#owner.released();
  }

  *#changes(earlier: StoredTree, lease: SnapshotLease | null): Generator<ItemChange, void> {
    try {
      const changes = changesBetween(earlier, this.#requireTree());
      for (
        let next = this.#guardRead(() => changes.next());
        next.done !== true;
        next = this.#guardRead(() => changes.next())
      )
        yield next.value;
    } finally {
      if (lease !== null && this.#leases.delete(lease)) lease.release();
    }
  }

  #takeLease(root: ChunkName | null): SnapshotLease | null {
    const lease = root === null ? null : this.#owner.lease(root);
    if (lease !== null) this.#leases.add(lease);
    return lease;
  }

  /**
   * Any failure, such as that of an allocation, is one of this node alone, and must not reach a command as an
   * ordinary error.
   */
  #guardRead<T>(read: (tree: StoredTree) => T): T {
    const tree = this.#requireTree();
    try {
      return read(tree);
    } catch (error) {
      if (!(error instanceof DamagedChunk))
        this.#owner.failed(new DamagedChunk(this.root as ChunkName, String(error), error));
      throw error;
    }
  }

  #requireTree(): StoredTree {
    if (this.#tree === null) throw new Error(`the view of the checkpoint ${this.root} was released`);
    return this.#tree;
  }
}
