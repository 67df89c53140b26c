import { request } from 'node:http';
import { silentLogger } from '@smalti/core';
import { broadcastEvents, ClusterOverview, type DemoFault, type DemoView } from '@smalti/node/internal';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

const adminToken = 'the-token-of-the-operator';
const bearer = { authorization: `Bearer ${adminToken}` };
let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let server: HttpServer;
let port: number;

beforeEach(async () => {
  group = new FakeGroup();
  service = fakeService(group);
  const overview = new ClusterOverview(service, () => 0);
  overview.serve(group);
  void broadcastEvents(group.events(), [overview]);
  service.overview = overview;
  server = new HttpServer(service, silentLogger, { adminToken });
  port = await server.listen('127.0.0.1:0');
});

afterEach(async () => {
  group.pendingEvents.push(null);
  await server.close(10);
});

interface Reply {
  readonly status: number | undefined;
  readonly headers: Readonly<Record<string, unknown>>;
  readonly text: string;
  readonly json: Record<string, never>;
}

/** Avoids `fetch`, which cannot send a wrong `host` header. */
function call(path: string, headers: Record<string, string> = {}, method = 'GET'): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const asked = request({ port, host: '127.0.0.1', path, method, headers }, (answer) => {
      const chunks: Buffer[] = [];
      answer.on('data', (chunk: Buffer) => chunks.push(chunk));
      answer.on('end', () => {
        const text = Buffer.concat(chunks).toString();
        const json = text.startsWith('{') ? (JSON.parse(text) as Reply['json']) : {};
        resolve({ status: answer.statusCode, headers: answer.headers, text, json });
      });
    });
    asked.on('error', reject);
    asked.end();
  });
}

