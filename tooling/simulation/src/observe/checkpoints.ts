import { type ChunkName, type Cursor, type Manifest, sameCursor } from '@smalti/core';
import { type CheckpointRoot, decodeRoot, reach } from '@smalti/core/checkpoint';
import { nodeHasher } from '@smalti/platform-node';
import type { Position } from './skips.ts';

/** Tracks the checkpoints in every node's store, and which of them are expected to diverge. */
export class Checkpoints {
  /** The checkpoint root hashes of states with a flipped bit. */
  readonly divergedRoots = new Set<ChunkName>();
  /**
   * The checkpoint root hashes of states that include a command which other nodes may skip. Each maps to that
   * command's entry.
   */
  readonly skippableRoots = new Map<ChunkName, Position>();
  /** The header of every checkpoint whose root chunk any store has received, by root hash. */
  readonly headers = new Map<ChunkName, CheckpointRoot>();
  /** The nodes whose checkpoints a fault has corrupted in any chunk. */
  readonly corruptNodes = new Set<string>();
  /**
   * The manifest files whose reads a fault fails. A store that opens omits such a checkpoint, but must keep
   * its file.
   */
  readonly unreadableManifests: { readonly node: string; readonly index: number; exists(): boolean }[] = [];
  /** For each node, the single chunks that a fault has corrupted. They excuse the loss of no other chunk. */
  readonly #corruptChunks = new Map<string, readonly ChunkName[]>();
  /**
   * Counters for: checkpoint marker and outcome entries written by leaders; log resets to a checkpoint;
   * starts from a checkpoint; compacted entries; and pack files that garbage collection removed or rewrote.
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
  readonly #installingNodes = new Set<string>();
  /** The nodes that have detected that their state diverges from the majority's. */
  readonly #knownDiverged = new Set<string>();
  readonly #manifestsByNode = new Map<string, Manifest[]>();
  /** Every chunk that any store has received, and the chunks reachable from each root. */
  readonly #chunksByName = new Map<ChunkName, Uint8Array>();
  readonly #chunksByRoot = new Map<ChunkName, readonly ChunkName[]>();
  readonly #pendingPoisonOf: (node: string) => Position | null;
  /** For each node, the index after which its state is corrupt. */
  readonly #corruptAfterIndex = new Map<string, number>();

  /** @param pendingPoisonOf see {@link Skips.pendingPoisonOf}. */
  constructor(pendingPoisonOf: (node: string) => Position | null) {
    this.#pendingPoisonOf = pendingPoisonOf;
  }

