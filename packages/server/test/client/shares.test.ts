import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { getRequestListener } from '@hono/node-server';
import { encodePlain } from '@smalti/client/internal';
import { silentLogger, type TicketGrants } from '@smalti/core';
import type { KvCommand } from '@smalti/keyspace';
import { afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createApp } from '../../src/http/app.ts';
import { HANDSHAKE_MS, HTTP_REQUEST_MS, UNKNOWN_JOB_MS } from '../../src/shares/costs.ts';
import { BURST_MS, type ShareLimits, Shares } from '../../src/shares/shares.ts';
import { Tenant } from '../../src/shares/tenant.ts';
import {
  follow,
  member,
  outcomeOf,
  RawClient,
  set,
  testEndpoint,
  ticketFor,
  useMember,
} from './test-endpoint.ts';

useMember();
afterEach(() => vi.restoreAllMocks());

const times = <T>(length: number, create: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => create(index));
const get = (key: string) => ({ op: 'get', key });
const hset = (key: string, items: [string, string][] = [['a', '1']]): KvCommand => ({
  op: 'hset',
  key,
  items,
  expiry: 'never',
  when: 'always',
});
const pagedRead = { read: { query: encodePlain({ op: 'hall', key: 'large', what: 'both' }), paged: true } };

/** Returns an endpoint whose shares run on a clock that only `advance` moves. */
function sharedEndpoint(limits: ShareLimits = {}) {
  let now = 0;
  const timers = new Set<() => void>();
  const setTimer = (_: number, fire: () => void) => {
    timers.add(fire);
    return { cancel: () => void timers.delete(fire) };
  };
  const shares = new Shares({ now: () => now, setTimer }, limits);
  const endpoint = Object.assign(testEndpoint(), { shares });
  return {
    shares,
    endpoint,
    timers,
    connect: (subject?: string, grants: TicketGrants = { write: ['*'], lock: ['*'] }) =>
      RawClient.connect(subject === undefined ? undefined : ticketFor(grants, { subject }), endpoint),
    tenantOf(subject: string) {
      const tenant = new Tenant(shares, () => {});
      tenant.assign({ principal: JSON.stringify(['', subject]), isLimited: true });
      return tenant;
    },
    /** Moves the clock in the middle of an event loop turn. */
    spend(ms: number) {
      now += ms;
    },
    advance(ms: number) {
      now += ms;
      for (const fire of [...timers]) if (timers.delete(fire)) fire();
    },
  };
}

/** Resolves once the node has answered a write and a read of a client with the password. */
async function roundTrip(backend: RawClient): Promise<void> {
  await backend.openSession();
  backend.sequence = 0;
  for (const call of [set('backend'), get('backend')]) expect(outcomeOf(await backend.call(call))).toBe('ok');
}

beforeAll(async () => {
  await member.calls.execute(
    hset(
      'large',
      times(2_000, (index) => [`${index}`, 'v'.repeat(500)]),
    ),
  );
});

describe('connections', () => {
  it('are limited for one subject, but not for a password or the grant `all`', async () => {
    const { connect } = sharedEndpoint({ maxConnections: 10 });
    const pages = await Promise.all(times(6, () => connect('ada')));
    expect(pages.map((page) => page.connection.isOpen)).toEqual([...times(5, () => true), false]);
    expect(pages[5]?.replies).toMatchObject([{ closing: { code: 'OVERLOADED', retryable: true } }]);
    const others = await Promise.all([connect(), ...times(6, () => connect('ada', { all: true }))]);
    expect(others.every((each) => each.connection.isOpen)).toBe(true);
    pages[0]?.connection.closed();
    expect((await connect('ada')).connection.isOpen).toBe(true);
  });

  it('are taken from the subject with the most once ticket holders have used their part', async () => {
    const { connect, shares } = sharedEndpoint({ maxConnections: 10 });
    const ada = await Promise.all(times(5, () => connect('ada')));
    const bob = await Promise.all(times(4, () => connect('bob')));
    expect((await connect('bob')).connection.isOpen).toBe(false);
    const eve = await connect('eve');
    const open = (clients: RawClient[]) => clients.filter((each) => each.connection.isOpen).length;
    expect([ada, bob, [eve]].map(open)).toEqual([4, 4, 1]);
    expect(shares.pool.used.connections).toBe(9);
  });
});

