import { describe, expect, it } from 'vitest';
import { lastingLimit, processHeap } from '../../src/memory/heap.ts';

const MIB = 1024 * 1024;

describe('the heap of a process', () => {
  it.each([
    // As these versions tell it, with --max-old-space-size=512.
    [560, [], '12.4.254.21-node.33', 512],
    [704, [], '13.6.233.10-node.28', 512],
    [560, ['--max-semi-space-size=16'], '13.6.233.10-node.28', 512],
    [704, ['--max-old-space-size=512', '--max_semi_space_size=64'], '11.3.244.8-node.30', 512],
    // What cannot be is not believed.
    [560, ['--max-semi-space-size=1000'], '13.6.233.10-node.28', 140],
  ])('has for what lasts what is left of %d MiB with %j, V8 %s', (limit, options, v8, lasting) => {
    expect(lastingLimit(limit * MIB, options, v8)).toBe(lasting * MIB);
  });

  it('is measured', () => {
    expect(processHeap.lasting).toBeGreaterThan(MIB);
    expect(processHeap.used).toBeGreaterThanOrEqual(processHeap.lasting);
    expect(processHeap.limit).toBeGreaterThan(processHeap.used);
    expect(processHeap.machine).toBeGreaterThan(MIB);
    processHeap.collected(() => {})();
    processHeap.collect();
  });
});
