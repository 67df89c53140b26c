import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { seeds, THOROUGH } from '@smalti/config/thorough';
import { type OldUploaders, runRestores } from '@smalti/integration-tests/archive-restores';
import { beforeAll, expect, it } from 'vitest';
import { findRelease, scratchFolder } from '../src/released.ts';
import { unpackPackages } from '../src/released-packages.ts';

/** Most of these seeds have found a fault in the rules by which layout 1 infers histories and dates. */
const SEEDS = [
  9, 30, 46, 78, 92, 102, 120, 122, 140, 168, 34245516, 34245552, 34245592, 141605184, 211516882, 281845740,
  446017032, 446017045, 517146418, 676880910, 676880924, 699840776, 699840844, 822510459,
];

let uploaders: OldUploaders;
beforeAll(async () => {
  using scratch = scratchFolder();
  const modules = join(scratch.path, 'node_modules');
  // This is the last release that wrote layout 1.
  unpackPackages(findRelease('0.8.0'), modules);
  uploaders = await import(pathToFileURL(join(modules, '@smalti/backup/dist/index.js')).href);
});

it.each(THOROUGH ? seeds(SEEDS, 40) : [30])(
  'ten days of backups that 0.8.0 writes in layout 1, with faults and a second writer, offer only true states: seed %i',
  async (seed) => {
    const { problems, counts } = await runRestores(seed, uploaders);
    expect(problems).toEqual([]);
    expect(counts.restores).toBeGreaterThan(100);
    // Even seeds have a copy, but an outage can keep one of the two clusters from writing.
    expect(Math.min(counts.histories, 2)).toBeLessThanOrEqual(Math.max(counts.writers, 1));
    // A log that no checkpoint leads to is not listed as a history.
    expect(counts.histories).toBeGreaterThanOrEqual(Math.max(counts.restorableWriters, 1));
    if (seed === 30) expect(counts.restorableWriters).toBe(2);
  },
);
