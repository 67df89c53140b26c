import { afterEach, expect, it, vi } from 'vitest';
import { runAsync } from '../src/turbo.ts';

afterEach(() => vi.useRealTimers());

it('a missing program leaves no timer that keeps the process alive', async () => {
  const countTimers = () => process.getActiveResourcesInfo().filter((kind) => kind === 'Timeout').length;
  const before = countTimers();
  const outcome = await runAsync(['smalti-missing-program'], { maxSilenceMs: 60_000 });
  expect(outcome).toEqual({ status: null, output: expect.stringContaining('ENOENT') });
  expect(countTimers()).toBe(before);
});

it('a command is ended after its limit of silence, however long it has run', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  const printed = Promise.withResolvers();
  const command = [process.execPath, '-e', 'console.log("working"); setTimeout(() => {}, 60_000)'];
  const running = runAsync(command, { maxSilenceMs: 1_000, onOutput: printed.resolve });
  vi.advanceTimersByTime(999);
  await printed.promise;

  vi.advanceTimersByTime(999);
  expect(vi.getTimerCount()).toBe(1);
  vi.advanceTimersByTime(1);
  expect(await running).toEqual({ status: null, output: 'working\nended after 1000 ms without output\n' });
});
