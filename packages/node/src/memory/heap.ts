import { totalmem } from 'node:os';
import { constants, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';

/** The heap of a process that a node runs in. */
export interface Heap {
  /** Bytes in use; what nobody needs any more is among them until V8 has collected it. */
  readonly used: number;
  /** Of those, the ones that have lasted: what is new is mostly soon of no use. */
  readonly lasting: number;
  /** So many there may be: with more the process ends. */
  readonly limit: number;
  /** Bytes that the whole process may have, on this machine or in this container. */
  readonly machine: number;
  /** Bytes that the process has in physical memory. The allocator often keeps freed memory, so this need not fall. */
  readonly resident: number;
  /** Bytes that the heap and the buffers and strings outside it occupy. This falls when garbage is collected. */
  readonly allocated: number;
  /** Calls after each time that V8 has collected all of it. @returns what stops that. */
  collected(look: () => void): () => void;
  /** Has V8 collect all of it soon, while the program goes on: a process that has little to do is not collected for minutes. */
  collect(): void;
}

/** What is the same for all programs. */
const COMMON = /^(read_only|shared)/;

const MIB = 1024 * 1024;
/** So much memory outside of its heap makes V8 begin to mark what is needed: 64 MiB more than when it last did. */
const PRESSING_BYTES = 72 * MIB;

const MACHINE_BYTES = machineMemory(totalmem(), process.constrainedMemory?.() ?? 0);

/** The heap of this process. */
export const processHeap: Heap = {
  get used() {
    return usedIn((space) => !COMMON.test(space));
  },
  get lasting() {
    // What is large is there for longer than it is new.
    return usedIn((space) => !COMMON.test(space) && space !== 'new_space');
  },
  limit: lastingLimit(
    getHeapStatistics().heap_size_limit,
    optionsOf(process),
    process.versions.v8,
    MACHINE_BYTES,
  ),
  machine: MACHINE_BYTES,
  get resident() {
    return process.memoryUsage.rss();
  },
  get allocated() {
    const { used_heap_size: heap, external_memory: outside } = getHeapStatistics();
    return heap + outside;
  },
  collected: (look) => {
    const observer = new PerformanceObserver((list) => {
      const entries = list.getEntries() as { readonly detail?: { readonly kind?: number } }[];
      if (entries.some(({ detail }) => detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR)) look();
    });
    observer.observe({ entryTypes: ['gc'] });
    return () => observer.disconnect();
  },
  collect: () => {
    // Memory outside of the heap that nobody has touched costs nothing, and makes V8 look what it can let go of.
    new ArrayBuffer(PRESSING_BYTES);
  },
};

function usedIn(counts: (space: string) => boolean): number {
  let used = 0;
  for (const space of getHeapSpaceStatistics()) if (counts(space.space_name)) used += space.space_used_size;
  return used;
}

/**
 * Returns the size of V8's old generation: its heap limit minus three semi-spaces.
 *
 * @param v8 the version of V8.
 * @param machine the memory of the machine or container, from which V8 derives the default semi-space.
 */
export function lastingLimit(limit: number, options: readonly string[], v8: string, machine: number): number {
  const given = options.flatMap((option) => /^--max[-_]semi[-_]space[-_]size=(\d+)$/.exec(option)?.[1] ?? []);
  const semiSpaceMiB = Number(given.at(-1) ?? defaultSemiSpaceMiB(Number.parseInt(v8, 10), machine));
  return Math.max(limit / 4, limit - 3 * semiSpaceMiB * MIB);
}

/** V8 sizes a semi-space in proportion to half of the machine's memory, rounded up to a power of two. */
function defaultSemiSpaceMiB(v8: number, machine: number): number {
  const oldMiB = machine / 2 / MIB;
  if (oldMiB <= 256) return 1;
  const [ratio, max] = v8 > 12 ? [32, 64] : [128, 16];
  return Math.min(max, 2 ** Math.ceil(Math.log2(oldMiB / ratio)));
}

function optionsOf({ env, execArgv }: NodeJS.Process): string[] {
  return [...(env.NODE_OPTIONS ?? '').split(/\s+/), ...execArgv];
}

/** @param container what a container may have: 0, or more than there is, if that is not bounded. */
function machineMemory(total: number, container: number): number {
  return container > 0 ? Math.min(total, container) : total;
}
