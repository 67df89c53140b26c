import type { Clock, MemberKey } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { Pulses } from '../../src/driver/keepalives.ts';

const EVERY_MS = 1000 / 6;

/** Returns a quiescent group at time 0. */
function resting(): Pulses {
  const pulse = { beat() {}, still() {}, confirm() {}, object() {}, heardAt: 0, answeredAt: 0 };
  const clock = { now: () => 0 } as unknown as Clock;
  const rests = new Pulses(clock, EVERY_MS, 8_000, () => pulse);
  rests.beat('b' as MemberKey, 900);
  return rests;
}

describe('a quiescent group', () => {
  it('is never checked before its deadline', () => {
    const rests = resting();
    const early: number[] = [];
    for (let k = 1; k < 20_000; k++) {
      const due = (k * EVERY_MS) / 2 + 750;
      if (rests.wakeTime(due) < due) early.push(k);
    }
    expect(early).toEqual([]);
  });

  it('is checked together with others, except for deadlines before the next pulse', () => {
    const rests = resting();
    expect(rests.wakeTime(1_001)).toBe(rests.wakeTime(1_080));
    expect(rests.wakeTime(10)).toBe(10);
    expect(rests.wakeTime(EVERY_MS - 1)).toBe(EVERY_MS - 1);
  });
});
