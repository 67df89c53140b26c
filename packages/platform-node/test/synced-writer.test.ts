import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import type { DiskCallback, DiskFile } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { openDisk } from '../src/index.ts';

vi.mock('node:fs', { spy: true });

let folder: string;
let file: DiskFile;

function errorCode(submit: (done: DiskCallback) => void): Promise<string | null> {
  return new Promise((resolve) => submit((error) => resolve(error?.code ?? null)));
}

const batch = (i: number): Promise<string | null> =>
  errorCode((done) => file.writeAndSync(8 * i, Buffer.from(`batch ${i} `), done));
const syncs = (): number => vi.mocked(fs.fdatasync).mock.calls.length;

// On other systems a log is written and synced in two calls, as the tests of the disk show.
describe('a file that is written and synced repeatedly', needs('linux'), () => {
  beforeEach(async () => {
    folder = fs.mkdtempSync(join(tmpdir(), 'smalti-synced-'));
    const disk = await openDisk(folder, { sync: 'pool' });
    file = await new Promise<DiskFile>((resolve) => disk.open('a', 'create', (_, opened) => resolve(opened)));
    expect(await errorCode((done) => file.allocate(4_096, done))).toBeNull();
    for (let i = 0; i < 8; i++) expect(await batch(i)).toBeNull();
    vi.mocked(fs.fdatasync).mockClear();
  });
  afterEach(async () => {
    await errorCode((done) => file.close(done));
    fs.rmSync(folder, { recursive: true });
  });

  it('uses one system call', async () => {
    for (let i = 8; i < 12; i++) expect(await batch(i)).toBeNull();
    expect(syncs()).toBe(0);
    expect(fs.readFileSync(join(folder, 'a'), 'latin1')).toMatch(/^batch 0 .*batch 8 batch 9 batch 10/);
  });

  it('grows by up to 16 MiB in one system call', async () => {
    const length = 17 * 1024 * 1024 + 5;
    vi.mocked(fs.write).mockClear();
    expect(await errorCode((done) => file.allocate(length, done))).toBeNull();
    expect(vi.mocked(fs.write).mock.calls.length).toBe(2);
    expect(fs.statSync(join(folder, 'a')).size).toBe(length);
  });

  it('also syncs all earlier changes', async () => {
    for (const change of [
      (done: DiskCallback) => file.writeAt(2_000, new Uint8Array(10), done),
      (done: DiskCallback) => file.allocate(8_192, done),
      (done: DiskCallback) => file.truncate(8_000, done),
    ]) {
      const before = syncs();
      expect(await errorCode(change)).toBeNull();
      await batch(1);
      expect(syncs()).toBe(before + 1);
      await batch(2);
      expect(syncs()).toBe(before + 1);
    }
  });

  it('uses two calls while another write is in flight', async () => {
    const other = errorCode((done) => file.writeAt(2_000, new Uint8Array(10), done));
    await Promise.all([other, batch(1)]);
    expect(syncs()).toBe(1);
  });

  it.each([
    ['EIO', ['io', 'io']],
    // The caller writes the same bytes again, and the whole file is synced.
    ['ENOSPC', ['full', null]],
    // The write is retried as two calls.
    ['ENOMEM', [null, null]],
  ])('reports %s in the same way as a sync', async (code, reported) => {
    vi.mocked(fs.write).mockImplementationOnce((...given: unknown[]) => {
      const done = given.at(-1) as (error: Error) => void;
      setImmediate(done, Object.assign(new Error(code), { code }));
    });
    expect([await batch(9), await batch(9)]).toEqual(reported);
    expect(syncs()).toBe(code === 'EIO' ? 0 : 1);
  });

  it('leaves no descriptor open after it is closed', async () => {
    const descriptors = () => fs.readdirSync('/proc/self/fd').length;
    const before = descriptors();
    await errorCode((done) => file.close(done));
    expect(descriptors()).toBe(before - 2);
  });
});
