import type { Clock, MemberKey } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { Keepalives } from '../../src/driver/keepalives.ts';
import { nextQuiescenceCheckAt, withTimingDefaults } from '../../src/engine/timing.ts';

const TIMING = withTimingDefaults({});
const EVERY_MS = 1000 / 6;

/** Returns a quiescent group at time 0. */
function createQuiescentGroup(): Keepalives {
  const keepalive = { beat() {}, still() {}, confirm() {}, object() {}, heardAt: 0, answeredAt: 0 };
  const clock = { now: () => 0 } as unknown as Clock;
  const keepalives = new Keepalives(clock, TIMING, 8_000, () => keepalive);
  keepalives.sendTo('b' as MemberKey, 900);
  return keepalives;
}

describe('a quiescent group', () => {
  it('is checked by its leader exactly on time, since a delay would count as a pause', () => {
    const keepalives = createQuiescentGroup();
    const deadlines = Array.from({ length: 1_000 }, (_, i) => nextQuiescenceCheckAt(TIMING, i * 77.7));
    expect(deadlines.map((at) => keepalives.wakeTime(at))).toEqual(deadlines);
  });

  it('is never checked before its deadline', () => {
    const keepalives = createQuiescentGroup();
    const early: number[] = [];
    for (let k = 1; k < 20_000; k++) {
      const due = (k * EVERY_MS) / 2 + 750;
      if (keepalives.wakeTime(due) < due) early.push(k);
    }
    expect(early).toEqual([]);
  });

  it('is checked together with others, except for deadlines before the next keepalive', () => {
    const keepalives = createQuiescentGroup();
    expect(keepalives.wakeTime(1_001)).toBe(keepalives.wakeTime(1_080));
    expect(keepalives.wakeTime(10)).toBe(10);
    expect(keepalives.wakeTime(EVERY_MS - 1)).toBe(EVERY_MS - 1);
  });
});