describe('subscriptions', () => {
  it('are counted over all connections of a subject, topics included', async () => {
    const { connect, tenantOf } = sharedEndpoint();
    tenantOf('ada').add('subscriptions', 49_998);
    const [first, second] = [await connect('ada'), await connect('ada')];
    const topic = { subscribe: Buffer.from('news') };
    const watch = await first.ask(follow('a'));
    expect(outcomeOf(await second.ask(topic))).toBe('ok');
    for (const request of [follow('a'), topic, { reach: 0 }])
      expect(outcomeOf(await second.ask(request))).toBe('OVERLOADED');
    expect(outcomeOf(await (await connect('bob')).ask(follow('a')))).toBe('ok');
    first.send({ id: watch.id, cancel: true });
    expect(outcomeOf(await second.ask(follow('a')))).toBe('ok');
  });

  it('are limited by the size of their names', async () => {
    const { connect } = sharedEndpoint({ ticketSharePercent: 1 });
    const page = await connect('ada');
    const outcomes = [];
    for (const name of 'abc')
      outcomes.push(outcomeOf(await page.ask({ subscribe: Buffer.from(name.repeat(60_000)) })));
    expect(outcomes).toEqual(['ok', 'ok', 'OVERLOADED']);
  });
});

describe('snapshots', () => {
  it('limit the unfinished paged reads, and delay the content of a watch', async () => {
    const { connect, tenantOf, advance } = sharedEndpoint();
    tenantOf('ada').add('snapshots', 1_023);
    const page = await connect('ada');
    const read = await page.ask(pagedRead);
    expect(read.answer?.more).toBe(true);
    expect(outcomeOf(await page.ask(pagedRead))).toBe('OVERLOADED');
    const watch = page.send(follow('large'));
    await page.call(get('a'));
    expect(page.replies.filter(({ id }) => id === watch)).toEqual([]);
    page.send({ id: read.id, cancel: true });
    advance(5);
    await page.next(({ id, content }) => id === watch && content?.more === false);
  });

  it('are taken from the subject with the most once ticket holders have used their part', async () => {
    const { connect, tenantOf } = sharedEndpoint({ ticketSharePercent: 100 });
    const page = await connect('ada');
    for (let i = 0; i < 3; i++) await page.ask(pagedRead);
    for (let i = 0; i < 2_045; i++) tenantOf(`user ${i}`).add('snapshots', 1);
    expect(outcomeOf(await (await connect('bob')).ask(pagedRead))).toBe('ok');
    expect(outcomeOf(await page.next())).toBe('closing OVERLOADED');
  });

  it('are limited to one while memory is short', async () => {
    vi.spyOn(member.gateway, 'isShortOfMemory', 'get').mockReturnValue(true);
    const { connect } = sharedEndpoint();
    const [page, backend] = [await connect('ada'), await connect()];
    const outcomes = [];
    for (const client of [page, page, backend, backend])
      outcomes.push(outcomeOf(await client.ask(pagedRead)));
    expect(outcomes).toEqual(['ok', 'OVERLOADED', 'ok', 'ok']);
  });
});

