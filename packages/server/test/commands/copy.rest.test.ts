import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { copySettings, runCopy } from '@smalti/cli/internal';
import { needs } from '@smalti/config/requirements';
import { SmaltiError, silentLogger } from '@smalti/core';
import { Redis } from 'ioredis';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { RespServer } from '../../src/resp/resp-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';
import { type RedisServer, startRedis } from '../support/redis-server.ts';

const PASSWORD = 'p@ss/wörd';
const BINARY = Buffer.from([0, 255, 13, 10, 128]);
const LOST = new SmaltiError('UNKNOWN_OUTCOME', 'the leader was lost', { outcome: 'unknown' });
let folder: string;
let stateFile: string;
let real: RedisServer;
let redis: Redis;
let group: FakeGroup;
let server: RespServer;
let node: Redis;
let address: string;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-copy-'));
  stateFile = join(folder, 'state.json');
  const started = await startRedis();
  if (started === null) throw new Error('these tests need redis-server');
  real = started;
  redis = new Redis({ host: '127.0.0.1', port: real.port, protocol: 2 });
  await redis.config('SET', 'requirepass', PASSWORD);
});

afterAll(async () => {
  redis.disconnect();
  await real.stop();
  rmSync(folder, { recursive: true });
});

beforeEach(async () => {
  group = new FakeGroup();
  server = new RespServer(fakeService(group), silentLogger);
  address = `127.0.0.1:${await server.listen('127.0.0.1:0')}`;
  node = new Redis(address, { protocol: 2 });
  await Promise.all([redis.flushall(), redis.select(0), redis.function('FLUSH')]);
  rmSync(stateFile, { force: true });
});

afterEach(async () => {
  node.disconnect();
  await server.close(10);
});

const urlOf = (password: string): string =>
  `redis://default:${encodeURIComponent(password)}@127.0.0.1:${real.port}`;

async function copy(
  direction: 'import' | 'export',
  {
    url = urlOf(PASSWORD),
    signal = new AbortController().signal,
    ...flags
  }: { url?: string; signal?: AbortSignal; replace?: true; match?: string } = {},
): Promise<{ code: number; text: string }> {
  let text = '';
  const write = (more: string): void => {
    text += more;
  };
  const settings = copySettings(direction, url, { ...flags, resp: address, 'state-file': stateFile });
  const code = await runCopy(settings, { out: write, error: write }, signal);
  return { code, text };
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `m${at}`);

/** Returns the contents of the databases that the tests use, in a form that both servers agree on. */
async function contents(client: Redis): Promise<unknown> {
  const found: Record<string, unknown> = {};
  for (const db of [15, 0]) {
    await client.select(db);
    for (const key of await client.keysBuffer('*')) {
      const minutes = Math.round((await client.pttl(key)) / 60_000);
      found[`${db} ${key.toString('latin1')}`] = [minutes, await contentOf(client, key)];
    }
  }
  return found;
}

