import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Server } from 'socket.io';
import { io as connect } from 'socket.io-client';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { createAdapter, type SocketIoAdapterOptions } from '../../src/adapters/socket-io.ts';
import { connectSmalti, openSmalti, textCodec } from '../../src/index.ts';
import { listen, logger } from './support.ts';

type SmaltiTopics = Parameters<typeof createAdapter>[0];

async function freeAddress(): Promise<string> {
  const server = createServer();
  const { host } = new URL(await listen(server));
  await once(server.close(), 'close');
  return host;
}

const home = mkdtempSync(join(tmpdir(), 'smalti-socket-io-'));
const shared = { key: 'the key of the Socket.IO tests', logger };
const address = await freeAddress();
const first = await openSmalti({ ...shared, data: join(home, '1'), listen: address, http: '127.0.0.1:0' });
const second = await openSmalti({
  ...shared,
  data: join(home, '2'),
  listen: await freeAddress(),
  join: [address],
});
const connectClient = () => connectSmalti(first.servers.http as string, { logger });
const client = await connectClient();
afterAll(async () => {
  await client.close();
  await second.close();
  await first.close();
  rmSync(home, { recursive: true });
});

const WITHIN = { timeout: 20_000, interval: 10 };

/** Starts a Socket.IO server with one connected browser, which records its events and acknowledges them with `label`. */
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
  ['member', second, client],
  ['client', client, second],
] as const)('the Socket.IO adapter on a %s', (_side, smalti, otherSide) => {
  /** Starts three servers. Server `a` uses the Smalti API under test (member or client). */
  async function cluster(options: SocketIoAdapterOptions = {}) {
    const named = { name: randomUUID(), ...options };
    const c = await start(first, 'c', named);
    const b = await start(otherSide, 'b', named);
    await b.io.fetchSockets();
    const a = await start(smalti, 'a', named);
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
  });

  it('reports a foreign message, a listener that throws and a message that is too large, and keeps working', async () => {
    const { a, b, named } = await cluster();
    a.io.on('fail', () => {
      throw new Error('a bug');
    });
    await a.io.fetchSockets();
    await otherSide.topic(`${named.name}#/`, { codec: textCodec }).publish('foreign');
    b.io.serverSideEmit('fail');
    await expect.poll(() => a.errors, WITHIN).toHaveLength(2);
    a.io.to('b').emit('huge', Buffer.alloc(20 * 1024 * 1024));
    expect(labelsOf(await a.io.fetchSockets())).toEqual(['a', 'b', 'c']);
    expect(a.errors).toEqual([
      expect.stringContaining('of namespace / could not handle a message'),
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