describe('the dashboard', () => {
  it('is served at / to browsers, while programs still get the list of paths', async () => {
    const page = await call('/', { accept: 'text/html,*/*;q=0.8' });
    expect(page).toMatchObject({ status: 200, headers: { 'content-type': 'text/html; charset=utf-8' } });
    expect(page.headers['content-security-policy']).toMatch(/^default-src 'none'; script-src 'self';/);
    expect(page.text).not.toMatch(/(?:src|href)="(?:\/|https?:)/);
    const message = expect.stringMatching(
      /only to requests that accept text\/html; .*\/kv\/\{key\}, .*\/events, /,
    );
    expect(await call('/', { accept: '*/*' })).toMatchObject({
      status: 404,
      json: { code: 'NOT_FOUND', message },
    });
  });

  it('serves static files with ETags, and no others', async () => {
    const style = await call('/page/page.css');
    expect(style).toMatchObject({ status: 200, headers: { 'content-type': 'text/css; charset=utf-8' } });
    const again = await call('/page/page.css', { 'if-none-match': String(style.headers.etag) });
    expect(again).toMatchObject({ status: 304, text: '' });
    for (const path of ['/page/nothing.css', '/page/main.ts', '/page/..%2findex.html', '/page/']) {
      expect((await call(path)).status, path).toBe(404);
    }
  });

  it.each(['/page/cluster', '/page/keys', '/page/page.css'])(
    'refuses cross-site requests for %s',
    async (path) => {
      expect((await call(path, { 'sec-fetch-site': 'same-origin' })).status).toBe(200);
      for (const site of ['cross-site', 'same-site']) {
        expect(await call(path, { 'sec-fetch-site': site })).toMatchObject({
          status: 403,
          json: { code: 'FOREIGN_PAGE' },
        });
      }
    },
  );

  it('refuses to serve keys under an unknown host name without the token', async () => {
    const headers = { host: `evil.example:${port}` };
    expect(await call('/page/keys', headers)).toMatchObject({ status: 403, json: { code: 'FOREIGN_PAGE' } });
    expect((await call('/page/key?key=a', headers)).status).toBe(403);
    expect((await call('/page/keys', { ...headers, ...bearer })).status).toBe(200);
    expect((await call('/page/keys', { host: 'smalti.example' })).status).toBe(403);
  });

  it('allows changes with the token, under any host name', async () => {
    const headers = { host: `node1.example:${port}`, origin: `http://node1.example:${port}` };
    expect((await call('/kv/a', headers, 'PUT')).status).toBe(403);
    expect((await call('/kv/a', { ...headers, ...bearer }, 'PUT')).status).toBe(204);
  });

  it('can check whether a token is valid', async () => {
    expect((await call('/page/token')).status).toBe(401);
    expect((await call('/page/token', bearer)).status).toBe(204);
  });
});

describe('the cluster view', () => {
  it('is computed once for all viewers', async () => {
    const report = { id: 'n2', events: [], applied: 7 };
    group.extraStatus.bonds.push({ id: 'n2', incarnation: 'b2'.repeat(16), boot: 'x', address: '' });
    group.extraStatus.members.push({
      id: 'n2',
      incarnation: 'b2'.repeat(16),
      address: '10.0.0.2:9001',
      role: 'voter',
    });
    group.answers.set('n2 smalti node report 1', JSON.stringify(report));
    const views = await Promise.all(Array.from({ length: 100 }, () => call('/page/cluster')));
    expect(new Set(views.map(({ text }) => text)).size).toBe(1);
    expect(group.questioned.filter((asked) => asked.includes('report'))).toHaveLength(1);
    expect(views[0]?.json).toMatchObject({
      by: 'n1',
      members: [
        { id: 'n1', role: 'blank', report: { id: 'n1', role: 'leader' } },
        { id: 'n2', report },
      ],
    });
  });

  it('omits peer reports that it cannot parse', async () => {
    group.extraStatus.bonds.push({ id: 'n2', incarnation: 'b2'.repeat(16), boot: 'x', address: '' });
    group.extraStatus.members.push({ id: 'n2', incarnation: 'b2'.repeat(16), address: '', role: 'voter' });
    group.answers.set('n2 smalti node report 1', '{"id":');
    expect((await call('/page/cluster')).json.members).toMatchObject([{}, { id: 'n2', report: null }]);
  });

  it('is available once the log is open', async () => {
    service.overview = new ClusterOverview(service);
    expect(await call('/page/cluster')).toMatchObject({ status: 503, json: { code: 'NOT_READY' } });
  });

  it('reports this node to other nodes', () => {
    const answer = (question: string) => group.answerer(Buffer.from(question), 'n2' as never);
    expect(JSON.parse(String(answer('smalti node report 1')))).toMatchObject({
      id: 'n1',
      keys: 0,
      online: true,
    });
    expect(answer('smalti ping')).toHaveLength(0);
    expect(answer('anything else')).toBeNull();
  });
});

describe('demo faults', () => {
  const struck: (readonly [string, DemoFault] | boolean)[] = [];
  const view: DemoView = {
    writes: false,
    nodes: [
      { id: 'n1', http: '127.0.0.1:8001', state: 'runs' },
      { id: 'n2', http: '127.0.0.1:8002', state: 'ended' },
      { id: 'n3', http: '127.0.0.1:8003', state: 'paused' },
    ],
  };

  beforeEach(() => {
    struck.length = 0;
    const strike = (node: string, misfortune: DemoFault) => void struck.push([node, misfortune]);
    service.rehearsal = { view, strike, write: (isWanted) => void struck.push(isWanted) };
  });

  it('require the token', async () => {
    expect((await call('/page/nodes/n2/heal', {}, 'POST')).status).toBe(401);
    expect((await call('/page/nodes/n2/heal', bearer, 'POST')).status).toBe(202);
    expect((await call('/page/writes/on', bearer, 'POST')).status).toBe(202);
    expect(struck).toEqual([['n2', 'heal'], true]);
  });

  it('leave one node responsive', async () => {
    expect(await call('/page/nodes/n1/kill', bearer, 'POST')).toMatchObject({
      status: 409,
      json: { message: 'n1 is the last running node: heal another one first' },
    });
    expect((await call('/page/nodes/n1/cut-off', bearer, 'POST')).status).toBe(202);
    expect((await call('/page/nodes/n3/kill', bearer, 'POST')).status).toBe(202);
  });

  it('accept only existing nodes and known faults', async () => {
    expect((await call('/page/nodes/n4/kill', bearer, 'POST')).status).toBe(404);
    expect((await call('/page/nodes/n1/tickle', bearer, 'POST')).status).toBe(404);
    service.rehearsal = null;
    expect((await call('/page/nodes/n1/heal', bearer, 'POST')).status).toBe(409);
  });
});
