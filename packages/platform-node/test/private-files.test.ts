import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DiskCallback, DiskLock } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { findExposed } from '../src/disk/exposed-files.ts';
import { openDisk } from '../src/index.ts';

let parent: string;
let folder: string;
let umask: number;

beforeEach(() => {
  umask = process.umask(0);
  parent = mkdtempSync(join(tmpdir(), 'smalti-private-'));
  chmodSync(parent, 0o755);
  folder = join(parent, 'made by others');
  mkdirSync(folder, 0o777);
});
afterEach(() => {
  process.umask(umask);
  rmSync(parent, { recursive: true });
  vi.restoreAllMocks();
});

function awaitCallback<T>(submit: (callback: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    submit((error, value) => (error === null ? resolve(value) : reject(error))),
  );
}

const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);

// Windows has no modes.
describe.skipIf(process.platform === 'win32')('in a folder that others can read', () => {
  it('creates files and directories that only their owner can access', async () => {
    const disk = await openDisk(folder);
    await awaitCallback((callback) => disk.open('file', 'create', callback));
    await awaitCallback((callback) => disk.makeDirectory('folder', callback));
    await openDisk(join(folder, 'deep', 'down'));
    const lock = await awaitCallback<DiskLock>((callback) => disk.lock('lock', callback));
    const modes = readdirSync(folder).map((name) => [name, modeOf(join(folder, name))]);
    expect(modes).toEqual([
      ['.smalti-lock', '600'],
      ...(process.platform === 'linux' ? [['.smalti-lock.flock', '600']] : []),
      ['deep', '700'],
      ['file', '600'],
      ['folder', '700'],
      ['lock', '600'],
    ]);
    await awaitCallback((callback) => lock.release(callback));
  });

  it('warns of a file that others can read, and leaves it unchanged', async () => {
    writeFileSync(join(folder, 'wal'), 'secret', { mode: 0o644 });
    const disk = await openDisk(folder);
    const warned = new Promise((resolve) => {
      vi.spyOn(process, 'emitWarning').mockImplementation(resolve);
    });
    const lock = await awaitCallback<DiskLock>((callback) => disk.lock('lock', callback));
    expect(await warned).toMatch(/other users .* such as wal: .*chmod/);
    expect(modeOf(join(folder, 'wal'))).toBe('644');
    await awaitCallback((callback) => lock.release(callback));
  });

  it('finds a file only if others can both read and reach it', async () => {
    writeFileSync(join(folder, 'lock'), 'process 1 on host', { mode: 0o644 });
    writeFileSync(join(folder, '.gitignore'), '*\n', { mode: 0o644 });
    writeFileSync(join(folder, 'private'), 'secret', { mode: 0o600 });
    expect(await findExposed(folder, 'lock')).toBe(null);
    writeFileSync(join(folder, 'wal'), 'secret', { mode: 0o640 });
    expect(await findExposed(folder, 'lock')).toBe('wal');
    // The owning group may read the file but not traverse the directory. Other users may traverse the
    // directory but not read the file.
    chmodSync(parent, 0o701);
    expect(await findExposed(folder, 'lock')).toBe(null);
  });
});
