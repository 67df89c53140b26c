import nodeModule from 'node:module';
import { setFlagsFromString } from 'node:v8';
import type { Heap } from '@smalti/platform-node/internal';

/**
 * The percentage by which a small heap may grow before the next full collection. This is the most that V8
 * would choose itself.
 */
const GROWTH_PERCENT = 300;
/** Leaves the decision to V8. */
const V8_DEFAULT_GROWTH = 0;
/**
 * A heap counts as small while it is within both of these limits: a fraction of the heap limit, and a fixed
 * number of bytes.
 */
const SMALL_HEAP_SHARE = 1 / 32;
const SMALL_HEAP_BYTES = 128 * 1024 * 1024;
const GROWTH_FLAG = /^--heap[-_]growing[-_]percent/;

/**
 * Lets a small heap grow further between full collections. V8 derives that headroom from the growth of the
 * heap itself, but charges buffers against it too. Most of a node's state is in buffers, so by default the
 * node would get only 8 MiB of headroom, and run a full collection twice a second while it writes or serves a
 * checkpoint. Use this only in a process that runs nothing but a node.
 * @param options the Node.js options of the process. If they set a growth percentage, it is left unchanged.
 */
export function paceCollector(
  heap: Pick<Heap, 'lasting' | 'limit' | 'collected'>,
  options: readonly string[],
  allowGrowth: (percent: number) => void = configureV8,
): void {
  if (options.some((option) => GROWTH_FLAG.test(option))) return;
  let allowed = V8_DEFAULT_GROWTH;
  const adjust = (): void => {
    const percent =
      heap.lasting <= Math.min(SMALL_HEAP_BYTES, heap.limit * SMALL_HEAP_SHARE)
        ? GROWTH_PERCENT
        : V8_DEFAULT_GROWTH;
    if (percent !== allowed) allowGrowth(percent);
    allowed = percent;
  };
  adjust();
  heap.collected(adjust);
}

function configureV8(percent: number): void {
  // Flush first: the next start would reject a compile cache that was written under different V8 flags.
  nodeModule.flushCompileCache();
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}
