import { request } from 'node:https';
import { createServer, type Server, type Socket } from 'node:net';
import { connect } from 'node:tls';
import { FIRST, SECOND } from '@smalti/config/certificates';
import { silentLogger } from '@smalti/core';
import { Access, NodeTls } from '@smalti/node/internal';
import { Redis } from 'ioredis';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { RespServer } from '../../src/resp/resp-server.ts';
import { TlsAcceptor } from '../../src/sockets/tls-acceptor.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';

const closers: (() => unknown)[] = [];

afterEach(async () => {
  for (const close of closers.splice(0).reverse()) await close();
});

async function redisPort(tls: NodeTls, access = new Access()): Promise<number> {
  const server = new RespServer(fakeService(new FakeGroup()), silentLogger, {}, access, tls);
  closers.push(() => server.close(10));
  return await server.listen('127.0.0.1:0');
}

async function httpPort(tls: NodeTls): Promise<number> {
  const server = new HttpServer(fakeService(new FakeGroup()), silentLogger, {}, new Access(), tls);
  closers.push(() => server.close(10));
  return await server.listen('127.0.0.1:0');
}

function plainClient(port: number): RawClient {
  const client = new RawClient(port);
  closers.push(() => client.socket.destroy());
  return client;
}

/** Returns the identity in the certificate that a new client receives. */
async function servedIdentity(port: number): Promise<string> {
  const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false });
  await new Promise((resolve) => socket.once('secureConnect', resolve));
  const { subject } = socket.getPeerCertificate();
  socket.destroy();
  return String(subject.CN);
}

/** Sends a request over TLS, and returns the status and the response. */
function ask(port: number, method: string, path: string, body = '', headers = {}): Promise<[number, string]> {
  return new Promise((resolve, reject) => {
    const trust = { ca: FIRST.cert, servername: 'localhost' };
    const options = { port, host: '127.0.0.1', method, path, headers, agent: false, ...trust };
    const call = request(options, (response) => {
      let text = '';
      response.on('data', (chunk) => (text += String(chunk)));
      response.on('end', () => resolve([response.statusCode ?? 0, text]));
    });
    call.on('error', reject);
    call.end(body);
  });
}

describe('the Redis port with TLS', () => {
  it('serves clients that trust its certificate, with a password too', async () => {
    const port = await redisPort(new NodeTls(FIRST), new Access(['secret']));
    const redis = new Redis(`rediss://default:secret@127.0.0.1:${port}`, { tls: { ca: FIRST.cert } });
    const long = 'x'.repeat(1_000_000);
    expect(await redis.set('a', long)).toBe('OK');
    expect(await redis.get('a')).toBe(long);
    await redis.quit();
    const distrustful = new Redis(`rediss://127.0.0.1:${port}`, { lazyConnect: true, retryStrategy: null });
    const reported = new Promise<Error>((resolve) => distrustful.once('error', resolve));
    await distrustful.connect().catch(() => {});
    expect(await reported).toMatchObject({ code: 'DEPTH_ZERO_SELF_SIGNED_CERT' });
  });

  it('explains to plaintext clients that it requires TLS', async () => {
    const port = await redisPort(new NodeTls(FIRST));
    const client = plainClient(port);
    client.send('PING\r\n');
    expect(await client.rest()).toMatch(/^-ERR this port accepts only TLS connections: .*rediss:/);
  });

  it('serves TLS and plaintext while clients migrate', async () => {
    const port = await redisPort(new NodeTls(FIRST, true));
    const client = plainClient(port);
    expect(await client.ask('PING\r\nECHO x\r\n', '+PONG\r\n$1\r\nx\r\n')).toBe('+PONG\r\n$1\r\nx\r\n');
    expect(await client.ask('PING\r\n', '+PONG\r\n')).toBe('+PONG\r\n');
    const redis = new Redis({ port, host: '127.0.0.1', tls: { ca: FIRST.cert } });
    expect(await redis.ping()).toBe('PONG');
    redis.disconnect();
  });

  it('gives each connection its own id, however many handshakes run at once', async () => {
    const port = await redisPort(new NodeTls(FIRST));
    const options = { port, host: '127.0.0.1', tls: { ca: FIRST.cert } };
    const clients = Array.from({ length: 5 }, () => new Redis(options));
    const ids = await Promise.all(clients.map((client) => client.client('ID')));
    expect(new Set(ids).size).toBe(5);
    for (const client of clients) client.disconnect();
  });

  it('uses a new certificate immediately, and keeps existing connections', async () => {
    const tls = new NodeTls(FIRST);
    const port = await redisPort(tls);
    const redis = new Redis({ port, host: '127.0.0.1', tls: { ca: FIRST.cert } });
    await redis.ping();
    expect(await servedIdentity(port)).toBe('smalti test');
    tls.renew(SECOND);
    expect(await servedIdentity(port)).toBe('smalti test 2');
    expect(await redis.ping()).toBe('PONG');
    redis.disconnect();
  });

  it('closes despite silent connections and incomplete handshakes', async () => {
    const server = new RespServer(
      fakeService(new FakeGroup()),
      silentLogger,
      {},
      new Access(),
      new NodeTls(FIRST),
    );
    const port = await server.listen('127.0.0.1:0');
    const [silent, half] = [plainClient(port), plainClient(port)];
    half.send('\x16\x03\x01');
    await vi.waitFor(() => expect(server.counts.accepted).toBe(2));
    await server.close(50);
    await Promise.all([silent.rest(), half.rest()]);
  });
});