async function contentOf(client: Redis, key: Buffer): Promise<unknown> {
  switch (await client.type(key)) {
    case 'string':
      return (await client.getBuffer(key))?.toString('latin1');
    case 'list':
      return client.lrangeBuffer(key, 0, -1);
    case 'set':
      return (await client.smembers(key)).sort();
    case 'hash':
      return client.hgetall(key);
    case 'zset':
      return (await client.zrange(key, 0, '-1', 'WITHSCORES')).map((item) => Number(item) || item);
    default: {
      const text = JSON.stringify(await client.call('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0));
      return text.replace(/("radix-tree-\w+"),\d+|\d{13}/g, '$1');
    }
  }
}

describe('import and export', needs('redisServer'), () => {
  it('copies all types with their TTLs into the cluster, and back', async () => {
    const many = numbered(700);
    const fill = redis.pipeline();
    fill.set(BINARY, BINARY, 'EX', 600).set('empty', '').set('long', '0123456789'.repeat(60_000));
    fill
      .rpush('list', ...many, BINARY, ...many)
      .expire('list', 1_200)
      .sadd('set', many)
      .sadd('integers', 3, 1, 2);
    fill.hset('hash', Object.fromEntries(many.map((field) => [field, field.repeat(500)])));
    fill.zadd('zset', ...many.flatMap((member, at) => [at / 7, member]), '-inf', 'lowest', 1e-300, 'tiny');
    for (let at = 1; at <= 600; at++) fill.xadd('stream', `7-${at}`, 'at', at, 'at', 'again');
    fill.xgroup('CREATE', 'stream', 'workers', 0).xgroup('CREATE', 'stream', 'late', '$');
    fill
      .xreadgroup('GROUP', 'workers', 'ada', 'COUNT', 300, 'STREAMS', 'stream', '>')
      .xack('stream', 'workers', '7-2');
    fill.xclaim('stream', 'workers', 'bob', 0, '7-5').xgroup('CREATECONSUMER', 'stream', 'workers', 'idle');
    fill.xdel('stream', '7-600').xgroup('CREATE', 'new stream', 'g', 0, 'MKSTREAM');
    fill.xadd('trimmed', 'MAXLEN', 0, '9-9', 'f', 'v').select(15).set('far', 'away', 'EX', 60);
    expect((await fill.exec())?.filter(([error]) => error !== null)).toEqual([]);
    const original = await contents(redis);

    expect(await copy('import')).toEqual({
      code: 0,
      text: expect.stringContaining(`copied 12 keys to ${address}\n`),
    });
    expect(await contents(node)).toEqual(original);
    await redis.flushall();
    expect(await copy('export')).toMatchObject({ code: 0 });
    expect(await contents(redis)).toEqual(original);
    expect(existsSync(stateFile)).toBe(false);
  });

  it('lists what it could not copy, and leaves no partial key', async () => {
    await redis.set('fine', 1);
    await redis.rpush('huge', 'a', 'x'.repeat(17 * 1024 * 1024), 'b');
    await redis.sadd('k'.repeat(1_025), 'a');
    await redis.pfadd('visitors', 'a');
    await redis.xadd('stream', '1-1', 'f', 'v');
    await redis.xgroup('CREATE', 'stream', 'g', 0);
    await redis.xreadgroup('GROUP', 'g', 'c', 'STREAMS', 'stream', '>');
    await redis.xdel('stream', '1-1');
    await redis.function('LOAD', "#!lua name=mine\nredis.register_function('f', function() end)");
    const { code, text } = await copy('import');
    expect(code).toBe(1);
    expect(text).toContain('copied 3 keys');
    expect(text).toMatch(/db 0, key "huge": .*maxCommandBytes/);
    expect(text).toMatch(/key "k{1025}": /);
    expect(text).toContain('key "visitors": a HyperLogLog was copied as a string');
    expect(text).toContain('key "stream": copied, except for pending entries');
    expect(text).toContain('the function library mine was not copied');
    expect((await node.keys('*')).sort()).toEqual(['fine', 'stream', 'visitors']);
  });

  it('resumes after an interruption, without starting over or duplicating elements', async () => {
    const keys = numbered(1_500);
    await Promise.all(keys.map((key) => redis.rpush(key, 'a', 'b')));
    const interrupt = new AbortController();
    const submit = group.submit.bind(group);
    vi.spyOn(group, 'submit').mockImplementation((...args) => {
      if (group.machine.size > 700) interrupt.abort();
      submit(...args);
    });
    expect(await copy('import', { signal: interrupt.signal })).toEqual({
      code: 1,
      text: expect.stringContaining('run the same command again'),
    });
    await expect(copy('import', { match: 'm1*' })).rejects.toThrow(/--state-file.*holds the progress/);
    server.resetStats();
    expect(await copy('import')).toEqual({
      code: 0,
      text: expect.stringMatching(/^resuming.*copied 1500 keys/s),
    });
    expect(server.stats.commands.get('rpush')?.calls).toBeLessThan(800);
    expect(new Set(await Promise.all(keys.map((key) => node.llen(key))))).toEqual(new Set([2]));
  });

  it('starts over instead of resuming if the target is another one', async () => {
    await redis.mset('a', 1, 'b', 2);
    expect(await copy('import', { signal: AbortSignal.abort() })).toMatchObject({ code: 1 });
    const state = JSON.parse(readFileSync(stateFile, 'utf8')) as object;
    writeFileSync(stateFile, JSON.stringify({ ...state, target: 'another', db: 1 }));
    await node.set('a', 'own');
    await expect(copy('import')).rejects.toThrow(/add --replace/);
    expect(await copy('import', { replace: true })).toEqual({
      code: 0,
      text: expect.stringMatching(/^starting over.*copied 2 keys/s),
    });
  });

  it('leaves no key behind that has left the source between two attempts', async () => {
    await redis.set('lock', 'mine', 'EX', 600);
    const submit = group.submit.bind(group);
    vi.spyOn(group, 'submit').mockImplementationOnce((command, done) =>
      submit(command, () => {
        void redis.del('lock').then(() => done(LOST, null));
      }),
    );
    expect(await copy('import')).toMatchObject({ code: 0 });
    expect(await node.exists('lock')).toBe(0);
  });

  it.each([
    ['accepts', { code: 0 }, 10],
    ['refuses', { code: 1, text: expect.stringContaining('the target refuses HPEXPIRE') }, 0],
  ])(
    'copies the TTLs of hash fields to a target that %s them, or reports their loss',
    async (_, outcome, minutes) => {
      const source = new FakeGroup();
      const submit = group.submit.bind(group);
      group.submit = (command, done, options) => {
        if (minutes === 0 && JSON.stringify(command).includes('"hexpire'))
          done(new SmaltiError('REJECTED', 'unknown command', { outcome: 'not-applied' }), null);
        else submit(command, done, options);
      };
      const status = source.status();
      source.status = () => ({ ...status, cluster: 'other' as never });
      const other = new RespServer(fakeService(source), silentLogger);
      const url = `redis://127.0.0.1:${await other.listen('127.0.0.1:0')}`;
      const client = new Redis(url, { protocol: 2 });
      onTestFinished(async () => {
        client.disconnect();
        await other.close(10);
      });
      const fields = numbered(300);
      await client.hset('codes', 'lasting', 1, ...fields.flatMap((field) => [field, 1]));
      await client.call('HEXPIRE', 'codes', 600, 'FIELDS', fields.length, ...fields);

      expect(await copy('import', { url })).toMatchObject(outcome);
      expect(await node.hlen('codes')).toBe(301);
      if (minutes === 0) return;
      const [lasting, ...ttls] = (await node.call(
        'HTTL',
        'codes',
        'FIELDS',
        301,
        'lasting',
        ...fields,
      )) as number[];
      expect(lasting).toBe(-1);
      expect(new Set(ttls.map((seconds) => Math.round(seconds / 60)))).toEqual(new Set([minutes]));
    },
  );

  it('leaves other databases alone with ?db=, and reports where the keys are and what is left out', async () => {
    await Promise.all([node.set('a', 'ours'), redis.set('a', 'theirs')]);
    const { text } = await copy('export', { url: `${urlOf(PASSWORD)}?db=2`, replace: true });
    expect(text).toMatch(
      /copied 0 keys.*1 keys in database 0; the URL selects only database 2.*leaves out the jobs/s,
    );
    expect(await redis.get('a')).toBe('theirs');
  });

  it('fails if the target has evicted keys, even before the copy was resumed', async () => {
    const cache = await startRedis(['--maxmemory', '3mb', '--maxmemory-policy', 'allkeys-lru']);
    onTestFinished(() => cache?.stop());
    const flags = { url: `redis://127.0.0.1:${cache?.port}`, replace: true } as const;
    const evicted = { code: 1, text: expect.stringMatching(/the target evicted \d+ keys/) };
    await Promise.all(numbered(100).map((key) => node.set(key, 'x'.repeat(10))));
    expect(await copy('export', flags)).toEqual({ code: 0, text: expect.stringContaining('allkeys-lru') });
    await copy('export', { ...flags, match: 'none', signal: AbortSignal.abort() });
    const interrupted = readFileSync(stateFile);
    rmSync(stateFile);

    await Promise.all(numbered(500).map((key) => node.set(key, 'x'.repeat(8_000))));
    expect(await copy('export', flags)).toEqual(evicted);
    writeFileSync(stateFile, interrupted);
    expect(await copy('export', { ...flags, match: 'none' })).toEqual(evicted);
  });

  it('resumes from a progress file of 0.5.0', async () => {
    await redis.set('a', 1);
    await copy('import', { signal: AbortSignal.abort() });
    const { evictedBefore: _, ...released } = JSON.parse(readFileSync(stateFile, 'utf8'));
    writeFileSync(stateFile, JSON.stringify(released));
    expect(await copy('import')).toEqual({ code: 0, text: expect.stringMatching(/^resuming/) });
  });

  it('reports that an export drops the TTLs of map entries before machine version 6', async () => {
    await node.hset('sessions', 'ada', 1);
    await group.execute({ op: 'hexpire', key: 'sessions', field: 'ada', in: 60_000 });
    expect(await copy('export')).toEqual({
      code: 1,
      text: expect.stringContaining('key "sessions": copied, except for the TTLs of hash fields'),
    });
    await node.hset('settings', 'theme', 'dark');
    expect(await copy('export', { match: 'set*', replace: true })).toMatchObject({ code: 0 });
  });

  it('reports a HyperLogLog only if it is one, and the target cannot use it', async () => {
    await redis.pfadd('sparse', 'a', 'b');
    await redis.pfadd('dense', ...numbered(5_000));
    await redis.mset('town', 'HYLLIE', 'header', `HYLL\x01${'\0'.repeat(12)}`);
    const { text } = await copy('import');
    expect(text.match(/(?<=key ")\w+/g)?.sort()).toEqual(['dense', 'sparse']);
    await redis.flushall();
    expect(await copy('export')).toMatchObject({ code: 0 });
    expect(await redis.pfcount('sparse')).toBe(2);
  });

  it('reports no function library if only some keys were asked for', async () => {
    await redis.function('LOAD', "#!lua name=mine\nredis.register_function('f', function() end)");
    expect(await copy('import', { match: 'a*' })).toMatchObject({ code: 0 });
  });

  it('counts only the selected keys of a database that the target lacks', async () => {
    const small = await startRedis(['--databases', '1']);
    const url = `redis://127.0.0.1:${small?.port}`;
    try {
      await node.multi().select(1).mset('a', 1, 'b', 1).exec();
      expect(await copy('export', { url, match: 'c' })).toMatchObject({ code: 0 });
      expect((await copy('export', { url, match: 'a' })).text).toContain('db 1: 1 keys were not copied');
    } finally {
      await small?.stop();
    }
  });

  it('forgets the problems of a database that it copies again', async () => {
    await redis.set('a', 1);
    await copy('import', { signal: AbortSignal.abort() });
    const state = JSON.parse(readFileSync(stateFile, 'utf8')) as object;
    const omissions = [{ db: 0, key: 'a', reason: 'it was too long' }];
    writeFileSync(stateFile, JSON.stringify({ ...state, sourceRun: 'earlier', omissions }));
    expect(await copy('import')).toMatchObject({ code: 0 });
  });

  it('exports from a node that lags, once it has caught up', async () => {
    const ask = group.ask.bind(group);
    vi.spyOn(group, 'ask').mockImplementationOnce((...args) => {
      const late = {
        op: 'set',
        key: 'late',
        value: '1',
        when: 'always',
        expiry: 'never',
        get: false,
      } as const;
      group.submit(late, () => ask(...args));
    });
    expect(await copy('export')).toMatchObject({ code: 0 });
    expect(await redis.get('late')).toBe('1');
  });

  it('copies a key again when a failover has failed one of its commands', async () => {
    await redis.rpush('list', ...numbered(600));
    vi.spyOn(group, 'submit').mockImplementationOnce((_, done) => done(LOST, null));
    expect(await copy('import')).toMatchObject({ code: 0 });
    expect(await node.lrange('list', 0, -1)).toEqual(numbered(600));
  });

  it('overwrites keys only with --replace, and copies only the selected ones', async () => {
    await redis.mset('a1', 'new', 'b', 'new');
    await redis.multi().select(1).set('a2', 'new').exec();
    await node.multi().rpush('a1', 'old').set('b', 'old').exec();
    await expect(copy('import')).rejects.toThrow(/already has 2 keys: add --replace/);
    expect(await copy('import', { url: `${urlOf(PASSWORD)}/0`, replace: true, match: 'a*' })).toMatchObject({
      code: 0,
    });
    expect(await node.mget('a1', 'b')).toEqual(['new', 'old']);
    expect(group.machine.keyCounts).toHaveLength(1);
  });

  it('refuses a wrong password, an invalid URL and the cluster itself, without showing the password', async () => {
    expect(await copy('import', { url: urlOf('secret') })).toEqual({
      code: 1,
      text: expect.stringMatching(/^smalti: WRONGPASS(?!.*secret)/),
    });
    await expect(copy('import', { url: 'http://:secret@127.0.0.1' })).rejects.toThrow(
      /^(?!.*secret).*must be redis:/,
    );
    await expect(copy('export', { url: `redis://${address}`, replace: true })).rejects.toThrow(
      /the same cluster/,
    );
    expect(existsSync(stateFile)).toBe(false);
  });
});
