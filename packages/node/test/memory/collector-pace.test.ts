import { describe, expect, it } from 'vitest';
import { paceCollector } from '../../src/memory/collector-pace.ts';

const MIB = 1024 * 1024;

/**
 * Simulates one garbage collection for each given heap size, in MiB. Returns the heap growth percentages that
 * were passed to V8, starting with the initial one.
 */
function reported(
  limitMiB: number,
  [first = 0, ...left]: readonly number[],
  options: readonly string[] = [],
) {
  const percents: number[] = [];
  let onCollected = () => {};
  const heap = {
    lasting: first * MIB,
    limit: limitMiB * MIB,
    collected: (listener: () => void) => {
      onCollected = listener;
      return () => {};
    },
  };
  paceCollector(heap, options, (percent) => percents.push(percent));
  for (const mib of left) {
    heap.lasting = mib * MIB;
    onCollected();
  }
  return percents;
}

describe('the pace of the garbage collector', () => {
  it('lets a small heap grow, and leaves a large one to V8', () => {
    expect(reported(16_384, [20, 30, 128, 129, 900, 40])).toEqual([300, 0, 300]);
  });

  it('adds no headroom if memory is short', () => {
    expect(reported(256, [20, 30])).toEqual([]);
    expect(reported(1024, [20, 33])).toEqual([300, 0]);
  });

  it.each(['--heap-growing-percent=20', '--heap_growing_percent=20'])('leaves %s unchanged', (option) => {
    expect(reported(4096, [20, 30], ['--v8-pool-size=1', option])).toEqual([]);
  });
});
