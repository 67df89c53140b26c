import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type Actions, runAdmin, runProgram } from '@smalti/cli/internal';
import { defineService, type InputSchema } from '@smalti/machine';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { issueTicket, mapOf, openSmalti } from '../src/index.ts';

const password = 'the-password-of-these-tests';
const [adminToken, ticketKey] = ['t'.repeat(32), 'k'.repeat(32)];
const ODD_KEYS = ['', ' a ', '../ü +&?#%\u001b[2J', '\ufeff\0\ud800'];
const ISSUES = [{ message: 'is required', path: ['id'] }];
const schema = {
  '~standard': {
    version: 1,
    validate: (value?: { id?: unknown }) => (value?.id ? { value: String(value.id) } : { issues: ISSUES }),
  },
} as InputSchema<string>;
const machine = defineService({
  name: 'example.com/board',
  state: { cards: mapOf<unknown>(), odd: mapOf<string>() },
  commands: {
    fill({ cards, odd }) {
      for (let id = 100; id < 350; id++) cards.set(`n/${id}`, id);
      for (const key of ODD_KEYS) odd.set(key, '\u009b');
    },
    store: { internal: true, run: ({ cards }, value: unknown) => void cards.set('stored', value) },
    follow: { schema, run: (_, id, { caller }) => [id, caller] },
    refuse: (_, secret: string, { reject }) => reject(secret, secret),
    plan: (_, key: string, { schedule }) => schedule(key, 600_000, 'store', key),
  },
  queries: { stored: ({ cards }) => cards.get('stored'), ping: () => 1, größe: () => 1 },
  actions: { mail: async () => {} },
});

const warn = vi.fn();
const data = mkdtempSync(join(tmpdir(), 'smalti-admin-'));
const open = () =>
  openSmalti({ machine, data, password, adminToken, ticketKey, http: '127.0.0.1:0', logger: { warn } });
let node: Awaited<ReturnType<typeof open>>;
beforeAll(async () => {
  node = await open();
  await node.commands.fill();
});
afterAll(async () => {
  await node.close();
  rmSync(data, { recursive: true });
});

async function smalti(...args: string[]) {
  vi.stubEnv('SMALTI_TOKEN', adminToken);
  onTestFinished(() => void vi.unstubAllEnvs());
  let [out, error] = ['', ''];
  const output = { out: (text: string) => (out += text), error: (text: string) => (error += text) };
  const actions: Pick<Actions, 'admin'> = { admin: (settings) => runAdmin(settings, output) };
  const code = await runProgram([...args, '--http', `${node.servers.http}`], actions as Actions, output);
  return { code, out, error };
}

async function send(request: string, body: string | null = null, headers = {}, { servers } = node) {
  const [method = '', path] = request.split(' ');
  const init = { method, body, headers: { authorization: `Bearer ${adminToken}`, ...headers } };
  const response = await fetch(`http://${servers.http}${path}`, init);
  return {
    status: response.status,
    cache: response.headers.get('cache-control'),
    ...JSON.parse(await response.text()),
  };
}

describe('smalti rows', () => {
  it('lists the maps and handlers', async () => {
    expect((await smalti('rows')).out).toMatch(/odd +4\n\ncommands: .*store.*\nqueries: .*stored/);
  });

  it('joins pages, and prints how to continue', async () => {
    const first = await smalti('rows', 'cards', '--prefix', 'n/', '--limit', '150');
    expect(first.out.match(/^n\/(\d+) +\1$/gm)).toHaveLength(150);
    expect(first.error).toContain('--after n/249');
    const { next } = JSON.parse((await smalti('rows', 'cards', '--limit', '1', '--json')).out);
    expect(next).toBe('n/100');
    const rest = JSON.parse(
      (await smalti('rows', 'cards', '--prefix', 'n/', '--after', 'n/249', '--json')).out,
    );
    expect([rest.rows.length, rest.rows[0].key, rest.next]).toEqual([100, 'n/250', null]);
  });

  it('pages through any keys, and prints no control character', async () => {
    const keys = [];
    for (let after: string | null = ''; after !== null;) {
      const { rows, next, cache } = await send(`GET /admin/rows?map=odd&limit=1${after}`);
      expect(cache).toBe('no-store');
      keys.push(rows[0].key);
      after = next === null ? null : `&after=${next}`;
    }
    expect(keys).toEqual(ODD_KEYS);
    expect((await smalti('rows', 'odd')).out).not.toMatch(/[^\P{Cc}\n]/u);
    expect(JSON.parse((await smalti('rows', 'odd', '--after', '', '--json')).out).rows).toHaveLength(3);
  });
});

