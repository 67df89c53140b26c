import { expect, it, vi } from 'vitest';
import { measureVolume } from '../src/volume-space.ts';

const statfs = vi.hoisted(() => vi.fn());
vi.mock('node:fs/promises', () => ({ statfs }));

it.each([{ bsize: 2 ** 20, frsize: 4096 }, { bsize: 4096 }, { bsize: 4096, frsize: 0 }])(
  'counts blocks of 4 KiB if statfs reports %o',
  async (sizes) => {
    statfs.mockResolvedValue({ ...sizes, blocks: 10, bfree: 3, bavail: 2 });
    expect(await measureVolume('data')).toEqual({ free: 8192, total: 40_960 });
  },
);
