import { request as httpRequest } from 'node:http';
import { cursor, SmaltiError, silentLogger, toIndex, toPeerId } from '@smalti/core';
import { toChunkName } from '@smalti/core/checkpoint';
import { type GroupEvent, Overloaded } from '@smalti/raft';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { DISK_STALL, FakeGroup, fakeService } from '../support/fake-group.ts';
import { RawClient } from '../support/raw-client.ts';

let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let server: HttpServer;
let port: number;

beforeEach(async () => {
  group = new FakeGroup();
  service = fakeService(group);
  server = new HttpServer(service, silentLogger, { maxValueBytes: 1_000 });
  port = await server.listen('127.0.0.1:0');
});

afterEach(async () => {
  await server.close(10);
});

interface Reply {
  readonly status: number;
  readonly headers: Record<string, unknown>;
  readonly body: Buffer;
  readonly json: Record<string, unknown>;
}

/** Sends the path as it is, which `fetch` does not. */
function call(
  method: string,
  path: string,
  body?: Buffer | string,
  headers: Record<string, string> = {},
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const outgoing = httpRequest({ port, host: '127.0.0.1', method, path, headers }, (incoming) => {
      const chunks: Buffer[] = [];
      incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
      incoming.on('end', () => {
        const bytes = Buffer.concat(chunks);
        const json = bytes.length > 0 && incoming.headers['content-type']?.startsWith('application/json');
        resolve({
          status: incoming.statusCode ?? 0,
          headers: incoming.headers,
          body: bytes,
          json: json ? (JSON.parse(bytes.toString()) as Record<string, unknown>) : {},
        });
      });
    });
    outgoing.on('error', reject);
    outgoing.end(body);
  });
}

describe('a load balancer', () => {
  it.each(['/readyz', '/status'])(
    'learns from %s that a start waits for the data directory',
    async (path) => {
      const { group } = service;
      Object.assign(service, { group: null, waitsForDirectory: true });
      const reply = await call('GET', path);
      Object.assign(service, { group, waitsForDirectory: false });
      expect(reply).toMatchObject({
        status: 503,
        json: { code: 'NOT_READY', message: expect.stringContaining('waits for its data directory') },
      });
    },
  );

  it.each(['OPTIONS /', 'OPTIONS /readyz', 'GET /readyz'])(
    'checks readiness with %s over HTTP/1.0',
    async (line) => {
      for (const [online, status] of [
        [true, 200],
        [false, 503],
      ] as const) {
        service.online = online;
        const client = new RawClient(port);
        client.send(`${line} HTTP/1.0\r\n\r\n`);
        const answer = await client.rest();
        expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
        expect(answer).not.toMatch(/access-control/i);
      }
    },
  );

  it('may keep an idle connection for more than 60 s', async () => {
    expect((await call('GET', '/healthz')).headers['keep-alive']).toBe('timeout=75');
  });
});

describe('a long value', () => {
  it('is sent in pieces, unchanged and with its length', async () => {
    const bytes = Buffer.from(Array.from({ length: 600_001 }, (_, at) => at % 251));
    group.machine.apply({ op: 'append', key: 'a', value: bytes.toString('latin1') }, { time: 0 });
    const [got, head] = [await call('GET', '/kv/a'), await call('HEAD', '/kv/a')];
    expect(got.body.equals(bytes)).toBe(true);
    expect([got.headers['content-length'], head.headers['content-length']]).toEqual(['600001', '600001']);
  });
});

describe('a connection beyond the limit', () => {
  it('gets an error, and its request is not executed', async () => {
    const small = new HttpServer(service, silentLogger, { maxConnections: 1 });
    const at = await small.listen('127.0.0.1:0');
    const first = new RawClient(at);
    const get = 'GET /healthz HTTP/1.1\r\nhost: localhost\r\n\r\n';
    expect(await first.ask(get, 'HTTP/1.1 200')).toBe('HTTP/1.1 200');
    const second = new RawClient(at);
    second.send('PUT /kv/a HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1\r\n\r\n1');
    const [head, body = ''] = (await second.rest()).split('\r\n\r\n');
    expect(head).toMatch(/^HTTP\/1\.1 503 .*connection: close/s);
    expect(JSON.parse(body)).toMatchObject({ code: 'OVERLOADED', outcome: 'not-applied' });
    expect(group.applied).toBe(0);
    first.socket.destroy();
    await small.close(10);
  });
});

