import { silentLogger } from '@smalti/core';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';

const OOM = "-OOM command not allowed when used memory > 'maxmemory'.\r\n";
const use = { used: 3_000, limit: 2_000 };
let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let resp: RespServer;
let http: HttpServer;
let client: RawClient;
let url: string;

beforeEach(async () => {
  group = new FakeGroup();
  service = fakeService(group);
  service.memory = { use, full: ['n2'] };
  resp = new RespServer(service, silentLogger, {});
  http = new HttpServer(service, silentLogger, { adminToken: null });
  client = new RawClient(await resp.listen('127.0.0.1:0'));
  url = `http://127.0.0.1:${await http.listen('127.0.0.1:0')}`;
  for (const key of ['a', 'b'])
    group.machine.apply(
      { op: 'set', key, value: '1', when: 'always', expiry: 'never', get: false },
      { time: group.time },
    );
});

afterEach(async () => {
  client.socket.destroy();
  await Promise.all([resp.close(10), http.close(10)]);
});

const answers = (...lines: readonly string[]) => client.sendAndQuit(lines);

it('writes that need memory are refused with the error of Redis, and other commands work', async () => {
  const refused = ['SET c 1', 'MSET c 1', 'INCR a', 'APPEND a 1', 'SETEX c 5 1'];
  expect(await answers(...refused)).toBe(OOM.repeat(refused.length));
  expect([group.applied, group.machine.size]).toEqual([0, 2]);
});

it('CONFIG SET maxmemory changes the limit of this node, and 0 removes it', async () => {
  const setLimit = vi.fn();
  service.memory = { use, full: ['n2'], setLimit };
  const sizes = ['5', '2k', '3MB', '0'];
  expect(await answers(...sizes.map((size) => `CONFIG SET maxmemory ${size}`))).toBe('+OK\r\n'.repeat(4));
  expect(setLimit.mock.calls.flat()).toEqual([5, 2_000, 3 * 1024 * 1024, null]);
});

it('reads, deletes and expiries need no memory', async () => {
  const lines = ['GET a', 'DEL b', 'EXPIRE a 100', 'PERSIST a', 'GETDEL a', 'DBSIZE'];
  expect(await answers(...lines)).toBe('$1\r\n1\r\n:1\r\n:1\r\n:1\r\n$1\r\n1\r\n:0\r\n');
});

it('a write that needs memory is refused when it is queued, and aborts the transaction', async () => {
  expect(await answers('MULTI', 'DEL a', 'SET c 1', 'EXEC', 'GET a')).toBe(
    `+OK\r\n+QUEUED\r\n${OOM}-EXECABORT Transaction discarded because of previous errors.\r\n$1\r\n1\r\n`,
  );
});

it('a transaction that needs no memory runs', async () => {
  expect(await answers('MULTI', 'DEL a', 'GET b', 'EXEC')).toBe(
    '+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n$1\r\n1\r\n',
  );
});

it('a transaction is refused as a whole if memory has run out since it was queued', async () => {
  service.memory = { use, full: [] };
  const queued = '+OK\r\n+QUEUED\r\n+QUEUED\r\n';
  expect(await client.ask('MULTI\r\nDEL a\r\nSET c 1\r\n', queued)).toBe(queued);
  service.memory = { use, full: ['n2'] };
  const refusal = OOM.replace('-', '-EXECABORT Transaction discarded because of: ');
  expect(await answers('EXEC', 'GET a')).toBe(`${refusal}$1\r\n1\r\n`);
});

it('a refused session command does not consume its sequence number, and CONFIG GET reports the limit', async () => {
  const session = '0f'.repeat(16);
  expect(await answers(`SMALTI.EXEC ${session} 1 0 SET c 1`, 'CONFIG GET maxmemory')).toBe(
    `${OOM}*2\r\n$9\r\nmaxmemory\r\n$4\r\n2000\r\n`,
  );
  expect(group.numbers).toEqual([]);
});

it('over HTTP the response is 507 and names the full nodes, as the status does', async () => {
  const put = await fetch(`${url}/kv/c`, { method: 'PUT', body: 'x' });
  expect([put.status, await put.json()]).toEqual([
    507,
    {
      code: 'OUT_OF_MEMORY',
      message: expect.stringMatching(/^n2 has no memory left/),
      outcome: 'not-applied',
    },
  ]);
  expect((await fetch(`${url}/kv/a`)).status).toBe(200);
  expect((await fetch(`${url}/kv/a`, { method: 'DELETE' })).status).toBe(204);
  expect(await (await fetch(`${url}/status`)).json()).toMatchObject({
    memory: { ...use, full: ['n2'] },
    trouble: expect.stringMatching(/^n2 has no memory left/),
  });
  service.memory = { use, full: [] };
  expect((await fetch(`${url}/kv/c`, { method: 'PUT', body: 'x' })).status).toBe(204);
});
