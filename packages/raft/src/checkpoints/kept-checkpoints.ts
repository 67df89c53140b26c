import {
  type Anchor,
  type ChunkName,
  type Cursor,
  type Manifest,
  type SmaltiError,
  type SnapshotLease,
  type SnapshotStore,
  sameCursor,
} from '@smalti/core';
import type { GroupContext } from '../context/context.ts';

/** The retry delay after a failed store operation, such as on a full disk, in milliseconds. */
const RETRY_DELAY_MS = 5_000;

/** The usual number of agreed checkpoints on a node. */
export const KEPT_CHECKPOINTS = 2;

/**
 * Manages the checkpoints on this node's disk: it flags checkpoints as agreed and deletes old ones. Two are
 * kept, so that if the newest is damaged, the state can be rebuilt from the older one and the log.
 */
export class KeptCheckpoints {
  /**
   * A counter that grows while the store checks a checkpoint that is flagged as agreed. The first check after
   * a start is long.
   */
  progressCount = 0;
  readonly #store: SnapshotStore;
  readonly #context: Pick<GroupContext, 'note' | 'fail' | 'wake'>;
  /** Called when the newest agreed checkpoint on this disk changes. */
  readonly #onNewestChanged: (anchor: Anchor) => void;
  /** Returns true if a checkpoint must not be deleted yet. */
  readonly #isHeld: (manifest: Manifest) => boolean;
  /** Called when a checkpoint cannot be marked as agreed, because the store lacks one of its chunks. */
  readonly #onIncomplete: (manifest: Manifest, chunk: unknown) => void;
  /** This node's newest checkpoint, if its chunks are stored but another checkpoint occupies its position. */
  #displaced: { readonly manifest: Manifest; readonly lease: SnapshotLease } | null = null;
  /**
   * The agreed checkpoints that a start or a repair has passed over. Peers may need their chunks, but nothing
   * here relies on them.
   */
  #damagedRoots = new Set<ChunkName>();
  #announced: Cursor | null = null;
  /** A checkpoint that is agreed, but not yet marked as such in the store. */
  #newlyAgreed: Anchor | null = null;
  #toDelete: Manifest[] = [];
  #retainCount = KEPT_CHECKPOINTS;
  #busy = false;
  #nextAttemptAt = 0;
  #closed = false;

  constructor(
    store: SnapshotStore,
    context: Pick<GroupContext, 'note' | 'fail' | 'wake'>,
    newest: (anchor: Anchor) => void,
    isHeld: (manifest: Manifest) => boolean,
    incomplete: (manifest: Manifest, chunk: unknown) => void = () => {},
  ) {
    this.#onIncomplete = incomplete;
    this.#store = store;
    this.#context = context;
    this.#onNewestChanged = newest;
    this.#isHeld = isHeld;
  }

  /** True while a manifest is being changed. */
  get isBusy(): boolean {
    return this.#busy;
  }

  get manifests(): readonly Manifest[] {
    return this.#store.manifests();
  }

  get #intactAgreed(): readonly Manifest[] {
    return this.manifests.filter(({ agreed, root }) => agreed && !this.#damagedRoots.has(root));
  }

