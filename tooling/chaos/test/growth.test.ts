import { expect, it } from 'vitest';
import { type LiveMemory, liveMemoryGrowth } from '../src/soak/live-memory.ts';
import { excessGrowth, minimumUsage, type Usage } from '../src/soak/usage.ts';

const MIB = 1024 * 1024;
const BEFORE: Usage = { memoryBytes: 200 * MIB, descriptors: 40, files: 10, fileBytes: 100 * MIB };

it('lasting resource growth is reported, and fluctuation is not', () => {
  expect(
    excessGrowth('n1', BEFORE, { ...BEFORE, memoryBytes: 250 * MIB, descriptors: 44, files: 12 }),
  ).toEqual([]);
  const after = { memoryBytes: 400 * MIB, descriptors: 1_040, files: 100, fileBytes: 900 * MIB };
  expect(excessGrowth('n1', BEFORE, after)).toHaveLength(4);
  expect(excessGrowth('n1', BEFORE, { ...BEFORE, descriptors: 49 })).toEqual([
    'n1 has 49 descriptors at the end, and had 40',
  ]);
});

it('the minimum of several samples counts, separately for each resource', () => {
  expect(minimumUsage([BEFORE, { ...BEFORE, memoryBytes: MIB, files: 11 }])).toEqual({
    ...BEFORE,
    memoryBytes: MIB,
  });
});

it('growth of live memory is reported, even if the process barely grows', () => {
  const live: LiveMemory = {
    heapBytes: 20 * MIB,
    bufferBytes: 16 * MIB,
    unneededBytes: 100 * MIB,
    handles: {},
  };
  const [before, after] = [new Map([['n1', live]]), new Map([['n2', live]])];
  expect(liveMemoryGrowth(before, after.set('n1', { ...live, unneededBytes: 400 * MIB }))).toEqual([]);
  expect(liveMemoryGrowth(before, after.set('n1', { ...live, heapBytes: 30 * MIB }))).toEqual([
    `n1 has ${30 * MIB} heapBytes at the end, and had ${20 * MIB}`,
  ]);
});
