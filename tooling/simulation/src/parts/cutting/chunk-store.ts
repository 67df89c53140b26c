import {
  CheckpointCutter,
  type CheckpointHeader,
  type CheckpointRoot,
  type CutCheckpoint,
  DamagedPart,
  type Hasher,
  type ItemSource,
  nameOfPart,
  type PartName,
  PartPlan,
  type SnapshotItem,
  verifyCheckpoint,
} from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';

/** The probability that a requested chunk is lost, corrupted or duplicated. */
const FAULT_PROBABILITY = 0.1;

/** A checkpoint that was read in full. */
export interface ReadCheckpoint {
  readonly root: CheckpointRoot;
  readonly items: readonly SnapshotItem[];
}

/** Stores chunks by name, for a program that uses checkpoints without a group. */
export class ChunkStore {
  readonly #hasher: Hasher;
  readonly #parts = new Map<PartName, Uint8Array>();

  constructor(hasher: Hasher) {
    this.#hasher = hasher;
  }

  get names(): Iterable<PartName> {
    return this.#parts.keys();
  }

  put(bytes: Uint8Array): PartName {
    const name = nameOfPart(bytes, this.#hasher);
    this.#parts.set(name, bytes);
    return name;
  }

  /** @param bytes the bytes processed per step. */
  cut(
    header: CheckpointHeader,
    sections: ReadonlyMap<string, ItemSource>,
    bytes = Number.POSITIVE_INFINITY,
  ): CutCheckpoint {
    const cutter = new CheckpointCutter({ header, sections, hasher: this.#hasher });
    while (cutter.result === null)
      for (const part of cutter.step(bytes)) this.#parts.set(part.name, part.bytes);
    if (cutter.step(bytes).length > 0) throw new Error('a complete checkpoint has more parts to fetch');
    return cutter.result;
  }

  /** @throws DamagedPart if the checkpoint is incomplete or incorrectly chunked. */
  read(name: PartName): ReadCheckpoint {
    const items: SnapshotItem[] = [];
    const walk = verifyCheckpoint(name, this.#hasher);
    let step = walk.next();
    while (step.done !== true) {
      if ('items' in step.value) items.push(...step.value.items);
      const answer =
        'get' in step.value ? step.value.get.map((part) => this.#parts.get(part) ?? null) : undefined;
      step = walk.next(answer);
    }
    return { root: step.value, items };
  }

  /**
   * Fetches a checkpoint's missing chunks from another chunk store, over a link that loses, corrupts and duplicates chunks.
   *
   * @param whole returns whether a chunk is present together with its whole subtree.
   * @throws DamagedPart if the checkpoint is invalid.
   */
  fetch(root: PartName, from: ChunkStore, random: SimRandom, whole: (name: PartName) => boolean): void {
    const plan = new PartPlan({ root, hasher: this.#hasher, whole });
    const asked = new Set<PartName>();
    const bytesOf = (name: PartName): Uint8Array => from.#parts.get(name) ?? new Uint8Array(0);
    if (plan.add(root, bytesOf(root))) throw new Error('an unrequested part was accepted');
    while (!plan.done) {
      for (const name of plan.take(1 + random.below(8))) asked.add(name);
      if (plan.underWay !== asked.size)
        throw new Error(`${plan.underWay} parts are in flight, of ${asked.size}`);
      if (asked.size === 0) continue;
      const name = random.pick([...asked]);
      const bytes = bytesOf(name);
      if (random.chance(FAULT_PROBABILITY)) refuseChanged(plan, name, bytes);
      if (random.chance(FAULT_PROBABILITY)) plan.giveBack(name);
      else {
        if (!plan.add(name, bytes)) throw new Error(`part ${name} was requested, but is not accepted`);
        this.#parts.set(name, bytes);
        if (random.chance(FAULT_PROBABILITY) && plan.add(name, bytes))
          throw new Error(`part ${name} is accepted twice`);
      }
      asked.delete(name);
    }
    const { total, added, reused } = plan.bytes;
    if (added + reused !== total) throw new Error(`${added} and ${reused} bytes have come of ${total}`);
  }
}

function refuseChanged(plan: PartPlan, name: PartName, bytes: Uint8Array): void {
  const changed = bytes.slice();
  changed[0] = (changed[0] ?? 0) ^ 1;
  try {
    plan.add(name, changed);
  } catch (error) {
    if (error instanceof DamagedPart && error.part === name) return;
    throw error;
  }
  throw new Error(`part ${name} was corrupted, but is accepted`);
}
