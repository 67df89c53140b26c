import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Actions, runAdmin, runProgram } from '@smalti/cli/internal';
import { defineService, type InputSchema } from '@smalti/machine';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { issueTicket, mapOf, openSmalti } from '../src/index.ts';
import { testService } from '../src/testing/test-service.ts';

const password = 'the-password-of-these-tests';
const [adminToken, ticketKey] = ['t'.repeat(32), 'k'.repeat(32)];
const TYPED_KEY = '../ü +&?#%\u001b[2J';
const KEYS = ['', TYPED_KEY, '\ufeff\0\ud800'];
const validate = vi.fn((value: unknown): object => ({ value }));
const schema = {
  '~standard': { version: 1, validate: (value: unknown) => validate(value) },
} as InputSchema<undefined>;
const mail = vi.fn(() => Promise.reject(new Error('down\u009b')));
const machine = defineService({
  name: 'example.com/mailer',
  state: { notes: mapOf<string>() },
  commands: {
    strict: { schema, run() {} },
    plan(_state, name: string, { schedule }) {
      for (const key of KEYS) schedule(key, 0, name);
      schedule('later', 600_000, name);
    },
  },
  actions: { mail: { maxAttempts: 1, run: mail } },
});

const data = mkdtempSync(join(tmpdir(), 'smalti-tasks-'));
const open = () =>
  openSmalti({ machine, data, password, adminToken, ticketKey, http: '127.0.0.1:0', logger: { error() {} } });
let node: Awaited<ReturnType<typeof open>>;
const awaitFailures = () =>
  vi.waitFor(
    async () => expect(await node.scheduled.list({ state: 'failed' })).toHaveLength(KEYS.length),
    10_000,
  );
beforeAll(async () => {
  node = await open();
  await node.commands.plan('mail');
  await awaitFailures();
});
afterAll(async () => {
  await node.close();
  rmSync(data, { recursive: true });
});

async function smalti(...args: string[]) {
  let text = '';
  const write = (more: string) => (text += more);
  const output = { out: write, error: write };
  const actions: Pick<Actions, 'admin'> = { admin: (settings) => runAdmin(settings, output) };
  const code = await runProgram(
    [...args, '--http', `${node.servers.http}`, '--token', adminToken],
    actions as Actions,
    output,
  );
  return { code, text };
}

function send(path: string, secret = adminToken, headers = {}) {
  return fetch(`http://${node.servers.http}${path}`, {
    method: path.startsWith('/admin') ? 'POST' : 'GET',
    headers: { authorization: `Bearer ${secret}`, ...headers },
  });
}

it('lists tasks in pages, without control characters', async () => {
  const { text } = await smalti('tasks', '--state', 'failed');
  expect(text).toMatch(/%\\u001b\[2J +mail +failed +\S+Z +1 +- +exception: .*down\\u009b/);
  expect(text).not.toContain('later');
  expect((await smalti('tasks')).text).toMatch(/later +mail +pending/);
  const { next } = JSON.parse((await smalti('tasks', '--limit', '2', '--json')).text);
  expect(await (await send(`/tasks?after=${next}`, password)).json()).toMatchObject({
    tasks: [
      { key: 'later', nextAt: expect.any(Number), mayBeRunning: false },
      { key: KEYS[2], encodedKey: '%ef%bb%bf%00%ed%a0%80' },
    ],
    next: null,
  });
  expect((await smalti('schedules')).text).toContain('smalti tasks');
});

it('retries a failed task with any key, and audits that', async () => {
  mail.mockClear();
  for (const key of ['', TYPED_KEY]) expect(await smalti('retry-task', key)).toMatchObject({ code: 0 });
  expect((await send('/admin/tasks/retry?key=%ef%bb%bf%00%ed%a0%80')).status).toBe(200);
  await awaitFailures();
  expect(mail).toHaveBeenCalledTimes(3);
  expect(await smalti('retry-task', 'later')).toEqual({
    code: 1,
    text: expect.stringContaining('failed task later not found'),
  });
  expect((await smalti('audit')).text).toContain('retry task ../');
});

it('refuses tickets, other sites, a retry without the token, and invalid parameters', async () => {
  const ticket = await issueTicket({
    key: ticketKey,
    subject: 'ada',
    ttlMs: '5m',
    grants: { commands: true, queries: true },
  });
  for (const path of ['/tasks', '/admin/tasks/retry?key='])
    expect((await send(path, ticket)).status).toBe(403);
  const otherSite = { origin: 'https://example.com', 'sec-fetch-site': 'cross-site' };
  expect((await send('/tasks', password, otherSite)).status).toBe(403);
  expect((await send('/admin/tasks/retry?key=', password)).status).toBe(401);
  for (const path of ['/tasks?state=dead', '/tasks?after=%ff', '/admin/tasks/retry'])
    expect((await send(path)).status).toBe(400);
});

it.each([
  ['strict', 'invalid-input'],
  ['mail', 'exception'],
])('testService warns of each failed task of %s', async (handler, reason) => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  const error = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => void vi.restoreAllMocks());
  const service = testService(machine);
  await service.commands.plan(handler);
  validate.mockReturnValue({ issues: [{ message: 'the schema was edited' }] });
  await service.advance(1);
  expect(warn.mock.calls.map(([, fields]) => fields)).toMatchObject(
    KEYS.map((task) => ({ task, handler, reason, attempts: 1 })),
  );
  expect(error.mock.calls[0]?.[1].task).toBe(handler === 'mail' ? KEYS[0] : undefined);
});