  /** The nodes whose state is corrupt. */
  get flippedNodes(): readonly string[] {
    return [...this.#corruptAfterIndex.keys()];
  }

  /** Records that a bit of a node's state was flipped after it applied this entry. */
  recordFlip(node: string, after: number): void {
    if (!this.#corruptAfterIndex.has(node)) this.#corruptAfterIndex.set(node, after);
  }

  /**
   * Records that a node has detected divergence. It hides its checkpoints from peers until it has a new
   * state.
   */
  recordDivergence(node: string): void {
    this.#knownDiverged.add(node);
  }

  /** Records that a node's log was reset to a checkpoint. */
  installed(node: string): void {
    this.counts.installs += 1;
    this.#installingNodes.add(node);
  }

  /** Returns true from the reset of a node's log until its state is restored. */
  isInstalling(node: string): boolean {
    return this.#installingNodes.has(node);
  }

  /** Records that a node restored its state from a checkpoint. */
  restored(node: string): void {
    if (!this.#installingNodes.delete(node)) this.counts.restarts += 1;
    this.#corruptAfterIndex.delete(node);
    this.#knownDiverged.delete(node);
  }

  /** Records that a node's process ended, which discards its state. */
  processEnded(node: string): void {
    this.#installingNodes.delete(node);
    this.#corruptAfterIndex.delete(node);
    this.#knownDiverged.delete(node);
  }

  /** Returns the checkpoints on a node's disk, oldest first. */
  storedBy(node: string): readonly Manifest[] {
    return this.#manifestsByNode.get(node) ?? [];
  }

  /** Returns the checkpoints that a node offers to peers. */
  offeredBy(node: string): readonly Manifest[] {
    return this.#knownDiverged.has(node) ? [] : this.storedBy(node);
  }

  /** Returns a node's newest agreed checkpoint, or null. */
  newestAgreed(node: string): Manifest | null {
    return this.storedBy(node).findLast(({ agreed }) => agreed) ?? null;
  }

  /** Returns the state machine version of a node's newest agreed checkpoint, or 1. */
  versionOf(node: string): number {
    const newest = this.newestAgreed(node);
    return (newest && this.headers.get(newest.root)?.machine.version) ?? 1;
  }

  /** Records that a store was opened. */
  opened(node: string, manifests: readonly Manifest[]): void {
    this.#manifestsByNode.set(node, [...manifests]);
  }

  /** Records that a store received a chunk. */
  recordChunk(name: ChunkName, bytes: Uint8Array): void {
    if (this.#chunksByName.has(name)) return;
    this.#chunksByName.set(name, bytes.slice());
    try {
      this.headers.set(name, decodeRoot(bytes));
    } catch {
      // Most chunks are not roots.
    }
  }

  /** Returns a chunk that any store has received, or null. */
  bytesOf(name: ChunkName): Uint8Array | null {
    return this.#chunksByName.get(name) ?? null;
  }

  /** Returns all chunks of the checkpoint with this root. */
  chunksOf(root: ChunkName): readonly ChunkName[] {
    const known = this.#chunksByRoot.get(root);
    if (known !== undefined) return known;
    const names = new Set<ChunkName>();
    const search = reach(root, nodeHasher, (name) => names.has(name));
    for (let step = search.next(); !step.done;) {
      const { value } = step;
      if ('names' in value) for (const name of value.names) names.add(name);
      step = search.next(
        'get' in value ? value.get.map((name) => this.#chunksByName.get(name) ?? null) : undefined,
      );
    }
    const all = [...names];
    this.#chunksByRoot.set(root, all);
    return all;
  }

  /** Records that a node is about to commit a checkpoint of its current state or of an earlier one. */
  beforeCommit(node: string, { anchor, root, agreed }: Manifest): void {
    const after = this.#corruptAfterIndex.get(node) ?? Number.POSITIVE_INFINITY;
    if (!agreed && anchor.index > after) this.divergedRoots.add(root);
    const held = this.#pendingPoisonOf(node);
    if (!agreed && held !== null && anchor.index >= held.index) this.skippableRoots.set(root, held);
  }

  committed(node: string, manifest: Manifest): void {
    const others = this.storedBy(node).filter(({ anchor }) => anchor.index !== manifest.anchor.index);
    this.#manifestsByNode.set(
      node,
      [...others, manifest].sort((a, b) => a.anchor.index - b.anchor.index),
    );
  }

  dropped(node: string, at: Cursor): void {
    this.#manifestsByNode.set(
      node,
      this.storedBy(node).filter(({ anchor }) => !sameCursor(anchor, at)),
    );
  }

  recordCorruption(node: string, chunk: ChunkName): void {
    this.#corruptChunks.set(node, [...this.corruptChunksOf(node), chunk]);
  }

  corruptChunksOf(node: string): readonly ChunkName[] {
    return this.#corruptChunks.get(node) ?? [];
  }

  /** Returns true if a fault has corrupted any of the node's chunks. */
  hasDamage(node: string): boolean {
    return this.corruptNodes.has(node) || this.#corruptChunks.has(node);
  }

  wiped(node: string): void {
    this.#manifestsByNode.delete(node);
    this.corruptNodes.delete(node);
    this.#corruptChunks.delete(node);
  }
}
