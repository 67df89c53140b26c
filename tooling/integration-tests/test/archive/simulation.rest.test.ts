import { seeds, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { runRestores } from '../../src/archive/restore-run.ts';
import { runArchive } from '../../src/archive/run.ts';

const SEEDS = seeds([1, 2, 3], 300);
/** Most of these seeds have found a fault in the rules by which layout 1 infers histories and dates. */
const LAYOUT_1_SEEDS = [
  9, 30, 46, 78, 92, 102, 120, 122, 140, 168, 34245516, 34245552, 34245592, 141605184, 211516882, 281845740,
  446017032, 446017045, 517146418, 699840776, 699840844, 822510459,
];

describe('concurrent uploads to an archive, with pauses, crashes and late requests', {
  timeout: 300_000,
}, () => {
  it.each(SEEDS)('never lose a backup that was reported as done: seed %i', async (seed) => {
    const { problems, uploads, deletedGenerations } = await runArchive(seed);
    expect(problems).toEqual([]);
    expect(Math.min(uploads, deletedGenerations)).toBeGreaterThan(0);
  });
});

describe('ten days of backups, with store faults, leader changes, wrong clocks and a second writer', {
  timeout: 300_000,
}, () => {
  it.each([
    ...seeds([30, ...(THOROUGH ? [446017045, 705884746] : [])], 60).map((seed) => [2, seed] as const),
    ...(THOROUGH ? seeds(LAYOUT_1_SEEDS, 40) : [30]).map((seed) => [1, seed] as const),
  ])('offer only true states, and keep what retention promises: layout %i, seed %i', async (layout, seed) => {
    const { problems, counts, mayKeepAllCheckpoints } = await runRestores(seed, layout);
    expect(problems).toEqual([]);
    expect(counts.restores).toBeGreaterThan(100);
    expect(counts.deletedSegments).toBeGreaterThan(0);
    if (!mayKeepAllCheckpoints || seed === 30) expect(counts.deletedManifests).toBeGreaterThan(0);
    // Even seeds have a copy, but an outage can keep one of the two clusters from writing.
    expect(Math.min(counts.histories, 2)).toBe(Math.max(counts.writers, 1));
    if (seed === 30) expect(counts.writers).toBe(2);
  });

  it.runIf(THOROUGH)('replay exactly', async () => {
    expect(await runRestores(2, 2)).toEqual(await runRestores(2, 2));
  });
});
