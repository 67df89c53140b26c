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

function codeOf(submit: (done: DiskCallback) => void): Promise<string | null> {
  return new Promise((resolve) => submit((error) => resolve(error?.code ?? null)));
}

it.each([
  { sync: 'pool', code: 'ENOSPC', told: ['full', null] },
  { sync: 'pool', code: 'EDQUOT', told: ['full', null] },
  { sync: 'pool', code: 'EIO', told: ['io', 'io'] },
  { sync: 'inline', code: 'ENOSPC', told: ['full', null] },
  { sync: 'inline', code: 'EIO', told: ['io', 'io'] },
] as const)(
  'a sync ($sync) that fails with $code, and the next one, report $told',
  async ({ sync, code, told }) => {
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
    expect([await codeOf(write), await codeOf(write)]).toEqual(told);
    await codeOf((done) => file.close(done));
  },
);
