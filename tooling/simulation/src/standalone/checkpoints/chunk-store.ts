import type { ChunkName, Hasher, SnapshotItem } from '@smalti/core';
import {
  type CheckpointHeader,
  type CheckpointRoot,
  ChunkPlan,
  DamagedChunk,
  nameOfChunk,
  verifyCheckpoint,
} from '@smalti/core/checkpoint';
import { CheckpointCutter, type CutCheckpoint, type ItemSource } from '@smalti/raft/internal';
import type { SimRandom } from '@smalti/simulator';

/** The probability that a requested chunk is lost, corrupted or duplicated. */
const FAULT_PROBABILITY = 0.1;

/** A checkpoint that was read in full. */
export interface LoadedCheckpoint {
  readonly root: CheckpointRoot;
  readonly items: readonly SnapshotItem[];
}

/** Stores chunks by name, for a program that uses checkpoints without a group. */
export class ChunkStore {
  readonly #hasher: Hasher;
  readonly #chunks = new Map<ChunkName, Uint8Array>();

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  get names(): Iterable<ChunkName> {
    return this.#chunks.keys();
  }

  put(bytes: Uint8Array): ChunkName {
    const name = nameOfChunk(bytes, this.#hasher);
    this.#chunks.set(name, bytes);
    return name;
  }

  /** @param bytes the bytes processed per step. */
  writeCheckpoint(
    header: CheckpointHeader,
    sections: ReadonlyMap<string, ItemSource>,
    bytes = Number.POSITIVE_INFINITY,
  ): CutCheckpoint {
    const cutter = new CheckpointCutter({ header, sections, hasher: this.#hasher });
    while (cutter.result === null)
      for (const chunk of cutter.step(bytes)) this.#chunks.set(chunk.name, chunk.bytes);
    if (cutter.step(bytes).length > 0) throw new Error('a complete checkpoint has more chunks to fetch');
    return cutter.result;
  }

  /** @throws DamagedChunk if the checkpoint is incomplete or incorrectly chunked. */
  read(name: ChunkName): LoadedCheckpoint {
    const items: SnapshotItem[] = [];
    const walk = verifyCheckpoint(name, this.#hasher);
    let step = walk.next();
    while (step.done !== true) {
      if ('items' in step.value) items.push(...step.value.items);
      const answer =
        'get' in step.value ? step.value.get.map((chunk) => this.#chunks.get(chunk) ?? null) : undefined;
      step = walk.next(answer);
    }
    return { root: step.value, items };
  }

  /**
   * Fetches a checkpoint's missing chunks from another chunk store, over a link that loses, corrupts and
   * duplicates chunks.
   *
   * @param whole returns whether a chunk is present together with its whole subtree.
   * @throws DamagedChunk if the checkpoint is invalid.
   */
  fetch(root: ChunkName, from: ChunkStore, random: SimRandom, whole: (name: ChunkName) => boolean): void {
    const plan = new ChunkPlan({ root, hasher: this.#hasher, whole });
    const asked = new Set<ChunkName>();
    const bytesOf = (name: ChunkName): Uint8Array => from.#chunks.get(name) ?? new Uint8Array(0);
    if (plan.add(root, bytesOf(root))) throw new Error('an unrequested chunk was accepted');
    while (!plan.done) {
      for (const name of plan.take(1 + random.below(8))) asked.add(name);
      if (plan.underWay !== asked.size)
        throw new Error(`${plan.underWay} chunks are in flight, of ${asked.size}`);
      if (asked.size === 0) continue;
      const name = random.pick([...asked]);
      const bytes = bytesOf(name);
      if (random.chance(FAULT_PROBABILITY)) checkCorruptRejected(plan, name, bytes);
      if (random.chance(FAULT_PROBABILITY)) plan.giveBack(name);
      else {
        if (!plan.add(name, bytes)) throw new Error(`chunk ${name} was requested, but is not accepted`);
        this.#chunks.set(name, bytes);
        if (random.chance(FAULT_PROBABILITY) && plan.add(name, bytes))
          throw new Error(`chunk ${name} is accepted twice`);
      }
      asked.delete(name);
    }
    const { total, added, reused } = plan.bytes;
    if (added + reused !== total) throw new Error(`${added} and ${reused} bytes have come of ${total}`);
  }
}

function checkCorruptRejected(plan: ChunkPlan, name: ChunkName, bytes: Uint8Array): void {
  const changed = bytes.slice();
  changed[0] = (changed[0] ?? 0) ^ 1;
  try {
    plan.add(name, changed);
  } catch (error) {
    if (error instanceof DamagedChunk && error.part === name) return;
    throw error;
  }
  throw new Error(`chunk ${name} was corrupted, but is accepted`);
}
