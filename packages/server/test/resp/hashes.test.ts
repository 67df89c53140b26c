import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';

let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let server: RespServer;
let port: number;
let client: RawClient;

beforeEach(async () => {
  group = new FakeGroup();
  service = fakeService(group);
  server = new RespServer(service, silentLogger);
  port = await server.listen('127.0.0.1:0');
  client = new RawClient(port);
});

afterEach(async () => {
  client.socket.destroy();
  await server.close(10);
});

const answers = (...lines: readonly string[]) => client.sendAndQuit(lines);

it('fields are set and read, also within a transaction', async () => {
  expect(await answers('HSET h a 1 b 2', 'HGET h b', 'HGET h c', 'HGET none a', 'HSET h a')).toBe(
    ":2\r\n$1\r\n2\r\n$-1\r\n$-1\r\n-ERR wrong number of arguments for 'hset' command\r\n",
  );
  client = new RawClient(port);
  expect(await answers('MULTI', 'HSET h c 3', 'HGET h c', 'GET h', 'EXEC')).toBe(
    '+OK\r\n+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n:1\r\n$1\r\n3\r\n' +
      '-WRONGTYPE Operation against a key holding the wrong kind of value\r\n',
  );
});

it('a transaction that watches a hash is executed unless the hash was written since', async () => {
  const other = new RawClient(port);
  const ask = async (lines: string, wanted: string) => expect(await client.ask(lines, wanted)).toBe(wanted);
  await ask('HSET h a 1\r\nWATCH h none\r\n', ':1\r\n+OK\r\n');
  await ask('MULTI\r\nHGET h a\r\nEXEC\r\n', '+OK\r\n+QUEUED\r\n*1\r\n$1\r\n1\r\n');
  await ask('WATCH h\r\n', '+OK\r\n');
  expect(await other.ask('HSET h a 1\r\n', ':0\r\n')).toBe(':0\r\n');
  await ask('MULTI\r\nHGET h a\r\nEXEC\r\n', '+OK\r\n+QUEUED\r\n*-1\r\n');
  await ask('WATCH none\r\n', '+OK\r\n');
  expect(await other.ask('HSET none a 1\r\n', ':1\r\n')).toBe(':1\r\n');
  await ask('MULTI\r\nHGET h a\r\nEXEC\r\n', '+OK\r\n+QUEUED\r\n*-1\r\n');
  other.socket.destroy();
});
