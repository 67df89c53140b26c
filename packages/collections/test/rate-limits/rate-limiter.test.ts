import { demandsOf } from '@smalti/keyspace/internal';
import { describe, expect, it } from 'vitest';
import type { KvCommand, RateLimiter } from '../../src/index.ts';
import { threeProcesses, warningsOf } from '../locks/lock-harness.ts';
import { setUp } from '../support.ts';

const RATE = { limit: 3, windowMs: 1_500 };

describe('a rate limiter', () => {
  it('allows exactly its limit to processes that race, with one entry for each decision', async () => {
    const { harness: group, sim, a, b, c } = threeProcesses();
    const calls = [a, b, c, a, b, c].map(({ collections }) =>
      collections.rateLimiter('api', RATE).consume('ada'),
    );
    const decisions = await sim.complete(Promise.all(calls));
    expect(
      decisions
        .filter(({ allowed }) => allowed)
        .map(({ remaining }) => remaining)
        .sort(),
    ).toEqual([0, 1, 2]);
    expect(group.log).toHaveLength(6);
    const denied = { allowed: false, used: 3, remaining: 0, resetAfterMs: 1_500, retryAfterMs: 1_500 };
    expect(decisions.findLast(({ allowed }) => !allowed)).toEqual({ ...denied, window: expect.any(Number) });
  });

  it('allows a request again after exactly retryAfterMs, and keeps keys apart', async () => {
    const { collections, pass } = setUp();
    const limiter = collections.rateLimiter('api', RATE);
    await limiter.consume('ada', { cost: 2 });
    const { retryAfterMs, remaining } = await limiter.consume('ada', { cost: 2 });
    expect([remaining, (await limiter.consume('grace')).remaining]).toEqual([1, 2]);
    // In this test harness, each log entry takes one millisecond.
    pass(retryAfterMs - 3);
    expect(await limiter.consume('ada', { cost: 2 })).toMatchObject({ allowed: false, retryAfterMs: 1 });
    expect(await limiter.consume('ada', { cost: 2 })).toMatchObject({ allowed: true, resetAfterMs: 1_500 });
  });

  it('refunds and resets without needing memory, and forgets a key after its window', async () => {
    const { collections, machine, log, pass, tick } = setUp();
    const limiter = collections.rateLimiter('api', RATE);
    await limiter.consume('ada', { cost: 3 });
    expect(await limiter.refund('ada')).toMatchObject({ used: 2, remaining: 1 });
    expect(await collections.rateLimiter('api', { ...RATE, limit: 1 }).get('ada')).toMatchObject({
      remaining: 0,
    });
    await limiter.reset('ada');
    expect(await limiter.refund('ada')).toEqual({ used: 0, remaining: 3, resetAfterMs: 0 });
    expect((log as KvCommand[]).map((each) => demandsOf(each).reserve !== undefined)).toEqual([
      true,
      false,
      false,
      false,
    ]);
    await limiter.consume();
    pass(2_500);
    tick();
    expect(machine.memory).toBe(0);
  });

  it('does not take a late refund off the next window', async () => {
    const { collections, pass } = setUp();
    const limiter = collections.rateLimiter('api', RATE);
    const late = await limiter.consume('ada');
    pass(RATE.windowMs);
    const { window } = await limiter.consume('ada', { cost: 3 });
    expect(await limiter.refund('ada', { window: late.window })).toMatchObject({ used: 3 });
    expect(await limiter.refund('ada', { window })).toMatchObject({ used: 2 });
  });

  it('rejects invalid rates, costs and keys', async () => {
    const { collections } = setUp();
    expect(() => collections.rateLimiter('api', { limit: 0, windowMs: 1 })).toThrow('limit is 0');
    expect(() => collections.rateLimiter('api', { limit: 1 } as never)).toThrow('windowMs is undefined');
    expect(() => collections.rateLimiter('api', { max: 1 } as never)).toThrow('did you mean limit?');
    const limiter = collections.rateLimiter('api', RATE);
    for (const cost of [-0.5, Number.NaN])
      await expect(limiter.consume('ada', { cost })).rejects.toThrow(`cost is ${cost}, but must be`);
    await expect(limiter.consume({ cost: 2 } as never)).rejects.toThrow(
      'a key of rate limiter api is an object',
    );
  });

  it.each([
    [0, { allowed: true, used: 1, retryAfterMs: 0 }, 1],
    [0.2, { allowed: true, used: 2 }, 1],
    ['2', { allowed: true, used: 3 }, 1],
    [4, { allowed: false, used: 1, retryAfterMs: RATE.windowMs }, 0],
    [Number.POSITIVE_INFINITY, { allowed: false, used: 1, retryAfterMs: RATE.windowMs }, 0],
  ])('decides on a cost of %s, and refunds it', async (cost, decision, usedAfterRefund) => {
    const limiter = setUp().collections.rateLimiter('api', RATE);
    const { window } = await limiter.consume('ada');
    expect(await limiter.consume('ada', { cost } as never)).toMatchObject(decision);
    expect((await limiter.refund('ada', { cost, window: String(window) } as never)).used).toBe(
      usedAfterRefund,
    );
  });

  it('counts numbers, missing keys and long keys, and warns of keys that look accidental', async () => {
    const { collections, warnings } = setUp();
    const limiter = collections.rateLimiter('api', RATE);
    const long = 'k'.repeat(2_000);
    const used = [(await limiter.consume()).used];
    for (const key of [7, '7', `${long}a`, `${long}b`, `${long}a`])
      used.push((await limiter.consume(key)).used);
    expect([used, warnings]).toEqual([[1, 1, 2, 1, 1, 2], []]);
    expect((await limiter.consume(null as never)).used).toBe(2);
    await collections.rateLimiter('other', RATE).consume(`user:${undefined}`);
    expect(warnings).toEqual([
      expect.stringContaining('a key is null'),
      expect.stringContaining('contains "undefined"'),
    ]);
  });

  it('counts down while nothing is written', async () => {
    const { sim, a } = threeProcesses();
    const limiter = a.collections.rateLimiter('api', { limit: 1, windowMs: 1_100 });
    await sim.complete(limiter.consume('ada'));
    await sim.runFor(1_000);
    expect((await sim.complete(limiter.get('ada'))).resetAfterMs).toBeLessThanOrEqual(100);
    await sim.runFor(101);
    expect(await sim.complete(limiter.get('ada'))).toEqual({ used: 0, remaining: 1, resetAfterMs: 0 });
  });

  it('warns once of a second limit for one name and window', () => {
    const { collections, warnings } = setUp();
    for (const limit of [3, 3, 9, 9]) collections.rateLimiter('api', { limit, windowMs: 1_500 });
    collections.rateLimiter('api', { limit: 5, windowMs: 60_000 });
    expect(warnings).toEqual([
      expect.stringContaining('9 in 1500 ms shares its counters with a rate of 3 in 1500 ms'),
    ]);
  });

  it.each([
    [{ limit: 3, windowMs: 60_000 }, 6, /a longer window/],
    [{ limit: 3, windowMs: 500 }, 6, /a shorter window/],
    [{ limit: 3, windowMs: 60_000 }, 7, /^$/],
    [{ limit: 3, windowMs: 500 }, 7, /^$/],
    [{ limit: 9, windowMs: 1_500 }, 7, /a higher limit/],
    [RATE, 7, /^$/],
  ])('notices whether %o shares its counters at activation %i', async (rate, activation, warning) => {
    const { harness, sim, a, b } = threeProcesses();
    harness.activation = activation;
    const [other, own] = [a.collections.rateLimiter('api', rate), b.collections.rateLimiter('api', RATE)];
    for (let request = 0; request < 8; request++) {
      await sim.complete(other.consume('ada', { cost: 2 }));
      await sim.complete(own.consume('ada'));
      if (request === 5) await sim.complete(other.reset('ada'));
      await sim.runFor(600);
    }
    expect(warningsOf(b)).toMatch(warning);
  });
});

