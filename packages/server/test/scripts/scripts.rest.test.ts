import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger } from '@smalti/core';
import type { Member } from '@smalti/node/internal';
import { type WsTransportOptions, wsTransport } from '@smalti/transport-ws';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { RawClient, request } from '../support/raw-client.ts';
import { portOf, type RedisServer, startRedis } from '../support/redis-server.ts';
import { readReplies } from '../support/replies.ts';
import { openServingMember } from '../support/serving-member.ts';
import { SCRIPT_CALLS, sha1Hex } from './script-calls.ts';

const dir = mkdtempSync(join(tmpdir(), 'smalti-scripts-'));
const warn = vi.fn();
let redis: RedisServer | null;
let member: Member;
let port: number;

beforeAll(async () => {
  const listen = `127.0.0.1:${await freePort()}`;
  const options = {
    data: dir,
    listen,
    key: 'k'.repeat(32),
    redis: '127.0.0.1:0',
    logger: { ...silentLogger, warn },
  };
  // A lone node listens for one redial interval before it bootstraps.
  const plugins = {
    transport: (given: WsTransportOptions) => wsTransport({ ...given, limits: { redialMaxMs: 50 } }),
  };
  // Scripts get 2 s, and slow ones the most that is allowed, so that none of them times out on a busy host.
  [redis, member] = await Promise.all([
    startRedis(),
    openServingMember({ ...options, plugins, scriptTimeLimitMs: 4_000, timing: { electionMinMs: 8_000 } }),
  ]);
  port = Number(member.node.resp.split(':')[1]);
  await vi.waitFor(async () => expect(await send([['EVAL', 'return 1', '0']])).toEqual([':1']), 20_000);
}, 40_000);

afterAll(async () => {
  await Promise.all([member.close(), redis?.stop()]);
  rmSync(dir, { recursive: true, force: true });
});

/** Sends the calls as one pipeline to an empty server, and returns their replies. */
async function send(calls: readonly (readonly string[])[], at = port, protocol = 2): Promise<string[]> {
  const client = new RawClient(at);
  client.send(
    [['FLUSHALL'], ['HELLO', String(protocol)], ...calls, ['QUIT']].map((call) => request(...call)).join(''),
  );
  return readReplies(await client.rest()).slice(2, -1);
}

const evaluate = (source: string): string[] => ['EVAL', source, '0'];

describe.for([2, 3])(
  'in RESP%i, scripts get the replies of redis-server',
  needs('redisServer'),
  (protocol) => {
    it.for(Object.entries(SCRIPT_CALLS))('%s', async ([, calls]) => {
      const labelled = (replies: readonly string[]): string[] =>
        calls.map((call, at) => `${call.join(' ')} => ${replies[at]}`);
      expect(labelled(await send(calls, port, protocol))).toEqual(
        labelled(await send(calls, portOf(redis), protocol)),
      );
    });
  },
);

it.runIf(THOROUGH)(
  'a script that exceeds a limit has no effect, nor has the transaction around it',
  async () => {
    // The string grows 32-fold, so the script reaches the memory limit long before the time limit.
    const greedy = evaluate(
      `redis.call('set', 'a', 1) pcall(function() local s = 'x' while true do s = s${' .. s'.repeat(31)} end end)`,
    );
    const large = [...evaluate("for i = 1, 17 do redis.pcall('set', 'a', ARGV[1]) end"), 'x'.repeat(2 ** 20)];
    // Each script has its own pipeline, because one that waits long behind slow ones is refused.
    const replies = [
      ...(await send([greedy, ['DBSIZE']])),
      ...(await send([large, ['DBSIZE']])),
      ...(await send([['MULTI'], ['SET', 'b', '1'], greedy, ['EXEC'], ['DBSIZE'], evaluate('return 2')])),
    ];
    expect(replies).toEqual([
      expect.stringMatching(/^-ERR the script was stopped and has no effect: .* Lua memory/),
      ':0',
      expect.stringMatching(/^-ERR .* exceed 16777216 bytes.* limits.maxCommandBytes/),
      ':0',
      '+OK',
      '+QUEUED',
      '+QUEUED',
      expect.stringMatching(/^-EXECABORT .* Lua memory/),
      ':0',
      ':2',
    ]);
    const script = sha1Hex(large[1] as string);
    expect(warn).toHaveBeenCalledWith(expect.stringContaining(script), { script, limit: 'size' });
  },
);

it('a script and a transaction may be larger than one entry', async () => {
  const value = 'x'.repeat(2 ** 20);
  const keys = ['a', 'b', 'c', 'd', 'e'];
  const replies = await send([
    ['EVAL', "for _, key in ipairs(KEYS) do redis.call('set', key, ARGV[1]) end", '5', ...keys, value],
    ['MULTI'],
    ...keys.map((key) => ['APPEND', key, value]),
    ['EVAL', "return redis.call('strlen', 'e')", '0'],
    ['EXEC'],
    ['EVAL_RO', "return redis.call('mget', 'a', 'b', 'c')", '0'],
  ]);
  expect(replies.at(-2)).toBe(`*6${'\n:2097152'.repeat(6)}`);
  expect(replies.at(-1) === `*3${`\n"${value}${value}"`.repeat(3)}`).toBe(true);
});

