import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Actions, runAdmin, runProgram } from '@smalti/cli/internal';
import { silentLogger } from '@smalti/core';
import { defineService } from '@smalti/machine';
import { expect, it, onTestFinished } from 'vitest';
import { openSmalti } from '../src/index.ts';

const password = 'the-password-of-these-tests';
const adminToken = 't'.repeat(32);
const HOUR_MS = 3_600_000;

interface Plan {
  readonly prefix: string;
  readonly name: string;
  readonly count?: number;
  readonly delayMs?: number;
  readonly input?: unknown;
}

/** Opens a node whose action `mail` always fails. `restart` deploys code with another name for `timer`. */
async function openNode() {
  const folder = mkdtempSync(join(tmpdir(), 'smalti-tasks-'));
  const open = (timer: string) => {
    const machine = defineService({
      name: 'example.com/mailer',
      state: {},
      commands: {
        plan(_state, { prefix, name, count = 1, delayMs = HOUR_MS, input }: Plan, { schedule }) {
          for (let id = 0; id < count; id++) schedule(`${prefix}${id}`, delayMs, name, input);
        },
        [timer]: () => {},
      },
      actions: { mail: { maxAttempts: 1, run: () => Promise.reject(new Error('down')) } },
    });
    return openSmalti({
      machine,
      data: folder,
      password,
      adminToken,
      http: '127.0.0.1:0',
      logger: silentLogger,
    });
  };
  let node = await open('timer');
  onTestFinished(async () => {
    await node.close();
    rmSync(folder, { recursive: true });
  });
  const smalti = async (...args: string[]) => {
    let text = '';
    const write = (more: string) => (text += more);
    const output = { out: write, error: write };
    const actions: Pick<Actions, 'admin'> = {
      admin: (settings) => runAdmin({ ...settings, password }, output),
    };
    const words = [...args, '--http', `${node.servers.http}`];
    const token = args.includes('--token') || args[0] === 'status' ? [] : ['--token', adminToken];
    return { code: await runProgram([...words, ...token], actions as Actions, output), text };
  };
  const keys = async (...filter: string[]): Promise<string[]> =>
    JSON.parse((await smalti('tasks', '--json', ...filter)).text).tasks.map(
      ({ key }: { key: string }) => key,
    );
  return {
    smalti,
    keys,
    plan: (plan: Plan) => node.commands.plan(plan),
    async fail(prefix: string, count: number) {
      await node.commands.plan({ prefix, name: 'mail', count, delayMs: 0 });
      await expect
        .poll(() => keys('--state', 'failed', '--prefix', prefix), { timeout: 20_000 })
        .toHaveLength(count);
    },
    async send(path: string, secret = adminToken) {
      const response = await fetch(`http://${node.servers.http}${path}`, {
        method: path.startsWith('/admin') ? 'POST' : 'GET',
        headers: { authorization: `Bearer ${secret}` },
      });
      return (await response.json()) as { tasks: object[]; next: string | null; code?: string };
    },
    async restart(timer: string) {
      await node.close();
      node = await open(timer);
    },
  };
}

it('lists, retries and cancels only the tasks that match all filters, and audits the counts', async () => {
  const { smalti, keys, plan, fail } = await openNode();
  await fail('a +&ü/', 2);
  await fail('b/', 1);
  await plan({ prefix: 'b/later', name: 'mail' });
  await plan({ prefix: 'c/', name: 'timer', count: 600 });
  await smalti('hold-tasks');
  expect(await keys('--name', 'mail', '--state', 'pending')).toEqual(['b/later0']);
  expect(await keys('--prefix', 'b/')).toEqual(['b/0', 'b/later0']);
  expect((await smalti('tasks', '--name', 'typo')).text).toContain('there are no such tasks');

  expect(await smalti('retry-tasks', '--prefix', 'a +&ü')).toEqual({ code: 0, text: 'retried 2 tasks\n' });
  expect(await keys('--state', 'failed')).toEqual(['b/0']);
  expect(await smalti('cancel-tasks', '--name', 'timer')).toEqual({ code: 0, text: 'cancelled 600 tasks\n' });
  expect((await smalti('cancel-tasks', '--name', 'mail', '--state', 'failed')).text).toBe(
    'cancelled 1 task\n',
  );
  expect(await keys()).toEqual(['a +&ü/0', 'a +&ü/1', 'b/later0']);
  const { text } = await smalti('audit');
  expect(text).toMatch(/retry 2 tasks \(prefix a \+&ü\) +done/);
  expect(text).toMatch(/cancel 1 task \(name mail, state failed\) +done/);
});

