import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { request } from 'node:https';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { promisify } from 'node:util';
import { FIRST } from '@smalti/config/certificates';
import { freePort } from '@smalti/config/free-port';
import { needs, nginxPath } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { defineService, mapOf, openSmalti } from 'smalti';
import { connectSmalti } from 'smalti/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';

const ROOT = resolve(import.meta.dirname, '../../../..');
const CONFIGURATION = readFileSync(join(ROOT, 'apps/node-cluster/deploy/nginx.conf'), 'utf8');
const PASSWORD = 'a password for this test';
const AUTHORIZED = { authorization: `Bearer ${PASSWORD}` };
const PAGE_ORIGIN = 'https://app.example.com';
const MAX_COMMAND_BYTES = 4 * 1024 * 1024;

/**
 * Writes the shipped file with this test's addresses, and a main configuration that includes it. Returns the
 * flags that select them.
 */
function configure(directory: string, addresses: readonly string[], port: number): string[] {
  const site = CONFIGURATION.replaceAll(/10\.0\.0\.(\d):8001/g, (_, n) => addresses[n - 1] ?? '')
    .replace('listen 443', `listen 127.0.0.1:${port}`)
    .replaceAll('/etc/smalti', directory);
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (name) => `${name}_temp_path ${name};`,
  );
  // Only root can change the workers' user. Without this line, its workers could not enter the directory.
  const main = `${process.getuid?.() === 0 ? 'user root;' : ''}
    daemon off; pid nginx.pid; error_log nginx.log notice; worker_processes 2; worker_shutdown_timeout 100ms;
    events {}
    http { access_log off; ${temporary.join(' ')} include smalti.conf; }`;
  const files = { 'nginx.conf': main, 'smalti.conf': site, 'tls.crt': FIRST.cert, 'tls.key': FIRST.key };
  for (const [name, content] of Object.entries(files)) writeFileSync(join(directory, name), content);
  return ['-p', directory, '-c', 'nginx.conf'];
}

async function countConnections(node: ClusterNode): Promise<number> {
  const metrics = await fetch(`http://${node.http}/metrics`, {
    headers: { ...AUTHORIZED, connection: 'close' },
  });
  return Number(/^smalti_server_connections\{.*"http".*\} (\d+)/m.exec(await metrics.text())?.[1]);
}

it('the deployment guide shows the whole nginx configuration', () => {
  expect(readFileSync(join(ROOT, 'docs/operating/deployment.md'), 'utf8')).toContain(
    `\`\`\`nginx\n${CONFIGURATION}\`\`\``,
  );
});

