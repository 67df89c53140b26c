/// <reference lib="esnext.temporal" />
import { randomUUID } from 'node:crypto';
import { promisify } from 'node:util';
import fastifyCookie from '@fastify/cookie';
import fastifySession from '@fastify/session';
import express from 'express';
import expressSession from 'express-session';
import Fastify from 'fastify';
import olderFastifySession from 'fastify-session-11-1';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  SmaltiSessionStore as ExpressStore,
  type SessionStoreOptions,
} from '../../src/adapters/express-session.ts';
import { SmaltiSessionStore as FastifyStore } from '../../src/adapters/fastify-session.ts';
import type { Collections } from '../../src/index.ts';
import { closedSmalti, Gate, MINUTE, openMemberAndClient, serve } from './support.ts';

declare module 'express-session' {
  interface SessionData {
    user: string;
  }
}
declare module 'fastify' {
  interface Session {
    user?: string;
  }
}

const { sides, ttlMinutes } = await openMemberAndClient();
const DECADES_MS = 50.5 * 365 * 24 * 60 * MINUTE;
const secret = 'a secret of at least thirty-two characters';

interface Setup {
  readonly smalti: Collections;
  readonly options: SessionStoreOptions;
  readonly maxAge?: number;
  readonly gate: Gate;
}

/**
 * The query parameters of the test applications. Both the Express and the Fastify application perform the
 * requested actions in this order, and respond with the session's user.
 */
interface Query {
  wait?: string;
  regenerate?: string;
  user?: string;
  maxAge?: string;
  save?: string;
  /** Waits like `wait`, and then changes the user. */
  lateUser?: string;
  destroy?: string;
}

async function startExpress({ smalti, options, maxAge, gate }: Setup) {
  const store = new ExpressStore(smalti, options);
  const app = express();
  app.use(
    expressSession({
      store,
      secret,
      resave: false,
      saveUninitialized: false,
      rolling: true,
      cookie: { maxAge },
    }),
  );
  app.get('/', async (request, response) => {
    const query: Query = request.query;
    const call = (method: 'regenerate' | 'save' | 'destroy') =>
      promisify(request.session[method]).call(request.session);
    if (query.wait) await gate.pass();
    if (query.regenerate) await call('regenerate');
    if (query.user) request.session.user = query.user;
    if (query.maxAge) request.session.cookie.maxAge = Number(query.maxAge);
    if (query.save) await call('save');
    if (query.lateUser) request.session.user = await gate.pass().then(() => String(query.lateUser));
    if (query.destroy) await call('destroy');
    response.send(request.session?.user ?? 'guest');
  });
  return { store, url: await serve(app) };
}

async function startFastify({ smalti, options, maxAge, gate }: Setup) {
  const store = new FastifyStore(smalti, options);
  const app = Fastify({ forceCloseConnections: true });
  onTestFinished(() => app.close());
  await app.register(fastifyCookie);
  const cookie = { secure: false, ...(maxAge === undefined ? {} : { maxAge }) };
  await app.register(fastifySession, { store, secret, saveUninitialized: false, cookie });
  app.get<{ Querystring: Query }>('/', async (request) => {
    const { query } = request;
    if (query.wait) await gate.pass();
    if (query.regenerate) await request.session.regenerate();
    if (query.user) request.session.user = query.user;
    if (query.maxAge) request.session.cookie.maxAge = Number(query.maxAge);
    if (query.save) await request.session.save();
    if (query.lateUser) request.session.user = await gate.pass().then(() => String(query.lateUser));
    if (query.destroy) await request.session.destroy();
    return request.session?.user ?? 'guest';
  });
  return { store, url: await app.listen({ host: '127.0.0.1', port: 0 }) };
}

async function visit(url: string, query: string, cookie = '') {
  const response = await fetch(`${url}/?${query}`, { headers: { cookie } });
  return {
    status: response.status,
    user: await response.text(),
    cookie: response.headers.get('set-cookie')?.split(';')[0],
  };
}

