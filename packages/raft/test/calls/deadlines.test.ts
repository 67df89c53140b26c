import type { Clock } from '@smalti/core';
import { expect, it } from 'vitest';
import { Deadlines } from '../../src/calls/deadlines.ts';

it('deadlines have a timer only while there are any', () => {
  let now = 0;
  let timer: { readonly at: number; readonly ring: () => void } | null = null;
  const clock = {
    now: () => now,
    setTimer: (ms: number, ring: () => void) => {
      timer = { at: now + ms, ring };
      return { cancel: () => (timer = null) };
    },
  } as unknown as Clock;
  const expired: string[] = [];
  const open = new Map();
  const deadlines = new Deadlines(
    clock,
    () => open.values(),
    ({ name }) => {
      open.delete(name);
      expired.push(name);
    },
  );
  for (const [name, delayMs] of [
    ['late', 200],
    ['soon', 100],
    ['answered', 150],
  ] as const)
    open.set(name, { name, deadline: deadlines.deadlineAfter(delayMs) });
  open.delete('answered');
  const fired: number[] = [];
  while (timer !== null && fired.length < 5) {
    const { at, ring } = timer as { at: number; ring: () => void };
    now = at;
    fired.push(now);
    timer = null;
    ring();
  }
  expect(expired).toEqual(['soon', 'late']);
  expect(fired).toEqual([100, 200]);
});
