import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/index.ts';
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
  for (const { socket } of clients) socket.destroy();
  await server.close(10);
});

function connect(): RawClient {
  const client = new RawClient(port);
  clients.push(client);
  return client;
}

const POPPED = '*2\r\n$1\r\nl\r\n$1\r\n';

/** Returns a client that is blocked on `l`, after it has queried the group and found nothing. */
async function waiting(...words: string[]): Promise<RawClient> {
  const client = connect();
  const { applied } = group;
  client.send(request(...(words.length > 0 ? words : ['BLPOP', 'l', '0'])));
  while (group.applied === applied) await turn();
  await turn();
  return client;
}

function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

async function until(isSo: () => boolean): Promise<void> {
  while (!isSo()) await turn();
}

function elements(): unknown {
  return group.machine.query({ op: 'lrange', key: 'l', from: 0, to: -1 });
}

describe('a client blocked on an element', () => {
  it('gets it when it arrives, in the order in which clients blocked', async () => {
    const [first, second] = [await waiting(), await waiting()];
    const pusher = connect();
    expect(await pusher.ask(request('RPUSH', 'l', 'a', 'b', 'c'), ':3\r\n')).toBe(':3\r\n');
    expect(await first.take(POPPED.length + 3)).toBe(`${POPPED}a\r\n`);
    expect(await second.take(POPPED.length + 3)).toBe(`${POPPED}b\r\n`);
    expect(elements()).toMatchObject({ values: ['c'] });
  });

  it('has its next command run only afterwards', async () => {
    const client = await waiting();
    client.send(request('LLEN', 'l'));
    const pusher = connect();
    await pusher.ask(request('RPUSH', 'l', 'a'), ':1\r\n');
    expect(await client.take(POPPED.length + 7)).toBe(`${POPPED}a\r\n:0\r\n`);
  });

  it('is not woken by a key of another type, and is served once a list replaces it', async () => {
    const client = await waiting('BLPOP', 'other', 'l', '0');
    const pusher = connect();
    await pusher.ask(request('SET', 'other', 'x') + request('SADD', 'l', 'x'), '+OK\r\n:1\r\n');
    await pusher.ask(request('DEL', 'l') + request('LPUSH', 'l', 'a'), ':1\r\n:1\r\n');
    expect(await client.take(POPPED.length + 3)).toBe(`${POPPED}a\r\n`);
  });

  it('gets nothing after it has disconnected or closed its sending side', async () => {
    const [gone, half, last] = [await waiting(), await waiting(), await waiting()];
    gone.socket.destroy();
    half.socket.end();
    expect(await half.rest()).toBe('*-1\r\n');
    await until(() => server.connections === 1);
    const pusher = connect();
    await pusher.ask(request('RPUSH', 'l', 'a'), ':1\r\n');
    expect(await last.take(POPPED.length + 3)).toBe(`${POPPED}a\r\n`);
  });

  it('loses no element if it disconnects during the pop', async () => {
    const client = await waiting();
    group.machine.apply(
      { op: 'push', key: 'l', side: 'right', when: 'always', values: ['a', 'b'] },
      { time: group.time },
    );
    // The client is woken and queries again, but disconnects before the reply.
    group.held = true;
    await turn();
    await turn();
    client.socket.resetAndDestroy();
    await until(() => server.connections === 0);
    const { applied } = group;
    group.release();
    await until(() => group.applied === applied + 2);
    expect(elements()).toMatchObject({ values: ['a', 'b'] });
  });

  it('gets a reply at its timeout, or when the server stops', async () => {
    const client = connect();
    expect(await client.ask(request('BLPOP', 'l', '0.001'), '*-1\r\n')).toBe('*-1\r\n');
    const other = await waiting();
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
      await waiting('BLMOVE', 'l', 'm', 'LEFT', 'RIGHT', '0'),
      await waiting('BZPOPMIN', 'z', '0'),
    ];
    const pusher = connect();
    await pusher.ask(request('RPUSH', 'l', 'a') + request('ZADD', 'z', '2', 'b', '1', 'a'), ':1\r\n:2\r\n');
    expect(await mover.take(7)).toBe('$1\r\na\r\n');
    const expected = '*3\r\n$1\r\nz\r\n$1\r\na\r\n$1\r\n1\r\n';
    expect(await popper.take(expected.length)).toBe(expected);
    expect(group.machine.query({ op: 'lrange', key: 'm', from: 0, to: -1 })).toMatchObject({ values: ['a'] });
  });
});
