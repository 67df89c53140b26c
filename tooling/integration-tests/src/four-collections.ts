import { createHash } from 'node:crypto';
import type { Collections } from '@smalti/collections';

/** A long timeout, in milliseconds, because many calls queue behind each other. */
const LONG_TIMEOUT = { timeoutMs: 120_000 };
const WEAK_READ = { consistency: 'weak' } as const;
/**
 * The number of items written concurrently, with one call to each of the four collections per item. This
 * stays below a group handle's limit on pending calls.
 */
const CONCURRENCY = 200;

/** How items are written: one call per item, or one call per collection. */
export type WriteMode = 'single calls' | 'one call';

/** An item's representation in each collection. */
export interface Item {
  readonly key: string;
  readonly value: string;
  readonly priority: number;
}

/** Returns `count` items starting at `first`. */
export function makeItems(count: number, first = 0): Item[] {
  return Array.from({ length: count }, (_, i) => {
    const name = String(first + i).padStart(8, '0');
    return { key: `key ${name}`, value: `value ${name}`, priority: first + i };
  });
}

/** One collection of each kind, with the same items in all. */
export class FourCollections {
  readonly map;
  readonly set;
  readonly vec;
  readonly queue;

  constructor(collections: Collections) {
    this.map = collections.map<string>('map');
    this.set = collections.set('set');
    this.vec = collections.vec<string>('vec');
    this.queue = collections.priorityQueue<string>('queue');
  }

  async add(items: readonly Item[], mode: WriteMode = 'one call'): Promise<void> {
    if (mode === 'one call') return await this.#addAll(items);
    for (let from = 0; from < items.length; from += CONCURRENCY) {
      const some = items.slice(from, from + CONCURRENCY);
      await Promise.all(some.map((item) => this.#addAll([item])));
    }
  }

  async #addAll(items: readonly Item[]): Promise<void> {
    await Promise.all([
      this.map.extend(
        items.map(({ key, value }) => [key, value]),
        LONG_TIMEOUT,
      ),
      this.set.add(
        items.map(({ key }) => key),
        LONG_TIMEOUT,
      ),
      this.vec.extend(
        items.map(({ value }) => value),
        LONG_TIMEOUT,
      ),
      this.queue.extend(items, LONG_TIMEOUT),
    ]);
  }

  async clear(): Promise<void> {
    await Promise.all([this.map.clear(), this.set.clear(), this.vec.clear(), this.queue.clear()]);
  }

  /** Returns the current contents of the collections in this process: see {@link expectedTexts}. */
  async texts(): Promise<readonly string[]> {
    const [map, set, vec, queue]: string[][] = [[], [], [], []];
    for await (const [key, value] of this.map.entries(WEAK_READ)) map?.push(`${key}: ${value}`);
    for await (const key of this.set.values(WEAK_READ)) set?.push(key);
    for await (const value of this.vec.values(WEAK_READ)) vec?.push(value);
    for await (const { priority, key, value } of this.queue.entries(WEAK_READ))
      queue?.push(`${priority} ${key}: ${value}`);
    return [map, set, vec, queue].map((lines = []) => lines.join('\n'));
  }
}

/**
 * Returns the expected contents after adding these items in order. They are strings, so that large ones
 * compare quickly.
 */
export function expectedTexts(items: readonly Item[]): readonly string[] {
  return [
    items.map(({ key, value }) => `${key}: ${value}`).join('\n'),
    items.map(({ key }) => key).join('\n'),
    items.map(({ value }) => value).join('\n'),
    items.map(({ key, value, priority }) => `${priority} ${key}: ${value}`).join('\n'),
  ];
}

/** Hashes the result of {@link expectedTexts}. */
export function hashTexts(texts: readonly string[]): string {
  const hash = createHash('sha256');
  for (const text of texts) hash.update(`${text}\0`);
  return hash.digest('hex');
}
