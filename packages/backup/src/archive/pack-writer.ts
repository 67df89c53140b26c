import { ByteWriter, type ChunkName } from '@smalti/core';
import type { ArchiveClient } from './archive-client.ts';
import { type GenerationName, indexKey, packKey } from './layout.ts';
import { computePackId, encodeIndex, type IndexEntry } from './objects.ts';
import type { Pack, PackSet } from './pack-set.ts';

const MAX_PACKS_IN_FLIGHT = 2;

/** Collects chunks into packs, and uploads each pack and then its index. */
export class PackWriter {
  /** The packs that this writer has started to upload. */
  readonly written: Pack[] = [];
  readonly #client: ArchiveClient;
  readonly #generation: GenerationName;
  readonly #packs: PackSet;
  readonly #packBytes: number;
  readonly #signal: AbortSignal;
  readonly #pendingUploads: Promise<void>[] = [];
  #content = new ByteWriter();
  readonly #entries = new Map<ChunkName, IndexEntry>();

  /** @param packs receives each pack when its upload starts, with its chunks marked as whole. */
  constructor(
    client: ArchiveClient,
    generation: GenerationName,
    packs: PackSet,
    packBytes: number,
    signal: AbortSignal,
  ) {
    this.#client = client;
    this.#generation = generation;
    this.#packs = packs;
    this.#packBytes = packBytes;
    this.#signal = signal;
  }

  /** Returns true if the chunk is in the pack that is being filled. */
  has(name: ChunkName): boolean {
    return this.#entries.has(name);
  }

  async add(name: ChunkName, bytes: Uint8Array): Promise<void> {
    if (this.#content.length + bytes.length > this.#packBytes) await this.#flush();
    this.#entries.set(name, { name, offset: this.#content.length, length: bytes.length });
    this.#content.raw(bytes);
  }

  /** Resolves when all chunks are durable in the archive. */
  async finish(): Promise<void> {
    await this.#flush();
    await Promise.all(/* mark: packs-in-flight */ this.#pendingUploads);
  }

  async #flush(): Promise<void> {
    if (this.#entries.size === 0) return;
    if (this.#pendingUploads.length >= MAX_PACKS_IN_FLIGHT) await this.#pendingUploads.shift();
    const entries = [...this.#entries.values()];
    const [content, index] = [this.#content.finish(), encodeIndex(entries)];
    const id = computePackId(index, this.#client.ports.hasher);
    const pack = { generation: this.#generation, id, bytes: content.length };
    this.#entries.clear();
    this.#content = new ByteWriter();
    this.#packs.add(pack, entries, { isWhole: true });
    this.written.push(pack);
    const upload = this.#upload(id, content, index);
    // Prevent an unhandled rejection: the upload may fail before it is awaited. The error is thrown when it
    // is awaited.
    upload.catch(() => {});
    this.#pendingUploads.push(upload);
  }

  async #upload(id: string, content: Uint8Array, index: Uint8Array): Promise<void> {
    await this.#client.put(packKey(this.#generation, id), content, this.#signal);
    await this.#client.put(indexKey(this.#generation, id), index, this.#signal);
  }
}
