import { type Logger, silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { ClientMemory, Evictor } from '../../src/shares/client-memory.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

describe('the total memory of clients', () => {
  it('is bounded: the largest clients are disconnected until it fits', () => {
    const warned: unknown[] = [];
    const logger: Logger = { ...silentLogger, warn: (_, fields) => warned.push(fields) };
    let now = 0;
    const ended: string[] = [];
    const holders = [30, 50, 40].map((held, i) => {
      const holder = { client: `c${i}`, subject: null, held, destroy: () => {} };
      holder.destroy = () => {
        ended.push(holder.client);
        const { held: before } = holder;
        holder.held = 0;
        memory.changed(-before);
      };
      return holder;
    });
    const memory = new ClientMemory(100, holders, new Evictor('full', logger, { now: () => now }));
    for (const { held } of holders) memory.changed(held);
    expect(ended).toEqual(['c1']);
    Object.assign(holders[0] as object, { held: 70 });
    memory.changed(40);
    now = 60_000;
    Object.assign(holders[2] as object, { held: 500 });
    memory.changed(460);
    expect(ended).toEqual(['c1', 'c0', 'c2']);
    expect(warned).toEqual([
      { limit: 100, client: 'c1', held: 50, ended: 1 },
      { limit: 100, client: 'c2', held: 500, ended: 3 },
    ]);
  });
});

describe('a server with little memory for its clients', () => {
  let server: RespServer;
  let clients: RawClient[];

  beforeEach(async () => {
    server = new RespServer(fakeService(new FakeGroup()), silentLogger, { maxClientBytes: 100_000 });
    const port = await server.listen('127.0.0.1:0');
    clients = [new RawClient(port), new RawClient(port)];
  });

  afterEach(async () => {
    for (const { socket } of clients) socket.destroy();
    await server.close(10);
  });

  const value = 'v'.repeat(60_000);
  it.each([
    ['a transaction that is never executed', `MULTI\r\n${request('SET', 'a', value)}`],
    ['an incomplete request', request('SET', 'a', value).slice(0, -2)],
    ['an incomplete request with many arguments', `*3000\r\n${'$1\r\na\r\n'.repeat(2_500)}`],
  ])('disconnects the client that holds the most, even through %s', async (_, text) => {
    const [quiet, loud] = clients as [RawClient, RawClient];
    quiet.send(`MULTI\r\n${request('SET', 'b', 'v'.repeat(45_000))}`);
    await new Promise((resolve) => quiet.socket.once('data', resolve));
    loud.send(text);
    await new Promise((resolve) => loud.socket.once('close', resolve));
    quiet.send('EXEC\r\nQUIT\r\n');
    expect(await quiet.rest()).toMatch(/\*1\r\n\+OK\r\n\+OK\r\n$/);
  });

  it('refuses a transaction that would not fit, and runs the next one on the same connection', async () => {
    const [client] = clients as [RawClient];
    const set = request('SET', 'a', 'v'.repeat(5_000));
    client.send(`MULTI\r\n${set.repeat(40)}EXEC\r\nMULTI\r\n${set}EXEC\r\nQUIT\r\n`);
    expect(await client.rest()).toMatch(/maxClientBytes \(100000\).*EXECABORT.*\*1\r\n\+OK\r\n\+OK\r\n$/s);
  });
});
