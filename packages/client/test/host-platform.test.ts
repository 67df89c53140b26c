import { expect, it, onTestFinished, vi } from 'vitest';
import { hostPlatform } from '../src/host/host-platform.ts';

it.each([undefined, console])(
  'a warning on the console has fields only if there are some (%#)',
  async (given) => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const { logger } = await hostPlatform(given, undefined);
    logger.warn('a');
    logger.warn('b', {});
    logger.warn('c', { job: 1 });
    expect(warn.mock.calls).toEqual([['a'], ['b'], ['c', { job: 1 }]]);
  },
);

it('the error of a logger goes no further', async () => {
  const warn = vi.fn(() => {
    throw new Error('boom');
  });
  (await hostPlatform({ warn }, undefined)).logger.warn('a');
  expect(warn).toHaveBeenCalledOnce();
});