describe('a connection with pipelined requests', () => {
  const get = 'GET /kv/a HTTP/1.1\r\nhost: localhost\r\n\r\n';

  it('starts them one after the other, and answers in order', async () => {
    let inFlight = 0;
    let peak = 0;
    const query = group.query.bind(group);
    group.query = (...args) => {
      inFlight++;
      peak = Math.max(peak, inFlight);
      return query(...args).finally(() => inFlight--);
    };
    const client = new RawClient(port);
    client.send(`${get.repeat(20)}GET /kv/b HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n`);
    const text = await client.rest();
    expect(text.split('HTTP/1.1 404')).toHaveLength(22);
    expect(peak).toBe(1);
  });

  it('starts none while an earlier one is in flight, queues some, and is closed if there are too many', async () => {
    let begun = 0;
    group.query = () => {
      begun++;
      return new Promise(() => {});
    };
    const patient = new RawClient(port);
    patient.send(get.repeat(60));
    const flood = new RawClient(port);
    flood.send(get.repeat(500));
    expect(await flood.rest()).toBe('');
    while (begun < 2) await new Promise(setImmediate);
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(begun).toBe(2);
    expect(patient.closed).toBe(false);
    patient.socket.destroy();
  });

  it('ends after the response in flight when the server is closed, and starts no further request', async () => {
    const client = new RawClient(port);
    const put = 'PUT /kv/a HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1\r\n\r\n1';
    group.held = true;
    client.send(put);
    await new Promise((resolve) => setTimeout(resolve, 50));
    const closed = server.close();
    client.send(put);
    await new Promise((resolve) => setTimeout(resolve, 50));
    group.release();
    const answers = await client.rest();
    expect(answers).toMatch(/^HTTP\/1\.1 204 /);
    expect(answers).toMatch(/connection: close/i);
    await closed;
    expect(group.applied).toBe(1);
  });

  it('answers a request that arrives while the server closes, and marks the response as the last', async () => {
    const client = new RawClient(port);
    expect(await client.ask(get, 'HTTP/1.1 404')).toBe('HTTP/1.1 404');
    const closed = server.close();
    client.send(get);
    const [, , last = ''] = `${'HTTP/1.1 404'}${await client.rest()}`.split('HTTP/1.1 404');
    expect(last).toMatch(/connection: close/i);
    await closed;
  });

  it('starts no queued request after it ends', async () => {
    const client = new RawClient(port);
    group.held = true;
    client.send(`${get}PUT /kv/a HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1\r\n\r\n1`);
    await new Promise((resolve) => setTimeout(resolve, 50));
    client.socket.destroy();
    await new Promise((resolve) => setTimeout(resolve, 50));
    group.release();
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(group.applied).toBe(0);
  });
});

