import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { silentLogger } from '@smalti/core';
import { Access } from '@smalti/node/internal';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const adminToken = 'the-token-of-the-operator';

async function serve(access = new Access([], false, ['Smalti.internal'])) {
  const group = new FakeGroup();
  const server = new HttpServer(fakeService(group), silentLogger, { adminToken }, access);
  const port = await server.listen('127.0.0.1:0');
  onTestFinished(() => server.close(10));
  const ask = async (method: string, path: string, headers: Record<string, string>) => {
    const sent = request({ port, host: '127.0.0.1', method, path, headers, agent: false }).end();
    return ((await once(sent, 'response'))[0] as IncomingMessage).resume();
  };
  return { group, port, ask };
}

describe('a node without a password', () => {
  it.each([
    ['127.0.0.1:9', 204],
    ['10.0.0.1', 204],
    ['[::1]:9', 204],
    ['localhost', 204],
    ['n1.LOCALHOST:9', 204],
    ['smalti.internal:9', 204],
    ['SMALTI.internal.', 204],
    ['page.example', 403],
    ['page.example:9', 403],
    ['notlocalhost', 403],
    ['localhost.page.example', 403],
    ['127.0.0.1.page.example', 403],
    ['a.smalti.internal', 403],
    ['smalti:9', 403],
    ['[x', 400],
  ])('answers a write for the host %s with %i', async (host, status) => {
    const { ask, group } = await serve();
    expect((await ask('PUT', '/kv/a', { host })).statusCode).toBe(status);
    expect(group.applied).toBe(status === 204 ? 1 : 0);
  });

  it.each([
    '/',
    '/kv/a',
    '/status',
    '/metrics',
    '/events',
    '/queues',
    '/tasks',
    '/page/keys',
    '/admin/members',
  ])('refuses GET %s under a foreign host name', async (path) => {
    const { ask, port } = await serve();
    expect((await ask('GET', path, { host: `page.example:${port}` })).statusCode).toBe(403);
  });

  it('serves probes, and requests with the admin token, under any name', async () => {
    const { ask } = await serve();
    const host = 'page.example';
    const responses = await Promise.all([
      ask('GET', '/healthz', { host }),
      ask('GET', '/readyz', { host }),
      ask('OPTIONS', '/', { host }),
      ask('PUT', '/kv/a', { host, authorization: `Bearer ${adminToken}` }),
      ask('PUT', '/kv/a', { host, authorization: 'Bearer another-token' }),
    ]);
    expect(responses.map(({ statusCode }) => statusCode)).toEqual([200, 200, 200, 204, 403]);
  });

  it.each([
    ['GET /kv/a HTTP/1.0', 404],
    ['GET /kv/a HTTP/1.0\r\nhost: page.example', 403],
  ])('answers %j with %i', async (head, status) => {
    const socket = connect((await serve()).port, '127.0.0.1');
    socket.write(`${head}\r\n\r\n`);
    expect((await text(socket)).split(' ')[1]).toBe(String(status));
  });

  it.each(['page.example', 'smalti'])(
    'refuses a client under the name %s, and gives the remedy',
    async (name) => {
      const { ask } = await serve();
      const upgrade = { host: `${name}:9`, connection: 'upgrade', upgrade: 'websocket' };
      expect(await ask('GET', '/client', upgrade)).toMatchObject({
        statusCode: 403,
        headers: { 'smalti-cause': expect.stringMatching(`"${name}".*--allowed-hosts`) },
      });
    },
  );

  it('fails the preflight of a cross-origin write', async () => {
    const { ask } = await serve();
    expect((await ask('OPTIONS', '/kv/a', { origin: 'http://page.example' })).statusCode).toBe(405);
  });
});

describe('a node that allows anonymous clients', () => {
  // The cases share it, because an earlier request for a host must not decide a later one.
  const access = new Access([], false, [], true);

  it.each<[Record<string, string>, boolean]>([
    [{ host: 'smalti:9' }, true],
    [{ host: 'host.docker.internal' }, true],
    [{ host: 'smalti.default.svc' }, true],
    [{ host: 'smalti.default.svc.cluster.local.:9' }, true],
    [{ host: 'page.example' }, false],
    [{ host: 'svc.page.example' }, false],
    [{ host: 'printer.local' }, false],
    [{ host: 'smalti:9', origin: 'http://smalti:9' }, false],
    [{ host: 'smalti:9', 'x-forwarded-for': '192.0.2.1' }, false],
    [{ host: 'smalti:9', forwarded: 'for=192.0.2.1' }, false],
  ])('serves a WebSocket request with %j: %s', (headers, isServed) => {
    expect(access.servesWebSocket(headers)).toBe(isServed);
  });

  // A page sends no Origin in a read from its own origin, and nginx by default sends only the upstream's
  // name.
  it.each(['GET', 'PUT'])('refuses a %s under a private name', async (method) => {
    const { ask } = await serve(access);
    expect((await ask(method, '/kv/a', { host: 'smalti:9' })).statusCode).toBe(403);
  });
});

it.each<[Record<string, string>, number]>([
  [{ origin: 'https://app.example', 'sec-fetch-site': 'same-origin' }, 405],
  [{ origin: 'http://smalti.internal:9', host: 'smalti.internal:9' }, 405],
  [{ origin: 'http://smalti.internal:8', host: 'smalti.internal:9' }, 403],
  [{ origin: 'https://app.example', 'sec-fetch-site': 'same-site' }, 403],
  [{ origin: 'http://page.example', host: 'page.example', 'sec-fetch-site': 'same-origin' }, 403],
])('only a page of the same origin reaches /sessions without being listed: %j', async (headers, status) => {
  const { ask } = await serve();
  // The route itself answers a PUT with 405.
  expect((await ask('PUT', '/sessions', headers)).statusCode).toBe(status);
});

it('a node with a password serves any host name', async () => {
  const { ask } = await serve(new Access(['secret']));
  const headers = { host: 'page.example', origin: 'http://page.example' };
  expect((await ask('PUT', '/kv/a', headers)).statusCode).toBe(401);
  expect((await ask('PUT', '/kv/a', { ...headers, authorization: 'Bearer secret' })).statusCode).toBe(204);
});
