import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';

let cluster: Cluster;
let leader: ClusterNode;
let followers: ClusterNode[];

beforeAll(async () => {
  cluster = await Cluster.start();
  await cluster.untilUpgraded();
  leader = await cluster.leader();
  followers = cluster.others(leader);
}, 30_000);

afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

/** Runs one of Redis's command-line tools, which Debian ships in the redis-tools package. */
async function tool(name: string, node: ClusterNode, ...args: readonly string[]): Promise<string> {
  const place = ['-h', node.location.host, '-p', String(node.location.ports.resp)];
  const { stdout, stderr } = await promisify(execFile)(name, [...place, ...args]);
  expect(stderr).toBe('');
  return stdout.trim();
}

const cli = (node: ClusterNode, ...args: readonly string[]) => tool('redis-cli', node, ...args);

describe('the Redis tools', needs('redisTools'), () => {
  it.each([2, 3])('redis-cli, RESP%i: a write to one node is visible on every other', async (protocol) => {
    const version = protocol === 3 ? ['-3'] : [];
    for (const [i, from] of cluster.nodes.entries()) {
      const to = cluster.nodes[(i + 1) % cluster.nodes.length] ?? from;
      expect(await cli(from, ...version, 'set', `a${i}`, `value ${i}`)).toBe('OK');
      expect(await cli(to, ...version, 'get', `a${i}`)).toBe(`value ${i}`);
      expect(await cli(to, ...version, 'del', `a${i}`)).toBe('1');
      expect(await cli(from, ...version, 'exists', `a${i}`)).toBe('0');
    }
    expect(await cli(leader, ...version, 'get', 'nothing')).toBe('');
    expect(await cli(leader, ...version, 'set', 'text', 'no number')).toBe('OK');
    expect(await cli(leader, ...version, 'incr', 'text')).toMatch(/^ERR value is not an integer/);
  });

  it.each([
    ['one command at a time', '2000', []],
    ['pipelines of 16', '20000', ['-P', '16']],
  ])('redis-benchmark, %s: ends without an error', { timeout: 60_000 }, async (what, n, more) => {
    const [node = leader] = followers;
    const args = ['-t', 'set,get,incr', '-n', n, '-c', '50', '--csv', ...more];
    const output = await tool('redis-benchmark', node, ...args);
    const rows = output.split('\n').filter((line) => /^"(SET|GET|INCR)"/.test(line));
    expect(rows).toHaveLength(3);
    expect(output).not.toMatch(/error/i);
    const shown = rows.map((row) => row.replaceAll('"', '').split(',').slice(0, 2).join(' '));
    console.log(`redis-benchmark on a follower, ${what}: ${shown.join(', ')} a second`);
    await cluster.converge();
  });
});

