import { SmaltiError, silentLogger, toClusterId } from '@smalti/core';
import { nodeHasher as hasher } from '@smalti/platform-node';
import type { Platform } from '@smalti/raft';
import { Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { type ArchiveBackupOptions, archiveBackup } from '../../src/archive/archive-backup.ts';

const CLUSTER = toClusterId('a1'.repeat(16));

/** Returns the backup of a location that has an object of the cluster in layout 1. */
function setUp(options: Partial<ArchiveBackupOptions> = {}) {
  const [sim, archive, warnings] = [new Simulation(), new MemoryArchive(), [] as string[]];
  archive.objects.set(`v1/${CLUSTER}/a`, Uint8Array.of(1));
  const logger = { ...silentLogger, warn: (text: string) => warnings.push(text), with: () => logger };
  const platform = { ...sim.node('n1').ports, hasher, logger } as unknown as Platform;
  return { sim, archive, warnings, platform, backup: archiveBackup({ archive, ...options }) };
}

describe('the check before a start', () => {
  it.each([undefined, 'auto', '2'] as const)(
    'refuses a cluster with backups in layout 1 only, and writes nothing (layout: %s)',
    async (layout) => {
      const { archive, platform, backup } = setUp({ layout });
      await expect(backup.open(platform, CLUSTER, true)).rejects.toMatchObject({
        code: 'ARCHIVE_FAILED',
        outcome: 'not-applied',
        message: expect.stringMatching(/only in layout 1.*a new archive location/),
      });
      expect(archive.objects.size).toBe(1);
    },
  );

  it.each([null, toClusterId('b2'.repeat(16))])(
    'passes the cluster %s without a warning',
    async (cluster) => {
      const { platform, backup, warnings } = setUp({ layout: '2' });
      await backup.open(platform, cluster, true);
      expect(warnings).toEqual([]);
    },
  );

  it('does not concern an observer', async () => {
    const { platform, backup } = setUp();
    await expect(backup.open(platform, CLUSTER, false)).resolves.toBeDefined();
  });

  it('only warns if the credentials have expired', async () => {
    const { archive, platform, backup, warnings } = setUp();
    archive.list = () => {
      throw new SmaltiError('ARCHIVE_FAILED', 'access denied');
    };
    await backup.open(platform, CLUSTER, true);
    expect(warnings).toEqual(['the archive could not be checked before the start']);
  });

  it('only warns after three seconds if the store hangs', async () => {
    const { sim, archive, platform, backup, warnings } = setUp();
    let onListing = (): void => {};
    const isListing = new Promise<void>((resolve) => (onListing = resolve));
    archive.list = async function* () {
      onListing();
      yield await new Promise<never>(() => {});
    };
    const opened = backup.open(platform, CLUSTER, true);
    await isListing;
    await sim.complete(opened);
    expect([sim.now, warnings]).toEqual([3_000, ['the archive could not be checked before the start']]);
  });
});

it('a backup serves one open group at a time', async () => {
  const { platform, backup } = setUp();
  const writer = await backup.open(platform, null, true);
  await expect(backup.open(platform, null, true)).rejects.toThrow('once for each join');
  await writer.close();
  await expect(backup.open(platform, null, true)).resolves.toBeDefined();
});

it.each([
  {},
  { archive: {} },
  { archive: 'a', days: -1 },
  { archive: 'a', layout: '1' },
  { archive: 'a', every: 5 },
])('the options %j are refused', (options) => {
  expect(() => archiveBackup(options as never)).toThrow(SmaltiError);
});
