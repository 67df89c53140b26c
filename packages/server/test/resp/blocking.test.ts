import { once } from 'node:events';
import { until, WAIT_TIMEOUT_MS } from '@smalti/config/until';
import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MAX_HALF_CLOSED_MS } from '../../src/resp/execution/blocking-pop.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

let group: FakeGroup;
let server: RespServer;
let port: number;
let clients: RawClient[];

beforeEach(async () => {
  group = new FakeGroup();
  server = new RespServer(fakeService(group), silentLogger);
  port = await server.listen('127.0.0.1:0');
  clients = [];
});

afterEach(async () => {
  vi.restoreAllMocks();
  for (const { socket } of clients) socket.destroy();
  await server.close(10);
});

function connect(): RawClient {
  const client = new RawClient(port);
  clients.push(client);
  return client;
}

const POPPED = '*2\r\n$1\r\nl\r\n$1\r\n';

/** Returns a client that is blocked on `l`, after it has found nothing. */
async function blockedClient(...words: string[]): Promise<RawClient> {
  const client = connect();
  const { blockedClients } = server;
  client.send(request(...(words.length > 0 ? words : ['BLPOP', 'l', '0'])));
  await until('the client blocks', () => server.blockedClients > blockedClients, WAIT_TIMEOUT_MS, 0);
  await nextTurn();
  await nextTurn();
  return client;
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

function elements(): unknown {
  return group.machine.query({ op: 'lrange', key: 'l', from: 0, to: -1 });
}

describe('a client blocked on an element', () => {
  it('gets it when it arrives, in the order in which clients blocked', async () => {
    const [first, second] = [await blockedClient(), await blockedClient()];
    const pusher = connect();
    expect(await pusher.ask(request('RPUSH', 'l', 'a', 'b', 'c'), ':3\r\n')).toBe(':3\r\n');
    expect(await first.take(POPPED.length + 3)).toBe(`${POPPED}a\r\n`);
    expect(await second.take(POPPED.length + 3)).toBe(`${POPPED}b\r\n`);
    expect(elements()).toMatchObject({ values: ['c'] });
  });

  it('has its next command run only afterwards', async () => {
    const client = await blockedClient();
    client.send(request('LLEN', 'l'));
    const pusher = connect();
    await pusher.ask(request('RPUSH', 'l', 'a'), ':1\r\n');
    expect(await client.take(POPPED.length + 7)).toBe(`${POPPED}a\r\n:0\r\n`);
  });

  it('is not woken by a key of another type, and is served once a list replaces it', async () => {
    const client = await blockedClient('BLPOP', 'other', 'l', '0');
    const pusher = connect();
    await pusher.ask(request('SET', 'other', 'x') + request('SADD', 'l', 'x'), '+OK\r\n:1\r\n');
    await pusher.ask(request('DEL', 'l') + request('LPUSH', 'l', 'a'), ':1\r\n:1\r\n');
    expect(await client.take(POPPED.length + 3)).toBe(`${POPPED}a\r\n`);
  });

  it('gets nothing after it has disconnected or closed its sending side', async () => {
    const [gone, half, last] = [await blockedClient(), await blockedClient(), await blockedClient()];
    gone.socket.destroy();
    half.socket.end();
    expect(await half.rest()).toBe('*-1\r\n');
    await until('one connection is left', () => server.connections === 1, WAIT_TIMEOUT_MS, 0);
    const pusher = connect();
    await pusher.ask(request('RPUSH', 'l', 'a'), ':1\r\n');
    expect(await last.take(POPPED.length + 3)).toBe(`${POPPED}a\r\n`);
  });

  it('learns of an element that it moved after closing its sending side', async () => {
    const client = await blockedClient();
    const move = request('BLMOVE', 'from', 'to', 'LEFT', 'LEFT', '0');
    client.socket.end(request('RPUSH', 'from', 'a') + move);
    expect(await client.rest()).toBe('*-1\r\n:1\r\n$1\r\na\r\n');
  });

  it('does not block in its next command once it has closed its sending side', async () => {
    const client = await blockedClient();
    client.socket.end(request('BLPOP', 'l', '0'));
    expect(await client.rest()).toBe('*-1\r\n*-1\r\n');
  });

  it('loses no element if it disconnects during the pop', async () => {
    const client = await blockedClient();
    group.machine.apply(
      { op: 'push', key: 'l', side: 'right', when: 'always', values: ['a', 'b'] },
      { time: group.time },
    );
    // The client is woken and queries again, but disconnects before the reply.
    group.held = true;
    await nextTurn();
    await nextTurn();
    client.socket.resetAndDestroy();
    await until('the connection closes', () => server.connections === 0, WAIT_TIMEOUT_MS, 0);
    const { applied } = group;
    group.release();
    await until('both writes are applied', () => group.applied === applied + 2, WAIT_TIMEOUT_MS, 0);
    expect(elements()).toMatchObject({ values: ['a', 'b'] });
  });

  it('gets a reply at its timeout, or when the server stops', async () => {
    const client = connect();
    expect(await client.ask(request('BLPOP', 'l', '0.001'), '*-1\r\n')).toBe('*-1\r\n');
    const other = await blockedClient();
    const closed = server.close(1_000);
    expect(await other.rest()).toBe('*-1\r\n');
    await closed;
  });

  it('does not block within a transaction', async () => {
    const client = connect();
    const calls = [['MULTI'], ['BLPOP', 'l', '0'], ['BZPOPMIN', 'z', '0'], ['EXEC']];
    const expected = '+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n*-1\r\n*-1\r\n';
    expect(await client.ask(calls.map((call) => request(...call)).join(''), expected)).toBe(expected);
  });

  it('can move it, or pop the members with the lowest scores', async () => {
    const [mover, popper] = [
      await blockedClient('BLMOVE', 'l', 'm', 'LEFT', 'RIGHT', '0'),
      await blockedClient('BZPOPMIN', 'z', '0'),
    ];
    const pusher = connect();
    await pusher.ask(request('RPUSH', 'l', 'a') + request('ZADD', 'z', '2', 'b', '1', 'a'), ':1\r\n:2\r\n');
    expect(await mover.take(7)).toBe('$1\r\na\r\n');
    const expected = '*3\r\n$1\r\nz\r\n$1\r\na\r\n$1\r\n1\r\n';
    expect(await popper.take(expected.length)).toBe(expected);
    expect(group.machine.query({ op: 'lrange', key: 'm', from: 0, to: -1 })).toMatchObject({ values: ['a'] });
  });
});

/**
 * Sends the lines in one pipeline, and returns the replies that arrive before that to a final PING, without
 * quotes and array heads.
 */
async function exchange(client: RawClient, lines = ''): Promise<string[]> {
  const calls = lines.split('; ').filter(Boolean);
  const replies = await client.exchange(calls.map((line) => request(...line.split(' '))));
  return replies.map((reply) => reply.replace(/\*\d+\s|"/g, '').replaceAll('\n', ' '));
}

const blockedIn = (line: string): Promise<RawClient> => blockedClient(...line.split(' '));

describe('a newcomer', () => {
  const READ = 'XREADGROUP GROUP g c COUNT 1';

  it.for([
    ['BLPOP l 0', 'RPUSH l a', 'BLPOP l 0.001', '*-1'],
    ['BLPOP l 0', 'RPUSH l a', 'BRPOP other l 0.001', '*-1'],
    ['BLPOP other l 0', 'RPUSH l a', 'BLMPOP 0.001 1 l LEFT', '*-1'],
    ['BLPOP l 0', 'RPUSH l a', 'BLMOVE l m LEFT LEFT 0.001', '*-1'],
    ['BRPOPLPUSH l m 0', 'RPUSH l a', 'LPOP l', '$-1'],
    ['BLPOP l 0', 'RPUSH l a', 'RPOP l 2', '*-1'],
    ['BLPOP l 0', 'RPUSH l a', 'LMPOP 1 l LEFT', '*-1'],
    ['BLPOP l 0', 'RPUSH l a', 'RPOPLPUSH l m', '$-1'],
    ['BLPOP l 0', 'RPUSH l a', 'MULTI; LPOP l; EXEC', '$-1'],
    ['BLPOP l 0', 'RPUSH l a', 'SMALTI.EXEC s 1 0 LPOP l', '$-1'],
    ['BLPOP l 0', 'MULTI; RPUSH l a; EXEC', 'LPOP l', '$-1'],
    ['BLPOP l 0', 'RPUSH m a; RENAME m l', 'LPOP l', '$-1'],
    ['BLPOP l 0', 'RPUSH l a b', 'LPOP l', 'b'],
    ['BLMPOP 0 1 l LEFT COUNT 2', 'RPUSH l b a c', 'BLPOP l 0', 'l c'],
    ['BLPOP l 0', 'RPUSH l a; RPUSH m b', 'BLPOP l m 0', 'm b'],
    ['BLPOP l 0', 'RPUSH l a; SET m b', 'BLPOP l m 0', '-WRONGTYPE'],
    ['BZPOPMIN z 0', 'ZADD z 1 a', 'BZPOPMAX z 0.001', '*-1'],
    ['BZMPOP 0 1 z MIN', 'ZADD z 1 a', 'ZPOPMIN z', '*0'],
    ['BZPOPMIN z 0', 'ZADD z 1 a', 'ZMPOP 1 z MIN', '*-1'],
    [`${READ} BLOCK 0 STREAMS s >`, 'XADD s 1 f a', `${READ} BLOCK 1 STREAMS s >`, '*-1'],
    [`${READ} BLOCK 0 STREAMS s >`, 'XADD s 1 f a', `${READ} STREAMS s >`, '*-1'],
    [`${READ} BLOCK 0 STREAMS s >`, 'XADD s 1 f a; XADD s 2 f b', `${READ} STREAMS s >`, 's 2-0 f b'],
  ])('leaves the item to %s when it sends %s; %s', async ([blocking = '', push, pop, expected = '']) => {
    const newcomer = connect();
    await exchange(newcomer, 'XGROUP CREATE s g $ MKSTREAM');
    const waiter = await blockedIn(blocking);
    expect((await exchange(newcomer, `${push}; ${pop}`)).at(-1)?.slice(0, expected.length)).toBe(expected);
    expect(await exchange(waiter)).toEqual([expect.stringMatching(/\ba\b/)]);
  });

  it('waits behind the end of a chain of moves', async () => {
    const clients = [await blockedIn('BLMOVE l m LEFT LEFT 0'), await blockedIn('BLPOP m 0')];
    expect(await exchange(connect(), 'RPUSH l a; BLPOP m l 0.001')).toEqual([':1', '*-1']);
    expect(await Promise.all(clients.map((client) => exchange(client)))).toEqual([['a'], ['m a']]);
  });

  it('does not overtake at one key because it is the first at another', async () => {
    const clients = [await blockedIn('BLPOP l 0'), await blockedIn('BLPOP l m 0')];
    await exchange(connect(), 'MULTI; RPUSH m b; RPUSH l a; EXEC');
    expect(await Promise.all(clients.map((client) => exchange(client)))).toEqual([['l a'], ['m b']]);
  });

  it('is not held up by the waiters of another database or consumer group', async () => {
    const client = connect();
    await exchange(client, 'XGROUP CREATE s g $ MKSTREAM; XGROUP CREATE s h $');
    await blockedIn('BLPOP l 0');
    await blockedIn('XREADGROUP GROUP h c BLOCK 0 STREAMS s >');
    const replies = await exchange(client, `XADD s 1 f a; ${READ} STREAMS s >; SELECT 1; RPUSH l a; LPOP l`);
    expect(replies).toEqual(['1-0', 's 1-0 f a', '+OK', ':1', 'a']);
  });

  it('pops in parallel with the blocked clients if there is enough for all, and costs no entry if there is not', async () => {
    const clients = [await blockedClient(), await blockedClient(), await blockedClient()];
    expect(group.applied).toBe(1);
    const submit = vi.spyOn(group, 'submit');
    group.held = true;
    group.machine.apply(
      { op: 'push', key: 'l', side: 'right', when: 'always', values: [...'abcd'] },
      { time: group.time },
    );
    const last = exchange(connect(), 'LPOP l');
    await until('four writes are submitted', () => submit.mock.calls.length === 4, WAIT_TIMEOUT_MS, 0);
    group.release();
    const replies = await Promise.all([...clients.map((client) => exchange(client)), last]);
    expect(replies.flat()).toEqual(['l a', 'l b', 'l c', 'd']);
  });
});

/** Moves the monotonic clock forward. It keeps running, so that `until` can time out. */
function shiftClock(ms: number) {
  const now = performance.now.bind(performance);
  return vi.spyOn(performance, 'now').mockImplementation(() => now() + ms);
}

/**
 * Closes a client while its pop is in flight. It has read every earlier reply, so the server sees only the
 * end of its input.
 */
async function sendAndClose(select: string, pops: string): Promise<void> {
  // The request seems to arrive in the future, so its result is in time even on a slow machine.
  const clock = shiftClock(WAIT_TIMEOUT_MS);
  const [client, submit] = [connect(), vi.spyOn(group, 'submit')];
  await client.ask(select, '+OK\r\n');
  group.held = true;
  client.send(pops);
  await until('the pop is sent', () => submit.mock.calls.length > 0, WAIT_TIMEOUT_MS, 0);
  clock.mockRestore();
  await once(client.socket.destroy(), 'close');
  await nextTurn();
  await nextTurn();
  group.release();
}

describe('a pipeline of pops', () => {
  const pipeline = 'BLPOP l 0\r\nBLPOP l 0\r\nRPUSH l d\r\n';

  beforeEach(() => connect().ask('RPUSH l a b c\r\n', ':3\r\n'));

  it('is answered in order if the client has closed its sending side', async () => {
    vi.spyOn(performance, 'now').mockReturnValue(performance.now());
    const client = connect();
    group.held = true;
    client.socket.end(`PING\r\n${pipeline}`);
    await client.take('+PONG\r\n'.length);
    await nextTurn();
    group.release();
    expect(await client.rest()).toBe(`${POPPED}a\r\n${POPPED}b\r\n:2\r\n`);
    expect(elements()).toMatchObject({ values: ['c', 'd'] });
  });

  it('leaves the elements in order if the client has closed altogether', async () => {
    await sendAndClose('SELECT 0\r\n', pipeline);
    await until('the connection and the put-backs have ended', () => group.closed === 3, WAIT_TIMEOUT_MS, 0);
    expect(elements()).toMatchObject({ values: ['a', 'b', 'c', 'd'] });
  });
});

describe.each([
  ['BLPOP none k 0', 'RPUSH k item'],
  ['BRPOP k 0', 'RPUSH k item'],
  ['BLMPOP 0 2 none k LEFT COUNT 2', 'RPUSH k item'],
  ['BZPOPMIN k 0', 'ZADD k 1 item'],
  ['BZMPOP 0 1 k MAX', 'ZADD k 1 item'],
])('%s of the last item of a key with a TTL', (pop, fill) => {
  const expiry = () => group.machine.query({ op: 'expiry', db: 2, key: 'k' });

  beforeEach(async () => {
    const client = connect();
    client.send(`SELECT 2\r\n${fill}\r\nEXPIRE k 100\r\nQUIT\r\n`);
    await client.rest();
  });

  /**
   * Ends the client's input while the pop is in flight, and applies the pop only after the client has waited
   * long.
   */
  async function giveUp(afterPop = () => {}): Promise<void> {
    const [client, submit] = [connect(), vi.spyOn(group, 'submit')];
    group.held = true;
    client.send(`SELECT 2\r\n${pop}\r\n`);
    await until('the pop is sent', () => submit.mock.calls.length > 0, WAIT_TIMEOUT_MS, 0);
    client.socket.end();
    await until('the input has ended', () => client.socket.writableFinished, WAIT_TIMEOUT_MS, 0);
    await nextTurn();
    await nextTurn();
    shiftClock(MAX_HALF_CLOSED_MS);
    group.release();
    afterPop();
    expect(await client.rest()).toBe('+OK\r\n*-1\r\n');
    await until('the connection and the put-back have ended', () => group.closed === 3, WAIT_TIMEOUT_MS, 0);
  }

  it('is answered if the client closes its sending side right after the request', async () => {
    vi.spyOn(performance, 'now').mockReturnValue(performance.now());
    const client = connect();
    group.held = true;
    client.socket.end(`SELECT 2\r\n${pop}\r\n`);
    await client.take('+OK\r\n'.length);
    await nextTurn();
    group.release();
    expect(await client.rest()).toContain('item');
    expect(expiry()).toEqual({ kind: 'value', value: null });
  });

  it('puts the item and the TTL back if the client closes altogether right after the request', async () => {
    const before = expiry();
    await sendAndClose(`SELECT 2\r\n`, `${pop}\r\nSELECT 3\r\n`);
    await until('the connection and the put-back have ended', () => group.closed === 3, WAIT_TIMEOUT_MS, 0);
    expect(expiry()).toEqual(before);
  });

  it('puts the item and the TTL back if the client gives up later', async () => {
    const before = expiry();
    await giveUp();
    expect(expiry()).toEqual(before);
  });

  it('does not pass the TTL on to a key that was created in between', async () => {
    const type = fill.startsWith('RPUSH') ? 'list' : 'zset';
    const when = { nx: false, xx: false, gt: false, lt: false };
    await giveUp(() =>
      group.machine.apply(
        type === 'list'
          ? { op: 'push', db: 2, key: 'k', side: 'left', when: 'always', values: ['new'] }
          : {
              op: 'zadd',
              db: 2,
              key: 'k',
              when,
              options: { changed: false, keep: false },
              items: [[0, 'new', null]],
            },
        { time: group.time },
      ),
    );
    expect(expiry()).toMatchObject({ at: null });
    expect(group.machine.query({ op: 'size', db: 2, key: 'k', type })).toMatchObject({ value: 2 });
  });
});
