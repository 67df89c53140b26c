import { anyInput } from '@smalti/config/any-input';
import { defineService, type InputSchema } from '@smalti/machine';
import type { IssuedGrants } from '@smalti/node';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { issueTicket, mapOf, openSmalti } from '../src/index.ts';

const password = 'the-password-of-these-tests';
const ticketKey = 'k'.repeat(32);
const APP = 'https://app.example.com';
const text = {
  '~standard': {
    version: 1,
    validate: (value: unknown) =>
      typeof value === 'string' ? { value } : { issues: [{ message: 'not text' }] },
  },
} as InputSchema<string>;
const crash = (): number => {
  throw new TypeError('the card 4111 is secret');
};

const shop = defineService({
  name: 'example.com/shop',
  state: { plans: mapOf<boolean>() },
  commands: {
    grüße: { schema: text, run: (_, name, { caller }) => [name, caller] },
    draw: () => crypto.randomUUID(),
    refuse: (_state, _input: undefined, { reject }) => reject('TAKEN'),
    release: { internal: true, run: () => {} },
    crash,
    plan({ plans }, _input: undefined, { schedule }) {
      plans.set('a', true);
      schedule('later', 600_000, 'release');
      schedule('now', 0, 'mail');
    },
  },
  queries: {
    whoAmI: (_state, _input: undefined, { caller }) => caller,
    values: () => [new Date(0), 5n, Uint8Array.of(1)],
    nothing() {},
    echo: { schema: anyInput<object>(), run: (_, input) => ({ z: Object.keys(input), input }) },
    typeOf: (_, input: unknown) => typeof input,
    crash,
  },
  actions: { mail: { maxAttempts: 1, run: async () => crash() } },
});

const open = (limits = {}) =>
  openSmalti({
    inMemory: true,
    machine: shop,
    password,
    ticketKey,
    http: '127.0.0.1:0',
    allowedOrigins: APP,
    limits,
    logger: { error() {} },
  });
let node: Awaited<ReturnType<typeof open>>;
beforeAll(async () => {
  node = await open();
});
afterAll(() => node.close());

function send(method: string, path: string, headers = {}, body: string | Buffer = '') {
  return fetch(`http://${node.servers.http}${path}`, {
    method,
    headers: { authorization: `Bearer ${password}`, ...headers },
    body: body === '' ? null : new Uint8Array(Buffer.from(body)),
  });
}

async function post(path: string, headers = {}, body?: string | Buffer): Promise<Record<string, unknown>> {
  const response = await send('POST', path, headers, body);
  return { status: response.status, ...((await response.json()) as object) };
}

async function holder(subject: string, grants: IssuedGrants = { commands: true, queries: true }) {
  return { authorization: `Bearer ${await issueTicket({ key: ticketKey, subject, ttlMs: '5m', grants })}` };
}

