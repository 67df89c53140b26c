import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ArchiveVolume } from '../src/archive-volume.ts';
import { directoryArchive } from '../src/index.ts';

const [EXT4, NFS, TMPFS, OVERLAY] = [0xef53, 0x6969, 0x01021994, 0x794c7630];
const ARCHIVE = '/mnt/backups/orders';

/** The device and the type of the file system at each mount point, innermost first. */
type Mounts = Record<string, readonly [device: number, type: number]>;

function createVolume(directory: string, mounts: Mounts): ArchiveVolume {
  return new ArchiveVolume(directory, '/data', async (path) => {
    const [, [device, type] = [1, EXT4]] =
      Object.entries(mounts).find(([at]) => path.startsWith(resolve(at))) ?? [];
    return { path, exists: true, device, type };
  });
}

it.each<[string, Mounts, RegExp]>([
  [ARCHIVE, {}, /same file system as the data directory/],
  [ARCHIVE, { '/data': [2, EXT4] }, /on the root file system/],
  [ARCHIVE, { '/data': [2, EXT4], '/': [1, OVERLAY] }, /file system of a container/],
  [ARCHIVE, { '/mnt': [3, TMPFS] }, /in memory/],
  ['/data/backups', { '/data': [2, EXT4] }, /inside the data directory/],
  ['/data-backups', {}, /same file system/],
  ['bucket/orders', {}, /relative.*s3:\/\/bucket/],
])('warns of %s with the mounts %j', async (directory, mounts, warning) => {
  const volume = createVolume(directory, mounts);
  await volume.check();
  expect(volume.warnings).toEqual([expect.stringMatching(warning)]);
});

it('stops warning when the volume is mounted, and fails while it is unmounted again', async () => {
  const mounts: Mounts = {};
  const volume = createVolume(ARCHIVE, mounts);
  await volume.check();
  for (const device of [2, 3]) {
    mounts['/mnt/backups'] = [device, NFS];
    await volume.check();
    expect(volume.warnings).toEqual([]);
    delete mounts['/mnt/backups'];
    for (const _ of [1, 2]) await expect(volume.check()).rejects.toThrow(/no longer mounted/);
  }
});

it('reports that another volume, without the directory, has replaced the first', async () => {
  let placement = { path: ARCHIVE, exists: true, device: 2, type: NFS };
  const root = { path: '/', exists: true, device: 1, type: EXT4 };
  const volume = new ArchiveVolume(ARCHIVE, undefined, async (path) => (path === '/' ? root : placement));
  await volume.check();
  placement = { ...placement, exists: false, device: 3 };
  await volume.check();
  expect(volume.warnings).toEqual([expect.stringContaining('disappeared')]);
});

it('finds the real place of a directory that does not exist yet, and reports that it was deleted', async () => {
  const { signal } = new AbortController();
  const home = mkdtempSync(join(tmpdir(), 'smalti-volume-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const [dataDirectory, link] = [join(home, 'data'), join(home, 'link')];
  mkdirSync(dataDirectory);
  symlinkSync(dataDirectory, link, 'junction');
  const archive = directoryArchive(join(link, 'a/b'), { dataDirectory });
  await archive.put('k', Uint8Array.of(1), signal);
  const placed = expect.stringMatching(/inside the data directory|tmpfs|overlay/);
  expect(archive.warnings).toEqual([placed]);
  rmSync(join(link, 'a'), { recursive: true });
  await archive.put('k', Uint8Array.of(1), signal);
  expect(archive.warnings).toEqual([placed, expect.stringContaining('disappeared')]);
});
