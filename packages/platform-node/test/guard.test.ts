import { Session } from 'node:inspector';
import { Script } from 'node:vm';
import { until } from '@smalti/config/until';
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { nextTurn } from '../src/real-timers.ts';
import { Guard } from '../src/watchdog/guard.ts';
import { runWithTimeout } from '../src/watchdog/timeouts.ts';

const LONG_MS = 60_000;

function loopEndlessly(): void {
  for (;;);
}

async function startGuard(maxIdleMs?: number): Promise<Guard> {
  const guard = new Guard(maxIdleMs);
  await until('the guard is ready', () => guard.isReady);
  return guard;
}

describe('a guard', () => {
  let guard: Guard;
  beforeAll(async () => {
    guard = await startGuard();
  });
  beforeEach(nextTurn);

  it.each([
    ['a loop', loopEndlessly],
    ['a regular expression', () => void /(a+)+$/.test(`${'a'.repeat(100)}b`)],
    ['a wait', () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)],
  ])('terminates %s, and runs further work', async (_, work) => {
    expect(guard.run(10, work)).toBe(false);
    await nextTurn();
    expect(guard.run(LONG_MS, () => {})).toBe(true);
  });

  it('passes an exception on', () => {
    const error = new Error('failed');
    const fail = (): void => {
      throw error;
    };
    expect(() => guard.run(LONG_MS, fail)).toThrow(error);
    expect(guard.isReady).toBe(true);
  });

  it('runs no microtask before it returns', () => {
    const task = vi.fn();
    guard.run(LONG_MS, () => queueMicrotask(task));
    expect(task).not.toHaveBeenCalled();
  });

  it('fires again if another evaluation has swallowed the termination', () => {
    const session = new Session();
    session.connect();
    onTestFinished(() => session.disconnect());
    const swallowAndLoop = (): void => {
      session.post('Runtime.evaluate', { expression: 'for (;;);' });
      loopEndlessly();
    };
    expect(guard.run(10, swallowAndLoop)).toBe(false);
  });
});

it('runs no work before the guard has started, or after it has been idle', async () => {
  const work = vi.fn();
  const guard = new Guard(1);
  expect(guard.run(LONG_MS, work)).toBeNull();
  expect(await guard.ended).toBe(true);
  expect(guard.run(LONG_MS, work)).toBeNull();
  expect(work).not.toHaveBeenCalled();
});

it('outlasts its idle time while it is retained', async () => {
  const guard = new Guard(1);
  guard.isRetained = true;
  await guard.started();
  expect(guard.run(20, loopEndlessly)).toBe(false);
  await nextTurn();
  expect(guard.run(20, loopEndlessly)).toBe(false);
  guard.isRetained = false;
  expect(await guard.ended).toBe(true);
});

it('starts no thread for a run once runs are frequent, except for a nested one', async () => {
  const runInVm = vi.spyOn(Script.prototype, 'runInContext');
  onTestFinished(() => runInVm.mockRestore());
  await until('a run needs no vm timeout', () => {
    for (let i = 0; i < 50; i++) runWithTimeout(LONG_MS, () => {});
    return runInVm.mock.calls.splice(0).length === 0;
  });
  expect(runWithTimeout(10, loopEndlessly)).toBe(false);
  expect(runInVm).not.toHaveBeenCalled();

  await nextTurn();
  const inner: boolean[] = [];
  expect(runWithTimeout(LONG_MS, () => void inner.push(runWithTimeout(10, loopEndlessly)))).toBe(true);
  expect(inner).toEqual([false]);
  expect(runWithTimeout(500, () => void runWithTimeout(LONG_MS, loopEndlessly))).toBe(false);
  await nextTurn();
  expect(runWithTimeout(10, loopEndlessly)).toBe(false);
  expect(runInVm).toHaveBeenCalledTimes(2);
});
