import { silentLogger } from '@smalti/core';
import { Access } from '@smalti/node/internal';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const adminToken = 'the-token-of-the-operator';
let group: FakeGroup;
let server: HttpServer;
let url: string;

beforeEach(async () => {
  group = new FakeGroup();
  server = new HttpServer(
    fakeService(group),
    silentLogger,
    { adminToken },
    new Access(['secret', 'pä ss:word']),
  );
  url = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}`;
});

afterEach(async () => {
  await server.close(10);
});

const basic = (login: string): string => `Basic ${Buffer.from(login).toString('base64')}`;

async function call(method: string, path: string, authorization?: string): Promise<Response> {
  const headers = authorization === undefined ? {} : { authorization };
  return await fetch(url + path, { method, headers, ...(method === 'PUT' ? { body: 'x' } : {}) });
}

describe('a server with passwords', () => {
  it.each([
    ['GET', '/kv/a'],
    ['HEAD', '/kv/a'],
    ['PUT', '/kv/a'],
    ['DELETE', '/kv/a'],
    ['POST', '/sessions'],
    ['GET', '/events'],
    ['GET', '/status'],
    ['GET', '/metrics'],
    ['GET', '/admin/members'],
    ['GET', '/admin/backup'],
    ['POST', '/admin/transfer'],
    ['GET', '/healthz/../kv/a'],
    ['GET', '/nothing'],
  ])('refuses %s %s without a password', async (method, path) => {
    const response = await call(method, path);
    expect(response.status).toBe(401);
    expect(response.headers.get('www-authenticate')).toMatch(/^Basic /);
    if (method !== 'HEAD') expect(await response.json()).toMatchObject({ code: 'UNAUTHORIZED' });
    expect(group.applied).toBe(0);
  });

  it.each([
    [undefined, 'Basic realm="smalti", charset="UTF-8"'],
    [basic('default:wrong'), 'Basic realm="smalti", charset="UTF-8"'],
    ['Bearer wrong', 'Bearer'],
  ])(
    'makes a browser that sent %j prompt for a password only when appropriate',
    async (authorization, challenge) => {
      const { headers } = await call('GET', '/', authorization);
      expect(headers.get('www-authenticate')).toBe(challenge);
    },
  );

  it('answers health checks without a password', async () => {
    expect((await call('GET', '/healthz')).status).toBe(200);
    expect((await call('GET', '/readyz')).status).toBe(200);
    expect((await call('OPTIONS', '/')).status).toBe(200);
  });

  it.each([
    ['Bearer secret', 204],
    ['bearer secret', 204],
    [basic('default:secret'), 204],
    [basic(':secret'), 204],
    [basic('default:pä ss:word'), 204],
    [`Bearer ${adminToken}`, 204],
    [basic('other:secret'), 401],
    [basic('default:wrong'), 401],
    [basic('secret'), 401],
    ['Bearer wrong', 401],
    ['Bearer', 401],
    ['secret', 401],
  ])('answers %j with %j', async (authorization, status) => {
    expect((await call('PUT', '/kv/a', authorization)).status).toBe(status);
  });

  it('still requires the admin token for admin routes', async () => {
    expect((await call('POST', '/admin/transfer', 'Bearer secret')).status).toBe(401);
    expect((await call('POST', '/admin/transfer', `Bearer ${adminToken}`)).status).toBe(200);
  });
});

describe('a server in protected mode', () => {
  it('serves only health checks to other machines, unless they have the token', async () => {
    const access = new Access([], true);
    const own = new HttpServer(fakeService(group), silentLogger, { adminToken }, access);
    const base = `http://127.0.0.1:${await own.listen('127.0.0.1:0')}`;
    try {
      expect((await fetch(`${base}/kv/a`)).status).toBe(404);
      vi.spyOn(access, 'keepsOut').mockReturnValue(true);
      const refused = await fetch(`${base}/kv/a`, { headers: { authorization: 'Bearer secret' } });
      expect(refused.status).toBe(403);
      expect(await refused.json()).toMatchObject({ code: 'PROTECTED_MODE' });
      expect((await fetch(`${base}/readyz`)).status).toBe(200);
      const headers = { authorization: `Bearer ${adminToken}` };
      expect((await fetch(`${base}/status`, { headers })).status).toBe(200);
    } finally {
      await own.close(10);
    }
  });
});
