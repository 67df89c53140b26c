import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { silentLogger } from '@smalti/core';
import type { Member } from '@smalti/node/internal';
import { type WsTransportOptions, wsTransport } from '@smalti/transport-ws';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { RawClient } from '../support/raw-client.ts';
import { portOf, type RedisServer, startRedis } from '../support/redis-server.ts';
import { openServingMember } from '../support/serving-member.ts';

type Page = [cursor: string, items: string[]];

const dir = mkdtempSync(join(tmpdir(), 'smalti-queued-'));
let redis: RedisServer | null;
let member: Member;
let port: number;
let client: Redis;

beforeAll(async () => {
  const listen = `127.0.0.1:${await freePort()}`;
  // A lone node listens for one redial interval before it bootstraps.
  const plugins = {
    transport: (given: WsTransportOptions) => wsTransport({ ...given, limits: { redialMaxMs: 50 } }),
  };
  const options = { data: dir, listen, key: 'k'.repeat(32), redis: '127.0.0.1:0', logger: silentLogger };
  [redis, member] = await Promise.all([
    startRedis(),
    openServingMember({
      ...options,
      plugins,
      sentinelNames: 'cache, jobs',
      timing: { electionMinMs: 8_000 },
    }),
  ]);
  port = Number(member.node.resp.split(':')[1]);
  client = new Redis({ host: '127.0.0.1', port, protocol: 2 });
  await vi.waitFor(() => client.eval('return 1', 0), 20_000);
}, 40_000);

afterAll(async () => {
  client.disconnect();
  await Promise.all([member.close(), redis?.stop()]);
  rmSync(dir, { recursive: true, force: true });
});

/**
 * Sends the commands, which semicolons separate, as one pipeline to an empty server. Returns the replies,
 * without what names the server.
 */
async function send(commands: string, at = port): Promise<string> {
  const raw = new RawClient(at);
  raw.send(`FLUSHALL; ${commands}; QUIT;`.replace(/; ?/g, '\r\n'));
  return (await raw.rest()).replace(/version\r\n.*\r\n.*|id\r\n:\d+/g, '');
}

