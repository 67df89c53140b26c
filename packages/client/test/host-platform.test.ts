import { expect, it, onTestFinished, vi } from 'vitest';
import { hostPlatform } from '../src/host/host-platform.ts';

it('a warning on the console has fields only if there are some', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { logger } = await hostPlatform(undefined, undefined);
  logger.warn('a');
  logger.warn('b', {});
  logger.warn('c', { job: 1 });
  expect(warn.mock.calls).toEqual([['a'], ['b'], ['c', { job: 1 }]]);
});
