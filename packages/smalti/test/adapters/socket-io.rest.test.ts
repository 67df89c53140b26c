import { AsyncLocalStorage } from 'node:async_hooks';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import { Server } from 'socket.io';
import { io as connect } from 'socket.io-client';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { createAdapter, type SocketIoAdapterOptions } from '../../src/adapters/socket-io.ts';
import { connectSmalti, issueTicket, openSmalti, textCodec } from '../../src/index.ts';
import { Gate, listen, logger } from './support.ts';

type SmaltiTopics = Parameters<typeof createAdapter>[0];

const home = mkdtempSync(join(tmpdir(), 'smalti-socket-io-'));
const shared = { key: 'the key of the Socket.IO tests', logger };
const address = await freeAddress();
const [ticketKey, ticketKeyFile] = ['t'.repeat(32), join(home, 'ticket.key')];
writeFileSync(ticketKeyFile, ticketKey);
const password = 'the password of the Socket.IO tests';
const first = await openSmalti({
  ...shared,
  data: join(home, '1'),
  listen: address,
  http: '127.0.0.1:0',
  password,
  ticketKeyFile,
});
const second = await openSmalti({
  ...shared,
  data: join(home, '2'),
  listen: await freeAddress(),
  join: [address],
});
const connectClient = () => connectSmalti(first.servers.http as string, { password, logger });
const client = await connectClient();
afterAll(async () => {
  await client.close();
  await second.close();
  await first.close();
  rmSync(home, { recursive: true });
});

const WITHIN = { timeout: 20_000, interval: 10 };

/**
 * Starts a Socket.IO server with one connected browser, which records its events and acknowledges them with
 * `label`.
 */
async function start(smalti: SmaltiTopics, label: string, options: SocketIoAdapterOptions) {
  const errors: string[] = [];
  const http = createServer();
  const io = new Server(http, {
    adapter: createAdapter(smalti, { onError: ({ message }) => errors.push(message), ...options }),
  });
  io.on('connection', (socket) => {
    socket.data = { label, avatar: Buffer.from(label) };
    void socket.join(label);
  });
  const url = await listen(http);
  async function visit(namespace: string) {
    const socket = connect(url + namespace, {
      transports: ['websocket'],
      forceNew: true,
      reconnection: false,
    });
    const events: unknown[][] = [];
    socket.onAny((...event) =>
      typeof event.at(-1) === 'function' ? event.at(-1)(Buffer.from(label)) : events.push(event),
    );
    await new Promise<void>((resolve) => socket.once('connect', resolve));
    onTestFinished(() => void socket.close());
    return { socket, events };
  }
  onTestFinished(() => io.close());
  return { io, errors, visit, ...(await visit('/')) };
}

const labelsOf = (sockets: readonly { data: { label: string } }[]) =>
  sockets.map(({ data }) => data.label).sort();

