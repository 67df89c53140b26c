import { mock } from 'node:test';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { NodeScheduler, nodeClock } from '../src/index.ts';
import * as importedEarly from '../src/real-timers.ts';

const FAKES = {
  'node:test': () => mock.timers.enable(),
  Vitest: () => vi.useFakeTimers({ toNotFake: ['nextTick'] }),
  "Vitest's microtasks": () => vi.useFakeTimers({ toFake: ['queueMicrotask', 'performance'] }),
};

let copies = 0;

function importAgain(): Promise<typeof importedEarly> {
  return import(new URL(`../src/real-timers.ts?${++copies}`, import.meta.url).href);
}

afterEach(() => {
  mock.timers.reset();
  vi.useRealTimers();
});

describe.each(Object.entries(FAKES))('under the fake timers of %s', (_, fake) => {
  it('the clock and the scheduler keep running', async () => {
    fake();
    const before = nodeClock.now();
    await new Promise<void>((resolve) => nodeClock.setTimer(2, resolve));
    await new Promise<void>((resolve) => new NodeScheduler().endOfTurn(resolve));
    expect(nodeClock.now() - before).toBeGreaterThanOrEqual(2);
  });

  it.each(['before', 'after'])(
    'timers fire until they are cleared, if imported %s the fakes',
    async (when) => {
      fake();
      const timers = when === 'before' ? importedEarly : await importAgain();
      const cleared = vi.fn();
      timers.clearTimeout(timers.setTimeout(cleared, 1));
      timers.clearImmediate(timers.setImmediate(cleared));
      await new Promise<void>((resolve) => timers.queueMicrotask(resolve));
      await new Promise<void>((resolve) => timers.nextTick(resolve));
      await timers.nextTurn();
      let rings = 0;
      await new Promise<void>((resolve) => {
        const ring = (): void => {
          if (++rings < 3) return;
          timers.clearInterval(interval);
          resolve();
        };
        const interval = timers.setInterval(ring, 1).unref();
      });
      await timers.sleep(3);
      expect(rings).toBe(3);
      expect(cleared).not.toHaveBeenCalled();
    },
  );
});
