import { seeds, THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { runRestores } from '../../src/archive/restore-run.ts';
import { runArchive } from '../../src/archive/run.ts';

const SEEDS = seeds([1, 2, 3], 300);

describe('concurrent uploads to an archive, with pauses, crashes and late requests', () => {
  it.each(SEEDS)('never lose a backup that was reported as done: seed %i', async (seed) => {
    const { problems, uploads, deletedGenerations } = await runArchive(seed);
    expect(problems).toEqual([]);
    expect(Math.min(uploads, deletedGenerations)).toBeGreaterThan(0);
  });
});

describe('ten days of backups, with store faults, leader changes, wrong clocks and a second writer', () => {
  it.each(seeds([30, ...(THOROUGH ? [446017045, 705884746] : [])], 60))(
    'offer only true states, and keep what retention promises: seed %i',
    async (seed) => {
      const { problems, counts, mayKeepAllCheckpoints } = await runRestores(seed);
      expect(problems).toEqual([]);
      expect(counts.restores).toBeGreaterThan(100);
      expect(counts.deletedSegments).toBeGreaterThan(0);
      if (!mayKeepAllCheckpoints || seed === 30) expect(counts.deletedManifests).toBeGreaterThan(0);
      // Even seeds have a copy, but an outage can keep one of the two clusters from writing.
      expect(Math.min(counts.histories, 2)).toBe(Math.max(counts.writers, 1));
      if (seed === 30) expect(counts.writers).toBe(2);
    },
  );

  it.runIf(THOROUGH)('replay exactly', async () => {
    expect(await runRestores(2)).toEqual(await runRestores(2));
  });
});
