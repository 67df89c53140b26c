import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, createServer, request } from 'node:http';
import { type AddressInfo, connect as connectTcp } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { freeAddresses } from '@smalti/config/free-port';
import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger } from '@smalti/core';
import type { ClientSessionId } from '@smalti/core-internal';
import { HTTP_ROUTES } from '@smalti/server/internal/reference';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import {
  type ConnectOptions,
  connectSmalti,
  defineMachine,
  type IssuedGrants,
  issueTicket,
  mapOf,
  openSmalti,
  SmaltiError,
  type TicketValidator,
} from '../src/index.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-tickets-'));
const [key, password] = ['t'.repeat(32), 'the password of the ticket tests'];
const ticketKeyFile = join(home, 'ticket.key');
writeFileSync(ticketKeyFile, key);
const listens = await freeAddresses(2);
const logger = silentLogger;
const served = { http: '127.0.0.1:0', password, logger };
const nodeOptions = (at: number) => ({
  id: `n${at}`,
  data: join(home, `n${at}`),
  listen: listens[at] as string,
  key: 'the key of the ticket tests',
});
const member = await openSmalti({
  ...nodeOptions(0),
  ...served,
  redis: '127.0.0.1:0',
  ticketKeyFile,
  requireJoinTicket: true,
});
const address = member.servers.http as string;
afterAll(async () => {
  await member.close();
  rmSync(home, { recursive: true });
});

const DENIED = { code: 'DENIED' };
const issue = (grants: IssuedGrants, ttlMs?: number) => issueTicket({ key, subject: 'ada', grants, ttlMs });

async function connect(ticket: ConnectOptions['ticket']) {
  const client = await connectSmalti(address, { ticket, logger });
  onTestFinished(() => client.close());
  return client;
}

describe('the text of an exception', () => {
  const SECRET = 'bob@example.com';
  const fail = (): never => {
    throw new Error(`row 17 belongs to ${SECRET}`);
  };
  const shown = (value: unknown): string => inspect(value, { depth: null });

  it('of a job reaches only a holder of the grant work', async () => {
    const name = 'schedule:imports';
    const stop = new AbortController();
    const running = member.schedule('imports', '0 0 1 1 *', fail, {
      attempts: 2,
      backoff: 0,
      signal: stop.signal,
    });
    onTestFinished(() => {
      stop.abort();
      return running;
    });
    await running.stored;
    const { id: run } = await member.runSchedule('imports');
    await member
      .queue(name)
      .result(run)
      .catch(() => {});
    for (const grants of [{ put: [name] }, { put: [name], work: [name] }, { all: true }] as const) {
      const client = await connect(await issue({ ...grants, batch: ['imports'] }));
      const [queue, batch] = [client.queue(name), await client.batch('imports').open()];
      const options = { batch, keepResultMs: 60_000, dedupUntil: { afterMs: 60_000 } };
      const { id } = await queue.put({ scheduledAt: 0 }, { ...options, dedupKey: String(batch.run) });
      const replies = [
        await queue.result(id).catch((error: unknown) => error),
        await queue.status(id),
        await queue.status({ dedupKey: String(batch.run) }),
        await batch.members().next(),
      ];
      expect(replies[1]).toMatchObject({ state: 'dead', errors: [{ attempt: 1 }] });
      const mayRead = Object.keys(grants).join() !== 'put';
      expect(replies.map((each) => shown(each).includes(SECRET))).toEqual(replies.map(() => mayRead));
      expect(shown(replies[1]).includes('tickets.rest.test')).toBe(mayRead);
    }
  });

  it('of a defined machine reaches no holder, and the node logs it', async () => {
    const machine = defineMachine({
      name: 'example.com/faulty',
      state: { items: mapOf<boolean>() },
      commands: {
        refuse: (_, __: undefined, { reject }) => reject('closed', 'the shop is closed'),
        crash: fail,
      },
      queries: { crash: fail },
    });
    const warn = vi.fn();
    await using node = await openSmalti({
      ...served,
      inMemory: true,
      machine,
      ticketKeyFile,
      logger: { ...logger, warn },
    });
    const open = (access: object) =>
      connectSmalti(node.servers.http as string, { machine, logger, ...access });
    await using backend = await open({ password });
    await using holder = await open({ ticket: await issue({ commands: true, queries: true }) });
    await expect(backend.queries.crash()).rejects.toThrow(SECRET);
    await expect(holder.queries.crash()).rejects.toThrow(/^the call has failed with an exception/);
    expect(shown(warn.mock.calls)).toContain(SECRET);
    await expect(holder.commands.refuse(undefined)).rejects.toThrow('the shop is closed');
    const error = await holder.commands
      .crash(undefined, { timeoutMs: 500 })
      .catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(SmaltiError);
    expect(shown([error, holder.connection])).not.toContain(SECRET);
  });
});