describe.each([
  ['member', second, client, {}],
  ['client', client, second, {}],
  ['client whose namespaces share topics', client, second, { maxOwnTopics: 0 }],
] as const)('the Socket.IO adapter on a %s', (_side, smalti, otherSide, topics) => {
  /** Starts three servers. Server `a` uses the Smalti API under test (member or client). */
  async function cluster(options: SocketIoAdapterOptions = {}) {
    const named = { name: randomUUID(), ...options };
    const c = await start(first, 'c', named);
    const b = await start(otherSide, 'b', named);
    await b.io.fetchSockets();
    const a = await start(smalti, 'a', { ...named, ...topics });
    /** Returns the events of each browser, once a last broadcast has reached them all. */
    async function received() {
      await a.io.timeout(WITHIN.timeout).emitWithAck('flush');
      expect([a.errors, b.errors, c.errors]).toEqual([[], [], []]);
      return [a, b, c].map(({ events }) => events.splice(0));
    }
    return { a, b, c, received, named };
  }

  it('broadcasts once to each socket, in order, with binary data', async () => {
    const { a, received } = await cluster();
    const events = Array.from({ length: 200 }, (_, i) => ['count', i, { bytes: Buffer.from([i]) }] as const);
    for (const [name, ...args] of events) a.io.emit(name, ...args);
    expect(await received()).toEqual([events, events, events]);
  });

  it('receives the broadcasts and requests of a server that has just started', async () => {
    const { a, named } = await cluster();
    const late = new Server({ adapter: createAdapter(otherSide, named) });
    onTestFinished(() => late.of('/').adapter.close());
    const events = Array.from({ length: 50 }, (_, i) => ['count', i] as const);
    for (const event of events.slice(0, 25)) late.emit(...event);
    expect(labelsOf(await late.fetchSockets())).toEqual(['a', 'b', 'c']);
    for (const event of events.slice(25)) late.emit(...event);
    await late.timeout(WITHIN.timeout).emitWithAck('flush');
    expect(a.events).toEqual(events);
  });

  it('calls listeners in the async context of createAdapter, whichever request has created their namespace', async () => {
    const request = new AsyncLocalStorage<string>();
    const adapter = request.run('program', () => createAdapter(smalti, { name: randomUUID(), ...topics }));
    const open = () => {
      const io = new Server({ adapter });
      onTestFinished(() => io.of('/').adapter.close());
      return io;
    };
    const receiver = request.run('visitor', open).on('ask', (reply) => reply(request.getStore()));
    await receiver.fetchSockets();
    expect(await open().serverSideEmitWithAck('ask')).toEqual(['program']);
  });

  it('applies an operation to its own sockets before the call returns', async () => {
    const { a, received } = await cluster();
    const [socket] = a.io.of('/').sockets.values();
    a.io.in('a').socketsJoin('room');
    a.io.to('room').emit('first');
    socket?.emit('second');
    await socket?.leave('room');
    expect(await received()).toEqual([[['first'], ['second']], [], []]);
  });

  it('broadcasts to rooms, around rooms, and locally', async () => {
    const { a, c, received } = await cluster();
    a.io.to('b').emit('to');
    a.io.except('b').emit('except');
    a.io.to(c.socket.id as string).emit('direct');
    a.io.local.to('b').emit('local');
    await a.io.fetchSockets();
    expect(await received()).toEqual([[['except']], [['to']], [['except'], ['direct']]]);
  });

  it('collects acknowledgements from the sockets of all servers', async () => {
    const { a } = await cluster();
    const answers: Buffer[] = await a.io.timeout(WITHIN.timeout).emitWithAck('who');
    expect(answers.sort(Buffer.compare)).toEqual(['a', 'b', 'c'].map((label) => Buffer.from(label)));
    expect(await a.io.local.timeout(WITHIN.timeout).emitWithAck('who')).toEqual([Buffer.from('a')]);
  });

  it('fetches remote sockets, and has them join, leave and disconnect', async () => {
    const { a, b } = await cluster();
    expect(labelsOf(await a.io.fetchSockets())).toEqual(['a', 'b', 'c']);
    const [remote] = await a.io.in('b').fetchSockets();
    expect([remote?.id, remote?.data.avatar]).toEqual([b.socket.id, Buffer.from('b')]);
    a.io.except('a').socketsJoin('team');
    expect(labelsOf(await a.io.in('team').fetchSockets())).toEqual(['b', 'c']);
    a.io.in('c').socketsLeave('team');
    a.io.in('team').disconnectSockets();
    expect(labelsOf(await a.io.fetchSockets())).toEqual(['a', 'c']);
  });

  it('sends events to the other servers, with and without an acknowledgement', async () => {
    const { a, b, c } = await cluster();
    const notes: string[] = [];
    for (const [label, { io }] of Object.entries({ a, b, c })) {
      io.on('note', (text) => notes.push(label + text));
      io.on('ask', (text, answer) => answer(label + text));
    }
    a.io.serverSideEmit('note', '!');
    expect((await a.io.serverSideEmitWithAck('ask', '?')).sort()).toEqual(['b?', 'c?']);
    expect(notes.sort()).toEqual(['b!', 'c!']);
  });

  it('does not pass the async context that a listener enters on to later messages', async () => {
    const { a, b, c } = await cluster();
    const request = new AsyncLocalStorage<string>();
    for (const { io } of [b, c]) {
      io.on('enter', () => request.enterWith('entered'));
      io.on('ask', (answer) => answer(request.getStore() ?? 'none'));
    }
    a.io.serverSideEmit('enter');
    expect(await a.io.serverSideEmitWithAck('ask')).toEqual(['none', 'none']);
  });

  it('keeps namespaces and names apart, and knows the other servers in a namespace that was just created', async () => {
    const { a, b, received } = await cluster();
    const stranger = await start(smalti, 'stranger', { name: randomUUID() });
    await b.io.of('/admin').fetchSockets();
    const admin = await b.visit('/admin');
    expect(await a.io.of('/admin').fetchSockets()).toMatchObject([{ id: admin.socket.id }]);
    a.io.of('/admin').emit('secret');
    stranger.io.emit('strange');
    await expect.poll(() => [admin.events, stranger.events], WITHIN).toEqual([[['secret']], [['strange']]]);
    expect(await received()).toEqual([[], [], []]);
  });

  it('stops waiting for a server that closes, which unsubscribes', async () => {
    const { a, b, named } = await cluster();
    await a.io.close();
    expect(labelsOf(await b.io.fetchSockets())).toEqual(['b', 'c']);
    await expect.poll(() => first.topic(`${named.name}#/`).publish(null), WITHIN).toBe(2);
    await expect.poll(() => first.topic(`${named.name}#/,shared`).publish(null), WITHIN).toBe(0);
  });

  it('delivers a broadcast that is made after close, and the others do not wait for its sender', async () => {
    const { a, b } = await cluster();
    await a.io.close();
    a.io.emit('left');
    await expect.poll(() => b.events, WITHIN).toEqual([['left']]);
    expect(await b.io.of('/').adapter.serverCount()).toBe(2);
  });

  it('reports a foreign message, a listener that throws and a message that is too large, and keeps working', async () => {
    const { a, b, named } = await cluster();
    a.io.on('fail', () => {
      throw new Error('a bug');
    });
    await a.io.fetchSockets();
    await otherSide
      .topic(`${named.name}#${'maxOwnTopics' in topics ? '/,shared' : '/'}`, { codec: textCodec })
      .publish('foreign');
    b.io.serverSideEmit('fail');
    await expect.poll(() => a.errors, WITHIN).toHaveLength(2);
    a.io.to('b').emit('huge', Buffer.alloc(20 * 1024 * 1024));
    expect(labelsOf(await a.io.fetchSockets())).toEqual(['a', 'b', 'c']);
    expect(a.errors).toEqual([
      expect.stringContaining('could not handle a message'),
      expect.stringContaining('could not handle a message: a bug'),
      expect.stringContaining('could not publish a message'),
    ]);
  });
});

