import { type ChunkName, type Cursor, type Manifest, sameCursor } from '@smalti/core';
import { type CheckpointRoot, decodeRoot, reach } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import type { Place } from './skips.ts';

/** Tracks the checkpoints in every node's store, and which of them are expected to diverge. */
export class Checkpoints {
  /** The checkpoint root hashes of states with a flipped bit. */
  readonly odd = new Set<ChunkName>();
  /** The checkpoint root hashes of states that include a command which other nodes may skip. Each maps to that command's entry. */
  readonly doubtful = new Map<ChunkName, Place>();
  /** The header of every checkpoint whose root chunk any store has received, by root hash. */
  readonly headers = new Map<ChunkName, CheckpointRoot>();
  /** The nodes whose checkpoints a fault has corrupted in any chunk. */
  readonly rotten = new Set<string>();
  /** The manifest files whose reads a fault fails. A store that opens omits such a checkpoint, but must keep its file. */
  readonly unreadableManifests: { readonly node: string; readonly index: number; exists(): boolean }[] = [];
  /** For each node, the single chunks that a fault has corrupted. They excuse the loss of no other chunk. */
  readonly #rottenChunks = new Map<string, readonly ChunkName[]>();
  /**
   * Counters for: checkpoint marker and outcome entries written by leaders; log resets to a checkpoint; starts from a checkpoint;
   * compacted entries; and pack files that garbage collection removed or rewrote.
   */
  readonly counts = {
    markers: 0,
    agreed: 0,
    disputed: 0,
    abandoned: 0,
    installs: 0,
    restarts: 0,
    pruned: 0,
    collected: 0,
  };
  /** When a leader last recorded a checkpoint as agreed. */
  agreedAt = Number.NEGATIVE_INFINITY;
  /** The nodes whose log was reset to a checkpoint and whose state is not restored yet. */
  readonly #installing = new Set<string>();
  /** The nodes that have detected that their state diverges from the majority's. */
  readonly #hiding = new Set<string>();
  readonly #of = new Map<string, Manifest[]>();
  /** Every chunk that any store has received, and the chunks reachable from each root. */
  readonly #bytes = new Map<ChunkName, Uint8Array>();
  readonly #reached = new Map<ChunkName, readonly ChunkName[]>();
  readonly #heldBy: (node: string) => Place | null;
  /** For each node, the index after which its state is corrupt. */
  readonly #flips = new Map<string, number>();

  /** @param heldBy see {@link Skips.heldBy}. */
  constructor(heldBy: (node: string) => Place | null) {
    this.#heldBy = heldBy;
  }

  /** The nodes whose state is corrupt. */
  get flipped(): readonly string[] {
    return [...this.#flips.keys()];
  }

  /** Records that a bit of a node's state was flipped after it applied this entry. */
  flip(node: string, after: number): void {
    if (!this.#flips.has(node)) this.#flips.set(node, after);
  }

  /** Records that a node has detected divergence. It hides its checkpoints from peers until it has a new state. */
  hides(node: string): void {
    this.#hiding.add(node);
  }

  /** Records that a node's log was reset to a checkpoint. */
  installed(node: string): void {
    this.counts.installs += 1;
    this.#installing.add(node);
  }

  /** Returns true from the reset of a node's log until its state is restored. */
  isInstalling(node: string): boolean {
    return this.#installing.has(node);
  }

  /** Records that a node restored its state from a checkpoint. */
  restored(node: string): void {
    if (!this.#installing.delete(node)) this.counts.restarts += 1;
    this.#flips.delete(node);
    this.#hiding.delete(node);
  }

  /** Records that a node's process ended, which discards its state. */
  ended(node: string): void {
    this.#installing.delete(node);
    this.#flips.delete(node);
    this.#hiding.delete(node);
  }

  /** Returns the checkpoints on a node's disk, oldest first. */
  of(node: string): readonly Manifest[] {
    return this.#of.get(node) ?? [];
  }

  /** Returns the checkpoints that a node offers to peers. */
  shownBy(node: string): readonly Manifest[] {
    return this.#hiding.has(node) ? [] : this.of(node);
  }

  /** Returns a node's newest agreed checkpoint, or null. */
  newestAgreed(node: string): Manifest | null {
    return this.of(node).findLast(({ agreed }) => agreed) ?? null;
  }

  /** Returns the state machine version of a node's newest agreed checkpoint, or 1. */
  versionOf(node: string): number {
    const newest = this.newestAgreed(node);
    return (newest && this.headers.get(newest.root)?.machine.version) ?? 1;
  }

  /** Records that a store was opened. */
  opened(node: string, manifests: readonly Manifest[]): void {
    this.#of.set(node, [...manifests]);
  }

  /** Records that a store received a chunk. */
  putting(name: ChunkName, bytes: Uint8Array): void {
    if (this.#bytes.has(name)) return;
    this.#bytes.set(name, bytes.slice());
    try {
      this.headers.set(name, decodeRoot(bytes));
    } catch {
      // Most chunks are not roots.
    }
  }

  /** Returns a chunk that any store has received, or null. */
  bytesOf(name: ChunkName): Uint8Array | null {
    return this.#bytes.get(name) ?? null;
  }

  /** Returns all chunks of the checkpoint with this root. */
  chunksOf(root: ChunkName): readonly ChunkName[] {
    const known = this.#reached.get(root);
    if (known !== undefined) return known;
    const names = new Set<ChunkName>();
    const search = reach(root, nodeHasher, (name) => names.has(name));
    for (let step = search.next(); !step.done; ) {
      const { value } = step;
      if ('names' in value) for (const name of value.names) names.add(name);
      step = search.next('get' in value ? value.get.map((name) => this.#bytes.get(name) ?? null) : undefined);
    }
    const all = [...names];
    this.#reached.set(root, all);
    return all;
  }

  /** Records that a node is about to commit a checkpoint of its current state or of an earlier one. */
  keeping(node: string, { anchor, root, agreed }: Manifest): void {
    const after = this.#flips.get(node) ?? Number.POSITIVE_INFINITY;
    if (!agreed && anchor.index > after) this.odd.add(root);
    const held = this.#heldBy(node);
    if (!agreed && held !== null && anchor.index >= held.index) this.doubtful.set(root, held);
  }

  kept(node: string, manifest: Manifest): void {
    const others = this.of(node).filter(({ anchor }) => anchor.index !== manifest.anchor.index);
    this.#of.set(
      node,
      [...others, manifest].sort((a, b) => a.anchor.index - b.anchor.index),
    );
  }

  dropped(node: string, at: Cursor): void {
    this.#of.set(
      node,
      this.of(node).filter(({ anchor }) => !sameCursor(anchor, at)),
    );
  }

  rotted(node: string, chunk: ChunkName): void {
    this.#rottenChunks.set(node, [...this.rottenChunksOf(node), chunk]);
  }

  rottenChunksOf(node: string): readonly ChunkName[] {
    return this.#rottenChunks.get(node) ?? [];
  }

  /** Returns true if a fault has corrupted any of the node's chunks. */
  hasDamage(node: string): boolean {
    return this.rotten.has(node) || this.#rottenChunks.has(node);
  }

  wiped(node: string): void {
    this.#of.delete(node);
    this.rotten.delete(node);
    this.#rottenChunks.delete(node);
  }
}
