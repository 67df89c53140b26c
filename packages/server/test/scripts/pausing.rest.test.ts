import { type ApplyContext, silentLogger } from '@smalti/core';
import { type KvCommand, KvMachine } from '@smalti/keyspace';
import { type KvStep, ScriptPreparer } from '@smalti/keyspace/internal';
import { beforeAll, expect, it } from 'vitest';
import { LuaEngine } from '../../src/scripts/lua-engine.ts';
import { sha1Hex } from './script-calls.ts';

const CONTEXT = { at: { index: 16, term: 1 }, time: 1e12, version: 5 } as ApplyContext;
const WORK =
  "local function work() local n = 0 for i = 1, 2e5 do n = n + i end redis.call('incr', 'n') return n end ";

// Each reading of this clock ends a time slice, so a script pauses wherever it can.
let now = 0;
const preparer = new ScriptPreparer({
  machine: new KvMachine(),
  loadEngine: async () => new LuaEngine(silentLogger),
  now: () => (now += 20),
});

beforeAll(() => new Promise<void>((resolve) => preparer.isReady(resolve)));

function requestOf(source: string): KvCommand {
  return { op: 'eval', mode: 'write', sha: sha1Hex(source), source, keys: [], args: [] };
}

function runSlowly(command: KvCommand, maxMs = 1e9) {
  const run = preparer
    .fork({ maxCommandBytes: 2 ** 24, maxMs, inlineMs: 80 })
    .prepareSlowly(command, CONTEXT);
  for (let pauses = 0; ; pauses++) {
    const { done, value } = run.next();
    if (done) return { pauses, effects: value };
  }
}

it.for([
  'return work()',
  "return {pcall(function() pcall(work) work() error('inner') end)}",
  "return {xpcall(function() work() redis.call('lpush', 'n', 1) end, function(e) work() return e.err end)}",
  'for i = 1, 2e4 do pcall(error, i) end return work()',
  'local f = coroutine.wrap(function() coroutine.yield(work()) return work() end) return {f(), f()}',
  'local t = {3, 1, 2} table.sort(t, function(a, b) work() return a < b end) return t',
  "return (('ab'):gsub('.', work))",
  'return setmetatable({}, {__index = work}).x',
  "work() return {string.rep('a', 1000):find('.-b')}",
  'local t = {} for i = 1, 5000 do t[i] = {i} end return #cmsgpack.unpack(cmsgpack.pack(cjson.decode(cjson.encode(t))))',
  'local function deep(n) if n == 0 then return work() end return select(2, pcall(deep, n - 1)) end return deep(90)',
  'work() return missing',
  "local s = string.rep('x', 2e5) for i = 1, 50 do redis.sha1hex(s) end return 1",
])('pauses do not change the effects of: %s', (body) => {
  const command = requestOf(WORK + body);
  const { pauses, effects } = runSlowly(command);
  const inline = preparer.fork({ maxCommandBytes: 2 ** 24, maxMs: 1e9 }).prepare(command, CONTEXT);
  expect(effects).toEqual(inline.command);
  expect(effects).toMatchObject({ aborted: false });
  expect(pauses).toBeGreaterThan(2);
});

it.for(['while true do pcall(work) end', "return string.rep('a', 5000):find('.-.-.-.-b')"])(
  'a slow script is stopped at its time limit: %s',
  (body) => {
    const { effects } = runSlowly(requestOf(WORK + body), 500);
    expect(effects).toMatchObject({
      aborted: true,
      steps: [],
      reply: expect.stringMatching(/timed out after 500 ms.*script-time-limit/),
    });
  },
);

it('a script pauses while KEYS examines the keys', () => {
  const fill =
    "local t = {} for i = 1, 4000 do t[i] = i end for n = 1, 10 do for i = 1, 4000, 2 do t[i] = n .. ':' .. i end redis.call('mset', unpack(t)) end ";
  const before = runSlowly(requestOf(fill)).pauses;
  const { pauses, effects } = runSlowly(requestOf(`${fill} return #redis.call('keys', '*:1')`));
  expect(effects).toMatchObject({ reply: ':10\r\n' });
  expect(pauses).toBeGreaterThan(before + 1);
});

it('work that cannot pause is stopped long before the time limit', () => {
  const { pauses, effects } = runSlowly(requestOf(`local a return a${' or a'.repeat(60_000)}`));
  expect(effects).toMatchObject({
    aborted: true,
    reply: expect.stringContaining('blocked the leader for more than 240 ms'),
  });
  expect(pauses).toBe(0);
});

it('many short scripts make their transaction slow', () => {
  const steps = Array.from({ length: 20 }, () => requestOf("return redis.call('incr', 'n')") as KvStep);
  const command: KvCommand = { op: 'transaction', conditions: [], steps };
  const limits = { maxCommandBytes: 2 ** 22, maxMs: 250, inlineMs: 80 };
  expect(preparer.fork(limits).prepare(command, CONTEXT).isSlow).toBe(true);
  const result = new KvMachine().apply(runSlowly(command).effects, CONTEXT);
  expect(result).toMatchObject({ results: steps.map((_, at) => ({ values: [`:${at + 1}\r\n`] })) });
});
