import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { silentLogger } from '@smalti/core';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Collections, connectSmalti, openSmalti } from '../src/index.ts';
import { shop } from './shop.config.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-client-'));
const [password, ORIGIN] = ['the pässword of the client tests', 'https://app.example.com'];
const listens = await freeAddresses(2);
const optionsOf = (at: number) => ({
  data: join(home, `n${at}`),
  listen: listens[at] as string,
  key: 'the key of the client tests',
  http: '127.0.0.1:0',
  logger: silentLogger,
});
const member = await openSmalti({
  ...optionsOf(0),
  password,
  allowedOrigins: [`${ORIGIN}/`, 'ionic://localhost', 'safari-web-extension://3F2A/'],
});
const address = member.servers.http as string;
const connect = () => connectSmalti(address, { password, logger: silentLogger });
const client = await connect();
afterAll(async () => {
  await client.close();
  await member.close();
  rmSync(home, { recursive: true });
});

const range = (length: number) => Array.from({ length }, (_, i) => i);

async function take<T>(from: AsyncIterable<T>, count = Number.POSITIVE_INFINITY): Promise<T[]> {
  const found: T[] = [];
  for await (const each of from) if (found.push(each) === count) break;
  return found;
}

// The tests of `@smalti/collections` also run on clients. These cases need Raft and the gateway.
describe.each<[string, Collections]>([
  ['member', member],
  ['client', client],
])('a %s of a real node', (side, smalti) => {
  it('keeps reads and writes in call order', async () => {
    const cell = smalti.cell<number>(`${side} order`);
    const calls = range(1_500).map((i) => [cell.set(i), cell.get()] as const);
    expect(await Promise.all(calls.map(([, read]) => read))).toEqual(range(1_500));
  });

  it('reads a large collection in pages', async () => {
    const map = smalti.map<string>(`${side} large`);
    await map.extend(range(3_000).map((i) => [`k${i}`, 'v'.repeat(300)]));
    expect(await take(map.entries())).toHaveLength(3_000);
  });

  it('applies the writes after a refused one', async () => {
    const cell = smalti.cell(`${side} refused`);
    const [tooLarge, next] = [cell.set('x'.repeat(5 * 1024 * 1024)), cell.set('small')];
    await expect(tooLarge).rejects.toMatchObject({ code: 'COMMAND_TOO_LARGE', outcome: 'not-applied' });
    await next;
    // The gateway refuses a command with this many set members.
    const [tooMany, last] = [smalti.set(`${side} many`).add(range(100_001).map(String)), cell.set('last')];
    await expect(tooMany).rejects.toMatchObject({ code: 'COMMAND_TOO_LARGE', outcome: 'not-applied' });
    await last;
    expect(await cell.get()).toBe('last');
  });

  it('refuses a transaction whose calls together exceed the work limit', async () => {
    const [queue, batch] = [smalti.queue(`${side} linked`), `${side} batch`];
    const put = (jobs: number) =>
      smalti.transaction((tx) => {
        for (const _ of range(2)) tx.on(queue).putAll(range(jobs / 2), { batch });
      });
    await expect(put(16_000)).rejects.toMatchObject({
      code: 'REJECTED',
      outcome: 'not-applied',
      message: expect.stringContaining('split it into smaller transactions'),
    });
    await put(12_000);
    expect(await queue.stats()).toMatchObject({ waiting: 12_000 });
  });
});

describe('a client', () => {
  it.each([[{}], [{ password: 'wrong' }]])('is denied with the options %j', async (options) => {
    await expect(connectSmalti(address, options)).rejects.toMatchObject({ code: 'DENIED' });
  });

  it('accepts a password with the line ending of its file', async () => {
    await using client = await connectSmalti(address, { password: `${password}\r\n` });
    expect(await client.cell('absent').get()).toBeUndefined();
  });

  it('cannot peek without a mirror', () => {
    expect(() => client.map('unmirrored').peek('a')).toThrow(/mirror\(\)/);
  });

  it('is refused a subscription with a huge name, and keeps working', async () => {
    const watched = take(client.cell('x'.repeat(20_000)).watch(), 1);
    await expect(watched).rejects.toThrow(/limit|at most/);
    expect(await client.cell('after a refusal').get()).toBeUndefined();
  });

  it('completes its pending writes when it closes', async () => {
    const brief = await connect();
    const written = brief.cell('closing').set(1);
    await brief.close();
    await written;
    expect(await member.cell('closing').get()).toBe(1);
    await expect(brief.cell('closing').get()).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
  });

  it('calls a custom machine, and is refused if it expects another one', async () => {
    const node = await openSmalti({ ...optionsOf(1), machine: shop });
    onTestFinished(() => node.close());
    const at = node.servers.http as string;
    await using till = await connectSmalti(at, { machine: shop });
    expect(await till.commands.supply({ item: 'tea', count: 1 })).toBe(1);
    const [sold, soldOut] = [till.commands.sell('tea'), till.commands.sell('tea')];
    expect(await sold).toMatchObject({ left: 0 });
    await expect(soldOut).rejects.toMatchObject({ code: 'REJECTED', cause: { reason: 'SOLD_OUT' } });
    expect(await till.queries.stock('tea')).toBe(0);
    await expect(connectSmalti(at)).rejects.toMatchObject({ code: 'VERSION_MISMATCH' });
  });
});

describe('the HTTP port', () => {
  async function statusOf(path: string, headers: Record<string, string>): Promise<number | undefined> {
    const sent = request(`http://${address}${path}`, {
      agent: false,
      headers: { connection: 'upgrade', ...headers },
    });
    const [response] = (await Promise.race([once(sent.end(), 'response'), once(sent, 'upgrade')])) as [
      IncomingMessage,
    ];
    response.socket.destroy();
    return response.statusCode;
  }

  it.each([
    [ORIGIN, 101],
    ['https://other.example.com', 403],
    [`http://${address}`, 403],
    ['null', 403],
    ['ionic://localhost', 101],
    ['safari-web-extension://3f2a', 101],
    ['ionic://localhost:81', 403],
    ['app://localhost', 403],
  ])('answers a WebSocket from %s with %i', async (origin, status) => {
    const key = Buffer.alloc(16).toString('base64');
    const headers = { origin, upgrade: 'websocket', 'sec-websocket-version': '13', 'sec-websocket-key': key };
    expect(await statusOf('/client', headers)).toBe(status);
  });

  it('limits clients and other connections separately, so that probes get through', async () => {
    const node = await openSmalti({
      inMemory: true,
      http: '127.0.0.1:0',
      limits: { maxHttpConnections: 1 },
      logger: silentLogger,
    });
    onTestFinished(() => node.close());
    const at = node.servers.http as string;
    await using _ = await connectSmalti(at);
    const probe = request(`http://${at}/healthz`, { agent: false }).end();
    expect(((await once(probe, 'response'))[0] as IncomingMessage).resume().statusCode).toBe(200);
    await expect(connectSmalti(at, { timeoutMs: 300 })).rejects.toMatchObject({ code: 'OFFLINE' });
  });

  it('serves an ordinary request that offers HTTP/2', async () => {
    expect(await statusOf('/healthz', { upgrade: 'h2c' })).toBe(200);
  });
});
