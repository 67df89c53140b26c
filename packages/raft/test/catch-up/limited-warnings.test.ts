import type { Clock, Logger } from '@smalti/core';
import { expect, it } from 'vitest';
import { LimitedWarnings } from '../../src/catch-up/limited-warnings.ts';

it('a repeated warning is logged at most every ten seconds, with the number suppressed', () => {
  const reported: string[] = [];
  let now = 0;
  const clock = { now: () => now } as Partial<Clock> as Clock;
  const logger = { warn: (text: string) => reported.push(text) } as Partial<Logger> as Logger;
  const warnings = new LimitedWarnings(clock, logger);
  const at = (ms: number, key: string): void => {
    now = ms;
    warnings.warn(key, key, {});
  };
  for (const ms of [0, 1, 9_999]) at(ms, 'late');
  at(9_999, 'lost');
  at(10_000, 'late');
  at(20_000, 'late');
  expect(reported).toEqual(['late', 'lost', 'late (repeated 2 times since the last warning)', 'late']);
});
