import { needsMemory } from '@smalti/keyspace';
import { describe, expect, it } from 'vitest';
import type { KvCommand } from '../../src/index.ts';
import { three } from '../locks/lock-bench.ts';
import { bench } from './support.ts';

const RATE = { limit: 3, windowMs: 1_500 };

describe('a rate limiter', () => {
  it('allows exactly its limit to processes that race, with one entry for each decision', async () => {
    const { bench: group, sim, a, b, c } = three();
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
    const { collections, pass } = bench();
    const limiter = collections.rateLimiter('api', RATE);
    await limiter.consume('ada', { cost: 2 });
    const { retryAfterMs, remaining } = await limiter.consume('ada', { cost: 2 });
    expect([remaining, (await limiter.consume('grace')).remaining]).toEqual([1, 2]);
    // In this test bench, each log entry takes one millisecond.
    pass(retryAfterMs - 3);
    expect(await limiter.consume('ada', { cost: 2 })).toMatchObject({ allowed: false, retryAfterMs: 1 });
    expect(await limiter.consume('ada', { cost: 2 })).toMatchObject({ allowed: true, resetAfterMs: 1_500 });
  });

  it('refunds and resets without needing memory, and forgets a key after its window', async () => {
    const { collections, machine, log, pass, tick } = bench();
    const limiter = collections.rateLimiter('api', RATE);
    await limiter.consume('ada', { cost: 3 });
    expect(await limiter.refund('ada')).toMatchObject({ used: 2, remaining: 1 });
    expect(await collections.rateLimiter('api', { ...RATE, limit: 1 }).get('ada')).toMatchObject({
      remaining: 0,
    });
    await limiter.reset('ada');
    expect(await limiter.refund('ada')).toEqual({ used: 0, remaining: 3, resetAfterMs: 0 });
    expect((log as KvCommand[]).map(needsMemory)).toEqual([true, false, false, false]);
    await limiter.consume();
    pass(2_500);
    tick();
    expect(machine.memory).toBe(0);
  });

  it('does not take a late refund off the next window', async () => {
    const { collections, pass } = bench();
    const limiter = collections.rateLimiter('api', RATE);
    const late = await limiter.consume('ada');
    pass(RATE.windowMs);
    const { window } = await limiter.consume('ada', { cost: 3 });
    expect(await limiter.refund('ada', { window: late.window })).toMatchObject({ used: 3 });
    expect(await limiter.refund('ada', { window })).toMatchObject({ used: 2 });
  });

  it('rejects invalid rates, costs and keys', async () => {
    const { collections } = bench();
    expect(() => collections.rateLimiter('api', { limit: 0, windowMs: 1 })).toThrow('limit is 0');
    expect(() => collections.rateLimiter('api', { limit: 1 } as never)).toThrow('windowMs is undefined');
    const limiter = collections.rateLimiter('api', RATE);
    await expect(limiter.consume('ada', { cost: 4 })).rejects.toThrow('cost is 4, but must be at most 3');
    await expect(limiter.consume('k'.repeat(1_025))).rejects.toThrow('at most 1024 bytes');
  });
});
