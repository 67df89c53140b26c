import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { often } from '@smalti/config/thorough';
import { silentLogger } from '@smalti/core';
import type { Member } from '@smalti/node/internal';
import { type WsTransportOptions, wsTransport } from '@smalti/transport-ws';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { RawClient, request } from '../support/raw-client.ts';
import { portOf, type RedisServer, startRedis } from '../support/redis-server.ts';
import { readReplies } from '../support/replies.ts';
import { openServingMember } from '../support/serving-member.ts';
import { APPROXIMATE, FUNCTIONS, OPERATORS, WHOLE_SCRIPTS } from './lua-calls.ts';
import type { Code } from './lua-values.ts';

const CALLS_PER_SCRIPT = 100;
const ROUNDS = often(1, 20);
/** These functions have the most cases, and get ten times as many calls. */
const INTRICATE = /^(struct\.(un)?pack|string\.format|tonumber|cmsgpack\.(un)?pack|cjson\.(en|de)code)$/;
const MAX_RELATIVE_ERROR = 4 * Number.EPSILON;
/** Functions of later Redis versions, which redis-server 7.0 lacks. */
const NEWER_FUNCTIONS = ['cjson.decode_array_with_array_mt'];

/**
 * Defines `try`, which describes the results or the error of a function in one string. It leaves out
 * addresses, the sign of a NaN, and a field that Redis adds to errors for its statistics.
 */
const HARNESS = `
local function all(...) return {n = select('#', ...), ...} end
local function show(value, depth)
  local kind = type(value)
  if kind == 'number' then return value ~= value and 'nan' or string.format('%.17g', value) end
  if kind == 'string' then return '<' .. value:gsub(': 0x%x+', ': address') .. '>' end
  if kind ~= 'table' or depth > 8 then return kind == 'boolean' and tostring(value) or kind end
  local items = {}
  for key, item in pairs(value) do
    if key ~= 'ignore_error_stats_update' then items[#items + 1] = show(key, depth + 1) .. '=' .. show(item, depth + 1) end
  end
  table.sort(items)
  return '{' .. table.concat(items, ' ') .. '}'
end
local function try(work) return show(select(2, xpcall(work, function(problem) return {error = problem} end)), 0) end`;

const LIST_FUNCTIONS = `
local names = {}
for name, global in pairs(_G) do
  if type(global) == 'function' and not name:find('^__redis__') then names[#names + 1] = name end
  for member, item in pairs(type(global) == 'table' and global ~= _G and global or {}) do
    if type(item) == 'function' then names[#names + 1] = name .. '.' .. member end
  end
end
return names`;

const dir = mkdtempSync(join(tmpdir(), 'smalti-lua-'));
let redis: RedisServer | null;
let member: Member;
let port: number;

beforeAll(async () => {
  const listen = `127.0.0.1:${await freePort()}`;
  const options = { data: dir, listen, key: 'k'.repeat(32), redis: '127.0.0.1:0', logger: silentLogger };
  // A lone node listens for one redial interval before it bootstraps.
  const plugins = {
    transport: (given: WsTransportOptions) => wsTransport({ ...given, limits: { redialMaxMs: 50 } }),
  };
  // Scripts get 2 s, so that none of them times out on a busy host.
  [redis, member] = await Promise.all([
    startRedis(),
    openServingMember({ ...options, plugins, timing: { electionMinMs: 8_000 } }),
  ]);
  port = Number(member.node.resp.split(':')[1]);
  await vi.waitFor(async () => expect(await evaluate(port, ['return 1'])).toEqual([':1']), 20_000);
}, 40_000);

afterAll(async () => {
  await Promise.all([member.close(), redis?.stop()]);
  rmSync(dir, { recursive: true, force: true });
});

/**
 * Returns the replies to the scripts. `SCRIPT FLUSH` undoes the settings that earlier scripts have left in
 * redis-server.
 */
async function evaluate(at: number, scripts: readonly string[], protocol = 2): Promise<string[]> {
  const client = new RawClient(at);
  const calls = scripts.map((script) => request('EVAL', script, '0'));
  client.send(
    [request('SCRIPT', 'FLUSH'), request('HELLO', String(protocol)), ...calls, request('QUIT')].join(''),
  );
  return readReplies(await client.rest()).slice(2, -1);
}

/** Runs a script that returns an array of strings. */
async function evalStrings(at: number, script: string): Promise<string[]> {
  const [head, ...items] = (await evaluate(at, [script]))[0]?.split('\n') ?? [];
  expect(head).toMatch(/^\*[1-9]/);
  return items.map((item) => JSON.parse(item) as string);
}

function sample(code: Code, name: string, round: number): Promise<string[]> {
  const seed = createHash('sha1').update(`${name} ${round}`).digest().readInt32LE();
  return fc.sample(fc.noBias(code), { seed, numRuns: CALLS_PER_SCRIPT });
}

function isClose(ours: string, theirs: string): boolean {
  const [a = NaN, b = NaN] = [ours, theirs].map((result) => Number(/^\{1=(\S+) /.exec(result)?.[1]));
  return a !== b && Math.abs(a - b) <= Math.abs(b) * MAX_RELATIVE_ERROR;
}

/** Runs the inputs on both servers, and expects the same result for each. */
async function compare(
  inputs: readonly string[],
  run: (at: number) => Promise<string[]>,
  isTolerated = (_ours: string, _theirs: string): boolean => false,
): Promise<void> {
  const [ours, theirs] = await Promise.all([run(port), run(portOf(redis))]);
  expect([ours.length, theirs.length]).toEqual([inputs.length, inputs.length]);
  const differences = inputs
    .map((input, at) => ({ input, smalti: ours[at] ?? '', redis: theirs[at] ?? '' }))
    .filter((row) => row.smalti !== row.redis && !isTolerated(row.smalti, row.redis));
  expect(differences.slice(0, 3)).toEqual([]);
}

// On other processors, redis-server converts numbers that are out of range differently.
describe.runIf(process.arch === 'x64')('Lua agrees with redis-server', needs('redisServer'), () => {
  it('both have the same functions, and each has a generator', async () => {
    const generated = Object.keys(FUNCTIONS);
    expect((await evalStrings(port, LIST_FUNCTIONS)).sort()).toEqual(
      [...generated, ...NEWER_FUNCTIONS].sort(),
    );
    expect(await evalStrings(portOf(redis), LIST_FUNCTIONS)).toEqual(expect.arrayContaining(generated));
  });

  const functions = Object.entries(FUNCTIONS).map(([name, generator]) => [name, generator(name)] as const);
  it.for([...functions, ...Object.entries(OPERATORS)])('%s', async ([name, code]) => {
    for (let round = 0; round < ROUNDS * (INTRICATE.test(name) ? 10 : 1); round++) {
      const calls = await sample(code, name, round);
      const tries = calls.map((call) => `try(function() return all(${call}) end)`);
      const script = `${HARNESS}\nreturn {${tries.join(',\n')}}`;
      await compare(calls, (at) => evalStrings(at, script), APPROXIMATE.test(name) ? isClose : undefined);
    }
  });

  it.for([2, 3])('replies and errors in RESP%i', async (protocol) => {
    for (let round = 0; round < ROUNDS; round++) {
      const scripts = await sample(WHOLE_SCRIPTS, `RESP${protocol}`, round);
      await compare(scripts, (at) => evaluate(at, scripts, protocol));
    }
  });
});
