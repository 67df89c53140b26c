import { once } from 'node:events';
import { getRequestListener } from '@hono/node-server';
import { silentLogger } from '@smalti/core';
import { processHeap } from '@smalti/node/internal';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DEFAULT_HTTP_LIMITS, HttpServer } from '../../src/http/http-server.ts';
import { WORD_OVERHEAD_BYTES } from '../../src/resp/protocol/resp-parser.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { ReplyAccount, replyBudgetOf } from '../../src/shares/reply-budget.ts';
import { requestBudgetOf, STEP_BYTES } from '../../src/shares/request-budget.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient, request } from '../support/raw-client.ts';

const adminToken = 't'.repeat(32);
const [MEDIUM, LARGE] = ['m'.repeat(100_000), 'l'.repeat(1_000_000)];
const WAIT = { interval: 1, timeout: 10_000 };

/** Starts both servers of a node whose budget other connections have used up, until `release`. */
async function serveAtHardLimit() {
  const service = fakeService(new FakeGroup());
  const [http, resp] = [
    new HttpServer(service, silentLogger, { adminToken }),
    new RespServer(service, silentLogger),
  ];
  const [httpPort, respPort] = [await http.listen('127.0.0.1:0'), await resp.listen('127.0.0.1:0')];
  const call = (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${httpPort}${path}`, init);
  for (const [key, body] of Object.entries({ small: 's', medium: MEDIUM, large: LARGE }))
    await call(`/kv/${key}`, { method: 'PUT', body });
  const budget = replyBudgetOf(service, silentLogger);
  const other = budget.open({ client: '', subject: null, keepsOldData: false, destroy() {} });
  other.update(0, Math.ceil(processHeap.limit / 4));
  const admit = vi.spyOn(ReplyAccount.prototype, 'admit');
  onTestFinished(async () => {
    admit.mockRestore();
    await Promise.all([http.close(0), resp.close(0)]);
  });
  const untilRefused = () =>
    vi.waitUntil(() => admit.mock.results.some(({ value }) => value === false), WAIT);
  const untilUnused = () => vi.waitUntil(() => budget.usedBytes === 0, WAIT);
  const requests = requestBudgetOf(service, DEFAULT_HTTP_LIMITS, silentLogger);
  return { requests, call, httpPort, respPort, untilRefused, untilUnused, release: () => other.close() };
}

it('probes, the status, admin calls and small calls of keys pass at the hard limit', async () => {
  const { call } = await serveAtHardLimit();
  const headers = { authorization: `Bearer ${adminToken}` };
  for (const path of [
    '/healthz',
    '/readyz',
    '/status?digest=none',
    '/metrics',
    '/admin/members',
    '/kv/small',
  ])
    expect((await call(path, { headers })).status, path).toBe(200);
  expect((await call('/kv/small', { method: 'PUT', body: 't' })).status).toBe(204);
});

it.each([
  ['a value', '/kv/medium', MEDIUM],
  ['a value in pieces', '/kv/large', LARGE],
  ['a listing', '/locks', expect.stringContaining('"node"')],
])('%s waits for room over HTTP, and gives it back', async (_, path, text) => {
  const { call, release, untilRefused, untilUnused } = await serveAtHardLimit();
  const answered = vi.fn((response: Response) => response.text());
  const answer = call(path).then(answered);
  await untilRefused();
  await call('/healthz');
  expect(answered).not.toHaveBeenCalled();
  release();
  expect(await answer).toEqual(text);
  await untilUnused();
});

it.each([
  ['medium', MEDIUM],
  ['large', LARGE],
])('Redis sends a small reply at the hard limit, and the %s value when there is room', async (key, value) => {
  const { respPort, release, untilRefused, untilUnused } = await serveAtHardLimit();
  const client = new RawClient(respPort);
  client.send(`PING\r\nGET ${key}\r\nQUIT\r\n`);
  await Promise.all([once(client.socket, 'data'), untilRefused()]);
  expect(client.socket.bytesRead).toBe('+PONG\r\n'.length);
  release();
  expect(await client.rest()).toBe(`+PONG\r\n$${value.length}\r\n${value}\r\n+OK\r\n`);
  await untilUnused();
});

it('a Redis request stays charged while its streamed reply reads its keys', async () => {
  const { requests, respPort, release, untilRefused } = await serveAtHardLimit();
  const client = new RawClient(respPort);
  client.send(`${request('EXISTS', ...Array<string>(10_000).fill('small'))}QUIT\r\n`);
  await untilRefused();
  expect(requests.usedBytes).toBeGreaterThan(10_000 * WORD_OVERHEAD_BYTES);
  release();
  expect(await client.rest()).toBe(':10000\r\n+OK\r\n');
});

it('a streamed reply returns the charge of its request when it ends', async () => {
  const { requests, respPort, release } = await serveAtHardLimit();
  release();
  const client = new RawClient(respPort);
  onTestFinished(() => void client.socket.destroy());
  client.send(request('EXISTS', ...Array<string>(10_000).fill('small')));
  await once(client.socket, 'data');
  await vi.waitUntil(() => requests.usedBytes === 0, WAIT);
});

const chunk = `${LARGE.length.toString(16)}\r\n${LARGE}\r\n0\r\n\r\n`;
const put = (header: string) =>
  `PUT /kv/new HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n${header}\r\n\r\n`;
const UPLOADS = [
  ['an HTTP body', 'httpPort', put(`content-length: ${LARGE.length}`) + LARGE, 'HTTP/1.1 204'],
  ['a chunked HTTP body', 'httpPort', put('transfer-encoding: chunked') + chunk, 'HTTP/1.1 204'],
  ['a Redis request', 'respPort', `${request('SET', 'new', LARGE)}QUIT\r\n`, '+OK\r\n+OK'],
] as const;

it.each(UPLOADS)(
  '%s is charged as it arrives, and needs no capacity of replies',
  async (_, port, text, answer) => {
    const node = await serveAtHardLimit();
    const client = new RawClient(node[port]);
    client.send(text.slice(0, 300_000));
    await vi.waitUntil(() => node.requests.usedBytes > 299_000, WAIT);
    expect(node.requests.usedBytes).toBeLessThan(301_000);
    client.send(text.slice(300_000));
    expect(await client.rest()).toContain(answer);
    await vi.waitUntil(() => node.requests.usedBytes === 0, WAIT);
  },
);

it.each(UPLOADS)('%s is paused while other requests use up the budget', async (_, port, text, answer) => {
  const node = await serveAtHardLimit();
  const other = node.requests.open({ client: '', subject: null, pauseChanged() {}, destroy() {} });
  const otherBytes = 1.5 * node.requests.bytes;
  other.update(0, otherBytes);
  const client = new RawClient(node[port]);
  client.send(text);
  await vi.waitUntil(() => node.requests.usedBytes >= otherBytes + STEP_BYTES, WAIT);
  expect((await node.call('/kv/small', { method: 'PUT', body: 't' })).status).toBe(204);
  expect(node.requests.usedBytes - otherBytes).toBeLessThan(200_000);
  other.close();
  expect(await client.rest()).toContain(answer);
});

it('HEAD is answered once in a host that has replaced the global Response', async () => {
  const { call } = await serveAtHardLimit();
  const logged = vi.spyOn(console, 'error');
  for (const name of ['Request', 'Response'] as const) vi.stubGlobal(name, globalThis[name]);
  onTestFinished(() => {
    vi.unstubAllGlobals();
    logged.mockRestore();
  });
  getRequestListener(() => new Response());
  expect((await call('/kv/small', { method: 'HEAD' })).headers.get('content-length')).toBe('1');
  expect(logged).not.toHaveBeenCalled();
});
