import { totalmem } from 'node:os';
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { resourceLimits } from 'node:worker_threads';
import { listNodeOptions } from './process-settings.ts';

/** The heap of the process that a node runs in. */
export interface Heap {
  /** Bytes in use, including garbage that V8 has not collected yet. */
  readonly used: number;
  /** Bytes in use outside the young generation, which holds mostly short-lived objects. */
  readonly lasting: number;
  /** The heap limit in bytes. The process crashes beyond it. */
  readonly limit: number;
  /** Bytes available to the whole process, on this machine or in this container. */
  readonly machine: number;
  /**
   * Bytes that the process has in physical memory. The allocator often keeps freed memory, so this need not
   * fall.
   */
  readonly resident: number;
  /**
   * Bytes that the heap and the buffers and strings outside it occupy. This falls when garbage is collected.
   */
  readonly allocated: number;
  /**
   * Calls `listener` after each full collection.
   * @returns a function that unsubscribes.
   */
  collected(listener: () => void): () => void;
  /**
   * Prompts V8 to run a full collection soon, in the background. An idle process may otherwise go minutes
   * without one.
   */
  collect(): void;
}

/** The heap spaces that are the same for every program, and are not counted. */
const UNCOUNTED_SPACES = /^(read_only|shared)/;

const MIB = 1024 * 1024;
/**
 * V8 starts a full collection when external memory has grown by 64 MiB since the last one. An allocation of
 * this size exceeds that threshold.
 */
const GC_TRIGGER_BYTES = 72 * MIB;

/** The semi-space of V8's other young collector, `--minor-ms`. Its young generation has two, not three. */
const MINOR_MS_SEMI_SPACE_MIB = 72;

const HOST_MEMORY_BYTES = hostMemory(totalmem(), process.constrainedMemory?.() ?? 0);

let lastResidentBytes = 0;

/** The heap of this process. */
export const processHeap: Heap = {
  get used() {
    return usedBytesInSpaces((space) => !UNCOUNTED_SPACES.test(space));
  },
  get lasting() {
    // Large objects count even while they are new, because they tend to live longer.
    return usedBytesInSpaces((space) => !UNCOUNTED_SPACES.test(space) && space !== 'new_space');
  },
  limit: readHeapLimit(),
  machine: HOST_MEMORY_BYTES,
  get resident() {
    try {
      lastResidentBytes = process.memoryUsage.rss();
    } catch {
      // On Linux the measurement opens a file, which fails while no descriptor is free.
    }
    return lastResidentBytes;
  },
  get allocated() {
    const { used_heap_size: heap, external_memory: outside } = getHeapStatistics();
    return heap + outside;
  },
  collected: (listener) => {
    const observer = new PerformanceObserver((list) => {
      const entries = list.getEntries() as { readonly detail?: { readonly kind?: number } }[];
      if (entries.some(({ detail }) => detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR)) listener();
    });
    observer.observe({ entryTypes: ['gc'] });
    return () => observer.disconnect();
  },
  collect: () => {
    // Untouched external memory costs nothing, but its allocation triggers a collection.
    new ArrayBuffer(GC_TRIGGER_BYTES);
  },
};

function readHeapLimit(): number {
  // Bun has no heap limit. In its place, it reports ten times the peak resident size so far.
  if (process.versions.bun !== undefined) return HOST_MEMORY_BYTES;
  return oldGenerationLimit(
    getHeapStatistics().heap_size_limit,
    listNodeOptions(process),
    HOST_MEMORY_BYTES,
    resourceLimits?.maxYoungGenerationSizeMb,
  );
}

function usedBytesInSpaces(counts: (space: string) => boolean): number {
  let used = 0;
  for (const space of getHeapSpaceStatistics()) if (counts(space.space_name)) used += space.space_used_size;
  return used;
}

/**
 * Returns the size of V8's old generation. V8 reports only its sum with the young generation, so this
 * repeats how V8 divides the heap. A size in `options` counts only if it fits `limit`, because a program may
 * have changed `NODE_OPTIONS` since its start.
 *
 * @param machine the memory of the machine or container, from which V8 derives the default semi-space.
 * @param workerYoungMiB the size of the young generation if this thread is a `Worker`. A flag in `options`
 * overrides it.
 */
export function oldGenerationLimit(
  limit: number,
  options: readonly string[],
  machine: number,
  workerYoungMiB?: number,
): number {
  const text = options.join(' ').replaceAll('_', '-').replaceAll('"', '');
  const has = (flag: string): boolean => new RegExp(`(^| )--?${flag}( |$)`).test(text);
  // The last flag wins, and V8 ignores a size of 0.
  const sizeOf = (flag: string): number =>
    Number([...text.matchAll(new RegExp(`-${flag}[= ]([\\d.]+)`, 'g'))].at(-1)?.[1] ?? 0);
  const limitMiB = limit / MIB;
  const heapMiB = sizeOf('max-heap-size');
  const oldMiB =
    Math.floor(((machine / MIB) * sizeOf('max-old-space-size-percentage')) / 100) ||
    sizeOf('max-old-space-size');
  // With both sizes, the young generation gets the rest, rounded up.
  if (oldMiB > 0 && oldMiB < heapMiB && heapMiB <= limitMiB && limitMiB < 2 * heapMiB) return oldMiB * MIB;

  const givenMiB = has('(optimize-for-size|lite-mode)') ? 1 : sizeOf('max-semi-space-size');
  let defaultMiB = workerYoungMiB ? workerYoungMiB / 3 : defaultSemiSpaceMiB(machine / MIB / 4);
  if (heapMiB === limitMiB) defaultMiB = defaultSemiSpaceMiB(heapMiB);
  const youngMiB = has('minor-ms')
    ? 2 * (givenMiB || MINOR_MS_SEMI_SPACE_MIB)
    : 3 * roundUpToPowerOfTwo(givenMiB || defaultMiB);
  if (oldMiB + youngMiB === limitMiB) return oldMiB * MIB;
  // An unseen flag may have made the young generation smaller.
  return Math.max(limit / 4, limit - youngMiB * MIB);
}

/** V8 gives a semi-space 1/32 of the heap, but at least 2 MiB and at most 32 MiB. */
function defaultSemiSpaceMiB(heapMiB: number): number {
  return Math.min(32, Math.max(2, heapMiB / 32));
}

function roundUpToPowerOfTwo(value: number): number {
  return 2 ** Math.ceil(Math.log2(value));
}

/** @param container the container's memory limit. Without a limit, it is 0 or more than `total`. */
function hostMemory(total: number, container: number): number {
  return container > 0 ? Math.min(total, container) : total;
}
