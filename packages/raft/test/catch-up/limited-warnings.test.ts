import { type Clock, type Logger, silentLogger } from '@smalti/core';
import { expect, it, vi } from 'vitest';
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

it("limits a strategy's warning for each peer, whether the line or the logger names it", () => {
  const warn = vi.fn();
  const logger: Logger = { ...silentLogger, warn, with: () => logger };
  const limited = new LimitedWarnings({ now: () => 0 } as Partial<Clock> as Clock, logger).limit('a', logger);
  for (const peer of ['n1', 'n2', 'n1']) {
    limited.warn('late', { peer });
    limited.with({ peer }).warn('lost');
  }
  expect(warn.mock.calls.map(([text]) => text)).toEqual(['late', 'lost', 'late', 'lost']);
});
