import type { ArchivedChunks, ChunkName, ChunkRead } from '@smalti/core';
import { isNameOf } from '@smalti/core/checkpoint';
import { type ArchiveClient, forEachConcurrently } from './archive-client.ts';
import { type ChunkLocation, ChunkTable } from './chunk-table.ts';
import { type Generation, type GenerationName, indexKey, nameOf, packKey } from './layout.ts';
import { decodeIndex, type IndexEntry, MAX_OBJECT_BYTES } from './objects.ts';

/**
 * Chunks that are at most this far apart are fetched with one request, because a request costs more than the
 * bytes between them.
 */
const MAX_GAP_BYTES = 64 * 1024;

/** A pack whose index is loaded. */
export interface Pack {
  readonly generation: GenerationName;
  readonly id: string;
  readonly bytes: number;
}

type LocatedChunk = ChunkLocation & { readonly name: ChunkName };

/** A subset of an archive's packs, with the location of each chunk in those packs. */
export class PackSet implements ArchivedChunks {
  readonly packs: Pack[] = [];
  readonly #client: ArchiveClient;
  readonly #table = new ChunkTable();

  constructor(client: ArchiveClient) {
    this.#client = client;
  }

  has(name: ChunkName): boolean {
    return this.#table.get(name) !== null;
  }

  packOf(name: ChunkName): Pack | undefined {
    return this.packs[this.#table.get(name)?.pack ?? -1];
  }

  /**
   * Records that a chunk's subtree needs no further walk. Returns the chunk's pack, or undefined if the set
   * lacks the chunk.
   */
  markWhole(name: ChunkName): Pack | undefined {
    return this.packs[this.#table.mark(name) ?? -1];
  }

  isWhole(name: ChunkName): boolean {
    return this.#table.isMarked(name);
  }

  clearWhole(): void {
    this.#table.clearMarks();
  }

  add(pack: Pack, entries: readonly IndexEntry[], { isWhole = false } = {}): void {
    const number = this.packs.push(pack) - 1;
    for (const { name, offset, length } of entries)
      this.#table.add(name, { pack: number, offset, length }, isWhole);
  }

  /**
   * Loads the indexes of these packs. A pack is skipped unless its index is intact and the pack is listed
   * with the right size.
   */
  async load(
    generation: Generation,
    ids: Iterable<string>,
    signal: AbortSignal,
    progress = (): void => {},
  ): Promise<void> {
    const name = nameOf(generation);
    await forEachConcurrently(ids, async (id) => {
      const bytes = generation.packs.get(id);
      if (bytes === undefined) return;
      const pack = { generation: name, id, bytes };
      const entries = await this.#readIndex(pack, signal);
      if (entries !== null) this.add(pack, entries);
      progress();
    });
  }

  /** Reads a whole pack back. Returns false if the pack or its index is missing or corrupt. */
  async verify(pack: Pack, signal: AbortSignal, pace: () => Promise<void>): Promise<boolean> {
    const entries = await this.#readIndex(pack, signal);
    const bytes = await this.#client.get(
      packKey(pack.generation, pack.id),
      { offset: 0, length: pack.bytes },
      signal,
    );
    if (entries === null || bytes === null) return false;
    for (const { name, offset, length } of entries) {
      if (!isNameOf(name, bytes.subarray(offset, offset + length), this.#client.ports.hasher)) return false;
      await pace();
    }
    return true;
  }

  /**
   * Returns false if a pack or its index is gone. It reads one byte of each, which also fails if the store
   * refuses to send it.
   */
  async probe(packs: readonly Pack[], signal: AbortSignal): Promise<boolean> {
    let isPresent = true;
    const keys = packs.flatMap(({ generation, id }) => [packKey(generation, id), indexKey(generation, id)]);
    await forEachConcurrently(keys, async (key) => {
      if ((await this.#client.get(key, { offset: 0, length: 1 }, signal))?.length !== 1) isPresent = false;
    });
    return isPresent;
  }

  plan(names: Iterable<ChunkName>, maxBytes: number): readonly ChunkRead[] {
    const placed: LocatedChunk[] = [];
    for (const name of names) {
      const place = this.#table.get(name);
      if (place !== null) placed.push({ ...place, name });
    }
    const runs: LocatedChunk[][] = [];
    for (const chunk of placed.sort((a, b) => a.pack - b.pack || a.offset - b.offset)) {
      const run = runs.at(-1) ?? [];
      const [first, last] = [run[0], run.at(-1)];
      const joins =
        first?.pack === chunk.pack &&
        chunk.offset - endOf(last as LocatedChunk) <= MAX_GAP_BYTES &&
        endOf(chunk) - first.offset <= maxBytes;
      if (joins) run.push(chunk);
      else runs.push([chunk]);
    }
    return runs.map((run) => this.#createRead(run));
  }

  #createRead(chunks: readonly LocatedChunk[]): ChunkRead {
    const { pack, offset } = chunks[0] as LocatedChunk;
    const length = endOf(chunks.at(-1) as LocatedChunk) - offset;
    const { generation, id } = this.packs[pack] as Pack;
    const run = async (signal: AbortSignal): Promise<(Uint8Array | null)[]> => {
      const range = await this.#client.get(packKey(generation, id), { offset, length }, signal);
      return chunks.map((chunk) => {
        // Copy the bytes. A view would also keep the gaps between the chunks in memory.
        const bytes = new Uint8Array(range?.subarray(chunk.offset - offset, endOf(chunk) - offset) ?? []);
        return isNameOf(chunk.name, bytes, this.#client.ports.hasher) ? bytes : null;
      });
    };
    return { names: chunks.map(({ name }) => name), bytes: length, run };
  }

  async #readIndex({ generation, id, bytes }: Pack, signal: AbortSignal): Promise<IndexEntry[] | null> {
    const index = await this.#client.get(
      indexKey(generation, id),
      { offset: 0, length: MAX_OBJECT_BYTES },
      signal,
    );
    return index === null ? null : decodeIndex(index, id, bytes, this.#client.ports.hasher);
  }
}

function endOf({ offset, length }: ChunkLocation): number {
  return offset + length;
}
