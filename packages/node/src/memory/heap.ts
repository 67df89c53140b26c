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

/** The heap of this process. */
export const processHeap: Heap = {
  get used() {
    return usedIn((space) => !COMMON.test(space));
  },
  get lasting() {
    // What is large is there for longer than it is new.
    return usedIn((space) => !COMMON.test(space) && space !== 'new_space');
  },
  limit: lastingLimit(getHeapStatistics().heap_size_limit, optionsOf(process), process.versions.v8),
  machine: machineMemory(totalmem(), process.constrainedMemory?.() ?? 0),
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
 * What is left of V8's limit for what lasts: three times `--max-semi-space-size` is for what is new.
 *
 * @param v8 its version: until 12, that size was 16 MiB unless something else is said, and 64 MiB since.
 */
export function lastingLimit(limit: number, options: readonly string[], v8: string): number {
  const said = options.flatMap((option) => /^--max[-_]semi[-_]space[-_]size=(\d+)$/.exec(option)?.[1] ?? []);
  const semiSpace = Number(said.at(-1) ?? (Number.parseInt(v8, 10) > 12 ? 64 : 16));
  return Math.max(limit / 4, limit - 3 * semiSpace * MIB);
}

function optionsOf({ env, execArgv }: NodeJS.Process): string[] {
  return [...(env.NODE_OPTIONS ?? '').split(/\s+/), ...execArgv];
}

/** @param container what a container may have: 0, or more than there is, if that is not bounded. */
function machineMemory(total: number, container: number): number {
  return container > 0 ? Math.min(total, container) : total;
}
