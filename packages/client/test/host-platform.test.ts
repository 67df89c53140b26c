import { mock } from 'node:test';
import { format } from 'node:util';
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

it('the clock runs on real time under fake timers, and takes no jump of a fake calendar for a sleep', async () => {
  const { clock } = await hostPlatform(undefined, undefined);
  const before = clock.now();
  vi.useFakeTimers({ now: new Date('2100-01-01') });
  onTestFinished(() => void vi.useRealTimers());
  await new Promise<void>((resolve) => clock.setTimer(2, resolve));
  expect(clock.wallNow()).toBe(Date.parse('2100-01-01'));
  expect(clock.now() - before).toBeLessThan(3_600_000);
});

it('timers fire and can be cancelled if they were faked before the import', async () => {
  mock.timers.enable();
  onTestFinished(() => mock.timers.reset());
  const copy = new URL('../src/host/real-time.ts?faked', import.meta.url).href;
  const { realTime }: typeof import('../src/host/real-time.ts') = await import(copy);
  const cancelled = vi.fn();
  realTime.clearTimeout(realTime.setTimeout(cancelled, 1));
  await new Promise<void>((resolve) => realTime.setTimeout(resolve, 2));
  expect(cancelled).not.toHaveBeenCalled();
});

it("a user's text can neither start a line on the console nor control a terminal", async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const text = 'x\x1b[2J\nforged';
  const { logger } = await hostPlatform(undefined, undefined);
  logger.warn(text, { error: new Error(text, { cause: new Error(text) }) });
  const output = format(...(warn.mock.calls[0] ?? []));
  expect(output).toMatch(/^x%1B\[2J%0Aforged/);
  expect(output).not.toMatch(/^forged|[^\n -~]/m);
});

it("a program's own logger gets the escaped message, and the fields as they are", async () => {
  const [warn, error] = [vi.fn(), new Error('a\nb')];
  const { logger } = await hostPlatform({ warn }, undefined);
  logger.warn('a\nb', { error });
  expect(warn.mock.calls).toEqual([['a%0Ab', { error }]]);
});
