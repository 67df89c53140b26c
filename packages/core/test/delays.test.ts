import { expect, it } from 'vitest';
import { backoffMs, withJitter } from '../src/index.ts';

it('doubles a backoff up to its maximum, however many failures there were', () => {
  expect([0, 1, 2, 3, 5_000].map((failures) => backoffMs(100, failures, 500))).toEqual([
    100, 200, 400, 500, 500,
  ]);
  expect(backoffMs(100, 4)).toBe(1_600);
  expect(backoffMs(0, 5_000)).toBe(0);
});

it('jitters a delay between half and all of it', () => {
  expect([0, 0.5, 1].map((value) => withJitter(100, { next: () => value } as never))).toEqual([50, 75, 100]);
});