describe('the Socket.IO adapter', () => {
  it('keeps serving its own sockets when Smalti has closed, and the others stop waiting for it', async () => {
    const options = { name: randomUUID(), heartbeatInterval: 50, heartbeatTimeout: 600 };
    const doomed = await connectClient();
    const [a, b] = [await start(doomed, 'a', options), await start(first, 'b', options)];
    await doomed.close();
    a.io.emit('still here');
    await expect.poll(() => a.events, WITHIN).toEqual([['still here']]);
    expect(a.errors).toContainEqual(expect.stringContaining('could not publish a message'));
    expect(labelsOf(await b.io.fetchSockets())).toEqual(['b']);
  });

  it('stops, and does not subscribe again, when its member has failed', async () => {
    const refuse = () => Promise.reject(Object.assign(new Error('removed'), { code: 'REMOVED' }));
    const { errors } = await start({ topic: () => ({ publish: refuse, subscribe: refuse }) }, 'a', {});
    expect(errors).toContainEqual(expect.stringContaining('its member has failed: removed'));
  });

  it('stops, and does not subscribe again, when its client has given up', async () => {
    const refuse = () => Promise.reject(new Error('denied'));
    const failed = { connection: { state: 'failed' }, topic: () => ({ publish: refuse, subscribe: refuse }) };
    const { errors } = await start(failed, 'a', {});
    expect(errors).toContainEqual(expect.stringContaining('its client has given up: denied'));
    expect(errors).not.toContainEqual(expect.stringContaining('will retry'));
  });

  it('subscribes again after a failure, such as the refusal during a rolling upgrade', async () => {
    const name = randomUUID();
    let refusals = 2;
    const upgrading: SmaltiTopics = {
      topic(...args) {
        const topic = second.topic(...args);
        return {
          publish: (value) => topic.publish(value),
          subscribe: (options) =>
            refusals-- > 0 ? Promise.reject(new Error('refused')) : topic.subscribe(options),
        };
      },
    };
    const [, b] = [await start(first, 'a', { name }), await start(upgrading, 'b', { name })];
    await expect
      .poll(async () => labelsOf(await b.io.timeout(500).fetchSockets()), WITHIN)
      .toEqual(['a', 'b']);
    expect(b.errors[0]).toContain('could not subscribe and will retry: refused');
  });

  it('rejects a heartbeat that is slower than its timeout', () => {
    expect(() => createAdapter(first, { heartbeatInterval: 20_000 })).toThrow(
      'must be greater than heartbeatInterval',
    );
  });
});