describe('calls', () => {
  it.each(['calls', 'callBytes'] as const)('wait while the share of %s is used up', async (resource) => {
    const { connect, tenantOf, advance } = sharedEndpoint();
    const [page, other] = [await connect('ada'), tenantOf('ada')];
    await page.openSession();
    other.add(resource, 2 ** 21);
    const write = page.send(page.requestOf(set(resource)));
    await roundTrip(await connect());
    expect(member.machine.query({ op: 'get', key: resource })).toMatchObject({ value: null });
    other.add(resource, -(2 ** 21));
    advance(5);
    expect(outcomeOf(await page.next(({ id }) => id === write))).toBe('ok');
  });

  it('that renew leases have a queue and a limit of their own', async () => {
    const { connect, tenantOf, endpoint } = sharedEndpoint();
    const execute = vi.fn((command) => member.calls.execute(command));
    Object.assign(endpoint, { limitedRenewals: { execute } });
    const renewal = {
      write: {
        command: encodePlain({
          op: 'acquire',
          name: 'door',
          holder: 'h',
          ttl: 1_000,
          permits: 1,
          note: '',
          when: 'held',
        }),
      },
    };
    const page = await connect('ada');
    for (const client of [page, await connect()]) expect(outcomeOf(await client.ask(renewal))).toBe('ok');
    expect(execute).toHaveBeenCalledTimes(1);
    tenantOf('ada').add('renewals', 1_024);
    expect(outcomeOf(await page.ask(renewal))).toBe('OVERLOADED');
  });

  it('that publish wait for a member that falls behind, and fail after a second', async () => {
    const { connect, endpoint, advance } = sharedEndpoint();
    vi.spyOn(member.broker, 'hasBacklog', 'get').mockReturnValue(true);
    const now = vi.spyOn(endpoint.clock, 'now').mockReturnValue(0);
    const publish = { publish: { topic: Buffer.from('news'), payload: Buffer.from('m') } };
    const page = await connect('ada');
    const sent = page.send(publish);
    expect(outcomeOf(await (await connect()).ask(publish))).toBe('ok');
    expect(page.replies.filter(({ id }) => id === sent)).toEqual([]);
    now.mockReturnValue(1_000);
    advance(5);
    expect((await page.next(({ id }) => id === sent)).failure).toMatchObject({
      code: 'OVERLOADED',
      outcome: 'not-applied',
    });
  });
});

