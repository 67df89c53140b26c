import { randomUUID } from 'node:crypto';
import express from 'express';
import { type Options, rateLimit } from 'express-rate-limit';
import { describe, expect, it, vi } from 'vitest';
import { SmaltiRateLimitStore } from '../../src/adapters/express-rate-limit.ts';
import type { Collections } from '../../src/index.ts';
import { closedSmalti, MINUTE, openMemberAndClient, serve } from './support.ts';

const { sides } = await openMemberAndClient();

/** Starts an application that limits each user to three requests a minute. */
async function start(smalti: Collections, name: string, options: Partial<Options> = {}) {
  const limiter = rateLimit({
    store: new SmaltiRateLimitStore(smalti, { name }),
    windowMs: MINUTE,
    limit: 3,
    keyGenerator: (request) => String(request.query.user),
    ...options,
  });
  const url = await serve(
    express().use(limiter, (request, response) => response.sendStatus(Number(request.query.status))),
  );
  const request = (user = 'ada', status = 200) =>
    fetch(`${url}/?user=${user}&status=${status}`, { method: 'HEAD' });
  async function statuses(count: number, user?: string): Promise<number[]> {
    const responses = await Promise.all(Array.from({ length: count }, () => request(user)));
    return responses.map(({ status }) => status).sort();
  }
  return { limiter, request, statuses };
}

describe.each(sides)('the store of express-rate-limit on a %s', (_side, smalti, otherSide) => {
  it('holds one limit across replicas under concurrent requests, for each user and name', async () => {
    const name = randomUUID();
    const [here, there] = [await start(smalti, name), await start(otherSide, name)];
    const statuses = (await Promise.all([here.statuses(10), there.statuses(10)])).flat().sort();
    expect(statuses).toEqual([...Array(3).fill(200), ...Array(17).fill(429)]);
    expect(await here.statuses(1, 'grace')).toEqual([200]);
    expect(await (await start(smalti, randomUUID())).statuses(1)).toEqual([200]);
  });

  it('counts in a window of decades', async () => {
    const store = new SmaltiRateLimitStore(smalti, { name: randomUUID() });
    store.init({ windowMs: 50.5 * 365 * 24 * 60 * MINUTE });
    await store.increment('ada');
    expect((await store.increment('ada')).totalHits).toBe(2);
  });

  it('provides the values of the headers', async () => {
    const { request } = await start(smalti, randomUUID(), { limit: 2 });
    const [first, , denied] = [await request(), await request(), await request()];
    expect(first.headers.get('x-ratelimit-remaining')).toBe('1');
    expect(Math.round(Number(denied.headers.get('retry-after')) / 60)).toBe(1);
  });

  it('follows a limit that is a function', async () => {
    const { statuses } = await start(smalti, randomUUID(), {
      limit: ({ query }) => (query.user === 'ada' ? 1 : 2),
    });
    expect([await statuses(3), await statuses(3, 'grace')]).toEqual([
      [200, 429, 429],
      [200, 200, 429],
    ]);
  });

  it('allows requests again when the window has ended', async () => {
    const { statuses, limiter } = await start(smalti, randomUUID(), { windowMs: 30, limit: 1 });
    await statuses(2);
    await expect.poll(() => limiter.getKey('ada'), { timeout: 10_000 }).toBeUndefined();
    expect(await statuses(1)).toEqual([200]);
  });

  it('takes back skipped requests, reads a key and resets it', async () => {
    const { request, limiter } = await start(smalti, randomUUID(), { skipSuccessfulRequests: true });
    for (const status of [401, 200, 401]) await request('ada', status);
    await expect.poll(() => limiter.getKey('ada')).toEqual({ totalHits: 2, resetTime: expect.any(Date) });
    await limiter.resetKey('ada');
    expect(await limiter.getKey('ada')).toBeUndefined();
  });

  it('limits keys of any length', async () => {
    const { statuses } = await start(smalti, randomUUID(), { limit: 1 });
    const long = 'x'.repeat(2_000);
    expect([await statuses(2, `${long}a`), await statuses(1, `${long}b`)]).toEqual([[200, 429], [200]]);
  });
});

it('passes the checks of express-rate-limit with two limiters on one route', async () => {
  const log = { warn: vi.fn(), error: vi.fn() };
  const limiters = ['burst', 'daily'].map((name) =>
    rateLimit({ store: new SmaltiRateLimitStore(sides[0][1], { name }), logger: log }),
  );
  const { status } = await fetch(
    await serve(express().use(...limiters, (_request, response) => response.end())),
  );
  expect([status, log.warn.mock.calls, log.error.mock.calls]).toEqual([200, [], []]);
});

it.each([
  [15, 1],
  [1, 15],
])('reports a store that serves windows of %i and %i minutes, and keeps the longer', async (...minutes) => {
  const store = new SmaltiRateLimitStore(sides[0][1], { name: randomUUID() });
  const errors: unknown[] = [];
  const logger = { warn: vi.fn(), error: (error: unknown) => void errors.push(error) };
  for (const each of minutes) {
    try {
      rateLimit({ store, windowMs: each * MINUTE, logger, validate: false });
    } catch (error) {
      // Older versions of the library throw the error that newer ones log.
      errors.push(error);
    }
  }
  expect(errors).toMatchObject([
    { message: expect.stringContaining('give each middleware a store with its own name') },
  ]);
  const { resetTime } = await store.increment('ada');
  expect(Math.round((resetTime.getTime() - Date.now()) / MINUTE)).toBe(15);
});

it('takes a window from an environment variable for the number that it holds', async () => {
  const store = new SmaltiRateLimitStore(sides[0][1], { name: randomUUID() });
  store.init({ windowMs: `${MINUTE}` as never });
  store.init({ windowMs: MINUTE });
  const { resetTime } = await store.increment('ada');
  expect(Math.round((resetTime.getTime() - Date.now()) / MINUTE)).toBe(1);
});

it('fails a request that Smalti cannot count', async () => {
  expect(await (await start(await closedSmalti(), 'closed')).statuses(1)).toEqual([500]);
});

it('requires a name', () => {
  expect(() => new SmaltiRateLimitStore(sides[0][1], undefined as never)).toThrow('name is missing');
});
