import { failuresOf, registerCases, simulatedSnapshotStore, snapshotStoreSuite } from '@smalti/compliance';
import { often } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { type ChunksOptions, openChunks } from '../src/index.ts';
import { OWNER } from './world.ts';

const SIZES: Readonly<Record<string, ChunksOptions>> = {
  'with small packs': { packBytes: 64 * 1024, batchBytes: 4096 },
  'with packs of 16 MiB': {},
};

const seeds = often(8, 25);

for (const [name, options] of Object.entries(SIZES)) {
  const open = simulatedSnapshotStore({
    open: (ports) => openChunks({ ...ports, owner: OWNER, options }),
    tornSectors: name === 'with small packs',
  });
  registerCases({ describe, it }, `the snapshot store suite, ${name}`, snapshotStoreSuite(open, { seeds }));
}

const copying = simulatedSnapshotStore({
  open: (ports) =>
    openChunks({ ...ports, owner: OWNER, options: { packBytes: 64 * 1024, batchBytes: 4096 } }),
  disk: { copyOnWrite: true },
});
registerCases(
  { describe, it },
  'the snapshot store suite, on a disk that writes nothing in place',
  snapshotStoreSuite(copying, { seeds }),
);

describe('a planted bug', () => {
  it.each([{ ignoreSync: true }, { ignoreDirectorySync: true }])(
    'is found by the suite: %o',
    async (disk) => {
      const lying = simulatedSnapshotStore({ open: (ports) => openChunks({ ...ports, owner: OWNER }), disk });
      const cases = snapshotStoreSuite(lying, { seeds: 10 }).filter(({ requires }) =>
        requires.includes('crash'),
      );
      expect((await failuresOf(cases)).length).toBeGreaterThan(0);
    },
  );
});