describe('time', () => {
  it('is not needed for a bounded number of small frames, such as pings', async () => {
    const { connect, tenantOf } = sharedEndpoint();
    const page = await connect('ada');
    tenantOf('ada').charge(1_000);
    for (let i = 0; i < 100; i++) page.send({ ping: true });
    expect(page.isPaused).toBe(false);
    page.send({ ping: true });
    expect(page.isPaused).toBe(true);
  });

  it('does not make a waiting watch miss the later writes of its client', async () => {
    const { connect, tenantOf, advance } = sharedEndpoint();
    const page = await connect('ada');
    tenantOf('ada').charge(150);
    const watch = page.send({ follow: { ...follow('late').follow, index: null } });
    await member.calls.execute(hset('late'));
    advance(250);
    const first = await page.next(({ id }) => id === watch);
    expect(first.change ?? first.content).not.toBeNull();
  });

  it('lets a long list of watches be finished in several turns, without empty frames', async () => {
    const { connect, spend, advance, timers } = sharedEndpoint();
    const page = await connect('ada', { work: ['mail'] });
    const query = member.machine.query.bind(member.machine);
    vi.spyOn(member.machine, 'query').mockImplementation((each) => {
      spend(80);
      return query(each);
    });
    const observe = encodePlain({ op: 'jobs', name: 'mail', after: null, dead: 0 });
    page.send(...times(20, () => ({ observe })));
    await page.next(({ answer }) => answer != null);
    const framesBefore = page.frames;
    for (let turn = 0; turn < 2_000; turn++) advance(5);
    expect(page.replies.filter(({ answer }) => answer != null)).toHaveLength(20);
    expect(page.frames - framesBefore).toBeLessThan(20);
    expect(timers.size).toBe(0);
  });

  it('leaves no timer behind when a waiting connection ends', async () => {
    const { connect, tenantOf, advance, timers } = sharedEndpoint();
    const page = await connect('ada');
    tenantOf('ada').charge(10_000);
    page.send(follow('a'), page.requestOf(get('a')));
    page.connection.closed();
    advance(5);
    expect(timers.size).toBe(0);
  });

  it('holds back the calls of a subject in debt, in order, and nobody else', async () => {
    const { connect, tenantOf, advance } = sharedEndpoint();
    const page = await connect('ada');
    await page.openSession();
    tenantOf('ada').charge(150);
    const last = page.send(
      ...[set('held', 'first'), get('held'), set('held', 'large'.repeat(300))].map((each) =>
        page.requestOf(each),
      ),
    );
    await roundTrip(await connect());
    await roundTrip(await connect('bob'));
    expect(page.isPaused).toBe(true);
    expect(member.machine.query({ op: 'get', key: 'held' })).toMatchObject({ value: null });
    advance(250);
    await page.next(({ id }) => id === last);
    expect(page.isPaused).toBe(false);
    expect(
      Buffer.from(page.replies.find(({ id }) => id === last - 1)?.answer?.results[0] ?? []).toString(),
    ).toContain('first');
  });

  it('is reserved for paged reads before they start', async () => {
    const { connect, shares } = sharedEndpoint();
    const page = await connect('ada');
    page.send(...times(250, () => pagedRead));
    expect(shares.pool.used.calls).toBe(20);
  });

  it('is charged for the work that all replicas do for a command', async () => {
    const { connect, tenantOf } = sharedEndpoint();
    const page = await connect('ada');
    await page.openSession();
    vi.spyOn(member.machine, 'workOf').mockReturnValue(200_000);
    await page.call({ op: 'copy', key: 'large', to: 'copied', when: 'always' });
    expect(tenantOf('ada').isInDebt).toBe(true);
  });

  it('ends a connection whose reads block the node for longer than was reserved', async () => {
    const { connect, spend } = sharedEndpoint();
    const page = await connect('ada');
    const query = member.machine.query.bind(member.machine);
    let evaluated = 0;
    vi.spyOn(member.machine, 'query').mockImplementation((each) => {
      if (each.op === 'get') {
        evaluated++;
        spend(100);
      }
      return query(each);
    });
    page.send(...times(100, () => page.requestOf(get('a'))));
    expect(outcomeOf(await page.next())).toBe('closing OVERLOADED');
    expect(evaluated).toBe(3);
  });

  it('does not report a watch as caught up while its changes wait', async () => {
    const { connect, tenantOf, advance } = sharedEndpoint();
    const page = await connect('ada');
    const { id: watch } = await page.ask(follow('watched'));
    tenantOf('ada').charge(150);
    const { at } = await member.calls.execute(hset('watched'));
    await roundTrip(await connect());
    expect(page.applied).toBeGreaterThanOrEqual(at.index);
    expect(page.caughtUp).toEqual([]);
    advance(250);
    await page.next(({ id, change }) => id === watch && change != null);
    expect(page.caughtUp).toEqual([watch]);
  });

  it.each([false, true])(
    'is taken from a subject that looks up unknown jobs, and not from the others; paged: %s',
    async (paged) => {
      const { connect, tenantOf } = sharedEndpoint();
      const page = await connect('ada', { put: ['mail'] });
      const ids = times(1_000, (index) => String(index).padStart(12, '0'));
      await page.ask({
        read: { query: encodePlain({ op: 'getjobs', name: 'mail', ids, values: false }), paged },
      });
      expect([tenantOf('ada').isInDebt, tenantOf('bob').hasTime]).toEqual([true, true]);
    },
  );

  it('is taken from a subject that looks up unknown deduplication keys', async () => {
    const page = await sharedEndpoint().connect('ada', { put: ['mail'] });
    const query = encodePlain({ op: 'findjob', name: 'mail', dedupKey: 'guess', values: false });
    const delay = vi.spyOn(Tenant.prototype, 'delay');
    onTestFinished(() => delay.mockRestore());
    await page.ask({ read: { query } });
    expect(delay).toHaveBeenCalledWith(UNKNOWN_JOB_MS);
  });

  it('goes to a light user first when all subjects together have used their part', () => {
    const { tenantOf } = sharedEndpoint();
    const tenants = ['ada', 'bob', 'eve'].map(tenantOf);
    for (const tenant of tenants.slice(0, 2)) tenant.charge(60);
    expect(tenants.map((each) => each.hasTime)).toEqual([false, false, true]);
  });
});

it('new client sessions are limited for each subject, and take nothing from the other clients', () => {
  const { shares, tenantOf } = sharedEndpoint();
  const [ada, backend] = [tenantOf('ada'), new Tenant(shares, () => {})];
  expect(Math.max(...times(1_000, () => ada.takeSession(1)))).toBe(0);
  expect([ada.takeSession(1), tenantOf('bob').takeSession(1)]).toEqual([500, 0]);
  expect(Math.max(...times(10_000, () => backend.takeSession(1)))).toBe(0);
  expect([backend.takeSession(1), backend.takeSession(1)]).toEqual([10, 20]);
});

