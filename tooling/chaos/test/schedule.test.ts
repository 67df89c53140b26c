import { describe, expect, it } from 'vitest';
import { NEMESES, type NemesisName } from '../src/plan/nemesis-name.ts';
import {
  BRIEF_PACE,
  canCombine,
  generateRounds,
  type Pace,
  type Round,
  STEADY_PACE,
  VARIANTS,
} from '../src/plan/schedule.ts';
import { plannedRounds } from '../src/run/run-rounds.ts';

function rounds(
  seed: string,
  count: number,
  enabled: readonly NemesisName[] = NEMESES,
  pace: Pace = STEADY_PACE,
): Round[] {
  const endless = generateRounds(seed, enabled, pace);
  return Array.from({ length: count }, () => endless.next().value);
}

const namesOf = (all: readonly Round[]) =>
  all.flatMap(({ injections }) => injections.map(({ nemesis }) => nemesis));
const seeds = Array.from({ length: 30 }, (_, i) => String(i));

describe('the schedule of a seed', () => {
  it('is the same each time, and differs for another seed', () => {
    expect(rounds('1', 40)).toEqual(rounds('1', 40));
    expect(rounds('1', 40)).not.toEqual(rounds('2', 40));
  });

  it('uses every nemesis before repeating one, with one per round', () => {
    for (const seed of seeds) {
      expect(namesOf(rounds(seed, NEMESES.length, NEMESES, BRIEF_PACE)).sort()).toEqual([...NEMESES].sort());
    }
  });

  it('uses every nemesis within five minutes', () => {
    for (const seed of seeds) {
      // Plan for only part of the time, because each round takes a few seconds longer than its schedule says.
      const planned = plannedRounds(seed, NEMESES, STEADY_PACE, 5 * 60_000 * 0.4);
      expect(new Set(namesOf(planned)).size).toBe(NEMESES.length);
    }
  });

  it('uses only the enabled nemeses', () => {
    const enabled = ['kill', 'clock'] as const;
    expect(new Set(namesOf(rounds('1', 60, enabled)))).toEqual(new Set(enabled));
  });

  it('sometimes combines faults in one round, and only compatible ones', () => {
    let together = 0;
    for (const { injections } of seeds.flatMap((seed) => rounds(seed, 40))) {
      const names = injections.map(({ nemesis }) => nemesis);
      if (names.length > 1) together++;
      for (const [i, a] of names.entries())
        for (const b of names.slice(i + 1)) expect(canCombine(a, b)).toBe(true);
    }
    expect(together).toBeGreaterThan(100);
  });

  it('fills a disk less and less often, unless nothing else is enabled', () => {
    let since = Number.POSITIVE_INFINITY;
    let atLeast = 0;
    for (const { calmMs, holdMs, injections } of rounds('3', 400)) {
      if (injections.some(({ nemesis }) => nemesis === 'disk-full')) {
        expect(since).toBeGreaterThanOrEqual(atLeast);
        atLeast = Math.max(60_000, 2 * atLeast);
        since = 0;
      }
      since += calmMs + holdMs;
    }
    expect(namesOf(rounds('3', 5, ['disk-full']))).toEqual(Array(5).fill('disk-full'));
  });

  it('keeps its pace, and reaches every variant', () => {
    const all = seeds.flatMap((seed) => rounds(seed, 60));
    for (const { calmMs, holdMs } of all) {
      expect(calmMs).toBeGreaterThanOrEqual(STEADY_PACE.calmMs[0]);
      expect(holdMs).toBeGreaterThanOrEqual(STEADY_PACE.holdMs[0]);
      expect(holdMs).toBeLessThanOrEqual(STEADY_PACE.holdMs[1]);
    }
    const seen = new Set(
      all.flatMap(({ injections }) => injections.map(({ nemesis, variant }) => `${nemesis} ${variant}`)),
    );
    for (const name of NEMESES)
      for (const variant of VARIANTS[name]) expect(seen).toContain(`${name} ${variant}`);
  });
});