describe('three nodes behind the nginx configuration', needs('nginx'), () => {
  const program = nginxPath() ?? 'nginx';
  const authorities = getCACertificates();
  let cluster: Cluster;
  let nginx: ChildProcess | undefined;
  let flags: string[];
  let port: number;

  /**
   * Sends the path exactly as given, which `fetch` does not. Resolves when the headers of the response have
   * arrived.
   */
  function send(path: string, method = 'GET', headers: OutgoingHttpHeaders = AUTHORIZED, body = '') {
    return new Promise<IncomingMessage>((resolve, reject) => {
      request({ host: '127.0.0.1', port, path, method, headers, agent: false }, resolve)
        .on('upgrade', resolve)
        .on('error', reject)
        .end(body);
    });
  }

  async function statusOf(...args: Parameters<typeof send>): Promise<number | undefined> {
    const response = await send(...args);
    response.socket.destroy();
    return response.statusCode;
  }

  const connect = () => connectSmalti(`wss://127.0.0.1:${port}`, { password: PASSWORD });

  beforeAll(async () => {
    setDefaultCACertificates([FIRST.cert]);
    const env = () => ({ SMALTI_PASSWORD: PASSWORD });
    cluster = await Cluster.start({ flags: ['--allowed-origins', PAGE_ORIGIN], env });
    port = await freePort();
    flags = configure(
      cluster.directory,
      cluster.nodes.map(({ http }) => http),
      port,
    );
    nginx = spawn(program, flags, { stdio: ['ignore', 'ignore', 'inherit'] });
    await until('nginx answers', () => statusOf('/'));
  }, 60_000);

  afterAll(async () => {
    if (nginx?.kill()) await once(nginx, 'exit');
    await cluster?.[Symbol.asyncDispose]();
    setDefaultCACertificates(authorities);
  });

  it.each([
    '/',
    '/status',
    '/metrics',
    '/queues',
    '/audit',
    '/tasks',
    '/admin/members',
    '/admin/backup',
    '/admin/members/n1%2F..%2F..%2F..%2Fkv%2Fa',
  ])('does not pass %s to a node', async (path) => {
    // A node would answer 401.
    expect(await statusOf(path, 'GET', {})).toBe(404);
  });

  it('passes dots in a path on as part of the key', async () => {
    expect(await text(await send('/kv/../metrics'))).toContain('KEY_NOT_FOUND');
  });

  it.each(['/commands/../metrics', '/queries/../status'])('serves no other route under %s', async (path) => {
    expect(await statusOf(path)).toBe(404);
  });

  it('passes the commands and queries of a service, and their preflight requests', async () => {
    const machine = defineService({
      name: 'example.com/visits',
      state: { counts: mapOf<number>() },
      commands: { visit: ({ counts }) => counts.update('all', (count = 0) => count + 1) },
      queries: { count: ({ counts }) => counts.get('all') },
    });
    await using member = await openSmalti({
      inMemory: true,
      machine,
      password: PASSWORD,
      http: '127.0.0.1:0',
      allowedOrigins: [PAGE_ORIGIN],
    });
    const [directory, ownPort] = [mkdtempSync(join(cluster.directory, 'service-')), await freePort()];
    const proxy = spawn(program, configure(directory, Array(3).fill(member.servers.http), ownPort), {
      stdio: 'ignore',
    });
    onTestFinished(async () => {
      if (proxy.kill()) await once(proxy, 'exit');
    });
    const call = (path: string, method = 'POST') =>
      fetch(`https://127.0.0.1:${ownPort}${path}`, {
        method,
        headers: { ...AUTHORIZED, origin: PAGE_ORIGIN, 'access-control-request-method': 'POST' },
      });
    const preflight = await until('nginx answers', () => call('/commands/visit', 'OPTIONS'));
    expect(preflight.headers.get('access-control-allow-origin')).toBe(PAGE_ORIGIN);
    expect(await (await call('/commands/visit')).json()).toMatchObject({ result: 1 });
    expect(await (await call('/queries/count?consistency=weak')).json()).toMatchObject({ result: 1 });
  });

  it('leaves passwords and origins to the nodes', async () => {
    expect(await statusOf('/kv/a', 'GET', {})).toBe(401);
    expect(await statusOf('/sessions', 'POST')).toBe(201);
    const upgrade = {
      connection: 'upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': Buffer.alloc(16).toString('base64'),
    };
    expect(await statusOf('/client', 'GET', { ...upgrade, origin: PAGE_ORIGIN })).toBe(101);
    expect(await statusOf('/client', 'GET', { ...upgrade, origin: 'https://other.example.com' })).toBe(403);
  });

  it('passes the start of an event stream at once', async () => {
    const events = await send('/events', 'GET', { ...AUTHORIZED, accept: 'text/event-stream' });
    expect(String(await once(events, 'data'))).toContain(': events');
    events.destroy();
  });

  it('passes a value and a key that are nearly as large as a node allows', async () => {
    const [key, value] = ['k'.repeat(60_000), 'v'.repeat(MAX_COMMAND_BYTES - 65_536)];
    expect(await statusOf(`/kv/${key}`, 'PUT', AUTHORIZED, value)).toBe(204);
    expect((await text(await send(`/kv/${key}`))).length).toBe(value.length);
    await using smalti = await connect();
    await smalti.cell('large').set(value);
    expect((await smalti.cell<string>('large').get())?.length).toBe(value.length);
  });

  it('keeps a client writing and watching through a reload and the kill of its node', async () => {
    await using smalti = await connect();
    const map = smalti.map<number>('numbers');
    const { at } = await map.set('last', 0);
    const changes = map.watch({ from: at })[Symbol.asyncIterator]();
    const writeAndWatch = async (value: number): Promise<void> => {
      await map.set('last', value);
      expect((await changes.next()).value).toMatchObject({ type: 'set', key: 'last', value });
    };
    await writeAndWatch(1);

    await promisify(execFile)(program, [...flags, '-s', 'reload']);
    await until('both old workers have exited', () => {
      const log = readFileSync(join(cluster.directory, 'nginx.log'), 'utf8');
      return log.match(/worker process \d+ exited/g)?.length === 2;
    });
    await writeAndWatch(2);

    // The old workers took their idle connections along. Each node also counts the connection that asks it.
    const node = await until('only the client is connected', async () => {
      const counts = await Promise.all(cluster.nodes.map(countConnections));
      return counts.toSorted().join() === '1,1,2' && cluster.nodes[counts.indexOf(2)];
    });
    await node.kill();
    await writeAndWatch(3);
    await changes.return?.();
  });

  it('does not send a write over HTTP to a second node', async () => {
    const [dead] = cluster.nodes.toSorted((a, b) => Number(a.alive) - Number(b.alive));
    await dead?.kill();
    await until('a write fails at the dead node', async () => (await statusOf('/kv/a', 'PUT')) === 502);
  });
});