describe('a client with a ticket', () => {
  it('leaves the transformation of a value to the worker', async () => {
    const validate = (value: unknown) =>
      typeof value === 'string' ? { value: Number(value) } : { issues: [{ message: 'expected text' }] };
    const options = { schema: { '~standard': { version: 1, vendor: 't', validate } } } as const;
    const client = await connect(() => issue({ put: ['orders'] }));
    const queue = client.queue<unknown>('orders', options);
    await queue.put('3');
    await client.transaction((tx) => tx.on(queue).put('4'));
    const take = async () => {
      const job = await member.queue('orders', options).take();
      await job?.done();
      return job?.value;
    };
    expect([await take(), await take()]).toEqual([3, 4]);
  });

  it('has deduplication keys of its own', async () => {
    const grants = { put: ['reports'], work: ['reports'] };
    const queueOf = async (subject: string) =>
      (await connect(await issueTicket({ key, subject, grants }))).queue('reports');
    const [backend, ada, bob] = [member.queue('reports'), await queueOf('ada'), await queueOf('bob')];
    const byKey = { dedupKey: 'export' };
    const ids = [];
    for (const queue of [backend, ada, bob, ada]) ids.push((await queue.put(1, byKey)).id);
    expect([new Set(ids).size, ids[3]]).toEqual([3, ids[1]]);
    expect(await bob.status(byKey)).toMatchObject({ id: ids[2] });
    await bob.cancel(byKey);
    expect([await bob.status(byKey), await backend.size()]).toEqual([undefined, 2]);
  });

  it('needs a grant on a batch to add to it, wait for it, read it or cancel it, but not to work on it', async () => {
    const client = await connect(
      await issue({ put: ['photos'], work: ['photos'], batch: [{ prefix: 'ada:' }] }),
    );
    const [queue, foreign] = [client.queue('photos'), client.batch('bob:1')];
    await member.queue('photos').put('of bob', { batch: 'bob:1' });
    const calls = [
      () => queue.putAll([], { batch: 'bob:1' }),
      () => queue.put(1, { batch: 'ada:1', after: foreign }),
      () => client.transaction((tx) => tx.on(queue).put(1, { batch: 'bob:1' })),
      () => client.queue('other').put(1, { batch: 'ada:1' }),
      () => queue.put(1, { batch: client.batch('bob:1', { run: 1 }) }),
      () => foreign.open(),
      () => foreign.status(),
      () => foreign.cancel(),
    ];
    for (const call of calls) await expect(call(), String(call)).rejects.toMatchObject(DENIED);
    const job = await queue.take();
    await job?.done({ result: await job.step('resize', () => 'small') });
    expect((await member.batch('bob:1').members().next()).value).toMatchObject({ result: 'small' });
    const batch = await client.batch('ada:1').open();
    const { ids } = await queue.putAll([1, 2], { batch, startWithinMs: 60_000 });
    await queue.put(3, { after: 'ada:1' });
    expect(ids?.map((id) => id.split('-')[1])).not.toEqual(['0', '1']);
    expect(await client.batch('ada:1').cancel()).toMatchObject({ cancelled: 3 });
  });

  it('cannot derive the ids of other jobs from its own, and the jobs stay in order', async () => {
    const own = (await connect(await issue({ put: ['exports'] }))).queue<number>('exports');
    const all = member.queue<number>('exports');
    await own.putAll([1, 2, 3]);
    const { id } = await own.put(4, { keepResultMs: 60_000 });
    await member.transaction((tx) => void tx.on(all).put(5));
    const [values, places] = [[] as unknown[], new Set<unknown>()];
    for await (const job of all.list('waiting')) {
      values.push(job.value);
      places.add(job.id.split('-')[1]);
      for (const place of [0, 1, 2])
        expect(await own.status(job.id.replace(/\d+$/, `${place}`))).toBeUndefined();
    }
    expect([values, places.size]).toEqual([[1, 2, 3, 4, 5], 5]);
    expect(await own.status(id)).toMatchObject({ id, state: 'waiting' });
  });

  it('can watch one map, and can do nothing else', async () => {
    const client = await connect(await issue({ read: ['preisübersicht'] }));
    const prices = client.map<number>('preisübersicht');
    using _ = await prices.mirror();
    await client.reaches((await member.map('preisübersicht').set('tea', 3)).at);
    expect([prices.peek('tea'), await prices.get('tea')]).toEqual([3, 3]);
    const calls = [
      prices.set('tea', 0),
      prices.update('tea', () => 0),
      client.map('users').get('ada'),
      client.map('users').mirror(),
      client.map('users').watch()[Symbol.asyncIterator]().next(),
      client.lock('preisübersicht').acquire(),
      client.queue('preisübersicht').put(1),
      client.queue('preisübersicht').take(),
    ];
    await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject(DENIED)));
    expect(await prices.get('tea')).toBe(3);
  });

  it('uses the collections, locks and queues that it grants', async () => {
    const client = await connect(
      await issue({ write: [{ prefix: 'ada:' }], lock: ['report'], put: ['in'], work: ['out'] }),
    );
    await Promise.all([
      client.cell('ada:cell').set(1),
      client.vec('ada:vec').push(1),
      client.priorityQueue('ada:tasks').set('a', 1, 1),
    ]);
    const refused = {
      ...DENIED,
      outcome: 'not-applied',
      message: 'the ticket does not grant write on "bob:cell"',
    };
    await expect(client.cell('bob:cell').set(1)).rejects.toMatchObject(refused);
    await client.lock('report').run(() => client.queue('in').put('question'));
    await expect(client.queue('in').take()).rejects.toMatchObject(DENIED);
    await member.queue('out').put('answer');
    await (await client.queue('out').take())?.done();
    expect([await client.queue('in').size(), await client.queue('out').size()]).toEqual([1, 0]);
  });

  it('uses the rate limiters and schedules that it grants', async () => {
    const client = await connect(
      await issue({ limit: ['api'], put: [{ prefix: 'schedule:' }], work: ['schedule:tick'] }),
    );
    const consume = (name: string) => client.rateLimiter(name, { limit: 1, windowMs: 60_000 }).consume('ada');
    expect(await consume('api')).toMatchObject({ allowed: true });
    await expect(consume('logins')).rejects.toMatchObject(DENIED);
    const ran = new AbortController();
    await client.schedule('tick', '* * * * * *', { signal: ran.signal }, () => ran.abort());
    expect(ran.signal.aborted).toBe(true);
    await expect(client.schedule('other', '* * * * * *', () => {})).rejects.toMatchObject(DENIED);
    await expect(client.schedules().next()).rejects.toMatchObject(DENIED);
    await client.unschedule('tick');
    const { schedules } = client.queue('schedule:tick');
    await schedules.set('ada', { everyMs: 60_000 }, 1);
    expect((await schedules.pause('ada')).changed).toBe(true);
    await expect(client.queue('schedule:other').schedules.pause('ada')).rejects.toMatchObject(DENIED);
  });

  it('completes contended transactions, also if it may only read the contended key', async () => {
    const client = await connect(await issue({ write: ['total'], read: ['rate'] }));
    for (const contended of ['total', 'rate']) {
      let attempts = 0;
      await client.transaction(async (tx) => {
        await tx.on(client.cell(contended)).get();
        if (++attempts <= 4) await member.cell(contended).set(attempts);
        tx.on(client.cell('total')).set(contended);
      });
      expect([attempts, await member.cell('total').get()]).toEqual([5, contended]);
    }
  });

  it('fails when its ticket expires, unless it has a function that fetches the next one', async () => {
    const lives = [2_000];
    const fetchTicket = vi.fn(() => issue({ read: ['news'] }, lives.shift()));
    const renewing = await connect(fetchTicket);
    const fixed = await connect(await issue({ read: ['news'] }, 2_000));
    const changes = renewing.cell('news').watch()[Symbol.asyncIterator]();
    expect(await fixed.failed).toMatchObject({ ...DENIED, message: expect.stringMatching(/has expired/) });
    await member.cell('news').set('later');
    expect((await changes.next()).value).toMatchObject({ value: 'later' });
    expect(fetchTicket).toHaveBeenCalledTimes(2);
  });

  it('rejects ready if its ticket does not allow the watch', async () => {
    const client = await connect(await issue({ read: ['allowed'] }));
    await client.map('allowed').watch().ready;
    await expect(client.map('other').watch().ready).rejects.toMatchObject(DENIED);
  });

  it('throws the reason from every loop and wait when it fails, and aborts its lock and its job', async () => {
    await member.queue('taken').put(1);
    await member.queue('busy').put(1);
    const client = await connect(await issue({ all: true }));
    const drain = async (events: AsyncIterable<unknown>): Promise<void> => {
      for await (const _ of events);
    };
    const untilAborted = async ({ signal }: { signal: AbortSignal }) => void (await once(signal, 'abort'));
    const job = await client.queue('taken').take();
    const held = await client.lock('held').acquire();
    const { id } = await client.queue('unworked').put(1, { keepResultMs: 60_000 });
    const mirror = await client.map('quiet').mirror();
    const ends = Promise.allSettled([
      new Promise<void>((resolve) => mirror.subscribe(resolve)).then(mirror.getSnapshot),
      drain(await client.topic('quiet').subscribe()),
      drain(client.map('quiet').watch()),
      drain(client.queue('quiet').events()),
      client.queue('quiet').work(() => {}),
      client.queue('busy').work(untilAborted),
      client.queue('unworked').result(id as string),
      client.schedule('yearly', '0 0 1 1 *', () => {}),
      client.lock('held').acquire(),
      client.elect('leader', untilAborted),
    ]);
    await client.cell('all have started').set(true);
    await client.renew(await issue({ all: true }, 2_000));
    expect(await ends).toMatchObject(Array(10).fill({ status: 'rejected', reason: DENIED }));
    expect([job?.signal.reason, held.signal.reason.cause]).toMatchObject([DENIED, DENIED]);
    await expect(client.topic('quiet').subscribe()).rejects.toMatchObject(DENIED);
    await held.release();
    await client.close({ timeoutMs: Number.POSITIVE_INFINITY });
  });

  it('ends up with the last ticket of renewals that reach the node together, as after an outage', async () => {
    const client = await connect(await issue({}));
    const tickets = await Promise.all(['a', 'b', 'c'].map((name) => issue({ read: [name] })));
    await Promise.all(tickets.map((ticket) => client.renew(ticket)));
    await client.cell('c').get();
    await expect(client.cell('a').get()).rejects.toMatchObject(DENIED);
  });

  it('gains and loses rights by a renewal', async () => {
    const client = await connect(await issue({ read: ['a'] }));
    const watched = client.cell('a').watch()[Symbol.asyncIterator]().next();
    const ended = expect(watched).rejects.toMatchObject(DENIED);
    await client.renew(await issue({ write: ['b'] }));
    await ended;
    await client.cell('b').set(1);
  });

  // The node polls its files every two seconds.
  it.runIf(THOROUGH)(
    'is denied with a ticket from another key, until the key file has that key too',
    async () => {
      const next = 'n'.repeat(32);
      const ticket = await issueTicket({ key: next, subject: 'ada', grants: {} });
      await expect(connect(ticket)).rejects.toMatchObject(DENIED);
      writeFileSync(ticketKeyFile, `${next}\n${key}\n`);
      await vi.waitFor(() => connect(ticket), { timeout: 30_000, interval: 250 });
    },
  );

  it('whose session was evicted gets the outcome unknown, and continues in a new session', async () => {
    const opened = vi.spyOn(member.group, 'openSession');
    const client = await connect(await issue({ write: ['evicted'] }));
    const counters = client.map<number>('evicted');
    await counters.increment('n', 1);
    const session = (await opened.mock.results[0]?.value) as ClientSessionId;
    member.group.closeSession(session);
    await vi.waitFor(
      () =>
        expect(member.group.outcome({ session, sequence: 1 })).rejects.toMatchObject({
          code: 'SESSION_UNKNOWN',
        }),
      30_000,
    );
    const lost = [counters.increment('n', 10), counters.increment('n', 100)];
    const unknown = { code: 'SESSION_UNKNOWN', outcome: 'unknown' };
    await Promise.all(lost.map((write) => expect(write).rejects.toMatchObject(unknown)));
    expect(await counters.increment('n', 1)).toMatchObject({ value: 2 });
    expect(opened).toHaveBeenCalledTimes(2);
  });
});

