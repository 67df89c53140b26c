import nodeModule from 'node:module';
import { setFlagsFromString } from 'node:v8';
import type { Heap } from './heap.ts';

/** By so many percent a small heap may grow until V8 collects all of it again: the most that V8 allows by itself. */
const GROWTH_PERCENT = 300;
/** V8 decides. */
const NONE = 0;
/** A heap is small up to this share of its limit, and up to so many bytes. */
const SMALL_SHARE = 1 / 32;
const SMALL_BYTES = 128 * 1024 * 1024;
const OPTION = /^--heap[-_]growing[-_]percent/;

/**
 * Gives a small heap room. V8 measures the room by how fast the heap itself grows, but counts buffers against it too. Most of a
 * node's state is in buffers, so it would get 8 MiB, and collect all of its heap twice a second while it cuts or serves a
 * checkpoint. For a process that is a node and nothing else.
 *
 * @param options of Node.js, that the process was started with: if they name a growth, that stays.
 */
export function paceCollector(
  heap: Pick<Heap, 'lasting' | 'limit' | 'collected'>,
  options: readonly string[],
  allowGrowth: (percent: number) => void = tellV8,
): void {
  if (options.some((option) => OPTION.test(option))) return;
  let allowed = NONE;
  const look = (): void => {
    const percent = heap.lasting <= Math.min(SMALL_BYTES, heap.limit * SMALL_SHARE) ? GROWTH_PERCENT : NONE;
    if (percent !== allowed) allowGrowth(percent);
    allowed = percent;
  };
  look();
  heap.collected(look);
}

function tellV8(percent: number): void {
  // Compiled code that is kept under other options than those of a start is refused by the next one.
  nodeModule.flushCompileCache();
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}