describe('a transaction', () => {
  const ABORTING = 'WATCH w; SET w 1; MULTI';

  it.each([
    'MULTI; HSET h f 1; HSCAN h 0; SADD s m; SSCAN s 0 MATCH m*; ZADD z 1.5 m; ZSCAN z 0; DEL h; HSCAN h 0; EXEC',
    'MULTI; RANDOMKEY; SCAN 0; SET a 1; RANDOMKEY; SCAN 0; KEYS *; SCAN 0 TYPE set; DEL a; KEYS *; SCAN 0; EXEC',
    'HELLO 3; MULTI; RANDOMKEY; ZADD z 1.5 m; ZSCAN z 0; KEYS *; EXEC',
    'SET a 1; MULTI; SELECT 1; SET b 1; KEYS *; SCAN 0; SWAPDB 0 1; RANDOMKEY; SCAN 0; FLUSHDB; SCAN 0; EXEC',
    'SET a 1; MULTI; HSCAN a 0; SCAN x; SCAN 0 COUNT 0; SCAN 0 COUNT x; INCR a; EXEC',
    'MULTI; HSET h f 1; HGETALL h; GET x; HELLO 3; HGETALL h; GET x; HELLO 4; EXEC; GET x',
    'GET x; MULTI; HELLO 3; EXEC; GET x; HGETALL h; HELLO 2; GET x',
    'MULTI; GET x; ZADD z 1 m; ZSCORE z m; EXEC; HELLO 3; GET x; RESET; GET x',
    `${ABORTING}; HELLO 3 SETNAME a; SELECT 1; CLIENT SETNAME b; SUBSCRIBE c; EXEC; CLIENT GETNAME; GET w`,
    `CONFIG SET slowlog-max-len 5; ${ABORTING}; CONFIG SET slowlog-max-len 7; EXEC; CONFIG GET slowlog-max-len`,
    'MULTI; SET a 1; CLIENT SETNAME a; CLIENT GETNAME; EXEC; CLIENT GETNAME',
    'MULTI; CONFIG SET notify-keyspace-events Kg; CONFIG GET notify-keyspace-events; EXEC; CONFIG SET notify-keyspace-events ""',
    'MULTI; SET a 1; SUBSCRIBE c d; PSUBSCRIBE p; PUBSUB NUMSUB c; UNSUBSCRIBE c; GET a; EXEC; GET a',
    'MULTI; UNSUBSCRIBE; MONITOR; EXEC',
    'MULTI; SET a 1; CLIENT NOPE; EXEC; MULTI; CONFIG GET; EXEC; MULTI; XGROUP NOPE; XINFO STREAM; EXEC; GET a',
    'MULTI; OBJECT NOPE; OBJECT ENCODING; MEMORY USAGE; SCRIPT NOPE; PUBSUB NOPE; SLOWLOG LEN 1; COMMAND NOPE; EXEC',
  ])('answers %s as Redis does', needs('redisServer'), async (commands) => {
    expect(await send(commands)).toBe(await send(commands, portOf(redis)));
  });

  it('sends a message ahead of a RESET that waits for earlier replies', async () => {
    const replies = await send('HELLO 3; SUBSCRIBE c; MULTI; SET a 1; PUBLISH c m; EXEC; RESET');
    expect(replies).toMatch(/>3\r\n\$7\r\nmessage\r\n.*\+RESET\r\n\+OK\r\n$/s);
  });

  it('queues every subcommand that Redis has, and runs its writes', needs('redisServer'), async () => {
    const names = (await send('COMMAND LIST', portOf(redis))).match(/\w+\|[\w-]+/g) ?? [];
    const queued = names.filter((name) => name !== 'client|reply').map((name) => name.replace('|', ' '));
    expect(queued).toContain('object idletime');
    expect((await send(`MULTI; ${queued.join('; ')}; DISCARD`)).match(/unknown subcommand '.*/g)).toBeNull();
    expect(await send('MULTI; SET a 1; OBJECT IDLETIME a; EXEC')).toContain('*2\r\n+OK\r\n-ERR unknown');
  });

  it('shows its writes to INFO, and answers commands that Redis has only in other modes', async () => {
    expect(await send('MULTI; SET a 1; INFO keyspace; READONLY; SENTINEL MASTERS; GET a; EXEC')).toMatch(
      /\*5\r\n\+OK.*db0:keys=1.*\+OK.*cache.*jobs.*\$1\r\n1\r\n/s,
    );
  });

  it('gets a full first page of a set that takes several calls to index, as a script does', async () => {
    await client.flushall();
    await client.sadd(
      's',
      Array.from({ length: 20_000 }, (_, at) => at),
    );
    await client.copy('s', 't');
    const queued = (await client.multi().sscan('s', 0).exec())?.[0]?.[1] as Page;
    expect(queued[1]).toHaveLength(10);
    expect(await client.eval("return redis.call('SSCAN', 't', 0)", 0)).toEqual(queued);
  });

  it.each([
    ['sadd', ['sscan', 's']],
    ['set', ['scan']],
  ])('shares cursors with scripts and plain calls while %s adds more', async (add, [scan = '', ...key]) => {
    const names = Array.from({ length: 600 }, (_, at) => `m${at}`);
    await client.flushall();
    await (add === 'sadd' ? client.sadd('s', names) : client.mset(names.flatMap((name) => [name, '1'])));
    const found: string[] = [];
    for (let [cursor, calls] = ['0', 0]; calls === 0 || cursor !== '0'; calls++) {
      const args = [...key, cursor, 'COUNT', '100'];
      const variants = [
        async () =>
          (
            await client
              .multi()
              .call(add, ...key, `new${calls}`, '1')
              .call(scan, ...args)
              .exec()
          )?.[1]?.[1],
        () => client.call(scan, ...args),
        () => client.eval('return redis.call(unpack(ARGV))', 0, scan, ...args),
      ];
      const page = (await variants[calls % variants.length]?.()) as Page;
      cursor = page[0];
      found.push(...page[1]);
    }
    expect(found.filter((name) => name.startsWith('m')).sort()).toEqual(names.sort());
  });
});
