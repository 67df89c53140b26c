import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { describe, expect, it, vi } from 'vitest';
import { oldGenerationLimit, processHeap } from '../src/heap.ts';

const MIB = 1024 * 1024;

describe('the heap of a process', () => {
  const [NODE_22, NODE_24] = ['12.4.254.21-node.33', '13.6.233.10-node.28'];

  it('keeps the last resident size while no file descriptor is free', () => {
    const rss = vi
      .spyOn(process.memoryUsage, 'rss')
      .mockReturnValueOnce(MIB)
      .mockImplementationOnce(() => {
        throw new Error('EMFILE');
      })
      .mockReturnValueOnce(2 * MIB);
    expect([processHeap.resident, processHeap.resident, processHeap.resident]).toEqual([MIB, MIB, 2 * MIB]);
    rss.mockRestore();
  });

  it.each([
    // These limits were read from Node.js: on a large machine with --max-old-space-size=512, and in
    // containers without that flag.
    [560, 24_000, [], NODE_22, 512],
    [704, 24_000, [], NODE_24, 512],
    [560, 24_000, ['--max-semi-space-size=16'], NODE_24, 512],
    [704, 24_000, ['--max-old-space-size=512', '--max_semi_space_size=64'], NODE_22, 512],
    [259, 256, [], NODE_24, 256],
    [259, 512, [], NODE_24, 256],
    [560, 1_024, [], NODE_24, 512],
    [1_120, 2_048, [], NODE_24, 1_024],
    [524, 1_024, [], NODE_22, 512],
    // If the semi-space size is impossibly large, the old generation is taken to be a quarter of the limit.
    [560, 24_000, ['--max-semi-space-size=1000'], NODE_24, 140],
  ])(
    'finds the old generation in a limit of %d MiB on %d MiB with %j, V8 %s',
    (limit, machine, options, v8, old) => {
      expect(oldGenerationLimit(limit * MIB, options, v8, machine * MIB)).toBe(old * MIB);
    },
  );

  it.each([16, 400])(
    'finds the old generation of a Worker whose young generation has %d MiB',
    async (young) => {
      const program = `import(${JSON.stringify(new URL('../src/heap.ts', import.meta.url))})
      .then(({ processHeap }) => require('node:worker_threads').parentPort.postMessage(processHeap.limit));`;
      const resourceLimits = { maxOldGenerationSizeMb: 512, maxYoungGenerationSizeMb: young };
      expect(await once(new Worker(program, { eval: true, resourceLimits }), 'message')).toEqual([512 * MIB]);
    },
  );

  it('is measured', () => {
    expect(processHeap.lasting).toBeGreaterThan(MIB);
    expect(processHeap.used).toBeGreaterThanOrEqual(processHeap.lasting);
    expect(processHeap.limit).toBeGreaterThan(processHeap.used);
    expect(processHeap.machine).toBeGreaterThan(MIB);
    expect(Math.min(processHeap.resident, processHeap.allocated)).toBeGreaterThan(MIB);
    processHeap.collected(() => {})();
    processHeap.collect();
  });
});
