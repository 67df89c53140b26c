import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { describe, expect, it, vi } from 'vitest';
import { oldGenerationLimit, processHeap } from '../src/heap.ts';

const MIB = 1024 * 1024;
const HEAP_MODULE = JSON.stringify(new URL('../src/heap.ts', import.meta.url));

describe('the heap of a process', () => {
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
    [608, 24_000, [], 512],
    [560, 24_000, ['--max-semi-space-size=16'], 512],
    [704, 24_000, ['--max-old-space-size=512', '--max_semi_space_size=64'], 512],
    [262, 128, [], 256],
    [262, 256, [], 256],
    [268, 512, [], 256],
    [324, 600, [], 300],
    [536, 1_024, [], 512],
    [1_072, 2_048, [], 1_024],
    [2_144, 4_096, [], 2_048],
    // A program that fills the heap ends just below these sizes.
    [70, 24_000, ['--max-heap-size=70'], 58],
    [128, 24_000, ['"--max_heap_size=128"'], 116],
    [140, 256, ['--max-heap-size=140'], 116],
    [600, 24_000, ['--max-heap-size=600'], 504],
    [256, 24_000, ['--max-heap-size=256', '--max-semi-space-size=24'], 160],
    [120, 24_000, ['--max-old-space-size=24'], 24],
    // The program has set these for its children.
    [4_192, 24_000, ['--max-old-space-size=512'], 4_096],
    [4_192, 24_000, ['--max-heap-size=128'], 4_096],
    [608, 24_000, ['--max-old-space-size=600'], 512],
    // If the semi-space size is impossibly large, the old generation is taken to be a quarter of the limit.
    [560, 24_000, ['--max-semi-space-size=1000'], 140],
  ])('finds the old generation in a limit of %d MiB on %d MiB with %j', (limit, machine, options, old) => {
    expect(oldGenerationLimit(limit * MIB, options, machine * MIB)).toBe(old * MIB);
  });

  // This fails if a release of V8 sizes its generations in another way.
  it.each([
    [[]],
    [['--max-semi-space-size=0']],
    [['--max-semi-space-size=24']],
    [['--max-heap-size=1000']],
    [['--minor-ms']],
    [['--optimize-for-size']],
    [['--max-old-space-size=0', '--max-heap-size=560', '--max-semi-space-size=16']],
  ])('finds the old generation of a process with %j', (flags) => {
    const program = `import(${HEAP_MODULE}).then(({ processHeap }) => console.log(String(processHeap.limit)));`;
    const output = execFileSync(process.execPath, ['--max-old-space-size=512', ...flags, '-e', program]);
    expect(Number(output)).toBe(512 * MIB);
  });

  it('is limited only by the machine under Bun', () => {
    const program = `process.versions.bun = '1.5.0';
      import(${HEAP_MODULE}).then(({ processHeap }) => console.log(String(processHeap.limit)));`;
    const output = execFileSync(process.execPath, ['--max-old-space-size=64', '-e', program]);
    expect(Number(output)).toBe(processHeap.machine);
  });

  it.each([16, 400])(
    'finds the old generation of a Worker whose young generation has %d MiB',
    async (young) => {
      const program = `import(${HEAP_MODULE})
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
