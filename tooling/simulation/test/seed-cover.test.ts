import { describe, expect, it } from 'vitest';
import { coverFeatures } from '../src/seed-cover.ts';

const candidate = (seed: number, cost: number, features: string) => ({ seed, cost, features: [...features] });
const CANDIDATES = [candidate(1, 10, 'abc'), candidate(2, 1, 'ab'), candidate(3, 2, 'c')];

describe('the search for default seeds', () => {
  it('prefers two cheap seeds to a costly one', () => {
    expect(coverFeatures([...'abc'], CANDIDATES, [])).toEqual([2, 3]);
  });

  it('keeps a current seed only if it adds a feature', () => {
    const current = [candidate(70, 9, 'c'), candidate(80, 9, 'a')];
    expect(coverFeatures([...'abc'], CANDIDATES, current)).toEqual([70, 2]);
  });

  it('names a feature that no seed draws', () => {
    expect(() => coverFeatures([...'az'], CANDIDATES, [])).toThrow('no seed draws z');
  });
});