describe('the other entry points', async () => {
  const ticket = await issue({ read: ['public'], write: [{ prefix: 'ada:' }] });
  const request = (method: string, path: string, token: string, headers = {}) =>
    fetch(`http://${address}${path}`, { method, headers: { authorization: `Bearer ${token}`, ...headers } });

  it.each([
    ['PUT', '/kv/ada:1', 204],
    ['GET', '/kv/%61da:1', 200],
    ['DELETE', '/kv/ada:1', 204],
    ['GET', '/kv/public', 404],
    ['PUT', '/kv/public', 403],
    ['DELETE', '/kv/public', 403],
    ['GET', '/kv/bob:1', 403],
    ['HEAD', '/kv/bob:1', 403],
  ])('HTTP answers %s %s with %i', async (method, path, status) => {
    expect((await request(method, path, ticket)).status).toBe(status);
  });

  it('HTTP denies every other route and client sessions, even with the grant all', async () => {
    const all = await issue({ all: true });
    const routes = HTTP_ROUTES.filter(({ path }) => !/^\/(kv\/|healthz|readyz)/.test(path));
    expect(routes.length).toBeGreaterThan(10);
    for (const { method, path } of [...routes, { method: 'GET', path: '/page/keys' }])
      expect((await request(method, path, all)).status, path).toBe(403);
    const numbered = { 'smalti-session': '0'.repeat(32), 'smalti-number': '1' };
    expect((await request('PUT', '/kv/a', all, numbered)).status).toBe(403);
    expect((await request('GET', '/kv/a', `${all}x`)).status).toBe(401);
  });

  it('the Redis port does not accept a ticket', async () => {
    const [host, port] = (member.servers.redis as string).split(':');
    const socket = connectTcp(Number(port), host).setEncoding('latin1');
    socket.end(`AUTH ${ticket}\r\nHELLO 3 AUTH default ${ticket}\r\nGET public\r\n`);
    expect((await socket.toArray()).join('').match(/^-\w+/gm)).toEqual([
      '-WRONGPASS',
      '-WRONGPASS',
      '-NOAUTH',
    ]);
  });

  it('the client endpoint drops a socket whose message is too large, before and after the hello', async () => {
    const hello = Uint8Array.of(
      10,
      6 + 2 + password.length,
      34,
      4 + 2 + password.length,
      8,
      1,
      16,
      1,
      26,
      password.length,
      ...Buffer.from(password),
    );
    for (const [isWelcome, bytes] of [
      [false, 17 * 1024],
      [true, (4096 + 512) * 1024 + 1],
    ] as const) {
      const socket = new WebSocket(`ws://${address}/client`);
      await once(socket, 'open');
      if (isWelcome) await Promise.all([once(socket, 'message'), socket.send(hello)]);
      const received = vi.fn();
      socket.addEventListener('message', received);
      socket.send(new Uint8Array(bytes));
      await new Promise((resolve) => socket.addEventListener('close', resolve));
      // If the node had decoded the message, it would have replied with the reason for refusing it.
      expect(received).not.toHaveBeenCalled();
    }
  });
});