describe('/kv/{key}', () => {
  it('sets, gets and deletes raw bytes', async () => {
    const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
    const put = await call('PUT', '/kv/a', bytes);
    expect(put).toMatchObject({ status: 204, headers: { 'smalti-index': '1', 'smalti-term': '2' } });
    const got = await call('GET', '/kv/a');
    expect(got).toMatchObject({
      status: 200,
      body: bytes,
      headers: { 'smalti-index': '1', 'content-type': 'application/octet-stream' },
    });
    expect(await call('HEAD', '/kv/a')).toMatchObject({ status: 200, headers: { 'content-length': '256' } });
    expect(await call('DELETE', '/kv/a')).toMatchObject({ status: 204, headers: { 'smalti-index': '2' } });
    const gone = { status: 404, json: { code: 'KEY_NOT_FOUND' }, headers: { 'smalti-index': '2' } };
    expect(await call('GET', '/kv/a')).toMatchObject(gone);
    expect(await call('DELETE', '/kv/a')).toMatchObject({ status: 404, json: { code: 'KEY_NOT_FOUND' } });
  });

  it('refuses to read a collection as a value, and to replace it', async () => {
    const items = [['f', 'v']] as const;
    group.machine.apply({ op: 'hset', key: 'a', when: 'always', expiry: 'never', items }, { time: 0 });
    expect(await call('GET', '/kv/a')).toMatchObject({ status: 409, json: { code: 'WRONG_TYPE' } });
    expect(await call('PUT', '/kv/a', 'x')).toMatchObject({ status: 409, json: { code: 'WRONG_TYPE' } });
    expect(await call('DELETE', '/kv/a')).toMatchObject({ status: 204 });
    expect(await call('PUT', '/kv/a', 'x')).toMatchObject({ status: 204 });
  });

  it('answers a weak read from local state, without contacting peers', async () => {
    await call('PUT', '/kv/a', 'x');
    group.held = true;
    const strong = call('GET', '/kv/a?consistency=strong');
    const weak = { status: 200, body: Buffer.from('x'), headers: { 'smalti-index': '1' } };
    expect(await call('GET', '/kv/a?consistency=weak')).toMatchObject(weak);
    expect(await call('GET', '/kv/b?consistency=weak')).toMatchObject({
      status: 404,
      json: { code: 'KEY_NOT_FOUND' },
    });
    group.release();
    expect(await strong).toMatchObject(weak);
  });

  it('answers immediately with the age if local state is fresh enough, and otherwise contacts peers', async () => {
    await call('PUT', '/kv/a', 'x');
    group.held = true;
    const old = call('GET', '/kv/a?maxAge=6');
    const fresh = { status: 200, headers: { 'smalti-index': '1', 'smalti-age-ms': '7' } };
    expect(await call('GET', '/kv/a?maxAge=7')).toMatchObject(fresh);
    expect(await call('GET', '/kv/a?consistency=weak')).toMatchObject(fresh);
    group.ageMs = null;
    const unknown = await call('GET', '/kv/a?consistency=weak');
    expect(unknown.headers).not.toHaveProperty('smalti-age-ms');
    group.release();
    expect(await old).toMatchObject({ status: 200, headers: { 'smalti-age-ms': '0' } });
  });

  it.each([
    'maxAge=',
    'maxAge=-1',
    'maxAge=1.5',
    'maxAge=1e3',
    'maxAge=86400001',
    'maxAge=5&consistency=weak',
  ])('refuses %s', async (query) => {
    expect(await call('GET', `/kv/a?${query}`)).toMatchObject({
      status: 400,
      json: { code: 'BAD_REQUEST', message: expect.stringContaining('maxAge') },
    });
  });

  it.each(['', 'eventual', 'Weak'])('refuses the consistency %j', async (text) => {
    expect(await call('GET', `/kv/a?consistency=${text}`)).toMatchObject({
      status: 400,
      json: { code: 'BAD_REQUEST' },
    });
  });

  it('clears the expiry of a value that it sets', async () => {
    const expiring = { op: 'set', key: 'a', value: 'x', when: 'always', expiry: 100, get: false } as const;
    group.machine.apply(expiring, { time: group.time });
    await call('PUT', '/kv/a', 'y');
    group.machine.tick({ time: group.time + 100 });
    expect(await call('GET', '/kv/a')).toMatchObject({ status: 200, body: Buffer.from('y') });
  });

  it.each([
    ['/kv/a%20b', 'a b'],
    ['/kv/a/b', 'a/b'],
    ['/kv/%2F', '/'],
    ['/kv/%00%ff', '\0\xff'],
    ['/kv/..', '..'],
    ['/kv/%2e%2e/x', '../x'],
    ['/kv/a/%2E/.%2e/%2e./%2e%2e%2e/%2e', 'a/./../../.../.'],
    ['/kv/a%3Fb?', 'a?b'],
    ['/kv/', ''],
    ['/kv/%C3%A9', '\xc3\xa9'],
    ['http://other.example/kv/a', 'a'],
  ])('decodes %s as the key %j', async (path, key) => {
    expect((await call('PUT', path, 'x')).status).toBe(204);
    expect(group.machine.query({ op: 'get', key })).toEqual({ kind: 'value', value: 'x' });
  });

  it.each(['/kv/%', '/kv/%z1', '/kv/a%2'])('refuses the key of %s', async (path) => {
    expect(await call('GET', path)).toMatchObject({ status: 400, json: { code: 'BAD_KEY' } });
  });

  it('accepts a value of unannounced length, even an empty one', async () => {
    for (const [chunks, value] of [
      ['3\r\nabc\r\n2\r\nde\r\n', 'abcde'],
      ['', ''],
    ]) {
      const client = new RawClient(port);
      const head =
        'PUT /kv/a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n';
      client.send(`${head}${chunks}0\r\n\r\n`);
      expect(await client.rest()).toMatch(/^HTTP\/1.1 204 /);
      expect(group.machine.query({ op: 'get', key: 'a' })).toEqual({ kind: 'value', value });
    }
    // A request without any body, not even an empty one.
    const client = new RawClient(port);
    client.send('PUT /kv/b HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
    expect(await client.rest()).toMatch(/^HTTP\/1.1 204 /);
    expect(group.machine.query({ op: 'get', key: 'b' })).toEqual({ kind: 'value', value: '' });
  });

  it.each([
    ['no HTTP', 400, 'garbage\r\n\r\n'],
    ['a key too long', 431, `GET /kv/${'k'.repeat(100_000)} HTTP/1.1\r\nHost: localhost\r\n\r\n`],
    ['no host', 400, 'GET /kv/a HTTP/1.1\r\nConnection: close\r\n\r\n'],
    ['an impossible host', 400, 'GET /kv/a HTTP/1.1\r\nHost: a b\r\nConnection: close\r\n\r\n'],
    ['no path', 400, 'GET * HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n'],
    ['an expectation', 417, 'GET /kv/a HTTP/1.1\r\nHost: localhost\r\nExpect: much\r\n\r\n'],
  ])('answers %s with %i and a code', async (_, status, request) => {
    const client = new RawClient(port);
    client.send(request);
    const answer = await client.rest();
    expect(answer).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
    expect(answer).toContain('{"code":"BAD_REQUEST","message":"');
  });

  it('refuses an oversized value with the limit, also to a client that reads only after sending everything', async () => {
    expect(await call('PUT', '/kv/a', 'y'.repeat(20_000_000))).toMatchObject({
      status: 413,
      json: { message: 'the value is too large: the limit is 1000 bytes' },
    });
    const client = new RawClient(port);
    client.send('PUT /kv/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999\r\n\r\ny');
    expect(await client.rest()).toMatch(/^HTTP\/1.1 413 /);
  });

  it.each([
    ['content-length: 5000', '', 'y'.repeat(5_000)],
    ['transfer-encoding: chunked', `7d0\r\n${'y'.repeat(2_000)}\r\n`, '1\r\ny\r\n0\r\n\r\n'],
  ])(
    'refuses an oversized value with %s before it has arrived, and reads the rest',
    async (header, first, rest) => {
      const client = new RawClient(port);
      client.send(`PUT /kv/a HTTP/1.1\r\nHost: localhost\r\n${header}\r\n\r\n${first}`);
      await vi.waitUntil(() => client.received.endsWith('}'), { interval: 1 });
      const [head, body = ''] = client.received.split('\r\n\r\n');
      expect(head).toMatch(new RegExp(`^HTTP/1.1 413 .*content-length: ${body.length}\\b`, 'is'));
      expect(body).toContain('the limit is 1000 bytes');
      client.send(`${rest}GET /kv/a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`);
      expect(await client.rest()).toContain('}HTTP/1.1 404 ');
    },
  );

  it('closes the connection of an oversized value only when its client has sent it', async () => {
    const client = new RawClient(port);
    const value = 'y'.repeat(20_000_000);
    const head = `PUT /kv/a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: ${value.length}`;
    client.socket.pause();
    const failure = await new Promise((resolve) => client.socket.write(`${head}\r\n\r\n${value}`, resolve));
    client.socket.resume();
    expect([failure ?? null, await client.rest()]).toEqual([null, expect.stringMatching(/^HTTP\/1.1 413 /)]);
  });

  it('refuses an oversized value, whether or not its length is announced', async () => {
    expect((await call('PUT', '/kv/a', 'x'.repeat(1_000))).status).toBe(204);
    const refused = { status: 413, json: { code: 'BODY_TOO_LARGE', outcome: 'not-applied' } };
    expect(await call('PUT', '/kv/a', 'y'.repeat(1_001))).toMatchObject(refused);
    const client = new RawClient(port);
    client.send(
      `PUT /kv/a HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n${`64\r\n${'y'.repeat(100)}\r\n`.repeat(20)}0\r\n\r\n`,
    );
    // A client that was refused can keep using the connection.
    client.send('GET /kv/a HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
    expect(await client.rest()).toMatch(/^HTTP\/1.1 413 .*"BODY_TOO_LARGE".*HTTP\/1.1 200 .*x{1000}$/s);
    expect(group.machine.query({ op: 'get', key: 'a' })).toEqual({ kind: 'value', value: 'x'.repeat(1_000) });
  });

  it.each([
    ['OFFLINE', 'not-applied', 503],
    ['OVERTAKEN', 'not-applied', 503],
    ['GROUP_CLOSED', 'not-applied', 503],
    ['GROUP_CLOSED', 'unknown', 503],
    ['STOPPED', 'unknown', 503],
    ['UNKNOWN_OUTCOME', 'unknown', 503],
    ['OVERLOADED', 'not-applied', 503],
    ['COMMAND_TOO_LARGE', 'not-applied', 413],
    ['MACHINE_FAILED', 'not-applied', 500],
    ['BAD_OPTION', 'not-applied', 400],
    ['SESSION_UNKNOWN', 'unknown', 404],
    ['OUT_OF_ORDER', 'not-applied', 409],
    ['REPLY_GONE', 'unknown', 410],
  ] as const)('H6: answers %s with its outcome, %s', async (code, outcome, status) => {
    group.failures.push(new SmaltiError(code, 'why', { outcome }));
    expect(await call('PUT', '/kv/a', 'x')).toMatchObject({
      status,
      json: { code, message: 'why', outcome },
    });
  });

  it('includes a retry time when it refuses for lack of capacity', async () => {
    const facts = { bound: 'maxPending', limit: 7, inUse: 7, retryAfterMs: 1_200 };
    group.failures.push(new Overloaded('what waits', facts));
    expect(await call('PUT', '/kv/a', 'x')).toMatchObject({
      status: 503,
      headers: { 'retry-after': '2' },
      json: { code: 'OVERLOADED', outcome: 'not-applied', retryAfterMs: 1_200 },
    });
  });

  it('answers a read that waited too long with 504', async () => {
    group.failures.push(new SmaltiError('TIMEOUT', 'why'));
    expect(await call('GET', '/kv/a')).toMatchObject({
      status: 504,
      json: { code: 'TIMEOUT', message: 'why' },
    });
  });

  it('is not ready without a group', async () => {
    service.group = null;
    expect(await call('PUT', '/kv/a', 'x')).toMatchObject({
      status: 503,
      json: { code: 'NOT_READY', outcome: 'not-applied' },
    });
  });
});

describe('paths and methods', () => {
  it.each([
    ['GET', '/', 404, 'NOT_FOUND'],
    ['GET', '/kv', 404, 'NOT_FOUND'],
    ['GET', '/nothing', 404, 'NOT_FOUND'],
    ['POST', '/kv/a', 405, 'METHOD_NOT_ALLOWED'],
    ['PATCH', '/kv/a', 405, 'METHOD_NOT_ALLOWED'],
    ['POST', '/status', 405, 'METHOD_NOT_ALLOWED'],
    ['DELETE', '/healthz', 405, 'METHOD_NOT_ALLOWED'],
  ])('%s %s is %i', async (method, path, status, code) => {
    const reply = await call(method, path);
    expect(reply).toMatchObject({ status, json: { code } });
    if (status === 405) expect(reply.headers.allow).toBeTruthy();
  });

  it.each(['/healthz', '/readyz', '/status', '/status?digest=1', '/kv/a', '/admin/members'])(
    'HEAD %s is answered as GET is, without the body',
    async (path) => {
      await call('PUT', '/kv/a', 'x');
      const { status, headers } = await call('GET', path);
      const head = await call('HEAD', path);
      expect(head).toMatchObject({ status, headers: { 'content-type': headers['content-type'] } });
      expect([status, head.body.length]).toEqual([200, 0]);
    },
  );

  it.each(['\0\x01\x02\r\n\r\n', 'GET /kv/a SPAM/1\r\n\r\n', `GET /${'x'.repeat(100_000)} HTTP/1.1\r\n\r\n`])(
    'survives garbage %#',
    async (garbage) => {
      const client = new RawClient(port);
      client.send(garbage);
      await client.rest();
      expect((await call('GET', '/healthz')).status).toBe(200);
    },
  );
});

describe('/healthz and /readyz', () => {
  it('report a stalled node as alive but not ready, with the cause', async () => {
    group.extraStatus.stall = DISK_STALL;
    const { status, body } = await call('GET', '/readyz');
    expect(status).toBe(503);
    expect(String(body)).toContain('this node is stalled: it cannot store entries, and waits for its disk');
    expect((await call('GET', '/healthz')).status).toBe(200);
    group.extraStatus.stall = null;
    expect((await call('GET', '/readyz')).status).toBe(200);
  });

  it('report a node whose code is too old, without the details', async () => {
    service.online = false;
    group.extraStatus.tooOld = 'entry 7 activates version 2';
    const { status, body } = await call('GET', '/readyz');
    expect([status, String(body)]).toEqual([503, expect.stringContaining('code is too old for its group')]);
    expect(String(body)).not.toContain('entry 7');
  });

  it('distinguish liveness from readiness', async () => {
    expect((await call('GET', '/readyz')).status).toBe(200);
    service.online = false;
    expect(await call('GET', '/readyz')).toMatchObject({ status: 503, json: { code: 'NOT_READY' } });
    service.awaitedPeers = 'waiting for n2 to bootstrap the cluster';
    expect(await call('GET', '/readyz')).toMatchObject({
      status: 200,
      json: { status: 'waiting', why: 'waiting for n2 to bootstrap the cluster' },
    });
    service.group = null;
    expect(await call('GET', '/readyz')).toMatchObject({ status: 503, json: { code: 'NOT_READY' } });
    expect(await call('GET', '/healthz')).toMatchObject({ status: 200, json: { status: 'alive' } });
  });
});

describe('/status', () => {
  it('reports what operators need', async () => {
    await call('PUT', '/kv/a', 'x');
    const { status, json } = await call('GET', '/status');
    expect(status).toBe(200);
    expect(json).toMatchObject({
      id: 'n1',
      incarnation: 'ab'.repeat(16),
      pid: process.pid,
      role: 'leader',
      term: 2,
      leader: 'n1',
      committed: 1,
      applied: 1,
      log: { first: 1, last: 1, bytes: 123 },
      members: [],
      bonds: [],
      sync: null,
      digest: { index: 1, sha256: await group.machine.capture().digest() },
    });
  });

  it('shows the checkpoints of the node', async () => {
    const root = toChunkName('5a'.repeat(32));
    group.kept = {
      kept: [{ anchor: cursor(3, 900), root, format: 1, bytes: 70_000, agreed: true }],
      open: { marker: cursor(3, 1_900), own: null },
      cutting: { marker: cursor(3, 1_900), bytes: 4_096 },
      waiting: null,
      reports: [],
      pruned: toIndex(880),
      diverged: null,
    };
    const leases = [
      { root, leftMs: 1_500.4 },
      { root: null, leftMs: 700 },
    ];
    service.checkpoints = { leases } as never;
    const { json } = await call('GET', '/status');
    expect(json.checkpoints).toEqual({
      kept: [{ marker: 900, root, format: 1, bytes: 70_000, agreed: true }],
      open: { marker: 1_900, own: null },
      cutting: { marker: 1_900, bytes: 4_096 },
      waiting: null,
      leases: [
        { root, marker: 900, leftMs: 1_500 },
        { root: null, marker: null, leftMs: 700 },
      ],
      reports: [],
      pruned: 880,
      diverged: null,
    });
  });

  it('shows the session of a node that catches up', async () => {
    const n2 = toPeerId('n2');
    const totals = {
      sessions: 2,
      done: 1,
      failed: 0,
      entries: 70,
      bytes: 7_000,
      bySource: { [n2]: 70 },
      buffered: 3,
      dropped: 0,
    };
    group.sync = {
      session: {
        strategy: 'auto-sync',
        chosenStrategy: 'log-replay',
        epoch: 2,
        since: 12,
        position: cursor(3, 900),
        ceiling: toIndex(950),
        verified: cursor(3, 70),
        keptBytes: 1_200,
        progress: {
          phase: 'fetching',
          bytesDone: 7_000,
          bytesTotal: 95_000,
          partsReused: 0,
          peers: [n2],
          sources: new Map([[n2, 60]]),
          remainingMs: 1_500,
          mostHeldBytes: 4_096,
        },
      },
      last: { strategy: 'snapshot-sync', bytes: 80_000 },
      failure: null,
      totals,
    };
    const { json } = await call('GET', '/status');
    expect(json.sync).toEqual({
      session: {
        strategy: 'auto-sync',
        chosenStrategy: 'log-replay',
        epoch: 2,
        position: 900,
        ceiling: 950,
        verified: 70,
        phase: 'fetching',
        bytesDone: 7_000,
        bytesTotal: 95_000,
        partsReused: 0,
        peers: ['n2'],
        sources: { n2: 60 },
        remainingMs: 1_500,
        mostHeldBytes: 4_096,
        keptBytes: 1_200,
      },
      last: { strategy: 'snapshot-sync', bytes: 80_000 },
      failure: null,
      totals,
    });
  });

  it('waits for the digest at an index, and remembers it', async () => {
    const early = call('GET', '/status?digest=2');
    await call('PUT', '/kv/a', '1');
    await call('PUT', '/kv/a', '2');
    const expected = await group.machine.capture().digest();
    await call('PUT', '/kv/a', '3');
    const digest = { index: 2, sha256: expected };
    expect((await early).json).toMatchObject({ digest });
    expect((await call('GET', '/status?digest=2')).json).toMatchObject({ digest });
    expect((await call('GET', '/status?digest=3')).json).toMatchObject({ digest: { index: 3 } });
  });

  it('computes no digest unless one is requested', async () => {
    group.machine.capture = () => expect.unreachable('nobody asked for it');
    expect(await call('GET', '/status?digest=none')).toMatchObject({ status: 200, json: { digest: null } });
  });

  it('explains why it cannot return a digest', async () => {
    await call('PUT', '/kv/a', '1');
    await call('PUT', '/kv/a', '2');
    expect(await call('GET', '/status?digest=1')).toMatchObject({
      status: 410,
      json: { code: 'INDEX_PASSED' },
    });
    const late = await call('GET', '/status?digest=9&timeout=20');
    expect(late).toMatchObject({ status: 504, json: { code: 'TIMEOUT' } });
    for (const bad of [
      'digest=',
      'digest=x',
      'digest=-1',
      'digest=99999999999999999',
      'digest=1&timeout=x',
    ]) {
      expect(await call('GET', `/status?${bad}`)).toMatchObject({
        status: 400,
        json: { code: 'BAD_REQUEST' },
      });
    }
  });

  it('is not ready without a group', async () => {
    service.group = null;
    expect(await call('GET', '/status')).toMatchObject({ status: 503, json: { code: 'NOT_READY' } });
  });
});

describe('/events', () => {
  const error = new SmaltiError('MACHINE_FAILED', 'it cannot go on');
  const news = [
    { type: 'role', role: 'leader', term: 2, time: 5 },
    { type: 'machine-failed', error, time: 6 },
    {
      type: 'catch-up',
      stage: 'opened',
      strategy: 'log-replay',
      position: { index: 7, term: 2 },
      ceiling: 9,
      time: 7,
    },
  ] as unknown as GroupEvent[];
  const plain = [
    { type: 'role', role: 'leader', term: 2, time: 5 },
    { type: 'machine-failed', error: { code: 'MACHINE_FAILED', message: 'it cannot go on' }, time: 6 },
    { type: 'catch-up', stage: 'opened', strategy: 'log-replay', position: 7, ceiling: 9, time: 7 },
  ];

  it('streams events, one JSON object per line, until the group ends', async () => {
    group.pendingEvents.push(...news, null);
    const { status, headers, body } = await call('GET', '/events');
    expect(status).toBe(200);
    expect(headers['content-type']).toBe('application/x-ndjson');
    const lines = body
      .toString()
      .split('\n')
      .filter((line) => line !== '');
    expect(lines.map((line) => JSON.parse(line))).toEqual(plain);
  });

  it('uses server-sent events for a client that accepts them', async () => {
    group.pendingEvents.push(...news, null);
    const answer = await fetch(`http://127.0.0.1:${port}/events`, {
      headers: { accept: 'text/event-stream' },
    });
    expect(answer.headers.get('content-type')).toBe('text/event-stream');
    const [comment, ...reported] = (await answer.text()).split('\n\n').filter((text) => text !== '');
    expect(comment).toBe(': events');
    const fields = reported.map((text) => /^event: (\S+)\ndata: (.*)$/.exec(text));
    expect(fields.map((field) => field?.[1])).toEqual(news.map(({ type }) => type));
    expect(fields.map((field) => JSON.parse(field?.[2] ?? ''))).toEqual(plain);
  });

  it('ends when the client disconnects', async () => {
    const stop = new AbortController();
    const answer = await fetch(`http://127.0.0.1:${port}/events`, { signal: stop.signal });
    expect(answer.status).toBe(200);
    while (group.readers === 0) await new Promise((resolve) => setImmediate(resolve));
    stop.abort();
    while (group.readers > 0) await new Promise((resolve) => setImmediate(resolve));
    group.pendingEvents.push(...news);
    expect(group.pendingEvents).toHaveLength(news.length);
  });

  it('is read-only, and unavailable before the group is open', async () => {
    for (const method of ['POST', 'HEAD']) {
      expect(await call(method, '/events')).toMatchObject({ status: 405, headers: { allow: 'GET' } });
    }
    service.group = null;
    expect(await call('GET', '/events')).toMatchObject({ status: 503, json: { code: 'NOT_READY' } });
  });
});

describe('client sessions', () => {
  const session = '0123456789abcdef'.repeat(2);

  it('are opened with POST', async () => {
    expect(await call('POST', '/sessions')).toMatchObject({ status: 201, json: { session } });
    expect(await call('GET', '/sessions')).toMatchObject({ status: 405, headers: { allow: 'POST' } });
  });

  it('assign sequence numbers to writes', async () => {
    const first = { 'smalti-session': session, 'smalti-number': '1' };
    expect(await call('PUT', '/kv/a', 'x', first)).toMatchObject({ status: 204 });
    const second = { 'smalti-session': session, 'smalti-number': '2', 'smalti-read': '1' };
    expect(await call('DELETE', '/kv/a', undefined, second)).toMatchObject({ status: 204 });
    expect(group.numbers).toEqual([`${session} 1 0`, `${session} 2 1`]);
    expect(await call('PUT', '/kv/a', 'x', { ...first, 'smalti-number': '1e3' })).toMatchObject({
      status: 400,
      json: { code: 'BAD_REQUEST', outcome: 'not-applied' },
    });
  });
});