describe('the calls of a service over HTTP', () => {
  it('keeps the order of keys', async () => {
    const response = await send('POST', '/queries/echo', {}, '{"b":1,"a":2}');
    expect(await response.text()).toContain('{"z":["b","a"],"input":{"b":1,"a":2}}');
  });

  it.each([
    ['/commands/gr%C3%BC%C3%9Fe', '\ufeff"Zoë"\r\n', { result: ['Zoë', null], index: expect.any(Number) }],
    ['/queries/values?consistency=weak', '', { result: ['1970-01-01T00:00:00.000Z', '5', 'AQ=='] }],
    ['/queries/nothing', '\n', { status: 200, result: null }],
    ['/commands/grüße', 'Zoë', { status: 400, code: 'BAD_REQUEST' }],
    ['/commands/grüße', Buffer.from('"Zoë"', 'latin1'), { status: 400, code: 'BAD_REQUEST' }],
    ['/commands/grüße', '['.repeat(99) + ']'.repeat(99), { status: 400, code: 'BAD_REQUEST' }],
    ['/commands/grüße', '1', { status: 400, reason: 'invalid-input' }],
    ['/commands/refuse', '', { status: 422, code: 'REJECTED', reason: 'TAKEN', outcome: 'not-applied' }],
    ['/commands/crash', '', { status: 500, message: expect.stringContaining('4111') }],
    ['/commands/100%', '', { status: 404, reason: 'unknown-command' }],
    ['/queries/constructor', '', { status: 404, reason: 'unknown-query' }],
    [`/commands/${'x'.repeat(257)}`, '', { status: 400 }],
    ['/commands/draw', '{}', { status: 200 }],
    ['/queries/typeOf', '{ }', { result: 'undefined' }],
    ['/queries/typeOf', 'null', { result: 'undefined' }],
    ['/commands/draw', '{"a":1}', { status: 403, message: expect.stringContaining('schema') }],
    ['/commands/release', '', { status: 403, message: expect.stringContaining('smalti command') }],
    ['/commands/mail', '', { status: 403 }],
    ['/queries/%40list', '', { status: 403 }],
  ])('answers %s with the body %s', async (path, body, expected) => {
    expect(await post(path, {}, body)).toMatchObject(expected);
  });

  it('needs POST, a credential, and a body within the limit', async () => {
    expect((await send('GET', '/commands/draw')).status).toBe(405);
    expect(await post('/commands/draw', { authorization: '' })).toMatchObject({ status: 401 });
    expect(await post('/commands/draw', {}, Buffer.alloc(2 ** 22 + 1))).toMatchObject({ status: 413 });
  });

  it('gives a ticket its caller and its grants, and no other route', async () => {
    const ada = await holder('ada', { command: ['grüße'], query: [{ prefix: 'who' }] });
    expect((await post('/commands/grüße', ada, '"a"')).result).toEqual(['a', '["","ada"]']);
    // These exceed the subject's limit of queries in flight.
    for (const { result } of await Promise.all(
      Array.from({ length: 20 }, () => post('/queries/whoAmI', ada)),
    ))
      expect(result).toBe('["","ada"]');
    for (const path of ['/commands/draw', '/queries/values'])
      expect((await post(path, ada)).code).toBe('DENIED');
    for (const path of ['/metrics', '/page/service']) expect((await send('GET', path, ada)).status).toBe(403);
    expect((await post('/sessions', await holder('ada', { queries: true }))).code).toBe('DENIED');
  });

  it('repeats a numbered reply only to the owner of the session', async () => {
    for (const owner of [{}, await holder('ada')]) {
      const first = { 'smalti-session': (await post('/sessions', owner)).session, 'smalti-number': 1 };
      const drawn = await post('/commands/draw', { ...owner, ...first });
      expect(drawn.status).toBe(200);
      expect(await post('/commands/draw', { ...owner, ...first })).toEqual(drawn);
      expect((await post('/commands/draw', { ...(await holder('bob')), ...first })).code).toBe(
        'SESSION_UNKNOWN',
      );
    }
  });

  it('limits the rate at which each subject opens sessions', async () => {
    // With this share, a subject opens 20 sessions at once, and then one in 25 seconds.
    await using strict = await open({ ticketSharePercent: 1 });
    const openSession = async (subject: string) => {
      const headers = await holder(subject);
      return (await fetch(`http://${strict.servers.http}/sessions`, { method: 'POST', headers })).json();
    };
    for (let i = 0; i < 20; i++) expect(await openSession('ada')).toHaveProperty('session');
    expect(await openSession('ada')).toMatchObject({ code: 'OVERLOADED', retryAfterMs: expect.any(Number) });
    expect(await openSession('bob')).toHaveProperty('session');
  });

  it('hides the text of an exception from any ticket, also in a repeated reply', async () => {
    const ada = await holder('ada', { all: true });
    const first = { ...ada, 'smalti-session': (await post('/sessions', ada)).session, 'smalti-number': 1 };
    for (const path of ['/commands/crash', '/commands/crash', '/queries/crash'])
      expect(await post(path, first)).toMatchObject({
        reason: 'exception',
        message: expect.not.stringContaining('4111'),
      });
  });

  it('serves only the pages of allowed origins', async () => {
    for (const path of ['/commands/draw', '/queries/values', '/sessions'])
      for (const origin of ['https://other.example.com', 'null'])
        expect((await post(path, { origin })).code).toBe('FOREIGN_PAGE');
    const preflight = await send('OPTIONS', '/commands/draw', { origin: APP, authorization: '' });
    expect(preflight.status).toBe(204);
    const calls = ['draw', 'refuse'].map((name) => send('POST', `/commands/${name}`, { origin: APP }));
    for (const { headers } of [preflight, ...(await Promise.all(calls))])
      expect(headers.get('access-control-allow-origin')).toBe(APP);
  });
});

it('shows the maps, calls and tasks of a service in the metrics and the dashboard', async () => {
  await post('/commands/plan');
  await vi.waitFor(async () => {
    expect(await (await send('GET', '/page/service')).json()).toMatchObject({
      failedTasks: [{ key: 'now', name: 'mail', attempts: 1, error: expect.stringContaining('4111') }],
    });
  }, 10_000);
  const metrics = await (await send('GET', '/metrics')).text();
  expect(metrics.replaceAll(/,?node="[^"]*"/g, '').split('\n')).toEqual(
    expect.arrayContaining([
      'smalti_service_map_keys{map="plans"} 1',
      'smalti_service_calls_total{kind="command",name="plan",outcome="ok"} 1',
      'smalti_service_calls_total{kind="action",name="mail",outcome="ok"} 0',
      'smalti_service_calls_total{kind="action",name="mail",outcome="exception"} 1',
      'smalti_service_scheduled_tasks{name="release",state="pending"} 1',
      'smalti_service_scheduled_tasks{name="mail",state="failed"} 1',
      'smalti_service_scheduled_overdue_seconds{name="release"} 0',
    ]),
  );
});