describe('a node', () => {
  it('adds a process only with a ticket that grants its id, and never asks a member again', async () => {
    const joining = { ...nodeOptions(1), join: [listens[0] as string], preference: 'observer' } as const;
    const refusals = [
      [undefined, /requires a ticket to join/],
      [await issue({ join: ['other'], all: true }), /does not grant join on "n1"/],
    ] as const;
    for (const [joinTicket, reason] of refusals) {
      const refused = new AbortController();
      const warn = (message: string) => reason.test(message) && refused.abort();
      const opening = openSmalti({ ...joining, joinTicket, logger: { warn }, signal: refused.signal });
      await expect(opening).rejects.toMatchObject({ code: 'ABORTED' });
      expect(member.group.members.list()).toHaveLength(1);
    }
    await (
      await openSmalti({ ...joining, logger, joinTicket: await issue({ join: [{ prefix: 'n' }] }) })
    ).close();
    await using returned = await openSmalti({ ...joining, logger, preference: 'reluctant' });
    await returned.cell('joined').set(true);
    await vi.waitFor(
      () => expect(member.group.members.list().map((each) => each.preference)).toContain('reluctant'),
      30_000,
    );
  });

  it.runIf(THOROUGH)(
    'starts while its identity provider is down, and lets a client wait for the keys',
    async () => {
      const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2_048 });
      const keys = [{ ...publicKey.export({ format: 'jwk' }), kid: 'a', use: 'sig', alg: 'RS256' }];
      let status = 502;
      const provider = createServer((_, response) =>
        response.writeHead(status).end(JSON.stringify({ keys })),
      );
      onTestFinished(() => provider.close().closeAllConnections());
      await once(provider.listen(0, '127.0.0.1'), 'listening');
      const issuer = `http://127.0.0.1:${(provider.address() as AddressInfo).port}/`;
      await using node = await openSmalti({
        ...served,
        inMemory: true,
        ticketJwksUrl: `${issuer}keys`,
        ticketIssuer: issuer,
        ticketAudience: 'shop',
      });
      const key = JSON.stringify({ ...privateKey.export({ format: 'jwk' }), kid: 'a' });
      const ticket = await issueTicket({
        key,
        issuer,
        audience: 'shop',
        subject: 'ada',
        grants: { read: ['a'] },
      });
      const headers = { authorization: `Bearer ${ticket}` };
      expect((await fetch(`http://${node.servers.http}/kv/a`, { headers })).status).toBe(503);
      status = 200;
      await using client = await connectSmalti(node.servers.http as string, { ticket, logger });
      expect(await client.cell('a').get()).toBeUndefined();
    },
  );

  it('uses a validator plugin for the calls to a custom machine', async () => {
    const ticketValidator: TicketValidator = {
      descriptor: { name: 'badges', version: '1.0.0', contract: 'ticket-validator', contractVersion: 1 },
      async validate(ticket, now) {
        if (ticket !== 'queries' && ticket !== 'commands') throw new SmaltiError('DENIED', 'unknown badge');
        return { subject: ticket, expiresAt: now + 600_000, grants: { [ticket]: true } };
      },
    };
    const machine = defineMachine({
      name: 'example.com/stock',
      state: { items: mapOf<boolean>() },
      commands: { supply: ({ items }) => void items.set('tea', true) },
      queries: { stock: ({ items }) => items.size },
    });
    await using node = await openSmalti({ ...served, inMemory: true, machine, plugins: { ticketValidator } });
    const open = (ticket: string) => connectSmalti(node.servers.http as string, { machine, ticket });
    await expect(open('other')).rejects.toThrow('unknown badge');
    await using reader = await open('queries');
    await using writer = await open('commands');
    await writer.commands.supply();
    await expect(reader.commands.supply()).rejects.toMatchObject(DENIED);
    await expect(writer.queries.stock()).rejects.toMatchObject(DENIED);
    expect(await reader.queries.stock()).toBe(1);
  });

  it.each([
    [{ inMemory: true, http: '127.0.0.1:0', ticketKey: key }, /accepts tickets needs a password/],
    [{ ticketKey: 'short' }, /^ticketKey: must contain secrets/],
    [{ ticketAudience: 'a' }, /needs ticketKeyFile/],
    [{ ticketJwksUrl: 'https://127.0.0.1/', ticketAudience: 'a' }, /needs ticketIssuer/],
    [{ ticketJwksUrl: 'https://127.0.0.1/', ticketIssuer: 'a' }, /needs ticketAudience/],
    [{ ticketKey: key, ticketIssuer: 'i', ticketClientId: 'a', ticketAudience: 'a' }, /ID tokens/],
    [{ ticketKey: key, ticketClientId: 'a' }, /^ticketClientId: needs ticketIssuer/],
    ...[
      'null',
      'file://',
      'file://host',
      'app:',
      'app://*',
      'app://a/b',
      'app://a?b',
      'app://me@a',
      'a:1',
    ].map((origin): [object, RegExp] => [
      { allowedOrigins: origin },
      /must list origins with a scheme and a host/,
    ]),
    [{ requireJoinTicket: true }, /needs ticketKeyFile or plugins.ticketValidator/],
    [{ plugins: { ticketValidator: {} } }, /must be a ticket validator/],
  ])('refuses the options %j', async (options, message) => {
    await expect(openSmalti({ logger, ...(options as object) })).rejects.toThrow(message);
  });
});

it('a subject gets a share of the HTTP connections, which leaves room for the password', async () => {
  await using node = await openSmalti({
    ...served,
    inMemory: true,
    ticketKeyFile,
    limits: { maxHttpConnections: 10 },
  });
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => agent.destroy());
  const put = async (credential: string) => {
    const options = { agent, method: 'PUT', headers: { authorization: `Bearer ${credential}` } };
    const [response] = await once(
      request(`http://${node.servers.http}/kv/cart`, options).end('v'),
      'response',
    );
    return response.statusCode;
  };
  const ticket = await issue({ write: ['cart'] });
  const statuses = await Promise.all(Array.from({ length: 7 }, () => put(ticket)));
  expect(statuses.sort()).toEqual([204, 204, 204, 204, 204, 503, 503]);
  expect(await put(password)).toBe(204);
});
