import {
  type CheckpointRoot,
  type Cursor,
  decodeRoot,
  type Manifest,
  type PartName,
  reach,
  sameCursor,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import type { Place } from './skips.ts';

/** The checkpoints of all nodes, as their stores were told, and which of them cannot be like the others. */
export class Checkpoints {
  /** Roots of states that had a bit turned over. */
  readonly odd = new Set<PartName>();
  /** Roots of states with a command that others may skip, and its entry. */
  readonly doubtful = new Map<PartName, Place>();
  /** What checkpoints say of themselves, by their roots, as far as a store was given those. */
  readonly headers = new Map<PartName, CheckpointRoot>();
  /** Nodes of whose checkpoints something was damaged behind their backs. */
  readonly rotten = new Set<string>();
  /**
   * Markers and what came of them, by what leaders have written; logs that were made to begin at a checkpoint; starts
   * with the state of one; entries that were pruned; and packs of parts that stores have removed or written anew, as nobody
   * needed what was in them.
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
  /** When a leader has last written that a checkpoint is agreed. */
  agreedAt = Number.NEGATIVE_INFINITY;
  /** Nodes whose log was made to begin at a checkpoint, and whose state is to follow. */
  readonly #installing = new Set<string>();
  /** Nodes that have found that their state is not what a majority has. */
  readonly #hiding = new Set<string>();
  readonly #of = new Map<string, Manifest[]>();
  /** Every part that any store was given, and what each root reaches. */
  readonly #bytes = new Map<PartName, Uint8Array>();
  readonly #reached = new Map<PartName, readonly PartName[]>();
  readonly #heldBy: (node: string) => Place | null;
  /** By node: after which entry its state is not what it should be. */
  readonly #flips = new Map<string, number>();

  /** @param heldBy as {@link Skips.heldBy}. */
  constructor(heldBy: (node: string) => Place | null) {
    this.#heldBy = heldBy;
  }

  /** Nodes whose state is not what it should be. */
  get flipped(): readonly string[] {
    return [...this.#flips.keys()];
  }

  /** A bit of the state of a node turns over, after it has applied that entry. */
  flip(node: string, after: number): void {
    if (!this.#flips.has(node)) this.#flips.set(node, after);
  }

  /** A node has found that its state is not what a majority has: peers see none of its checkpoints until it has another. */
  hides(node: string): void {
    this.#hiding.add(node);
  }

  /** The log of a node begins at a checkpoint. */
  installed(node: string): void {
    this.counts.installs += 1;
    this.#installing.add(node);
  }

  /** Its state is that of a checkpoint from now on. */
  restored(node: string): void {
    if (!this.#installing.delete(node)) this.counts.restarts += 1;
    this.#flips.delete(node);
    this.#hiding.delete(node);
  }

  /** Its process has ended, and its state with it. */
  ended(node: string): void {
    this.#installing.delete(node);
    this.#flips.delete(node);
    this.#hiding.delete(node);
  }

  /** Those that a node has on disk, oldest first. */
  of(node: string): readonly Manifest[] {
    return this.#of.get(node) ?? [];
  }

  /** Those that it shows to peers. */
  shownBy(node: string): readonly Manifest[] {
    return this.#hiding.has(node) ? [] : this.of(node);
  }

  /** The newest on which there is agreement, or null. */
  newestAgreed(node: string): Manifest | null {
    return this.of(node).findLast(({ agreed }) => agreed) ?? null;
  }

  /** A store was opened. */
  opened(node: string, manifests: readonly Manifest[]): void {
    this.#of.set(node, [...manifests]);
  }

  /** A store is given a part. */
  putting(name: PartName, bytes: Uint8Array): void {
    if (this.#bytes.has(name)) return;
    this.#bytes.set(name, bytes.slice());
    try {
      this.headers.set(name, decodeRoot(bytes));
    } catch {
      // Most parts are no roots.
    }
  }

  /** All parts of the checkpoint with that root. */
  partsOf(root: PartName): readonly PartName[] {
    const known = this.#reached.get(root);
    if (known !== undefined) return known;
    const names = new Set<PartName>();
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

  /** A node is about to make that checkpoint known: it is of a state that the node has or had. */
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

  wiped(node: string): void {
    this.#of.delete(node);
    this.rotten.delete(node);
  }
}