describe('smalti command and smalti query', () => {
  it('call internal handlers with tagged values', async () => {
    const tagged = [{ $date: '1970-01-01T00:00:00.005Z' }, { $bigint: '7' }, { $$date: 1 }];
    expect((await smalti('command', 'store', JSON.stringify(tagged))).out).toMatch(
      /^store was applied at index \d/,
    );
    expect(await node.queries.stored()).toEqual([new Date(5), 7n, { $date: 1 }]);
    expect(JSON.parse((await smalti('query', 'stored')).out)).toEqual(tagged);
    expect((await smalti('rows', 'cards', '--prefix', 'st')).out).toContain(JSON.stringify(tagged));
    expect(await smalti('command', 'store', '-5')).toMatchObject({ code: 0 });
  });

  it('read standard input, run the schema, and pass no caller', async () => {
    const stdin = vi
      .spyOn(process, 'stdin', 'get')
      .mockReturnValue(Readable.from(['\ufeff{"id": 7}\r\n']) as never);
    onTestFinished(() => stdin.mockRestore());
    expect(JSON.parse((await smalti('command', 'follow', '-')).out)).toEqual(['7', null]);
    expect(JSON.parse((await smalti('command', 'follow', '--json')).out).issues).toEqual(ISSUES);
  });

  it('are audited without their input', async () => {
    await smalti('command', 'store', '"SECRET"');
    expect((await smalti('command', 'refuse', '"SECRET"')).error).toContain('SECRET');
    await smalti('command', 'store "SECRET"');
    const { out } = await smalti('audit');
    expect(out).toMatch(/command store +done.*\n.*command refuse +REJECTED +127/);
    expect(out).not.toContain('SECRET');
  });

  it('send a command to no second node after an unknown outcome', async () => {
    const stopping = createServer((_, response) =>
      response.writeHead(503).end('{"code":"GROUP_CLOSED","message":"closed","outcome":"unknown"}'),
    );
    onTestFinished(() => void stopping.close());
    await new Promise<void>((resolve) => stopping.listen(0, '127.0.0.1', resolve));
    const first = ['--http', `127.0.0.1:${(stopping.address() as AddressInfo).port}`];
    expect(await smalti('command', 'store', '"twice"', ...first)).toMatchObject({
      code: 1,
      error: expect.stringContaining('may have been applied'),
    });
    expect(await smalti('query', 'stored', ...first)).toMatchObject({
      code: 0,
      out: expect.not.stringContaining('twice'),
    });
  });
});

it.each([
  [['rows', 'crads'], 1, 'the service has cards, odd'],
  [['rows', '@tasks'], 1, 'not found'],
  [['rows', '--prefix', 'a'], 2, 'needs the name of a map'],
  [['command', 'stroe'], 1, 'unknown-command'],
  [['query', 'store'], 1, 'unknown-query'],
  [['query', '..'], 1, 'unknown-query'],
  [['command', '.'], 1, 'unknown-command'],
  [['rows', '..'], 1, 'map ".." not found'],
  [['command', '@control', '[{"key":"","id":""},"hold"]'], 1, 'DENIED'],
  [['query', '@list'], 1, 'DENIED'],
  [['command', 'mail'], 1, 'DENIED'],
  [['command', 'store', ''], 2, 'is empty'],
  [['command', 'store', 'text'], 2, 'double quotes'],
  [['command', 'store', '1234567890123456789'], 2, '1234567890123456789'],
  [['command', 'store', '{"$set":1}'], 2, '$$set'],
  [['run-task', 'none'], 1, 'task none not found'],
  [['cancel-task', 'mail/ü 1'], 1, 'task mail/ü 1 not found'],
  [['retry-task', 'a\\\n\u001b'], 1, String.raw`failed task a\\\n\u001b not found`],
  [['run-task', '@repeat/none'], 1, 'has its own key; smalti tasks lists the keys'],
])('smalti %j names the mistake', async (words, code, text) => {
  expect(await smalti(...words)).toEqual({ code, out: '', error: expect.stringContaining(text) });
});

it('holds, cancels, releases and runs tasks', async () => {
  for (const key of ['a', 'b']) await node.commands.plan(key);
  expect(await smalti('hold-tasks')).toMatchObject({ code: 0, error: '' });
  for (const name of ['status', 'tasks'])
    expect((await smalti(name)).out).toContain('tasks have been held since');
  expect(await send('POST /admin/tasks/run?key=b')).toMatchObject({ status: 409, reason: 'held' });
  for (const words of [['cancel-task', 'a'], ['release-tasks'], ['run-task', 'b']])
    expect(await smalti(...words)).toMatchObject({ code: 0 });
  await expect.poll(() => node.scheduled.list(), { timeout: 10_000 }).toEqual([]);
  expect(await node.queries.stored()).toBe('b');
  expect(await send('GET /status')).toMatchObject({ taskHold: null, calendarLeadMs: 0 });
  expect((await smalti('audit')).out).toMatch(/hold tasks.*cancel task a.*release tasks.*run task b/s);
});

