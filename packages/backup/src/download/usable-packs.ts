import { type ChunkName, SmaltiError } from '@smalti/core';
import { type CheckpointFormat, DamagedChunk, openRoot } from '@smalti/core/checkpoint';
import { checkChunk, type ExpectedChunk, mayHaveChildren } from '@smalti/core/internal';
import { type ArchiveClient, forEachConcurrently } from '../archive/archive-client.ts';
import type { Generation } from '../archive/layout.ts';
import { PackSet } from '../archive/pack-set.ts';

const MAX_READ_BYTES = 2 * 1024 * 1024;

/**
 * The packs of a generation that are neither lost nor in cold storage. A manifest also names packs that only
 * earlier checkpoints need, so only a walk of its tree shows whether a loss concerns a checkpoint.
 */
export class UsablePacks {
  readonly set: PackSet;
  readonly #client: ArchiveClient;
  readonly #generation: Generation;
  readonly #signal: AbortSignal;
  #loading: Promise<void> | null = null;

  constructor(client: ArchiveClient, generation: Generation, signal: AbortSignal) {
    this.set = new PackSet(client);
    this.#client = client;
    this.#generation = generation;
    this.#signal = signal;
  }

  /**
   * Returns true if the packs have every chunk of a checkpoint. It reads the inner nodes, except below those
   * that an earlier call has found whole.
   * @throws SmaltiError `ARCHIVE_FAILED` if a retry may help.
   */
  async hasTree(root: ChunkName): Promise<boolean> {
    const { indexes, cold } = this.#generation;
    const warm = [...indexes.keys()].filter((id) => !cold.has(id));
    this.#loading ??= this.set.load(this.#generation, warm, this.#signal);
    try {
      await this.#loading;
      const bytes = (await this.#read([root])).get(root);
      if (bytes == null) return false;
      const { format, sections } = openRoot(root, bytes, this.#client.ports.hasher);
      const tops = sections.flatMap(({ top, items, bytes }): ExpectedChunk[] =>
        top === null ? [] : [{ kind: 'node', name: top, level: null, items, bytes }],
      );
      return await this.#hasSubtrees(tops, format);
    } catch (error) {
      this.#signal.throwIfAborted();
      if (error instanceof DamagedChunk || (error instanceof SmaltiError && !error.retryable)) return false;
      throw error;
    }
  }

  /** A chunk is marked after its subtree, so the marks also stay true if the walk finds a loss. */
  async #hasSubtrees(chunks: readonly ExpectedChunk[], format: CheckpointFormat): Promise<boolean> {
    if (!chunks.every(({ name }) => this.set.has(name))) return false;
    const parents = chunks.filter((each) => mayHaveChildren(each, format) && !this.set.isWhole(each.name));
    const read = await this.#read(parents.map(({ name }) => name));
    for (const parent of parents) {
      const bytes = read.get(parent.name);
      if (bytes == null) return false;
      const { below } = checkChunk(bytes, parent, format, this.#client.ports.hasher);
      if (!(await this.#hasSubtrees(below, format))) return false;
      this.set.markWhole(parent.name);
    }
    return true;
  }

  async #read(names: readonly ChunkName[]): Promise<ReadonlyMap<ChunkName, Uint8Array | null>> {
    const chunks = new Map<ChunkName, Uint8Array | null>();
    await forEachConcurrently(this.set.plan(names, MAX_READ_BYTES), async (read) => {
      const found = await read.run(this.#signal);
      for (const [i, name] of read.names.entries()) chunks.set(name, found[i] ?? null);
    });
    return chunks;
  }
}
