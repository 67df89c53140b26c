import { expect, it } from 'vitest';
import { ClockWatch } from '../../src/group/clock-watch.ts';

it('a clock far from calendar time is logged once, and checked once per second', () => {
  const notes: string[] = [];
  const watch = new ClockWatch((level, text) => notes.push(`${level}: ${text}`));
  let looks = 0;
  for (let now = 0; now < 6_000; now += 100) {
    const aheadMs = [0, 9_999, 10_000, 11_000, 0, -10_000][Math.floor(now / 1_000)] ?? null;
    watch.check(now, () => {
      looks += 1;
      return { groupTime: now, aheadMs };
    });
  }
  expect(looks).toBe(6);
  expect(notes).toEqual([
    expect.stringMatching(/^warn: .* is 10 s ahead of the group's calendar time/),
    expect.stringMatching(/^info: .* agrees with the group's calendar time again$/),
    expect.stringMatching(/^warn: .* is 10 s behind the group's calendar time/),
  ]);
});