describe('ioredis', () => {
  it.each([2, 3] as const)('RESP%i: reads on one node what another acknowledged', async (protocol) => {
    const clients = cluster.nodes.map(
      ({ location }) => new Redis({ host: location.host, port: location.ports.resp, protocol }),
    );
    try {
      for (let i = 0; i < 150; i++) {
        const writer = clients[i % 3];
        const reader = clients[(i + 1 + (i % 2)) % 3];
        expect(await writer?.set('seen', String(i))).toBe('OK');
        expect(await reader?.get('seen')).toBe(String(i));
        expect(await writer?.get('seen')).toBe(String(i));
      }
      const before = Number(await clients[0]?.incr('sum'));
      await Promise.all(clients.flatMap((client) => Array.from({ length: 100 }, () => client.incr('sum'))));
      expect(Number(await clients[1]?.get('sum'))).toBe(before + 300);
    } finally {
      for (const client of clients) client.disconnect();
    }
  });

  it.each([2, 3] as const)('RESP%i: a pipeline on a follower sees its own writes', async (protocol) => {
    const { location } = followers[0] ?? leader;
    const client = new Redis({ host: location.host, port: location.ports.resp, protocol });
    try {
      for (let i = 0; i < 20; i++) {
        const pipeline = client.pipeline();
        for (let n = 0; n < 50; n++) pipeline.set('own', `${i}.${n}`).get('own');
        const replies = (await pipeline.exec()) ?? [];
        const wanted = Array.from({ length: 50 }, (_, n) => ['OK', `${i}.${n}`]).flat();
        expect(replies).toEqual(wanted.map((reply) => [null, reply]));
      }
    } finally {
      client.disconnect();
    }
  });

  it.each([2, 3] as const)('RESP%i: supports all the basic commands', async (protocol) => {
    const [follower = leader] = followers;
    const [writer, reader] = [leader, follower].map(
      ({ location }) =>
        new Redis({ host: location.host, port: location.ports.resp, protocol, keyPrefix: `${protocol}:` }),
    );
    if (writer === undefined || reader === undefined) throw new Error('no clients');
    try {
      expect(await writer.set('k', 'v', 'EX', 1_000, 'NX')).toBe('OK');
      expect(await reader.set('k', 'w', 'NX')).toBeNull();
      expect(await reader.set('k', 'w', 'KEEPTTL', 'GET')).toBe('v');
      expect(await writer.ttl('k')).toBeGreaterThan(900);
      expect(await writer.pttl('k')).toBeGreaterThan(900_000);
      expect(await reader.persist('k')).toBe(1);
      expect(await writer.ttl('k')).toBe(-1);
      expect(await writer.expire('k', 500)).toBe(1);
      expect(await reader.pexpire('k', -1)).toBe(1);
      expect(await writer.exists('k')).toBe(0);
      expect(await writer.mset({ a: '1', b: 'x' })).toBe('OK');
      expect(await reader.mget('a', 'nothing', 'b')).toEqual(['1', null, 'x']);
      expect(await reader.setnx('a', '2')).toBe(0);
      expect([await writer.incrby('a', 41), await reader.decrby('a', 2)]).toEqual([42, 40]);
      expect([await writer.append('b', 'yz'), await reader.strlen('b')]).toEqual([3, 3]);
      expect(await reader.getBuffer('b')).toEqual(Buffer.from('xyz'));
      const scanned: string[] = [];
      for await (const keys of reader.scanStream({ match: `${protocol}:*`, count: 1 })) {
        scanned.push(...(keys as string[]));
      }
      expect(scanned.sort()).toEqual([`${protocol}:a`, `${protocol}:b`]);
      expect((await writer.keys(`${protocol}:?`)).sort()).toEqual(scanned);
      expect(await writer.client('ID')).toBeGreaterThan(0);
      expect(await writer.client('NO-EVICT', 'ON')).toBe('OK');
      expect(await writer.client('GETNAME')).toBeNull();
      expect(await writer.command('COUNT')).toBe((await writer.command('LIST')).length);
    } finally {
      writer.disconnect();
      reader.disconnect();
    }
  });

  it('aborts EXEC on a follower after another node has changed a watched key and changed it back', async () => {
    const [{ location } = leader] = followers;
    const client = new Redis({ host: location.host, port: location.ports.resp });
    try {
      await client.watch('jobs');
      await cli(leader, 'rpush', 'jobs', 'a');
      await cli(leader, 'lpop', 'jobs');
      expect(await client.multi().set('done', 1).exec()).toBeNull();
      await client.watch('jobs');
      expect(await client.multi().set('done', 1).exec()).toEqual([[null, 'OK']]);
    } finally {
      client.disconnect();
    }
  });

  it.each([2, 3] as const)(
    'RESP%i: moves money in transactions across all nodes, and none is lost',
    async (protocol) => {
      const clients = cluster.nodes.map(
        ({ location }) => new Redis({ host: location.host, port: location.ports.resp, protocol }),
      );
      const accounts = ['x', 'y', 'z'].map((name) => `account ${protocol} ${name}`);
      const balances = async (): Promise<number[]> => (await clients[0]?.mget(accounts))?.map(Number) ?? [];
      const refused = [0, 0, 0];
      /**
       * Write based on an earlier read, as an application does. Only WATCH prevents lost updates between two
       * such calls.
       */
      const move = async (client: Redis, i: number, from = '', to = ''): Promise<void> => {
        for (;;) {
          await client.watch(from, to);
          const [a, b] = (await client.mget(from, to)).map(Number);
          const done = await client
            .multi()
            .set(from, (a ?? 0) - 1)
            .set(to, (b ?? 0) + 1)
            .exec();
          if (done !== null) return;
          refused[i] = (refused[i] ?? 0) + 1;
        }
      };
      try {
        await clients[0]?.mset(Object.fromEntries(accounts.map((name) => [name, '100'])));
        await Promise.all(
          clients.map(async (client, i) => {
            for (let n = 0; n < 20; n++) await move(client, i, accounts[i], accounts[(i + 1) % 3]);
          }),
        );
        expect(await balances()).toEqual([100, 100, 100]);
        expect(Math.max(...refused)).toBeGreaterThan(0);
        await expect(
          clients[1]
            ?.multi()
            .incrby(accounts[0] ?? '', 100)
            .call('nope')
            .exec(),
        ).rejects.toThrow(/EXECABORT/);
        expect(await balances()).toEqual([100, 100, 100]);
      } finally {
        for (const client of clients) client.disconnect();
      }
    },
  );

  it('sees its own writes in weak reads on a follower, and soon those of others', async () => {
    const { location } = followers[0] ?? leader;
    const weak = new Redis({ host: location.host, port: location.ports.resp });
    const other = new Redis({ host: leader.location.host, port: leader.location.ports.resp });
    try {
      expect(await weak.readonly()).toBe('OK');
      const pipeline = weak.pipeline();
      for (let i = 0; i < 50; i++) pipeline.set('weak', i).get('weak');
      const replies = (await pipeline.exec()) ?? [];
      expect(replies.filter((_, i) => i % 2 === 1)).toEqual(
        Array.from({ length: 50 }, (_, i) => [null, `${i}`]),
      );
      await other.set('weak', 'new');
      await until('the follower has applied it', async () => (await weak.get('weak')) === 'new');
      expect(await weak.readwrite()).toBe('OK');
      await other.set('weak', 'newer');
      expect(await weak.get('weak')).toBe('newer');
    } finally {
      weak.disconnect();
      other.disconnect();
    }
  });

  it('sees a key expire consistently on all nodes, soon after its TTL', async () => {
    const clients = cluster.nodes.map(
      ({ location }) => new Redis({ host: location.host, port: location.ports.resp }),
    );
    try {
      await clients[0]?.set('short', 'v', 'PX', 200);
      await until('it is gone', async () => (await clients[1]?.exists('short')) === 0);
      for (const client of clients) expect(await client.get('short')).toBeNull();
      await cluster.converge();
    } finally {
      for (const client of clients) client.disconnect();
    }
  });
});
