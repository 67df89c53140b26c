import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DiskCallback, DiskFile } from '@smalti/core';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { openDisk } from '../src/index.ts';

vi.mock('node:fs', { spy: true });

let folder: string;

beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'smalti-failed-sync-'));
});
afterEach(() => fs.rmSync(folder, { recursive: true }));

function errorCode(submit: (done: DiskCallback) => void): Promise<string | null> {
  return new Promise((resolve) => submit((error) => resolve(error?.code ?? null)));
}

it.each([
  { sync: 'pool', code: 'ENOSPC', reported: ['full', null] },
  { sync: 'pool', code: 'EDQUOT', reported: ['full', null] },
  { sync: 'pool', code: 'EIO', reported: ['io', 'io'] },
  { sync: 'inline', code: 'ENOSPC', reported: ['full', null] },
  { sync: 'inline', code: 'EIO', reported: ['io', 'io'] },
] as const)(
  'a sync ($sync) that fails with $code, and the next one, report $reported',
  async ({ sync, code, reported }) => {
    const disk = await openDisk(folder, { sync });
    const file = await new Promise<DiskFile>((resolve) =>
      disk.open('a', 'create', (_, opened) => resolve(opened)),
    );
    const error = Object.assign(new Error(code), { code });
    if (sync === 'inline') {
      vi.mocked(fs.fdatasyncSync).mockImplementationOnce(() => {
        throw error;
      });
    } else {
      vi.mocked(fs.fdatasync).mockImplementationOnce((_, done) => {
        setImmediate(done, error);
      });
    }
    const write = (done: DiskCallback): void => file.writeAndSync(0, new Uint8Array(10), done);
    expect([await errorCode(write), await errorCode(write)]).toEqual(reported);
    await errorCode((done) => file.close(done));
  },
);