it('a connection returns everything when it ends, even after its ticket was replaced', async () => {
  const { connect, shares } = sharedEndpoint();
  const page = await connect('ada', { all: true });
  await page.openSession();
  await page.ask(follow('a'));
  await page.ask({ renew: ticketFor({ write: ['*'] }) });
  for (const request of [
    pagedRead,
    follow('large'),
    { subscribe: Buffer.from('news') },
    page.requestOf(set('a')),
  ])
    await page.ask(request);
  expect(shares.pool.used).toMatchObject({ connections: 1, subscriptions: 4 });
  page.connection.closed();
  expect(new Set(Object.values(shares.pool.used))).toEqual(new Set([0]));
});

it.each([{ write: ['cart'] }, { write: ['cart'], lock: ['*'] }])(
  'the lock of a transaction has a short lease under %o',
  async (grants) => {
    const page = await sharedEndpoint().connect('ada', grants);
    await page.openSession();
    const acquire = {
      op: 'acquire',
      name: '\0transaction\0cart\0total',
      holder: 'h',
      permits: 1,
      note: '',
      when: 'always',
    };
    expect(outcomeOf(await page.call({ ...acquire, ttl: 86_400_000 }))).toBe('DENIED');
    expect(outcomeOf(await page.call({ ...acquire, ttl: 1_000 }))).toBe('ok');
  },
);

describe('an HTTP request', () => {
  async function serve() {
    const shared = sharedEndpoint();
    const options = { maxValueBytes: 1_024, adminToken: null };
    const app = createApp(member, silentLogger, options, shared.endpoint.access, shared.shares);
    const server = createServer(getRequestListener(app.fetch, { overrideGlobalObjects: false }));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const ask = async (subject: string, method: string, key: string, body?: string) => {
      const ticket = ticketFor({ write: ['*'] }, { subject, expiresAt: Date.now() + 3_600_000 });
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/kv/${key}`;
      const headers = { authorization: `Bearer ${ticket}` };
      const [response] = await once(request(url, { method, agent: false, headers }).end(body), 'response');
      return response.resume().statusCode;
    };
    return { ...shared, ask };
  }

  it.each([
    ['GET', 'time', (tenant: Tenant) => tenant.delay(10_000)],
    ['GET', 'values in flight', (tenant: Tenant) => tenant.add('bodyBytes', 2 ** 24)],
    ['PUT', 'bytes of calls', (tenant: Tenant) => tenant.add('callBytes', 2 ** 21)],
    ['DELETE', 'calls', (tenant: Tenant) => tenant.add('calls', 1_024)],
  ])('with %s is refused after ten seconds if its subject has used up its %s', async (method, _, useUp) => {
    const { ask, tenantOf, advance, timers } = await serve();
    useUp(tenantOf('ada'));
    const waiting = ask('ada', method, 'missing');
    expect(await ask('bob', 'GET', 'missing')).toBe(404);
    while (timers.size < 2) await new Promise(setImmediate);
    advance(10_000);
    expect(await waiting).toBe(503);
  });

  it('with PUT counts as a call of its size until it has settled', async () => {
    const { ask, shares } = await serve();
    const add = vi.spyOn(Tenant.prototype, 'add');
    expect(await ask('ada', 'PUT', 'put', 'v'.repeat(1_000))).toBe(204);
    expect(add).toHaveBeenCalledWith('callBytes', 1_003);
    expect(shares.pool.used).toMatchObject({ calls: 0, callBytes: 0 });
  });

  it('with PUT does not wait for the debt of its own charge', async () => {
    const { ask, tenantOf } = await serve();
    const tenant = tenantOf('ada');
    tenant.delay(BURST_MS - HANDSHAKE_MS - HTTP_REQUEST_MS / 2);
    expect(await ask('ada', 'PUT', 'put', 'v')).toBe(204);
    expect(tenant.isInDebt).toBe(true);
  });

  it('with HEAD costs as much time as one with GET', async () => {
    const { ask, shares } = await serve();
    await ask('eve', 'PUT', 'hashed', 'v'.repeat(1_000));
    const costOf = async (method: string) => {
      const before = shares.pool.time.used(0);
      expect(await ask('ada', method, 'hashed')).toBe(200);
      return shares.pool.time.used(0) - before;
    };
    expect(await costOf('HEAD')).toBeCloseTo(await costOf('GET'), 6);
  });
});
