import { afterEach, expect, it, vi } from 'vitest';
import { Progress } from '../src/progress.ts';

afterEach(() => vi.useRealTimers());

function startBuild(isTTY: boolean) {
  vi.useFakeTimers();
  const written: unknown[] = [];
  const progress = new Progress({ isTTY, columns: 80, write: (text) => written.push(text) > 0 });
  void progress.track('build', new Promise((resolve) => setTimeout(resolve, 30_000)));
  return { progress, written };
}

it('a log names the running tasks after ten seconds without output', async () => {
  const { progress, written } = startBuild(false);
  await vi.advanceTimersByTimeAsync(15_000);
  progress.log('a result');
  await vi.advanceTimersByTimeAsync(60_000);
  expect(written).toEqual([
    '       ...  at 10 s, running build\n',
    'a result\n',
    '       ...  at 25 s, running build\n',
  ]);
});

it('on a terminal, output replaces the status line, which never replaces output', async () => {
  const { progress, written } = startBuild(true);
  await vi.advanceTimersByTimeAsync(1_000);
  progress.write('half a line');
  await vi.advanceTimersByTimeAsync(1_000);
  expect(written).toEqual(['\r\x1b[Kat 1 s, running build', '\r\x1b[K', 'half a line']);
});
