import { expect, it } from 'vitest';
import { readSeedRecord, readSnapshot } from '../src/recorded-archives.ts';

it.each([9, 30, 446017032])(
  'ten days of backups in layout 1, with faults and wrong clocks, are read as 0.9.0 read them: seed %i',
  async (seed) => {
    const record = readSeedRecord(seed);
    expect(record.snapshots).toHaveLength(2);
    for (const snapshot of record.snapshots)
      expect(await readSnapshot(record, snapshot)).toEqual(snapshot.histories);
  },
);