describe('two windows of one name', () => {
  const [SECOND, HOUR] = [
    { limit: 2, windowMs: 1_000 },
    { limit: 3, windowMs: 3_600_000 },
  ];

  it('count, refund and reset apart', async () => {
    const { collections, machine, pass, tick, warnings } = setUp();
    const [second, hour] = [collections.rateLimiter('api', SECOND), collections.rateLimiter('api', HOUR)];
    const used = async () => [(await second.get('ada')).used, (await hour.get('ada')).used];
    const allowed: boolean[] = [];
    for (let request = 0; request < 4; request++) {
      pass(1_000);
      allowed.push((await second.consume('ada')).allowed, (await hour.consume('ada')).allowed);
    }
    expect([allowed.lastIndexOf(true), await used()]).toEqual([6, [1, 3]]);
    await hour.refund('ada');
    await second.reset('ada');
    expect([await used(), warnings]).toEqual([[0, 2], []]);
    pass(2 * HOUR.windowMs);
    tick();
    expect(machine.memory).toBe(0);
  });

  it('refuse a window that is computed for each request, but not a change of plan', async () => {
    const { collections, pass } = setUp();
    const consume = (windowMs: number) =>
      collections.rateLimiter('api', { limit: 1, windowMs }).consume('ada');
    for (let left = 60_000; left > 59_992; left--) await consume(left);
    await expect(consume(59_000)).rejects.toMatchObject({
      code: 'BAD_OPTION',
      details: { option: 'windowMs' },
    });
    expect((await consume(60_000)).allowed).toBe(false);
    pass(60_000);
    expect((await consume(59_000)).allowed).toBe(true);
  });

  it('leave a window that is open at the activation to the limiter that has opened it', async () => {
    const { harness, sim, a } = threeProcesses();
    const [second, hour, day] = [SECOND, HOUR, { limit: 9, windowMs: 86_400_000 }].map((rate) =>
      a.collections.rateLimiter('api', rate),
    ) as [RateLimiter, RateLimiter, RateLimiter];
    harness.activation = 6;
    const { window } = await sim.complete(hour.consume('ada', { cost: 2 }));
    harness.activation = 7;
    expect(await sim.complete(second.consume('ada'))).toMatchObject({ allowed: true, used: 1 });
    await sim.complete(day.consume('ada', { cost: 5 }));
    expect((await sim.complete(hour.get('ada'))).used).toBe(2);
    expect(await sim.complete(hour.consume('ada'))).toMatchObject({ allowed: true, used: 3, window });
    expect((await sim.complete(hour.consume('ada'))).allowed).toBe(false);
    await sim.complete(hour.reset('ada'));
    expect(await sim.complete(hour.consume('ada'))).toMatchObject({ used: 1, resetAfterMs: HOUR.windowMs });
  });
});
