import { type ChunkName, SmaltiError } from '@smalti/core';
import { type CheckpointRoot, ChunkPlan, DamagedChunk } from '@smalti/core/checkpoint';
import { type ArchiveClient, forEachConcurrently } from '../archive/archive-client.ts';
import {
  type ArchivedCheckpoint,
  type Generation,
  layoutOf,
  listGenerations,
  packKey,
} from '../archive/layout.ts';
import { readManifestObject } from '../archive/objects.ts';
import { PackSet } from '../archive/pack-set.ts';
import { fillTarget, type Target } from '../checkpoint/fill-target.ts';
import type { ChunkSource } from '../checkpoint/reachable-chunks.ts';
import { UsablePacks } from './usable-packs.ts';

/** The approximate total size of the chunks that are in memory at once. */
const BATCH_BYTES = 16 * 1024 * 1024;
const MAX_READ_BYTES = 2 * 1024 * 1024;

/** Called with the bytes read so far and the checkpoint's size. */
type Progress = (done: number, all: number) => void;

const chunkSources = new WeakMap<CheckpointDownload, ChunkSource>();

/**
 * Returns a reader that fetches the checkpoint's chunks in any order. It throws as the download's methods do.
 */
export function chunksOfDownload(download: CheckpointDownload): ChunkSource {
  return chunkSources.get(download) as ChunkSource;
}

/**
 * Reads one checkpoint from an archive, once, and verifies every chunk against the checkpoint's root hash.
 */
export class CheckpointDownload {
  /** The number of chunks read so far. */
  parts = 0;
  readonly #client: ArchiveClient;
  readonly #checkpoint: ArchivedCheckpoint;
  readonly #signal: AbortSignal;
  #packs: PackSet;
  readonly #plan: ChunkPlan;

  private constructor(client: ArchiveClient, checkpoint: ArchivedCheckpoint, signal: AbortSignal) {
    this.#client = client;
    this.#checkpoint = checkpoint;
    this.#signal = signal;
    this.#packs = new PackSet(client);
    this.#plan = new ChunkPlan({ root: checkpoint.root, hasher: client.ports.hasher, whole: () => false });
    chunkSources.set(this, {
      get: async (names) => {
        const batch = await this.#fetchChunks([...new Set(names)]);
        return names.map((name) => batch.get(name) ?? null);
      },
    });
  }

  /**
   * Reads the checkpoint's manifest, indexes and root.
   * @throws SmaltiError `ARCHIVE_FAILED`, or `STORAGE_CORRUPT` if an object is missing or corrupt. The other
   * methods throw the same errors.
   */
  static async open(
    client: ArchiveClient,
    checkpoint: ArchivedCheckpoint,
    signal: AbortSignal,
  ): Promise<CheckpointDownload> {
    const download = new CheckpointDownload(client, checkpoint, signal);
    await download.#open();
    return download;
  }

  /** The decoded root of the checkpoint. */
  get root(): CheckpointRoot {
    return this.#plan.root as CheckpointRoot;
  }

  /** The size of the checkpoint in bytes. */
  get bytes(): number {
    return this.#plan.bytes.total;
  }

  /** Reads all chunks, and discards them. */
  async verify(progress: Progress = () => {}): Promise<void> {
    for await (const _ of this.#readBatches(progress));
  }

  /**
   * Copies the checkpoint's chunks, except its root, into `target.store`, and then commits
   * `target.checkpoint`.
   */
  restore(target: Target, progress: Progress = () => {}): Promise<void> {
    return fillTarget(target, this.#readBatches(progress));
  }

  async #open(): Promise<void> {
    const { cluster, generation, index, time } = this.#checkpoint;
    const generations = await listGenerations(
      this.#client,
      layoutOf(this.#checkpoint),
      cluster,
      this.#signal,
    );
    const listed = generations.find((each) => each.generation === generation);
    const object = await readManifestObject(this.#client, this.#checkpoint, this.#signal);
    if (listed === undefined || object === null)
      throw this.#damageError('its manifest is missing or corrupt');
    await this.#loadPacks(listed, object.packs);
    await this.#readChunks(this.#plan.take(1));
    const { root } = this;
    if (root.cluster !== cluster || root.anchor.index !== index || root.time !== time) {
      throw this.#damageError(`its root belongs to index ${root.anchor.index} of cluster ${root.cluster}`);
    }
  }

  /**
   * Loads the manifest's packs. One that is lost or in cold storage does no harm if the checkpoint does not
   * need it.
   */
  async #loadPacks(listed: Generation, ids: readonly string[]): Promise<void> {
    const usable = new UsablePacks(this.#client, listed, this.#signal);
    const { root } = this.#checkpoint;
    const canAvoidCold = ids.some((id) => listed.cold.has(id)) && (await usable.hasTree(root));
    if (!canAvoidCold) {
      await this.#packs.load(listed, ids, this.#signal);
      const loaded = new Set(this.#packs.packs.map(({ id }) => id));
      const lost = ids.find((id) => !loaded.has(id));
      if (lost === undefined) return;
      if (!(await usable.hasTree(root)))
        throw this.#damageError(`${packKey(listed, lost)} or its index is missing or corrupt`);
    }
    this.#packs = usable.set;
  }

  async *#readBatches(progress: Progress): AsyncGenerator<ReadonlyMap<ChunkName, Uint8Array>, void> {
    const plan = this.#plan;
    while (!plan.done) {
      const names: ChunkName[] = [];
      for (let bytes = 0; bytes < BATCH_BYTES;) {
        const [name] = plan.take(1);
        if (name === undefined) break;
        names.push(name);
        bytes += plan.likelyBytes(name);
      }
      yield await this.#readChunks(names);
      progress(plan.bytes.added, plan.bytes.total);
    }
  }

  async #readChunks(names: readonly ChunkName[]): Promise<ReadonlyMap<ChunkName, Uint8Array>> {
    const batch = await this.#fetchChunks(names);
    try {
      for (const [name, bytes] of batch) this.#plan.add(name, bytes);
    } catch (error) {
      throw error instanceof DamagedChunk ? this.#damageError(error.message) : error;
    }
    this.parts += batch.size;
    return batch;
  }

  async #fetchChunks(names: readonly ChunkName[]): Promise<ReadonlyMap<ChunkName, Uint8Array>> {
    const absent = names.find((name) => !this.#packs.has(name));
    if (absent !== undefined) throw this.#damageError(`chunk ${absent} is in none of its packs`);
    const batch = new Map<ChunkName, Uint8Array>();
    await forEachConcurrently(this.#packs.plan(names, MAX_READ_BYTES), async (read) => {
      const chunks = await read.run(this.#signal);
      for (const [i, name] of read.names.entries())
        batch.set(name, this.#requireIntact(name, chunks[i] ?? null));
    });
    return batch;
  }

  #requireIntact(name: ChunkName, bytes: Uint8Array | null): Uint8Array {
    if (bytes === null)
      throw this.#damageError(`chunk ${name} in pack ${this.#packs.packOf(name)?.id} is corrupt`);
    return bytes;
  }

  #damageError(what: string): SmaltiError {
    const { index, generation } = this.#checkpoint;
    const message = `${this.#client.location}: the checkpoint at index ${index} is damaged: ${what}`;
    return new SmaltiError('STORAGE_CORRUPT', message, { details: { index, generation } });
  }
}
