import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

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

  const value = 'v'.repeat(120_000);
  it.each([
    [
      'a transaction with an incomplete request',
      `MULTI\r\n${request('SET', 'a', value.slice(60_000)).repeat(2).slice(0, -2)}`,
    ],
    ['an incomplete request', request('SET', 'a', value).slice(0, -2)],
    ['an incomplete request with many arguments', `*5000\r\n${'$1\r\na\r\n'.repeat(4_500)}`],
  ])('disconnects a client that exceeds it alone, even through %s', async (_, text) => {
    const [quiet, loud] = clients as [RawClient, RawClient];
    quiet.send(`MULTI\r\n${request('SET', 'b', 'v'.repeat(25_000))}`);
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