describe.each([
  ['express-session', startExpress],
  ['@fastify/session', startFastify],
] as const)('the store of %s', (_framework, start) => {
  describe.each(sides)('on a %s', (_side, smalti, otherSide) => {
    /** Starts two replicas of the application, and logs in at the first replica. */
    async function logIn({ maxAge, ttlMs }: { maxAge?: number } & SessionStoreOptions = {}) {
      const [name, gate] = [randomUUID(), new Gate()];
      const setup = { options: { name, ...(ttlMs && { ttlMs }) }, gate, ...(maxAge && { maxAge }) };
      const [first, second] = [
        await start({ ...setup, smalti }),
        await start({ ...setup, smalti: otherSide }),
      ];
      const { cookie } = await visit(first.url, 'user=ada');
      const map = smalti.map<{ user: string; cookie: object }>(name);
      const [id = ''] = (await map.entries().next()).value ?? [];
      const at =
        (url: string) =>
        async (query = '') =>
          (await visit(url, query, cookie)).user;
      return {
        ...first,
        map,
        id,
        gate,
        here: at(first.url),
        there: at(second.url),
        ttl: () => ttlMinutes(id),
      };
    }

    it.each([{ maxAge: DECADES_MS }, { ttlMs: DECADES_MS }])(
      'saves and renews a session of %o',
      async (life) => {
        const { here, there, ttl } = await logIn(life);
        await there('user=grace');
        expect(await here()).toBe('grace');
        expect(ttl()).toBeGreaterThanOrEqual(DECADES_MS / MINUTE);
      },
    );

    it('takes Temporal durations as options', async () => {
      const ttlMs = Temporal.Duration.from({ hours: 2 });
      expect((await logIn({ ttlMs })).ttl()).toBe(120);
    });

    it('shares a session between replicas until it is destroyed', async () => {
      const { here, there, map } = await logIn();
      expect(await there()).toBe('ada');
      await there('user=grace');
      expect(await here()).toBe('grace');
      await here('destroy=1');
      expect([await there(), await map.size()]).toEqual(['guest', 0]);
    });

    it('takes the TTL from the cookie, then from ttlMs, and otherwise keeps a session for a day', async () => {
      const sessions = [
        await logIn({ maxAge: 5 * MINUTE, ttlMs: MINUTE }),
        await logIn({ ttlMs: 7 * MINUTE }),
        await logIn(),
      ];
      expect(sessions.map(({ ttl }) => ttl())).toEqual([5, 7, 24 * 60]);
    });

    it('forgets a session when its cookie expires', async () => {
      const { here, there, map } = await logIn({ maxAge: MINUTE });
      await here('user=grace&maxAge=20');
      await expect.poll(() => map.size(), { timeout: 10_000 }).toBe(0);
      expect(await there()).toBe('guest');
    });

    it('deletes a session that is saved with an expired cookie', async () => {
      const { here, map } = await logIn({ maxAge: MINUTE });
      await here('user=grace&maxAge=-1000');
      expect(await map.size()).toBe(0);
    });

    it('renews the TTL with a request that changes nothing', async () => {
      const { here, map, id, ttl } = await logIn({ maxAge: 30 * MINUTE });
      await map.expire(id, 2 * MINUTE);
      await here();
      expect(ttl()).toBe(30);
    });

    it('does not overwrite newer data with a slow request that changes nothing', async () => {
      const { here, there, gate } = await logIn({ maxAge: MINUTE });
      const slow = here('wait=1');
      await gate.reached;
      await there('user=grace');
      gate.open();
      expect([await slow, await here()]).toEqual(['ada', 'grace']);
    });

    it.each([
      ['changes nothing', 'wait=1'],
      ['changes it', 'wait=1&user=grace'],
    ])('does not bring back a destroyed session with a slow request that %s', async (_what, query) => {
      const { here, there, gate, map } = await logIn({ maxAge: MINUTE });
      const slow = here(query);
      await gate.reached;
      await there('destroy=1');
      gate.open();
      expect(await slow).toMatch(/^(ada|grace)$/);
      expect([await map.size(), await here()]).toEqual([0, 'guest']);
    });

    it.each(['user=eve', 'regenerate=1&user=eve'])(
      'does not bring back a session that was cleared after a request with %s had saved it',
      async (query) => {
        const { url, gate, map } = await logIn();
        const slow = visit(url, `${query}&save=1&lateUser=grace`);
        await gate.reached;
        await map.clear();
        gate.open();
        expect([(await slow).status, await map.size()]).toEqual([200, 0]);
      },
    );

    it.each([{}, { maxAge: 5 * MINUTE }])(
      'keeps the longer life that a concurrent request has given to a session with the cookie %o',
      async (cookie) => {
        const { here, there, gate, ttl } = await logIn({ ...cookie, ttlMs: 5 * MINUTE });
        const slow = here('wait=1');
        await gate.reached;
        await there(`user=remembered&maxAge=${600 * MINUTE}`);
        gate.open();
        await slow;
        expect(ttl()).toBe(600);
      },
    );

    it.runIf(start === startExpress)(
      'keeps that longer life if the renewed cookie has lost a millisecond',
      async () => {
        const { here, there, gate, ttl } = await logIn({ maxAge: 5 * MINUTE, ttlMs: 5 * MINUTE });
        const slow = here(`wait=1&maxAge=${5 * MINUTE - 1}`);
        await gate.reached;
        await there(`user=remembered&maxAge=${600 * MINUTE}`);
        gate.open();
        await slow;
        expect(ttl()).toBe(600);
      },
    );

    it('does not end a session that others have renewed during a request that outlasts its maxAge', async () => {
      vi.useFakeTimers({ toFake: ['Date'] });
      onTestFinished(() => void vi.useRealTimers());
      const { here, there, gate, ttl } = await logIn({ maxAge: 3 * MINUTE });
      const slow = here('wait=1');
      await gate.reached;
      for (let i = 0; i < 2; i++) {
        vi.setSystemTime(Date.now() + 2 * MINUTE);
        await there();
      }
      gate.open();
      await slow;
      expect([await there(), ttl()]).toEqual(['ada', 3]);
    });

    it('applies a maxAge that a request changes without changing the data', async () => {
      const { here, ttl, map } = await logIn({ maxAge: 30 * MINUTE });
      await here(`maxAge=${2 * MINUTE}`);
      expect(ttl()).toBe(2);
      await here('maxAge=-1');
      expect(await map.size()).toBe(0);
    });

    it('does not bring back the old cookie of a regenerated session', async () => {
      const { here, there, gate, store } = await logIn();
      const slow = here('wait=1&user=eve');
      await gate.reached;
      await there('regenerate=1&user=grace');
      gate.open();
      await slow;
      expect(await here()).toBe('guest');
      expect(Object.values((await promisify(store.all).call(store)) ?? {})).toMatchObject([
        { user: 'grace' },
      ]);
    });

    it('lists, counts and clears only its own sessions', async () => {
      const [{ store, url, id }, other] = [await logIn(), await logIn()];
      await visit(url, 'user=grace');
      const all = await promisify(store.all).call(store);
      expect(Object.keys(all ?? {})).toHaveLength(2);
      expect(all).toMatchObject({ [id]: { user: 'ada' } });
      expect(await promisify(store.length).call(store)).toBe(2);
      await promisify(store.clear).call(store);
      expect([await promisify(store.length).call(store), await other.here()]).toEqual([0, 'ada']);
    });

    // Fastify rewrites the stored expiry with every renewal.
    if (start !== startExpress) return;

    it('saves a rolling session whose stored expiry has passed', async () => {
      const { here, map, id, ttl } = await logIn({ maxAge: 30 * MINUTE });
      await map.update(
        id,
        (old) => old && { ...old, cookie: { ...old.cookie, expires: new Date(0).toJSON() as never } },
      );
      await here('user=grace&save=1');
      expect([await here(), ttl()]).toEqual(['grace', 30]);
    });
  });

  it('fails a request when Smalti fails, instead of treating the user as logged out', async () => {
    const setup = { options: {}, gate: new Gate() };
    const { cookie } = await visit((await start({ ...setup, smalti: sides[0][1] })).url, 'user=ada');
    const { url } = await start({ ...setup, smalti: await closedSmalti() });
    expect((await visit(url, '', cookie)).status).toBe(500);
  });
});