describe('the Socket.IO adapter with many namespaces', () => {
  /** Starts a server without a port. Its adapters close when the test ends. */
  function serverOn(smalti: SmaltiTopics, options: SocketIoAdapterOptions) {
    const errors: string[] = [];
    const onError = ({ message }: Error) => errors.push(message);
    const io = new Server(createServer(), { adapter: createAdapter(smalti, { onError, ...options }) });
    onTestFinished(() => io.close());
    return { io, errors };
  }

  it('serves more namespaces than a client has subscriptions, and leaves some to the program', async () => {
    const options = { name: randomUUID(), heartbeatInterval: 60_000, heartbeatTimeout: 120_000 };
    const [many, few] = [serverOn(client, options), serverOn(second, options)];
    for (let i = 0; i < 1_100; i++) many.io.of(`/${i}`).on('which', (answer) => answer(i));
    await many.io.of('/1099').fetchSockets();
    for (const i of [0, 1_099]) expect(await few.io.of(`/${i}`).serverSideEmitWithAck('which')).toEqual([i]);
    (await client.topic('own').subscribe()).close();
    expect([many.errors, few.errors]).toEqual([[], []]);
  });

  it('counts the open namespaces of all servers on one client', async () => {
    const own = await connectClient();
    onTestFinished(() => own.close());
    const [name, other] = [randomUUID(), randomUUID()];
    const [a, b] = [
      serverOn(own, { name, maxOwnTopics: 2 }),
      serverOn(own, { name: other, maxOwnTopics: 2 }),
    ];
    await b.io.of('/shares').fetchSockets();
    await a.io.close();
    await b.io.of('/owns').fetchSockets();
    const subscribers = ['/shares', '/owns', '/,shared'].map((each) =>
      first.topic(`${other}#${each}`).publish(null),
    );
    expect(await Promise.all(subscribers)).toEqual([0, 1, 1]);
  });

  it.each([
    ['all namespaces', '/', 0],
    ['one namespace', '/#', 1],
  ])('works with a ticket for %s', async (_scope, path, maxOwnTopics) => {
    const name = randomUUID();
    const grants = { write: [`${name}#/`, { prefix: `${name}#${path}` }] };
    const ticket = await issueTicket({ key: ticketKey, subject: 'web', grants });
    const limited = await connectSmalti(first.servers.http as string, { ticket, logger });
    onTestFinished(() => limited.close());
    const other = serverOn(second, { name }).io.on('ask', (answer) => answer('yes'));
    await other.fetchSockets();
    const { io, errors } = serverOn(limited, { name, maxOwnTopics });
    expect([await io.serverSideEmitWithAck('ask'), errors]).toEqual([['yes'], []]);
  });

  it('does not wait for a server that shares topics and lacks the namespace', async () => {
    const name = randomUUID();
    await serverOn(client, { name, maxOwnTopics: 0 }).io.fetchSockets();
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    const alone = serverOn(second, { name }).io.of('/alone');
    vi.useRealTimers();
    expect(await alone.fetchSockets()).toEqual([]);
  });

  it('waits for a slow server although another has answered twice that it lacks the namespace', async () => {
    const name = randomUUID();
    const topic = (path: string) => first.topic(`${name}#${path}`, { codec: textCodec });
    const send = (path: string, message: object) =>
      topic(path).publish(`null\n${JSON.stringify({ nsp: '/', ...message })}\n`);
    using slow = await topic('/').subscribe();
    using _lacking = await topic('/,shared').subscribe();
    const { io } = serverOn(first, { name });
    const count = io.of('/').adapter.serverCount();
    const { uid } = JSON.parse((await slow.next()).value.value.replace('null', ''));
    // After a reconnection, a server announces itself once for each of its two topics.
    for (let i = 0; i < 2; i++) await send(`/#${uid}`, { type: 'absent', uid: 'lacking' });
    await first.cell('a round trip').set(true);
    await send('/', { type: 2, uid: 'slow' });
    expect(await count).toBe(2);
  });

  it('keeps the names of its topics and the format of its messages', async () => {
    const name = randomUUID();
    const { io } = serverOn(client, { name, maxOwnTopics: 2 });
    io.of('/chat').on('ask', (answer) => answer('yes'));
    await io.of('/further').fetchSockets();
    const topic = (path: string) => first.topic(`${name}#${path}`, { codec: textCodec });
    using responses = await topic('/chat#old').subscribe();
    await topic('/chat').publish(
      'null\n{"type":9,"data":{"requestId":"r","packet":["ask"]},"uid":"old","nsp":"/chat"}\n',
    );
    const { value } = await responses.next();
    expect(JSON.parse(value.value.replace('null', ''))).toMatchObject({
      type: 10,
      data: { requestId: 'r', packet: 'yes' },
    });
  });
});

