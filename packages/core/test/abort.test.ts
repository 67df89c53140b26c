import { getEventListeners } from 'node:events';
import { expect, it, vi } from 'vitest';
import { onAbort } from '../src/index.ts';

it('calls a listener once, with the reason of the first signal, and leaves no event listener', () => {
  const [first, second] = [new AbortController(), new AbortController()];
  const listener = vi.fn();
  onAbort([first.signal, undefined, null, second.signal], listener);
  second.abort('second');
  expect(getEventListeners(first.signal, 'abort')).toEqual([]);
  first.abort('first');
  expect(listener.mock.calls).toEqual([['second']]);
});

it('calls a listener at once if the signal has already aborted', () => {
  const listener = vi.fn();
  onAbort([AbortSignal.abort('early')], listener);
  expect(listener.mock.calls).toEqual([['early']]);
});

it('calls the other subscribers of a signal if one throws', () => {
  const { signal } = new AbortController();
  const listener = vi.fn();
  onAbort([signal], () => {
    throw new Error('faulty listener');
  });
  onAbort([signal], listener);
  // The event listener is called directly, because `abort()` would report the error as an uncaught exception.
  const [notify, ...others] = getEventListeners(signal, 'abort');
  expect(others).toEqual([]);
  expect(notify).toThrow('faulty listener');
  expect(listener).toHaveBeenCalledOnce();
});