it('stores a plain object again after it was destroyed', async () => {
  const store = new ExpressStore(sides[0][1], { name: randomUUID() });
  const session = { user: 'ada', cookie: { originalMaxAge: null } };
  await promisify(store.set).call(store, 'id', session);
  await promisify(store.destroy).call(store, 'id');
  await promisify(store.set).call(store, 'id', session);
  expect(await promisify(store.get).call(store, 'id')).toEqual(session);
});

it('calls back under fake timers that hold microtasks, as those of Jest do', async () => {
  const store = new ExpressStore(sides[0][1], { name: randomUUID() });
  vi.useFakeTimers({ toFake: ['queueMicrotask'] });
  onTestFinished(() => void vi.useRealTimers());
  const session = { user: 'ada', cookie: { originalMaxAge: null } };
  await promisify(store.set).call(store, 'id', session);
  expect(await promisify(store.get).call(store, 'id')).toEqual(session);
});

it('lets an exception of a callback be uncaught', async () => {
  const store = new ExpressStore(sides[0][1], { name: randomUUID() });
  onTestFinished(() => void vi.unstubAllGlobals());
  const microtask = await new Promise((resolve) =>
    store.get('id', () => {
      vi.stubGlobal('queueMicrotask', resolve);
      throw new Error('failed');
    }),
  );
  expect(microtask).toThrow('failed');
});

it.each([
  [Promise.resolve(), {}, 'the first argument is a promise; pass the result of await openSmalti()'],
  [undefined, {}, 'the first argument has no method map'],
  [sides[0][1], { ttl: 60 }, 'unknown option ttl; the options are name, ttlMs, timeoutMs'],
  [sides[0][1], { ttlMs: 0 }, 'ttlMs is 0, but must be a positive whole number of milliseconds'],
  [sides[0][1], { timeoutMs: -1 }, 'timeoutMs is -1, but must be a positive whole number of milliseconds'],
  [sides[0][1], 'sessions', "the options are 'sessions', but must be an object"],
])('rejects invalid arguments (%#)', (smalti, options, message) => {
  expect(() => new ExpressStore(smalti as never, options as never)).toThrow(message);
});

it('refuses @fastify/session 11.1, also for a session that 11.2 has stored', async () => {
  const [[, smalti]] = sides;
  const options = { name: randomUUID() };
  const map = smalti.map(options.name);
  const app = Fastify();
  onTestFinished(() => app.close());
  await app.register(fastifyCookie);
  const store = new FastifyStore(smalti, options);
  await app.register(olderFastifySession, { store, secret, cookie: { secure: false } });
  app.get('/', async (request) => {
    Object.assign(request.session, { user: 'ada', __fastifySessionMetadata: { generation: 'copied' } });
    return 'ada';
  });
  const { statusCode, body } = await app.inject('/');
  expect([statusCode, body]).toEqual([500, expect.stringMatching(/older than 11\.2.*npm install/)]);
  expect(await map.size()).toBe(0);
});
