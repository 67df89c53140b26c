import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { silentLogger } from '@smalti/core';
import type { Member, MemberOptions } from '@smalti/node/internal';
import { memberSettings, NodeRuntime } from '@smalti/node/internal';
import type { WsTransportOptions } from '@smalti/transport-ws';
import { Redis } from 'ioredis';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { openServingMember } from '../support/serving-member.ts';

// Before it bootstraps, a lone node waits for peers for one maximum redial interval. Shorten that interval.
vi.mock('@smalti/transport-ws', async (load) => {
  const { wsTransport, ...more } = await load<typeof import('@smalti/transport-ws')>();
  const limits = { redialMaxMs: 50 };
  return { ...more, wsTransport: (options: WsTransportOptions) => wsTransport({ ...options, limits }) };
});

const running: Member[] = [];
let dir: string;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-member-'));
});

afterEach(async () => {
  for (const member of running.splice(0)) await member.close();
  rmSync(dir, { recursive: true, force: true });
});

async function open(options: Partial<MemberOptions> = {}): Promise<Member> {
  const listen = `127.0.0.1:${await freePort()}`;
  const data = join(dir, 'data');
  const member = await openServingMember({
    data,
    listen,
    key: 'k'.repeat(32),
    logger: silentLogger,
    ...options,
  });
  running.push(member);
  return member;
}

it('keeps running with a logger that has one method, which throws', async () => {
  const info = vi.fn(() => {
    throw new Error('broken');
  });
  const member = await open({ logger: { info } });
  expect(info).toHaveBeenCalled();
  expect(member.online).toBe(true);
});

it('serves clients from the process of a program while it is a member', async () => {
  const member = await open({ redis: '127.0.0.1:0', http: '127.0.0.1:0', password: 'secret' });
  const { resp, http } = member.node;
  const redis = new Redis({ host: '127.0.0.1', port: Number(resp.split(':')[1]), password: 'secret' });
  expect(await redis.set('a', '1')).toBe('OK');
  await redis.quit();
  expect(member.machine.query({ op: 'get', key: 'a' })).toEqual({ kind: 'value', value: '1' });
  const authorization = 'Bearer secret';
  expect(await (await fetch(`http://${http}/kv/a`, { headers: { authorization } })).text()).toBe('1');
  expect((await fetch(`http://${http}/kv/a`)).status).toBe(401);
  await member.close();
  await expect(fetch(`http://${http}/healthz`)).rejects.toThrow();
});

it('opens no client port that was not configured', async () => {
  const member = await open();
  expect(member.node).toMatchObject({ resp: '', http: '' });
  expect(member.online).toBe(true);
});

it.each(['http', 'redis'])('refuses to serve %s to other machines without a password', async (port) => {
  await expect(open({ [port]: '0.0.0.0:0' })).rejects.toMatchObject({
    code: 'BAD_OPTION',
    message: expect.stringMatching(`^${port} "0.0.0.0:0": needs a password.*protectedMode.*allowAnonymous`),
  });
  expect(readdirSync(dir)).toEqual([]);
});

it.each([
  [{ http: '0.0.0.0:0', password: 'secret' }, null],
  [{ http: '0.0.0.0:0', protectedMode: true }, null],
  [{ http: 'localhost:0' }, null],
  [
    { http: '0.0.0.0:0', allowAnonymous: true },
    'anyone who can reach http 0.0.0.0:0 can read and change all data',
  ],
])('starts with %j', async (options, exposed) => {
  expect(await open(options)).toHaveProperty('exposed', exposed);
});

it('refuses a key that can be guessed, unless an existing group uses it', async () => {
  const [strong, wrapped] = ['k'.repeat(64), `${'k'.repeat(64)}\n${'t'.repeat(18)}==`];
  await expect(open({ key: wrapped })).rejects.toThrow(/^key: line 2 looks like the end of a wrapped line/);
  const first = await open({ id: 'a', key: strong });
  await first.close();
  const warnings: string[] = [];
  await open({ id: 'a', key: wrapped, logger: { warn: (text: string) => warnings.push(text) } });
  expect(warnings).toContainEqual(expect.stringContaining('wrapped'));
});

it('uses option names in its error messages', async () => {
  const { listen, http: taken } = (await open({ id: 'a', http: '127.0.0.1:0' })).node;
  await expect(open({ redis: taken, data: join(dir, 'other') })).rejects.toMatchObject({
    code: 'ADDRESS_IN_USE',
    message: `redis ${taken}: address already in use; stop the process that uses it, or choose another port`,
  });
  await expect(open({ listen, data: join(dir, 'other') })).rejects.toThrow(/^listen /);
  await expect(open({ id: 'a' })).rejects.toMatchObject({
    code: 'STORAGE_LOCKED',
    message: expect.stringContaining('data is in use'),
  });
});

it('reads the same key from a file as text and as bytes, also in a group that was bootstrapped with the bytes', async () => {
  const text = `${'k'.repeat(32)}\n`;
  const bytes = Buffer.from(text);
  const settings = memberSettings({
    data: join(dir, 'data'),
    listen: `127.0.0.1:${await freePort()}`,
    key: bytes,
  });
  const { listen } = settings;
  const before = await NodeRuntime.start(settings, [bytes], silentLogger, { online: () => {} });
  running.push(before as Member);
  await before.group?.when.online();
  const cluster = before.group?.status().cluster;
  await before.close();

  const member = await open({ listen, key: bytes });
  expect(member.group.status().cluster).toBe(cluster);
  const joined = await open({ data: join(dir, 'joined'), join: [listen], key: text });
  expect(joined.group.status().cluster).toBe(cluster);
});

it('applies the options limits and cluster', async () => {
  const member = await open({ limits: { maxCommandBytes: '2K' }, http: '127.0.0.1:0' });
  const put = (bytes: number) =>
    fetch(`http://${member.node.http}/kv/a`, { method: 'PUT', body: 'x'.repeat(bytes) });
  expect([(await put(1_000)).ok, (await put(3_000)).status]).toEqual([true, 413]);
  const [{ listen }, cluster] = [member.node, member.group.status().cluster ?? ''];
  await member.close();

  await expect(open({ listen, cluster: 'f'.repeat(32) })).rejects.toThrow(cluster);
  expect((await open({ listen, cluster })).online).toBe(true);
});

it('waits for its group until it is aborted', async () => {
  const given = new AbortController();
  const listen = `127.0.0.1:${await freePort()}`;
  const opening = open({ listen, peers: ['127.0.0.1:1'], signal: given.signal });
  given.abort();
  await expect(opening).rejects.toMatchObject({ code: 'ABORTED' });
  // The same address can be used again, so nothing was left open.
  await open({ listen });
});
