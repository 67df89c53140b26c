import { promisify } from 'node:util';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import Keyv from 'keyv';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { SmaltiRateLimitStore } from '../../src/adapters/express-rate-limit.ts';
import { SmaltiSessionStore as ExpressStore } from '../../src/adapters/express-session.ts';
import { SmaltiSessionStore as FastifyStore } from '../../src/adapters/fastify-session.ts';
import { SmaltiKeyv5Store, SmaltiKeyvStore } from '../../src/adapters/keyv.ts';
import type { Collections } from '../../src/index.ts';
import { testCluster } from '../../src/testing.ts';
import { logger, MINUTE, serve } from './support.ts';

/** Returns one function for each method of each store that calls Smalti. */
function callsOf(smalti: Collections, options: { timeoutMs?: number }): (() => Promise<unknown>)[] {
  const [sessions, fastify] = [new ExpressStore(smalti, options), new FastifyStore(smalti, options)];
  const [keyv, keyv5] = [new SmaltiKeyvStore(smalti, options), new SmaltiKeyv5Store(smalti, options)];
  const limits = new SmaltiRateLimitStore(smalti, { ...options, name: 'api' });
  limits.init({ windowMs: MINUTE });
  const session = { user: 'ada', cookie: { originalMaxAge: null } };
  return [
    () => promisify(sessions.set).call(sessions, 'a', session),
    () => promisify(sessions.get).call(sessions, 'a'),
    () => promisify(sessions.touch).call(sessions, 'a', session),
    () => promisify(fastify.compareAndSet).call(fastify, 'a', 'a', session),
    () => promisify(fastify.all).call(fastify),
    () => promisify(fastify.length).call(fastify),
    () => promisify(sessions.destroy).call(sessions, 'a'),
    () => promisify(sessions.clear).call(sessions),
    () => keyv.set('a', 1),
    () => keyv.getMany(['a']),
    () => keyv5.get('a'),
    () => keyv.has('a'),
    () => keyv.iterator().next(),
    () => keyv.delete('a'),
    () => keyv.clear(),
    () => limits.increment('a'),
    () => limits.get('a'),
    () => limits.decrement('a'),
    () => limits.resetKey('a'),
  ];
}

/** Starts a cluster whose virtual clock is also the one with which the stores measure an outage. */
async function start() {
  const cluster = await testCluster({ nodes: 3, logger });
  const spy = vi.spyOn(performance, 'now').mockImplementation(() => cluster.now);
  onTestFinished(async () => {
    spy.mockRestore();
    await cluster.close();
  });
  return cluster;
}

describe.each([
  ['a client without a node', 'c1', [['c1']]],
  ['a client whose nodes have no leader', 'c1', [['n2'], ['n3']]],
  ['a member without a leader', 'n1', [['n1']]],
])('the stores on %s', (_situation, host, partition) => {
  async function cutOff(options: { timeoutMs?: number }) {
    const cluster = await start();
    const smalti = host === 'c1' ? await cluster.connect() : cluster.node(host);
    const calls = callsOf(smalti, options);
    for (const call of calls) await call();
    cluster.partition(...partition);
    /** Makes all calls at once, checks that each fails, and returns the virtual time that they took. */
    async function failAll(): Promise<number> {
      const startedAt = cluster.now;
      const results = await cluster.run(Promise.allSettled(calls.map((call) => call())));
      const reason = { code: expect.stringMatching(/^(OFFLINE|TIMEOUT|UNKNOWN_OUTCOME)$/) };
      expect(results).toMatchObject(calls.map(() => ({ status: 'rejected', reason })));
      return cluster.now - startedAt;
    }
    return { cluster, calls, failAll };
  }

  it('fail each call after timeoutMs', async () => {
    const { failAll } = await cutOff({ timeoutMs: 500 });
    expect(Math.round((await failAll()) / 500)).toBe(1);
  });

  it('fail at once when the outage has lasted, and work again after it', async () => {
    const { cluster, calls, failAll } = await cutOff({});
    await cluster.advance(30_000);
    expect(await failAll()).toBeLessThan(200);
    cluster.heal();
    await cluster.advance(30_000);
    for (const call of calls) await call();
  });
});

it('the stores wait for an election by default', async () => {
  const cluster = await start();
  const calls = callsOf(await cluster.connect(), {});
  cluster.crash(await cluster.leader());
  for (const call of calls) await expect(cluster.run(call())).resolves.not.toBeInstanceOf(Error);
});

it('a request passes its rate limit and its cache during an outage', async () => {
  const cluster = await start();
  const client = await cluster.connect();
  const errors: unknown[] = [];
  const cache = new Keyv(new SmaltiKeyvStore(client));
  cache.on('error', (error) => errors.push(error));
  const store = new SmaltiRateLimitStore(client, { name: 'api' });
  const app = express().use(
    rateLimit({ store, passOnStoreError: true, logger }),
    async (_request, response) => {
      response.json([await cache.get('page'), await cache.set('page', 'computed')]);
    },
  );
  const url = await serve(app);
  cluster.partition(['c1']);
  await cluster.advance(30_000);
  const startedAt = cluster.now;
  expect(await (await fetch(url)).json()).toEqual([null, false]);
  expect(cluster.now - startedAt).toBeLessThan(1_000);
  expect(errors).toMatchObject([{ code: 'OFFLINE' }, { code: 'OFFLINE' }]);
});

it('a read that a later write has overtaken in a failover is repeated', async () => {
  const codes = ['OVERTAKEN', 'LINK_LOST'];
  const get = async () => {
    if (codes.length > 0) throw Object.assign(new Error('read again'), { code: codes.pop() });
    return { user: 'ada' };
  };
  const store = new ExpressStore({ map: () => ({ get }) } as never);
  expect(await promisify(store.get).call(store, 'a')).toEqual({ user: 'ada' });
});
