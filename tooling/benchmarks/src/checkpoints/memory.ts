import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapSpaceStatistics } from 'node:v8';

/** The memory of a process, in bytes. */
export interface Memory {
  readonly rss: number;
  readonly heapUsed: number;
  /** The allocated pages of V8's heap, used or not. */
  readonly heapTotal: number;
  /** The part of `heapTotal` in the young generation. */
  readonly young: number;
  /** Memory outside the heap, mostly buffers. */
  readonly external: number;
  readonly arrayBuffers: number;
}

/**
 * Forces `collections` garbage collections and returns the memory use. Several are needed because one collection can release objects
 * that retain others. With `all`, it uses V8's last-resort collections, which also release empty pages.
 */
export async function memoryAfter(collections: number, all = false): Promise<Memory> {
  for (let i = 0; i < collections; i++) {
    globalThis.gc?.({ type: 'major', execution: 'sync', flavor: all ? 'last-resort' : 'regular' });
    await sleep(50);
  }
  const { rss, heapUsed, heapTotal, external, arrayBuffers } = process.memoryUsage();
  const young = getHeapSpaceStatistics()
    .filter(({ space_name }) => space_name.startsWith('new_'))
    .reduce((sum, { physical_space_size }) => sum + physical_space_size, 0);
  return { rss, heapUsed, heapTotal, young, external, arrayBuffers };
}