describe('the Socket.IO adapter on a client without a connection', () => {
  /**
   * Starts a server whose client makes every call wait until `reconnect` is called. The adapter's waits are
   * on fake timers.
   */
  async function cutOff() {
    const name = randomUUID();
    const gate = new Gate();
    const connection = { state: 'connected' };
    const unreliable: SmaltiTopics = {
      connection,
      topic(...args) {
        const topic = second.topic(...args);
        return {
          async publish(value) {
            if (connection.state !== 'connected') await gate.pass();
            return await topic.publish(value);
          },
          subscribe: (options) => topic.subscribe(options),
        };
      },
    };
    const a = await start(unreliable, 'a', { name });
    await a.io.fetchSockets();
    connection.state = 'reconnecting';
    const reconnect = (): void => {
      connection.state = 'connected';
      gate.open();
    };
    onTestFinished(reconnect);
    return { a, reconnect };
  }

  /** Runs the synchronous part of a call on fake timers, and lets `ms` pass on them. */
  async function after<T>(ms: number, call: () => Promise<T>): Promise<T> {
    vi.useFakeTimers({ toFake: ['setTimeout'] });
    const result = call();
    result.catch(() => {});
    vi.advanceTimersByTime(ms);
    vi.useRealTimers();
    return await result;
  }

  it('fails a request instead of answering for its own sockets only, but serves local ones', async () => {
    const { a } = await cutOff();
    await expect(after(5_000, () => a.io.fetchSockets())).rejects.toThrow('cannot reach the other servers');
    await expect(after(5_000, () => a.io.serverSideEmitWithAck('ask'))).rejects.toThrow(
      'cannot reach the other servers',
    );
    expect(await after(5_000, () => a.io.of('/').adapter.serverCount())).toBe(2);
    expect(labelsOf(await a.io.local.fetchSockets())).toEqual(['a']);
  });

  it('answers a request once it has reconnected', async () => {
    const { a, reconnect } = await cutOff();
    const sockets = a.io.fetchSockets();
    reconnect();
    expect(labelsOf(await sockets)).toEqual(['a']);
  });

  it('closes within two seconds', async () => {
    const { a } = await cutOff();
    await expect(after(2_000, async () => await a.io.of('/').adapter.close())).resolves.toBeUndefined();
  });
});