it.each(['.', '..'])('cancels a task with the key %s', async (key) => {
  await node.commands.plan(key);
  expect(await smalti('cancel-task', key)).toMatchObject({ code: 0, out: `cancelled task ${key}\n` });
});

it('audits keys and names as text', async () => {
  await node.commands.plan('f/ü\u001b');
  await smalti('cancel-task', 'f/ü\u001b');
  await smalti('query', 'größe');
  expect((await smalti('audit')).out).toMatch(/cancel task f\/ü\\u001b +done.*query größe +done/s);
});

it('names the next occurrence when asked to run a whole repetition', async () => {
  const repeating = defineService({
    name: 'example.com/clock',
    state: {},
    commands: { tick() {}, 'tick-tock'() {} },
    repeat: { tick: '@every 1h', 'tick-tock': '@every 1h' },
  });
  await using clock = await openSmalti({
    inMemory: true,
    machine: repeating,
    adminToken,
    http: '127.0.0.1:0',
  });
  await expect.poll(() => clock.scheduled.list(), { timeout: 10_000 }).toHaveLength(2);
  const run = (key: string) => send(`POST /admin/tasks/run?key=${key}`, null, {}, clock as never);
  const { message } = await run('@repeat/tick');
  expect(message).toMatch(/^task @repeat\/tick not found: each .* the next one is @repeat\/tick\/\S+$/);
  expect(await run(message.split(' ').at(-1))).toMatchObject({ status: 200 });
});

it('serves rows, calls and task controls only for the admin token', async () => {
  await using unprotected = await openSmalti({ inMemory: true, machine, adminToken, http: '127.0.0.1:0' });
  const ticket = await issueTicket({
    key: ticketKey,
    subject: 'ada',
    grants: { commands: true, queries: true },
  });
  const posts = [
    'commands/store',
    'queries/stored',
    'tasks/run?key=',
    'tasks/cancel?key=',
    'tasks/hold',
    'tasks/release',
  ];
  for (const request of [
    'GET /admin/service',
    'GET /admin/rows?map=odd',
    ...posts.map((path) => `POST /admin/${path}`),
  ]) {
    const answers = await Promise.all([
      ...[ticket, password, ''].map((secret) => send(request, null, { authorization: `Bearer ${secret}` })),
      send(request, null, { authorization: '' }, unprotected),
    ]);
    expect(
      answers.map(({ status }) => status),
      request,
    ).toEqual([403, 401, 401, 401]);
  }
  for (const secret of [ticket, password, '']) {
    const headers = { authorization: `Bearer ${secret}` };
    expect([401, 403]).toContain((await send('POST /page/session', null, headers)).status);
    expect(await send('GET /page/service', null, headers)).not.toHaveProperty('commands');
  }
});

describe('the input of an HTTP call', () => {
  it.each([
    ['{"id": 1234567890123456789}', { status: 400, message: expect.stringContaining('string') }],
    ['{"id": "1234567890123456789"}', { result: ['1234567890123456789', null] }],
    ['{"id": 1152921504606846976}', { status: 200 }],
    ['{"id": 1152921504606847000}', { status: 200 }],
    ['{}', { status: 400, issues: ISSUES }],
  ])('%s arrives exactly, or is refused', async (body, expected) => {
    expect(await send('POST /commands/follow', body)).toMatchObject(expected);
  });

  it('is refused beside a part that the route would ignore', async () => {
    const { session } = await send('POST /sessions');
    const key = { 'idempotency-key': '4711' };
    const numbered = { ...key, 'smalti-session': session, 'smalti-number': '1' };
    const responses = [
      await send('POST /commands/follow', '{"id":1}', numbered),
      await send('POST /queries/ping?consistency=weak', null, key),
      await send('POST /commands/follow', '{"id":1}', key),
      await send('POST /commands/follow', '{"id":1}', { 'if-match': '*' }),
      await send('POST /commands/follow?id=1', '{"id":1}'),
      await send('POST /queries/ping?id=1'),
    ];
    expect(responses.map(({ status }) => status)).toEqual([200, 200, 400, 400, 400, 400]);
  });
});

it('converts the values that JSON lacks in the result of an HTTP call', async () => {
  await node.commands.store([Number.NaN, Number.POSITIVE_INFINITY, -0, undefined, { a: undefined }]);
  expect((await send('POST /queries/stored')).result).toEqual([null, null, 0, null, {}]);
});