it('changes nothing without a filter, with an empty one, or without the token', async () => {
  const { smalti, keys, plan, send } = await openNode();
  await plan({ prefix: 'a/', name: 'timer' });
  for (const filter of [
    [],
    ['--prefix', ''],
    ['--name', ''],
    ['--state', 'dead'],
    ['a/0', '--state', 'pending'],
  ])
    expect(await smalti('cancel-tasks', ...filter)).toMatchObject({ code: 2 });
  expect(await smalti('retry-tasks', '--state', 'pending')).toEqual({
    code: 2,
    text: expect.stringContaining('run-task'),
  });
  for (const query of [
    '',
    'name=timer&key=a/0',
    'prefix=',
    'name=&state=pending',
    'state=',
    'state=pending&prefix',
    'name=timer&state',
    'state=pending&=b/',
  ])
    expect(await send(`/admin/tasks/cancel-all?${query}`)).toMatchObject({ code: 'BAD_REQUEST' });
  expect(await send('/admin/tasks/cancel-all?prefix=a?x')).toMatchObject({ changed: 0 });
  expect(await send('/admin/tasks/cancel-all?name=timer', password)).toMatchObject({ code: 'UNAUTHORIZED' });
  expect(await keys()).toEqual(['a/0']);
});

it('finds a task behind many others', async () => {
  const { keys, plan, send } = await openNode();
  for (let part = 0; part < 21; part++) await plan({ prefix: `a/${part}/`, name: 'timer', count: 1_000 });
  await plan({ prefix: 'z/', name: 'mail' });
  const first = await send('/tasks?name=mail');
  expect(first).toMatchObject({ tasks: [], notices: [expect.stringContaining('next page')] });
  expect(await send(`/tasks?name=mail&after=${first.next}`)).toMatchObject({
    tasks: [{ key: 'z/0' }],
    next: null,
  });
  expect(await keys('--name', 'mail')).toEqual(['z/0']);
});

it('shows inputs to the admin token only, with tags, and their start in a table', async () => {
  const { smalti, plan, send } = await openNode();
  const text = `\u009b${'x'.repeat(300_000)}`;
  await plan({ prefix: 'a/', name: 'mail', count: 6, input: { at: new Date(0), text } });
  const input = { at: { $date: '1970-01-01T00:00:00.000Z' }, text };
  expect(JSON.parse((await smalti('tasks', '--json')).text).tasks).toMatchObject(Array(6).fill({ input }));
  expect((await smalti('tasks')).text).toMatch(/INPUT\n(a\/\d .* \{"at":\{"\$date":.*\\u009bx{1,20}…\n){6}$/);
  expect((await send('/tasks')).tasks).toHaveLength(4);

  const { tasks } = await send('/tasks', password);
  expect(tasks.map((task) => 'input' in task)).toEqual(Array(6).fill(false));
  expect(await smalti('tasks', '--token', 'w'.repeat(32))).toEqual({
    code: 0,
    text: expect.stringMatching(/ERROR\n(a\/\d .*\n){6}Inputs are missing/),
  });
});

it('warns of tasks without a handler until they are cancelled', async () => {
  const { smalti, plan, send, restart } = await openNode();
  await plan({ prefix: 'a/', name: 'timer', count: 3 });
  expect(await send('/status')).toMatchObject({ unhandledTasks: [] });
  await restart('renamed');
  for (const command of ['tasks', 'status'])
    expect((await smalti(command)).text).toMatch(
      /warning: 3 pending tasks of timer .* smalti cancel-tasks --name timer --state pending\n/,
    );
  expect(await send('/status')).toMatchObject({ unhandledTasks: [{ name: 'timer', pending: 3 }] });
  await smalti('cancel-tasks', '--name', 'timer');
  expect((await smalti('status')).text).not.toContain('pending task');
});
