import { describe, expect, it } from 'vitest';
import { HandlerScope } from '../src/maps/machine-map.ts';
import { checkHiddenRow } from '../src/offline.ts';
import { Store } from '../src/store/store.ts';
import { RateLimiter, RatePacer, type Slot, type StartPermit } from '../src/tasks/rate-limits.ts';
import { encodeStored } from '../src/values/value-codec.ts';

function setUp(limit = 1) {
  const store = new Store();
  const scope = new HandlerScope(store, () => {});
  const clocks = { group: 0, wall: 0 };
  const newLimiter = (given = limit) => new RateLimiter('mail', { limit: given, windowMs: 100 });
  const limiter = newLimiter();
  const pacer = new RatePacer(limiter, { time: () => clocks.group }, { wallNow: () => clocks.wall });
  /** Claims a slot, whose entry takes this long to commit. Returns true if the attempt has started. */
  const attempt = async (commitMs: number, clock: 'group' | 'wall' = 'group'): Promise<boolean> => {
    const permit = (await pacer.claim(async (graceMs) =>
      limiter.take(scope, clocks.group, graceMs),
    )) as StartPermit;
    clocks[clock] += commitMs;
    const hasStarted = !permit.isExpired();
    permit.end(hasStarted);
    return hasStarted;
  };
  return { store, scope, clocks, limiter, newLimiter, pacer, attempt };
}

describe('the slots of a rate', () => {
  it('reopen a window after the real start, and on another leader after the deadline', async () => {
    const { scope, limiter, newLimiter, attempt } = setUp();
    await attempt(30);
    expect([limiter.opensAt(scope, 0), newLimiter().opensAt(scope, 0)]).toEqual([130, 1_100]);
    expect([limiter.take(scope, 129, 0), limiter.take(scope, 130, 0)]).toEqual([
      null,
      { number: 2, deadline: 130 },
    ]);
  });

  it('count the claims in flight', () => {
    const { scope, pacer } = setUp(2);
    const times = [0, 1].map(() => {
      void pacer.claim(() => new Promise(() => {}));
      return pacer.opensAt(scope, 0);
    });
    expect(times).toEqual([0, Infinity]);
  });

  it('let no attempt start after its deadline, and give slow commits more time for a while', async () => {
    const { scope, clocks, newLimiter, attempt } = setUp();
    expect([await attempt(3_000), await attempt(3_000), await attempt(3_000)]).toEqual([false, false, true]);
    for (let i = 0; i < 2; i++) {
      clocks.group += 100;
      await attempt(0);
    }
    expect(newLimiter().opensAt(scope, 0) - clocks.group).toBe(1_100);
  });

  it('let no attempt start after the host was suspended', async () => {
    expect(await setUp().attempt(5_000, 'wall')).toBe(false);
  });

  it('are deleted when they are outdated, a few in each claim', () => {
    const { store, scope, newLimiter } = setUp();
    for (let i = 0; i < 9; i++) newLimiter(9).take(scope, 0, 0);
    const sizes = [100, 200, 300].map((time) => newLimiter(1).take(scope, time, 0) && store.length);
    expect(sizes).toEqual([8, 7, 6]);
  });

  it('keep their stored layout, which a dump must have', () => {
    const { store, scope, limiter } = setUp();
    expect((limiter.take(scope, 5, 2) as Slot).deadline).toBe(7);
    const key = '@starts\0mail\x0000000000000001';
    expect([...store.entries('', false)]).toEqual([[key, '\x04\x07']]);
    expect(checkHiddenRow(key, encodeStored(7))).toEqual([]);
    expect(() => checkHiddenRow(key, encodeStored('7'))).toThrow('@starts');
    expect(() => checkHiddenRow('@starts\0mail', encodeStored(7))).toThrow('@starts');
  });
});