describe('the HTTP port with TLS', () => {
  it('serves clients that trust its certificate', async () => {
    const port = await httpPort(new NodeTls(FIRST));
    const value = 'x'.repeat(1_000_000);
    expect(await ask(port, 'PUT', '/kv/a', value)).toEqual([204, '']);
    expect(await ask(port, 'GET', '/kv/a')).toEqual([200, value]);
    expect(await servedIdentity(port)).toBe('smalti test');
  });

  it('explains to plaintext clients that it requires TLS', async () => {
    const response = await fetch(`http://127.0.0.1:${await httpPort(new NodeTls(FIRST))}/status`);
    expect(response.status).toBe(400);
    expect(await response.json()).toMatchObject({ code: 'TLS_REQUIRED' });
  });

  it('serves TLS and plaintext while clients migrate, with several requests per connection', async () => {
    const port = await httpPort(new NodeTls(FIRST, true));
    const body = 'y'.repeat(1_000_000);
    expect((await fetch(`http://127.0.0.1:${port}/kv/a`, { method: 'PUT', body })).status).toBe(204);
    expect(await (await fetch(`http://127.0.0.1:${port}/kv/a`)).text()).toBe(body);
    expect(await ask(port, 'GET', '/kv/a')).toEqual([200, body]);
    const client = plainClient(port);
    const get = 'GET /healthz HTTP/1.1\r\nhost: x\r\n\r\n';
    client.send(get + get);
    await vi.waitFor(() => expect(client.received.match(/HTTP\/1.1 200/g)).toHaveLength(2));
  });

  it('also refuses web pages that pretend to have this server’s origin', async () => {
    const port = await httpPort(new NodeTls(FIRST));
    const host = `evil.example:${port}`;
    const [status, text] = await ask(port, 'PUT', '/kv/a', 'x', { host, origin: `https://${host}` });
    expect([status, JSON.parse(text)]).toMatchObject([403, { code: 'FOREIGN_PAGE' }]);
  });
});

describe('a client that sends nothing', () => {
  let server: Server;

  async function patient(optional: boolean): Promise<{ client: RawClient; served: Socket[] }> {
    const served: Socket[] = [];
    const parts = {
      serve: (socket: Socket) => void served.push(socket),
      refusal: 'no\r\n',
      firstByteTimeoutMs: 1,
    };
    const acceptor = new TlsAcceptor(new NodeTls(FIRST, optional), parts);
    server = createServer((socket) => acceptor.accept(socket));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    closers.push(() => {
      acceptor.destroy();
      server.close();
    });
    const { port } = server.address() as { port: number };
    return { client: plainClient(port), served };
  }

  it('is treated as plaintext', async () => {
    const { served } = await patient(true);
    await vi.waitFor(() => expect(served).toHaveLength(1));
  });

  it('is refused if TLS is required', async () => {
    const { client } = await patient(false);
    expect(await client.rest()).toBe('no\r\n');
  });
});
