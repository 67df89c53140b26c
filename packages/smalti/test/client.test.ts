import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type IncomingMessage, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '@smalti/core';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Collections, connectSmalti, openSmalti } from '../src/index.ts';
import { freeAddresses } from './free-addresses.ts';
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
const member = await openSmalti({ ...optionsOf(0), password, allowedOrigins: [`${ORIGIN}/`] });
const address = member.servers.http as string;
const connect = () => connectSmalti(address, { password, logger: silentLogger });
const client = await connect();
afterAll(async () => {
  await client.close();
  await member.close();
  rmSync(home, { recursive: true });
});

const PATIENT = { timeout: 60_000 };
const range = (length: number) => Array.from({ length }, (_, i) => i);

async function take<T>(from: AsyncIterable<T>, count = Number.POSITIVE_INFINITY): Promise<T[]> {
  const found: T[] = [];
  for await (const each of from) if (found.push(each) === count) break;
  return found;
}

describe.each<[string, Collections, Collections]>([
  ['member', member, client],
  ['client', client, member],
])('the typed API on a %s', PATIENT, (side, smalti, other) => {
  it('reads and writes a map', async () => {
    const map = smalti.map<number>(`${side} map`);
    expect(await map.set('é', 1)).toMatchObject({ changed: true });
    await map.extend([['b', 2]], { ttlMs: 600_000 });
    await map.increment('b', 3);
    await map.compareExchange('é', 1, 7);
    await map.expire('b', null);
    expect(new Map(await take(map.entries()))).toEqual(new Map(Object.entries({ é: 7, b: 5 })));
    await map.delete('b');
    expect([await map.size(), await map.has('b'), await map.get('é', { consistency: 'weak' })]).toEqual([
      1,
      false,
      7,
    ]);
    await map.clear();
    expect(await map.size()).toBe(0);
  });

  it('reads and writes the other collections', async () => {
    const [cell, set, vec] = [
      smalti.cell(`${side} cell`),
      smalti.set(`${side} set`),
      smalti.vec(`${side} vec`),
    ];
    const queue = smalti.priorityQueue(`${side} priorities`);
    await cell.set({ a: 1 }, { ttlMs: 600_000 });
    await cell.compareExchange({ a: 1 }, { a: 2 });
    await set.add(['a', 'b']);
    await set.delete('a');
    await vec.extend([1, 2, 3, 4]);
    await vec.insert(1, [9]);
    await vec.swap(0, 2);
    await vec.remove(3);
    await vec.truncate(3);
    await queue.set('late', 2.5, 'x');
    await queue.set('early', -1, 'y');
    await queue.updatePriority('late', 3);
    expect(await cell.get()).toEqual({ a: 2 });
    expect(await take(set.values())).toEqual(['b']);
    expect(await take(vec.values())).toEqual([2, 9, 1]);
    expect(await vec.indexOf(9)).toBe(1);
    expect((await queue.popMin()).value).toMatchObject({ key: 'early', value: 'y' });
    expect(await take(queue.entries())).toMatchObject([{ key: 'late', priority: 3 }]);
    const awaited = smalti.once(`${side} once`).wait();
    await other.once(`${side} once`).set('first');
    expect(await awaited).toBe('first');
  });

  it('keeps reads and writes in call order', async () => {
    const cell = smalti.cell<number>(`${side} order`);
    const calls = range(1_500).map((i) => [cell.set(i), cell.get()] as const);
    expect(await Promise.all(calls.map(([, read]) => read))).toEqual(range(1_500));
  });

  it('loses no update under contention', async () => {
    const name = `${side} contended`;
    const update = (each: Collections) => each.map<number>(name).update('n', (n = 0) => n + 1);
    await Promise.all(range(10).flatMap(() => [update(smalti), update(other)]));
    expect(await smalti.map(name).get('n')).toBe(20);
  });

  it('repeats a transaction whose read has changed', async () => {
    const accounts = smalti.map<number>(`${side} accounts`);
    await accounts.set('a', 10);
    let attempts = 0;
    await smalti.transaction(async (tx) => {
      const a = (await tx.on(accounts).get('a')) ?? 0;
      if (++attempts === 1) await other.map(`${side} accounts`).set('a', 20);
      tx.on(accounts).set('b', a);
    });
    expect([attempts, await accounts.get('b')]).toEqual([2, 20]);
  });

  it('reads and watches a collection that is larger than a frame', async () => {
    const map = smalti.map<string>(`${side} large`);
    const changes = map.watch();
    await map.extend(range(3_000).map((i) => [`k${i}`, 'v'.repeat(300)]));
    expect(await take(changes, 3_000)).toMatchObject(range(3_000).map((i) => ({ key: `k${i}` })));
    expect(await take(map.entries())).toHaveLength(3_000);
    using _ = await map.mirror();
    expect(map.peek('k2999')).toHaveLength(300);
  });

  it('resumes a watch at a position', async () => {
    const map = smalti.map<number>(`${side} watched`);
    const changes = map.watch();
    await map.extend(Object.entries({ a: 1, b: 2 }));
    const [first] = await take(changes, 1);
    await map.set('c', 3);
    expect(await take(map.watch({ from: first?.position ?? 0 }), 2)).toMatchObject([
      { key: 'b' },
      { key: 'c' },
    ]);
  });

  it('peeks at its own writes in a mirror', async () => {
    const [map, vec] = [smalti.map(`${side} mirrored`), smalti.vec(`${side} mirrored vec`)];
    await map.set('a', 1);
    using _map = await map.mirror();
    using _vec = await vec.mirror();
    expect(map.peek('a')).toBe(1);
    await Promise.all([map.set('a', 2), vec.push('x')]);
    expect([map.peek('a'), vec.peek(0)]).toEqual([2, 'x']);
    await smalti.reaches((await other.map(`${side} mirrored`).clear()).at);
    expect(map.peek('a')).toBeUndefined();
  });

  it('hands a lock to the next waiter', async () => {
    const held = await other.lock(`${side} lock`).acquire();
    expect(await smalti.lock(`${side} lock`).tryAcquire()).toBeUndefined();
    const waiting = smalti.lock(`${side} lock`).acquire();
    expect(await smalti.lock(`${side} lock`).holders()).toHaveLength(1);
    await held.release();
    const next = await waiting;
    expect(next.token).toBeGreaterThan(held.token);
    await next.release();
  });

  it('wakes a waiting worker for a job', async () => {
    const taking = smalti.queue(`${side} jobs`).take({ timeoutMs: 30_000 });
    await other.queue(`${side} jobs`).put({ to: 'ada' });
    const job = await taking;
    expect(job?.value).toEqual({ to: 'ada' });
    await job?.done();
    expect(await smalti.queue(`${side} jobs`).size()).toBe(0);
  });

  it('applies the writes after a refused one', async () => {
    const cell = smalti.cell(`${side} refused`);
    const [tooLarge, next] = [cell.set('x'.repeat(5 * 1024 * 1024)), cell.set('small')];
    await expect(tooLarge).rejects.toMatchObject({ code: 'COMMAND_TOO_LARGE', outcome: 'not-applied' });
    await next;
    // The gateway refuses a command with this many members.
    const [tooMany, last] = [smalti.set(`${side} many`).add(range(100_001).map(String)), cell.set('last')];
    await expect(tooMany).rejects.toMatchObject({ code: 'COMMAND_TOO_LARGE', outcome: 'not-applied' });
    await last;
    expect(await cell.get()).toBe('last');
  });
});

describe('a client', PATIENT, () => {
  it.each([[{}], [{ password: 'wrong' }]])('is denied with the options %j', async (options) => {
    await expect(connectSmalti(address, options)).rejects.toMatchObject({ code: 'DENIED' });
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

describe('the HTTP port', PATIENT, () => {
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
  ])('answers a WebSocket from %s with %i', async (origin, status) => {
    const key = Buffer.alloc(16).toString('base64');
    const headers = { origin, upgrade: 'websocket', 'sec-websocket-version': '13', 'sec-websocket-key': key };
    expect(await statusOf('/client', headers)).toBe(status);
  });

  it('serves an ordinary request that offers HTTP/2', async () => {
    expect(await statusOf('/healthz', { upgrade: 'h2c' })).toBe(200);
  });
});