it('a script cannot publish to a channel whose name is too long', async () => {
  expect(await send([evaluate("return redis.pcall('publish', string.rep('c', 70000), 'm')")])).toEqual([
    expect.stringMatching(/^-ERR .*has 70000 bytes, but at most 65536/),
  ]);
});

it('no key expires in a script, but TIME advances', async () => {
  const source = `
    redis.call('set', 'k', 1, 'px', 1)
    local before = redis.call('time')
    for i = 1, 1e6 do end
    return {redis.call('pttl', 'k'), redis.call('time')[2] ~= before[2]}`;
  expect(await send([evaluate(source)])).toEqual(['*2\n:1\n:1']);
});

it.for([[evaluate("return redis.call('time')")], [['TIME']]])(
  '%s never returns the same time twice',
  async ([call]) => {
    const replies = await send(Array(200).fill(call));
    expect(new Set(replies).size).toBe(200);
  },
);

it('a script leaves no settings behind', async () => {
  const third = 'return cjson.encode(1/3)';
  const replies = await send([
    evaluate(`redis.setresp(3) redis.call('select', 1) cjson.encode_number_precision(2) ${third}`),
    evaluate(third),
    evaluate("redis.call('set', 'k', 1) return type(redis.call('get', 'none'))"),
    ['GET', 'k'],
  ]);
  expect(replies).toEqual(['"0.33"', '"0.33333333333333"', '"boolean"', '"1"']);
});

it('deeply nested data gets an error, and the next script runs', async () => {
  const replies = await send([
    evaluate('local t = {} t[1] = t return t'),
    evaluate("return cjson.decode(string.rep('[', 5000))"),
    evaluate("local function f() return (('a'):gsub('a', f)) end return f()"),
    evaluate('return 1'),
  ]);
  expect(replies).toEqual([
    expect.stringContaining('-ERR reached lua stack limit'),
    expect.stringContaining('too many nested data structures'),
    expect.stringContaining('C stack overflow'),
    ':1',
  ]);
});

it('redis.log writes to the log of the leader', async () => {
  const source = "redis.log(redis.LOG_WARNING, 'low stock:', 3)";
  await send([evaluate(source)]);
  expect(warn).toHaveBeenCalledWith('low stock: 3', { script: sha1Hex(source) });
});

it.for([
  ['is stopped', evaluate("local s = string.rep('x', 2^20) for i = 1, 17 do redis.call('set', 'a', s) end")],
  ['is never sent', ['NONSENSE']],
] as const)('knows the scripts of a transaction that %s, until a flush', async ([, failing]) => {
  const [first, second] = [sha1Hex('return 41'), sha1Hex('return 42')];
  const calls = [['MULTI'], failing, evaluate('return 41'), evaluate('return 42'), ['EXEC']];
  expect((await send(calls)).at(-1)).toContain('EXECABORT');
  expect(await send([['SCRIPT', 'EXISTS', first]])).toEqual([expect.stringContaining(':1')]);
  expect(
    await send([
      ['EVALSHA', first, '0'],
      ['SCRIPT', 'FLUSH'],
      ['EVALSHA', second, '0'],
    ]),
  ).toEqual([':41', '+OK', expect.stringContaining('NOSCRIPT')]);
});

it('knows the script of an EVAL with an argument that is too large', async () => {
  const calls = [
    ['EVAL', 'return 43', '0', 'x'.repeat(2 ** 22 + 1)],
    ['EVALSHA', sha1Hex('return 43'), '0'],
  ];
  expect(await send(calls)).toEqual([expect.stringContaining('-ERR'), ':43']);
});

it('a script gets a rank with its score, which Redis 7.0 lacks', async () => {
  const rankOf = (member: string) => evaluate(`return redis.call('zrank', 'z', '${member}', 'withscore')`);
  const replies = await send([['ZADD', 'z', '1', 'a', '2.5', 'b'], rankOf('b'), rankOf('none')]);
  expect(replies.slice(1)).toEqual(['*2\n:1\n"2.5"', '$-1']);
});

it('scripts extend a lock in time while a long checkpoint fills the memory', {
  timeout: 40_000,
}, async () => {
  const client = new RawClient(port);
  expect(await client.ask('SET lock mine PX 8000\r\n', '+OK\r\n')).toBe('+OK\r\n');
  const { memory } = member.group;
  const tightest = { voter: member.group.status().id, bytes: 0, limit: 2 ** 30, retained: 2 ** 28 };
  using _tightest = vi.spyOn(memory, 'tightest', 'get').mockReturnValue(tightest);
  using _full = vi.spyOn(memory, 'full', 'get').mockReturnValue([tightest.voter]);
  const calls = [
    evaluate("return redis.call('pexpire', 'lock', 8000)"),
    evaluate("return redis.call('set', 'lock', 'mine', 'XX', 'PX', 8000)"),
    ['QUIT'],
  ];
  client.send(calls.map((call) => request(...call)).join(''));
  expect(readReplies(await client.rest())).toEqual([':1', '+OK', '+OK']);
});
