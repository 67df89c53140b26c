import { silentLogger } from '@smalti/core';
import { KvStream } from '@smalti/keyspace/internal';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';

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

/** Sends the `;`-separated commands and then `QUIT` on a new connection. Resolves with all replies. */
function run(commands: string): Promise<string> {
  const client = new RawClient(port);
  clients.push(client);
  client.send(`${commands.replaceAll(';', '\r\n')}\r\nQUIT\r\n`);
  return client.rest();
}

/** Sends commands, the last of which blocks. Resolves once that command has found no data and is waiting. */
async function blocked(commands: string): Promise<{ readonly replies: Promise<string> }> {
  const before = server.blockedClients;
  const replies = run(commands);
  while (server.blockedClients === before) await nextTurn();
  await run('DBSIZE');
  return { replies };
}

function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

const idsIn = (replies: string): string[] => replies.match(/\d+-\d+/g) ?? [];

describe('a blocked XREAD', () => {
  it('gets the entries after the ID that $ meant when it began, and so does every other reader', async () => {
    await run('XADD s 1-0 f v');
    const readers = [
      await blocked('XREAD BLOCK 0 STREAMS s $'),
      await blocked('XREAD BLOCK 0 STREAMS t s $ $'),
    ];
    await run('MULTI;XADD s 2-0 f v;XADD s 3-0 f v;EXEC');
    for (const { replies } of readers) expect(idsIn(await replies)).toEqual(['2-0', '3-0']);
  });

  it('keeps waiting through a deletion, another type and another database', async () => {
    const { replies } = await blocked('SELECT 1;XREAD BLOCK 0 STREAMS s $');
    await run('XADD s 5-0 f v');
    await run('SELECT 1;MULTI;XADD s 1-0 f v;DEL s;EXEC;SET s text');
    expect(server.blockedClients).toBe(1);
    await run('SWAPDB 0 1');
    expect(idsIn(await replies)).toEqual(['5-0']);
  });
});

describe('a blocked XREADGROUP', () => {
  const wait = (name: string) => blocked(`XREADGROUP GROUP ${name} BLOCK 0 STREAMS s >`);

  it('is served once for each group, in order of arrival, and the others write nothing', async () => {
    await run('XGROUP CREATE s a $ MKSTREAM;XGROUP CREATE s b $');
    const [first, second, other] = [await wait('a 1'), await wait('a 2'), await wait('b 1')];
    const { applied } = group;
    await run('XADD s 1-0 f v');
    expect([idsIn(await first.replies), idsIn(await other.replies)]).toEqual([['1-0'], ['1-0']]);
    await run('DBSIZE');
    expect(group.applied - applied).toBe(3);
    await run('XADD s 2-0 f v');
    expect(idsIn(await second.replies)).toEqual(['2-0']);
  });

  it.each([
    ['XGROUP DESTROY s a', '-NOGROUP the consumer group this client was blocked on'],
    ['DEL s', '-UNBLOCKED the stream key no longer exists'],
    ['SET s text', '-UNBLOCKED the stream key no longer exists'],
    ['FLUSHDB', '-UNBLOCKED the stream key no longer exists'],
  ])('fails after %s', async (command, error) => {
    await run('XGROUP CREATE s a $ MKSTREAM');
    const readers = [await wait('a 1'), await wait('a 2')];
    await run(command);
    for (const { replies } of readers) expect(await replies).toContain(error);
  });
});

it('a large XRANGE is computed only as fast as the client reads, while others are served', async () => {
  const add = { op: 'xadd', key: 's', generate: 'auto', id: 0n, create: true, trim: null } as const;
  for (let left = 2_000; left > 0; left--)
    group.machine.apply({ ...add, fields: ['f', 'v'.repeat(20_000)] }, { time: group.machine.time });
  const release = vi.spyOn(KvStream.prototype, 'release');
  const replies = run('XRANGE s - +');
  const [reader] = clients;
  await new Promise((resolve) => reader?.socket.once('data', resolve));
  reader?.socket.pause();
  expect(await run('XTRIM s MAXLEN 0')).toBe(':2000\r\n+OK\r\n');
  expect(release).not.toHaveBeenCalled();
  reader?.socket.resume();
  expect(idsIn(await replies)).toHaveLength(2_000);
});

it('a blocked pop waits in the database that its connection has selected', async () => {
  const { replies } = await blocked('SELECT 2;BLPOP l 0');
  await run('RPUSH l zero;SELECT 1;RPUSH l one;MOVE l 2');
  expect(await replies).toContain('one');
});

it('INFO lists the databases that hold keys', async () => {
  expect(await run('SET a 1;SELECT 7;SET b 1 EX 9;SET c 1;DBSIZE')).toContain(':2');
  expect(await run('INFO keyspace')).toMatch(/db0:keys=1,expires=0.*\r\ndb7:keys=2,expires=1/);
});
