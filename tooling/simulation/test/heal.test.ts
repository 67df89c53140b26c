import { describe, expect, it } from 'vitest';
import { slowDisk } from '../src/faults/slow-disk.ts';
import { draw } from '../src/run/plan.ts';
import { heal } from '../src/world/heal.ts';
import { World } from '../src/world/world.ts';

const SLOW_MS = 400;

/**
 * Returns a world, a function that slows n1's disk, and one that measures the longest of many syncs on it.
 */
function createWorld() {
  const world = new World(draw(1).settings, []);
  const { disk } = world.member('n1').sim;
  const usualMs = world.settings.syncMs[1];
  const inject = (): (() => void) => slowDisk.inject(world, { target: 'n1', mostMs: SLOW_MS }) ?? (() => {});
  const longest = (): number => {
    const sync = { sequence: 1, kind: 'sync', path: 'a', offset: 0, length: 0 } as const;
    return Math.max(...Array.from({ length: 200 }, () => disk.latency(sync)));
  };
  return { world, usualMs, inject, longest };
}

describe('a slow disk', () => {
  it('is slow, and then back to normal', () => {
    const { usualMs, inject, longest } = createWorld();
    const end = inject();
    expect(longest()).toBeGreaterThan(SLOW_MS / 2);
    end();
    expect(longest()).toBeLessThanOrEqual(usualMs);
  });

  it('is back to normal once all its faults have ended, in any order', () => {
    const { usualMs, inject, longest } = createWorld();
    const ends = [inject(), inject()];
    for (const end of ends) end();
    expect(longest()).toBeLessThanOrEqual(usualMs);
  });

  it('is back to normal after healing, and stays so', () => {
    const { world, usualMs, inject, longest } = createWorld();
    const ends = [inject(), inject()];
    heal(world);
    expect(longest()).toBeLessThanOrEqual(usualMs);
    for (const end of ends) end();
    expect(longest()).toBeLessThanOrEqual(usualMs);
  });
});
