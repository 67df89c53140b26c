import { cursor, SmaltiError, silentLogger } from '@smalti/core';
import type { KvCommand, KvResult } from '@smalti/keyspace';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { HttpServer } from '../../src/http/http-server.ts';
import { FakeGroup, fakeService } from '../support/fake-group.ts';

/** The first half of the SHA-256 of `old`. Clients store ETags, so this must not change between releases. */
const OLD = '"cba06b5736faf67e54b07b561eae9439"';
const plain = { when: 'always', expiry: 'never', get: false } as const;
let group: FakeGroup;
let service: ReturnType<typeof fakeService>;
let server: HttpServer;
let url: string;

beforeEach(async () => {
  group = new FakeGroup();
  service = fakeService(group);
  server = new HttpServer(service, silentLogger);
  url = `http://127.0.0.1:${await server.listen('127.0.0.1:0')}/kv/a`;
});

afterEach(() => server.close(10));

const apply = (command: KvCommand) => group.machine.apply(command, { time: group.time });
const store = (value: string) => apply({ op: 'set', key: 'a', value, ...plain });
const stored = () => group.machine.query({ op: 'get', key: 'a' });

async function send(method: string, headers: Record<string, string> = {}, body = 'new') {
  const response = await fetch(url, { method, headers, ...(method === 'PUT' ? { body } : {}) });
  return { status: response.status, etag: response.headers.get('etag'), text: await response.text() };
}

/** Runs `change` just before each of the next `times` commands with this name is applied. */
function before(op: KvCommand['op'], times: number, change: () => void): void {
  const execute = group.execute.bind(group);
  let left = times;
  group.execute = (command, options) => {
    if (command.op === op && left-- > 0) change();
    return execute(command, options);
  };
}

describe('conditional requests', () => {
  // The statuses of a read and a write of an existing key, and of a PUT of a missing key.
  it.each<[Record<string, string>, number, number, number]>([
    [{ 'if-match': OLD }, 200, 204, 412],
    [{ 'if-match': `"a,b" ,, ${OLD}` }, 200, 204, 412],
    [{ 'if-match': '"other"' }, 412, 412, 412],
    [{ 'if-match': `W/${OLD}` }, 412, 412, 412],
    [{ 'if-match': '' }, 412, 412, 412],
    [{ 'if-match': '*' }, 200, 204, 412],
    [{ 'if-match': OLD.slice(1, -1) }, 412, 400, 400],
    [{ 'if-none-match': OLD }, 304, 412, 204],
    [{ 'if-none-match': `"other", W/${OLD}` }, 304, 412, 204],
    [{ 'if-none-match': '"other"' }, 200, 204, 204],
    [{ 'if-none-match': '*' }, 304, 412, 204],
    [{ 'if-none-match': 'unquoted' }, 200, 400, 400],
    [{ 'if-match': '*', 'if-none-match': OLD }, 304, 412, 412],
    [{ 'if-match': '"other"', 'if-none-match': OLD }, 412, 412, 412],
  ])('answer %o', async (headers, read, write, create) => {
    expect((await send('GET', headers)).status).toBe(404);
    expect((await send('DELETE', headers)).status).toBe(create === 400 ? 400 : 404);
    expect((await send('PUT', headers)).status).toBe(create);
    expect(stored()).toMatchObject({ value: create === 204 ? 'new' : null });
    store('old');
    for (const method of ['GET', 'HEAD'])
      expect(await send(method, headers)).toMatchObject({ status: read, etag: OLD });
    for (const [method, value] of [
      ['PUT', 'new'],
      ['DELETE', null],
    ] as const) {
      store('old');
      expect((await send(method, headers)).status).toBe(write);
      expect(stored()).toMatchObject({ value: write === 204 ? value : 'old' });
    }
  });

  it.each([
    ['small', 'old', 'transaction'],
    ['large', 'x'.repeat(1_500_000), 'transaction'],
    ['large, before it is guarded', 'x'.repeat(100_000), 'guard'],
  ] as const)('do not overwrite a value that changes after the check: %s', async (_, value, op) => {
    const { etag } = await send('PUT', {}, value);
    before(op, 1, () => store(`${value}!`));
    const refused = await send('PUT', { 'if-match': etag ?? '' });
    expect(JSON.parse(refused.text)).toMatchObject({ code: 'PRECONDITION_FAILED', outcome: 'not-applied' });
    const current = await send('GET');
    expect(current.text).toHaveLength(value.length + 1);
    expect((await send('PUT', { 'if-match': current.etag ?? '' })).status).toBe(204);
  });

  it('succeed if only the expiry changes after the check', async () => {
    store('old');
    before('transaction', 1, () => apply({ op: 'expire', key: 'a', when: 'always', in: 60_000 }));
    expect((await send('PUT', { 'if-match': OLD })).status).toBe(204);
  });

  it('treat a collection as existing, without an ETag', async () => {
    apply({ op: 'hincrby', key: 'a', field: 'f', delta: 1 });
    expect((await send('DELETE', { 'if-none-match': '*' })).status).toBe(412);
    expect((await send('DELETE', { 'if-match': OLD })).status).toBe(412);
    expect((await send('DELETE', { 'if-none-match': OLD })).status).toBe(204);
  });

  it('pass the memory check, which lets a delete through', async () => {
    const { etag } = await send('PUT', {}, 'x'.repeat(100_000));
    service.memory = { full: ['n1'], use: { used: 2, limit: 1 } } as never;
    expect((await send('PUT', { 'if-match': etag ?? '' })).status).toBe(507);
    expect((await send('DELETE', { 'if-match': etag ?? '' })).status).toBe(204);
  });
});

