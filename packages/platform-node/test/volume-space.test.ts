import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { afterEach, expect, it, vi } from 'vitest';
import { measureVolume } from '../src/volume-space.ts';

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
});

it.each([{ bsize: 2 ** 20, frsize: 4096 }, { bsize: 4096 }, { bsize: 4096, frsize: 0 }])(
  'counts blocks of 4 KiB if statfs reports %o',
  async (sizes) => {
    vi.spyOn(fs, 'statfs').mockResolvedValue({ ...sizes, blocks: 10, bfree: 3, bavail: 2 } as never);
    syncBuiltinESMExports();
    expect(await measureVolume('data')).toEqual({ free: 8192, total: 40_960 });
  },
);