  /** True while the store has a damaged checkpoint that a start or a repair has passed over. */
  get hasDamaged(): boolean {
    return this.manifests.some(({ root }) => this.#damagedRoots.has(root));
  }

  /**
   * Records that the state was loaded at `index`. Later checkpoints count as damaged until the replay has
   * computed them again.
   */
  loadedAt(index: number): void {
    const later = this.manifests.filter(({ agreed, anchor }) => agreed && anchor.index > index);
    this.#damagedRoots = new Set(later.map(({ root }) => root));
    if (later.length > 0) this.#announced = null;
    this.changed();
  }

  /** Sets how many agreed checkpoints are kept, with the log after the oldest of them. */
  retain(count: number): void {
    if (count !== this.#retainCount) this.changed();
    this.#retainCount = count;
  }

  /** The newest agreed checkpoint on this disk. */
  get newest(): Anchor | null {
    const newest = this.#intactAgreed.at(-1);
    return newest === undefined ? null : { at: newest.anchor, root: newest.root };
  }

  /**
   * The oldest agreed checkpoint to keep, or null while there are fewer. The log after it is kept, so that a
   * restart can use this checkpoint if the newest is damaged.
   */
  get oldestRetained(): Anchor | null {
    const before = this.#intactAgreed.at(-this.#retainCount);
    return before === undefined ? null : { at: before.anchor, root: before.root };
  }

  /** Returns the root hash of the stored, agreed checkpoint at log position `at`, or null. */
  agreedAt(at: Cursor): ChunkName | null {
    return this.#intactAgreed.find(({ anchor }) => sameCursor(anchor, at))?.root ?? null;
  }

  /** Records an agreed root hash. A stored checkpoint with that hash will be marked as agreed. */
  agreed(anchor: Anchor): void {
    this.#newlyAgreed = anchor;
    this.changed();
  }

  /**
   * Records a checkpoint that this node has computed. If the store lacks its manifest, that is committed once
   * it is agreed.
   */
  computed(manifest: Manifest): void {
    this.#damagedRoots.delete(manifest.root);
    this.#dropDisplaced();
    if (!this.manifests.some(({ root }) => root === manifest.root))
      this.#displaced = { manifest, lease: this.#store.lease(manifest.root, Number.MAX_SAFE_INTEGER) };
    this.changed();
  }

  /**
   * Schedules the checkpoints at log position `at` for deletion, except an agreed one and the one with the
   * root hash `spared`.
   */
  scheduleDeletion(at: Cursor, spared: ChunkName | null = null): void {
    const isUseless = ({ anchor, agreed, root }: Manifest) =>
      !agreed && root !== spared && sameCursor(anchor, at);
    if (this.#displaced !== null && isUseless(this.#displaced.manifest)) this.#dropDisplaced();
    this.#toDelete.push(...this.manifests.filter(isUseless));
    this.changed();
  }

  /** Makes the next `poll` check the store again. */
  changed(): void {
    this.#nextAttemptAt = 0;
  }

  /**
   * Does the work that is due.
   * @returns the milliseconds until the next check is needed, unless an event comes first.
   */
  poll(now: number): number {
    if (this.#busy || this.#closed) return Number.POSITIVE_INFINITY;
    if (now < this.#nextAttemptAt) return this.#nextAttemptAt - now;
    this.#nextAttemptAt = Number.POSITIVE_INFINITY;
    this.announce();
    const toFlag = this.#manifestToFlagAgreed();
    // Another checkpoint may have taken the same log position in the meantime.
    this.#toDelete = this.#toDelete.filter((useless) =>
      this.manifests.some(
        ({ anchor, root, agreed }) => !agreed && root === useless.root && sameCursor(anchor, useless.anchor),
      ),
    );
    const old = [
      ...this.#toDelete,
      ...selectOutdated(this.manifests, this.#intactAgreed.slice(-this.#retainCount)),
    ].find((each) => !this.#isHeld(each));
    if (toFlag !== null) this.#runStoreOperation(now, (done) => this.#flagAgreed(toFlag, done));
    else if (old !== undefined) this.#runStoreOperation(now, (done) => this.#store.drop(old.anchor, done));
    return Number.POSITIVE_INFINITY;
  }

  /** Reports the newest agreed checkpoint, if it has changed. */
  announce(): void {
    const { newest } = this;
    if (newest !== null && (this.#announced === null || !sameCursor(newest.at, this.#announced))) {
      this.#announced = newest.at;
      this.#onNewestChanged(newest);
    }
  }

  close(): void {
    this.#closed = true;
    this.#dropDisplaced();
  }

  #flagAgreed(manifest: Manifest, done: (error: SmaltiError | null) => void): void {
    this.#store.commit(
      { ...manifest, agreed: true },
      (error) => {
        if (error?.code === 'STORAGE_RANGE') this.#onIncomplete(manifest, error.details.part);
        done(error);
      },
      () => this.progressCount++,
    );
  }

  #dropDisplaced(): void {
    this.#displaced?.lease.release();
    this.#displaced = null;
  }

  /** Returns the manifest that must be marked as agreed, or null. */
  #manifestToFlagAgreed(): Manifest | null {
    const due = this.#newlyAgreed;
    if (due === null) return null;
    const held = this.manifests.find(({ anchor }) => sameCursor(anchor, due.at)) ?? this.#displaced?.manifest;
    if (held?.root !== due.root) return null;
    if (!held.agreed) return held;
    if (this.#displaced?.manifest.root === due.root) this.#dropDisplaced();
    this.#newlyAgreed = null;
    return null;
  }

  #runStoreOperation(now: number, work: (done: (error: SmaltiError | null) => void) => void): void {
    this.#busy = true;
    work((error) => {
      this.#busy = false;
      if (this.#closed || error?.code === 'STORAGE_CLOSED') return;
      this.#nextAttemptAt = error === null ? 0 : now + RETRY_DELAY_MS;
      if (error?.code === 'STORAGE_FAILED') this.#context.fail(error);
      else if (error !== null)
        this.#context.note('warn', `could not retain or delete a checkpoint: ${error.message}`);
      this.#context.wake();
    });
  }
}

/** Returns the checkpoints to delete: all except those in `kept` and any newer ones. */
export function selectOutdated(
  manifests: readonly Manifest[],
  kept = manifests.filter((each) => each.agreed).slice(-KEPT_CHECKPOINTS),
): Manifest[] {
  const newest = kept.at(-1);
  if (newest === undefined) return [];
  return manifests.filter(
    (each) =>
      each.anchor.index < newest.anchor.index && !kept.some(({ anchor }) => sameCursor(anchor, each.anchor)),
  );
}