it('a conditional write gives up on a key that keeps changing', async () => {
  const change = vi.fn(() => apply({ op: 'incrby', key: 'a', delta: 1 }));
  before('transaction', Number.POSITIVE_INFINITY, change);
  const { text } = await send('PUT', { 'if-none-match': OLD });
  expect(JSON.parse(text)).toMatchObject({ code: 'OVERLOADED', outcome: 'not-applied' });
  expect(change).toHaveBeenCalledTimes(100);
});

it('a conditional write whose read fails reports that it was not applied', async () => {
  group.failures.push(new SmaltiError('TIMEOUT', 'no quorum'));
  const { status, text } = await send('PUT', { 'if-match': OLD });
  expect([status, JSON.parse(text)]).toMatchObject([504, { outcome: 'not-applied' }]);
});

it('a PUT of a part is refused', async () => {
  store('old');
  expect((await send('PUT', { 'content-range': 'bytes 0-2/5' })).status).toBe(400);
  expect(stored()).toMatchObject({ value: 'old' });
});

const NUMBERED = { 'smalti-session': '0'.repeat(32), 'smalti-number': '1' };
const CONDITIONS: Record<string, string>[] = [
  {},
  { 'if-match': '*' },
  { 'if-none-match': '*' },
  { 'if-match': OLD },
  { 'if-none-match': OLD },
];
const storeMap = () => apply({ op: 'hincrby', key: 'a', field: 'f', delta: 1 });

describe.each([
  ['without a session', {}],
  ['with a session', NUMBERED],
])('a PUT %s', (_, session) => {
  it.each(CONDITIONS)('refuses a collection, and keeps its content and TTL: %o', async (condition) => {
    storeMap();
    apply({ op: 'expire', key: 'a', when: 'always', in: 60_000 });
    const { status, text } = await send('PUT', { ...session, ...condition });
    expect([status, JSON.parse(text)]).toMatchObject([409, { code: 'WRONG_TYPE', outcome: 'not-applied' }]);
    expect(group.numbers).toHaveLength(session === NUMBERED ? 1 : 0);
    expect(storeMap()).toMatchObject({ value: 2 });
    group.time += 60_000;
    expect((await send('PUT', session)).status).toBe(204);
  });

  it('does not replace a collection that is created after the check', async () => {
    before('transaction', 1, storeMap);
    const { status } = await send('PUT', { ...session, 'if-none-match': OLD });
    expect(status).toBe(session === NUMBERED ? 412 : 409);
    expect(storeMap()).toMatchObject({ value: 2 });
  });

  it('obeys the condition *, also for an empty value', async () => {
    expect((await send('PUT', { ...session, 'if-match': '*' })).status).toBe(412);
    expect((await send('PUT', { ...session, 'if-none-match': '*' }, '')).status).toBe(204);
    expect((await send('PUT', { ...session, 'if-none-match': '*' })).status).toBe(412);
    expect((await send('PUT', { ...session, 'if-match': '*' })).status).toBe(204);
    expect(stored()).toMatchObject({ value: 'new' });
  });
});

it.each<[Record<string, string>, KvResult, number]>([
  [{}, { kind: 'ok' }, 204],
  [{ 'if-match': OLD }, { kind: 'results', results: [{ kind: 'ok' }] }, 204],
])(
  'a resent PUT with %o repeats the result %o that its session has stored',
  async (condition, result, status) => {
    group.execute = async () => ({ result, at: cursor(2, 1) });
    expect((await send('PUT', { ...NUMBERED, ...condition })).status).toBe(status);
    storeMap();
    expect((await send('PUT', { ...NUMBERED, ...condition })).status).toBe(status);
  },
);
