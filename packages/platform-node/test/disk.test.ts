import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Disk, DiskCallback, DiskError, DiskFile, SmaltiError } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openDisk } from '../src/index.ts';

function awaitCallback<T>(submit: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    let within = true;
    submit((error, value) => {
      if (within) reject(new Error('called back within the call'));
      else if (error !== null) reject(error);
      else resolve(value);
    });
    within = false;
  });
}

async function errorCode(work: Promise<unknown>): Promise<string> {
  try {
    await work;
  } catch (error) {
    return (error as DiskError).code;
  }
  return 'no error';
}

let folder: string;
let disk: Disk;

/** Closes the file, because an open one would keep its disk's thread from later tests. */
async function createEmpty(path: string): Promise<void> {
  const file = await awaitCallback<DiskFile>((done) => disk.open(path, 'create', done));
  await awaitCallback((done) => file.close(done));
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-disk-'));
  disk = await openDisk(folder);
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

describe('openDisk', () => {
  it('lists a fresh volume as empty', async () => {
    mkdirSync(join(folder, 'lost+found'));
    expect(await awaitCallback<readonly string[]>((done) => disk.list('', done))).toEqual([]);
  });

  it('creates the directory and its parents', async () => {
    const deep = await openDisk(join(folder, 'a', 'b'));
    expect(deep.location).toBe(join(folder, 'a', 'b'));
    expect(await awaitCallback((done) => deep.list('', done))).toEqual([]);
  });

  it('reads a directory in read-only mode without changing it', async () => {
    writeFileSync(join(folder, 'a'), 'text');
    chmodSync(join(folder, 'a'), 0o400);
    let bytes = 0;
    const wasRead = (more: number): void => {
      bytes += more;
    };
    const read = await openDisk(folder, { readOnly: 'shared', wasRead });
    expect(await awaitCallback((done) => read.list('', done))).toEqual(['a']);
    const file = await awaitCallback<DiskFile>((done) => read.open('a', 'existing', done));
    expect(await awaitCallback((done) => file.readAt(0, 9, done))).toEqual(new TextEncoder().encode('text'));
    expect(bytes).toBe(4);
    await awaitCallback((done) => file.writeAt(0, Uint8Array.of(1), done));
    await awaitCallback((done) => file.close(done));
    await awaitCallback((done) => read.rename('a', 'b', done));
    expect(readFileSync(join(folder, 'a'), 'utf8')).toBe('text');
    // A shared reader does not prevent another caller from taking the lock.
    for (const each of [read, disk]) await awaitCallback((done) => each.lock('lock', done));
    const alone = await openDisk(folder, { readOnly: true });
    expect(await errorCode(awaitCallback((done) => alone.lock('lock', done)))).toBe('locked');
    expect(await errorCode(openDisk(join(folder, 'none'), { readOnly: true }))).toBe('STORAGE_ACCESS');
  });

  it('names the directory that cannot be opened (H35)', async () => {
    writeFileSync(join(folder, 'file'), '');
    for (const [path, options] of [
      [join(folder, 'file', 'below'), {}],
      [join(folder, 'missing'), { create: false }],
    ] as const) {
      const error = await openDisk(path, options).catch((thrown: SmaltiError) => thrown);
      expect(error).toMatchObject({ code: 'STORAGE_ACCESS', details: { location: path } });
    }
  });
});

describe.each([{}, { sync: 'pool' }, { sync: 'inline' }] as const)(
  'a file with the options %j',
  (options) => {
    let file: DiskFile;

    beforeEach(async () => {
      disk = await openDisk(folder, options);
      file = await awaitCallback((done) => disk.open('log', 'create', done));
    });
    afterEach(() => new Promise((closed) => file.close(closed)));

    it('reads what was written, with short reads only at the end of the file', async () => {
      await awaitCallback((done) => file.writeAt(3, new Uint8Array([1, 2, 3]), done));
      await awaitCallback((done) => file.writeAndSync(6, new Uint8Array([4]), done));
      await awaitCallback((done) => file.sync(done));
      expect([...(await awaitCallback<Uint8Array>((done) => file.readAt(2, 100, done)))]).toEqual([
        0, 1, 2, 3, 4,
      ]);
      expect(await awaitCallback((done) => file.size(done))).toBe(7);
    });

    it('allocates zeroed blocks, and keeps existing data', async () => {
      await awaitCallback((done) => file.writeAt(0, new Uint8Array([9]), done));
      await awaitCallback((done) => file.allocate(3 * 1024 * 1024 + 5, done));
      expect(await awaitCallback((done) => file.size(done))).toBe(3 * 1024 * 1024 + 5);
      await awaitCallback((done) => file.allocate(10, done));
      const bytes = await awaitCallback<Uint8Array>((done) => file.readAt(0, 4 * 1024 * 1024, done));
      expect(bytes.length).toBe(3 * 1024 * 1024 + 5);
      expect(bytes[0]).toBe(9);
      expect(bytes.subarray(1).every((byte) => byte === 0)).toBe(true);
      await awaitCallback((done) => file.truncate(1, done));
      expect(await awaitCallback((done) => file.size(done))).toBe(1);
    });

    it('closes after the calls in flight, and refuses later ones', async () => {
      const written = awaitCallback((done) => file.writeAndSync(0, new Uint8Array(100_000).fill(5), done));
      const closed = awaitCallback((done) => file.close(done));
      expect(await errorCode(awaitCallback((done) => file.writeAt(0, new Uint8Array(1), done)))).toBe(
        'closed',
      );
      await Promise.all([written, closed]);
      expect(await errorCode(awaitCallback((done) => file.close(done)))).toBe('closed');
    });
  },
);

describe('a disk', () => {
  it('reports a specific error code for each failure', async () => {
    expect(await errorCode(awaitCallback((done) => disk.open('none', 'existing', done)))).toBe('missing');
    await createEmpty('there');
    expect(await errorCode(awaitCallback((done) => disk.open('there', 'create', done)))).toBe('exists');
    expect(await errorCode(awaitCallback((done) => disk.open('there/below', 'create', done)))).toBe('denied');
    await awaitCallback((done) => disk.makeDirectory('folder', done));
    expect(await errorCode(awaitCallback((done) => disk.makeDirectory('folder', done)))).toBe('exists');
    expect(await errorCode(awaitCallback((done) => disk.open('folder', 'existing', done)))).toBe('denied');
    expect(await errorCode(awaitCallback((done) => disk.list('nowhere', done)))).toBe('missing');
  });

  it('renames, unlinks, lists in order and syncs folders', async () => {
    await awaitCallback((done) => disk.makeDirectory('b', done));
    await createEmpty('b/x');
    await awaitCallback((done) => disk.rename('b/x', 'a', done));
    await awaitCallback((done) => disk.syncDirectory('b', done));
    await awaitCallback((done) => disk.syncDirectory('', done));
    expect(await awaitCallback((done) => disk.list('', done))).toEqual(['a', 'b']);
    await awaitCallback((done) => disk.unlink('a', done));
    expect(await awaitCallback((done) => disk.list('', done))).toEqual(['b']);
  });

  it('refuses paths that lead out of it', () => {
    for (const path of ['../x', '/x', 'a//b', 'a/./b', 'a\0']) {
      expect(() => disk.unlink(path, () => {})).toThrow('must stay within the disk');
    }
  });
});

describe('readNow', () => {
  it('reads what was written, up to the end of the file, and fails after close', async () => {
    const file = await awaitCallback<DiskFile>((done) => disk.open('a', 'create', done));
    await awaitCallback((done) => file.writeAt(0, Uint8Array.of(1, 2, 3, 4), done));
    const read = (offset: number, length: number) => [...(file.readNow?.(offset, length) ?? [-1])];
    expect([read(1, 2), read(2, 9), read(9, 1), read(0, 0)]).toEqual([[2, 3], [3, 4], [], []]);
    file.close(() => {});
    expect(() => read(0, 1)).toThrow(expect.objectContaining({ code: 'closed', path: 'a' }));
  });
});
