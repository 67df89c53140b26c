import { needs } from '@smalti/config/requirements';
import { silentLogger } from '@smalti/core';
import { defineService, mapOf, openSmalti } from 'smalti';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { TestBrowser } from '../../processes/browser.ts';
import { PHONE_VIEWPORT, PhonePage } from '../../processes/phone-page.ts';

const TOKEN = 't'.repeat(32);
const PASSWORD = 'p'.repeat(32);
const OPTIONS = { inMemory: true, adminToken: TOKEN, http: '127.0.0.1:0', logger: silentLogger } as const;
const LONG_INPUT = `${'word '.repeat(80)}the end`;
const SUITE = { ...needs('chromium'), timeout: 120_000 };

const fail = { maxAttempts: 1, run: async (_input: string) => Promise.reject(new Error('down')) };
const shop = defineService({
  name: 'example.com/shop',
  state: { orders: mapOf<Record<string, string>>() },
  commands: {
    plan(_state, [name, ...keys]: ['sendMail' | 'charge', ...string[]], { schedule }) {
      for (const key of keys) schedule(key, 0, name, LONG_INPUT);
    },
    fill({ orders }) {
      const fields = [...'abcdefghi'].map((name) => [name, 'A long text. '.repeat(9)]);
      for (let id = 100; id < 170; id++) orders.set(`order/${id}`, Object.fromEntries(fields));
      orders.set('draft/1', {});
    },
  },
  actions: { sendMail: fail, charge: fail },
});

let browser: TestBrowser;

/** Opens the dashboard as a user who knows the password, and goes to `hash` with changes unlocked. */
async function openDashboard(address: unknown, hash: string, token = TOKEN): Promise<PhonePage> {
  const page = await browser.page(`http://${address}/#token=${token}`, {
    viewport: PHONE_VIEWPORT,
    httpCredentials: { username: 'default', password: PASSWORD },
  });
  onTestFinished(() => page.close());
  const user = new PhonePage(page);
  await user.texts('#state').toEqual(['The only node is healthy']);
  await page.goto(`http://${address}/${hash}`);
  return user;
}

async function openNode() {
  const node = await openSmalti({ ...OPTIONS, password: PASSWORD });
  onTestFinished(() => node.close());
  const key = (name: string, method = 'GET', body: string | null = null) =>
    fetch(`http://${node.servers.http}/kv/${name}`, {
      method,
      body,
      headers: { authorization: `Bearer ${PASSWORD}` },
    });
  return { node, key };
}

async function openShop() {
  const node = await openSmalti({ ...OPTIONS, password: PASSWORD, machine: shop });
  onTestFinished(() => node.close());
  const failedKeys = async () =>
    (await node.scheduled.list({ state: 'failed', limit: 1_000 })).map(({ key }) => key);
  async function planFailures(name: 'sendMail' | 'charge', keys: readonly string[]): Promise<void> {
    await node.commands.plan([name, ...keys]);
    await expect.poll(failedKeys, { timeout: 30_000 }).toEqual(expect.arrayContaining([...keys]));
  }
  return { node, failedKeys, planFailures };
}

const numbered = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`);

describe('the dashboard with a password, at 390 px and with the keyboard alone', SUITE, () => {
  beforeAll(async () => {
    browser = await TestBrowser.open();
  }, 60_000);
  afterEach(() => expect(browser.pageErrors.splice(0)).toEqual([]));
  afterAll(() => browser[Symbol.asyncDispose]());

  it('cancels the tasks of the filter on the screen, and only those that it has counted', async () => {
    const { node, failedKeys, planFailures } = await openShop();
    await planFailures('sendMail', numbered('mail/', 3));
    await planFailures('charge', numbered('charge/', 105));
    const user = await openDashboard(node.servers.http, '#service/tasks/failed');
    await user.type('Name of the command', 'sendMail ');
    await user.press('Cancel all');
    await user.texts('#question-title').toEqual(['Cancel 3 failed tasks of "sendMail"?']);
    await user.texts('#tasks .key').toEqual(numbered('mail/', 3));
    await user.inspect('cancel-tasks');

    await planFailures('sendMail', ['mail/late']);
    await user.press('Cancel the tasks');
    await user.texts('#question-problem').toEqual([expect.stringContaining('matches 1 more task')]);
    expect(await failedKeys()).toHaveLength(109);
    await user.page.keyboard.press('Escape');
    await user.press('Cancel all', 'Cancel the tasks');
    await user.texts('#status').toEqual(['Cancelled 4 tasks.']);
    await user.texts('#no-tasks').toEqual(['There are no failed tasks of "sendMail".']);
    expect(await failedKeys()).toEqual(numbered('charge/', 105).sort());

    await user.page.goBack();
    await user.press('Retry all');
    await user.texts('#question-title').toEqual(['Retry 105 failed tasks?']);
    await user.page.goForward();
    await user.texts('dialog').toEqual([]);
  });

  it('refuses to cancel all tasks once the filter has been emptied, and shows a whole input', async () => {
    const { node, planFailures } = await openShop();
    await planFailures('sendMail', ['mail']);
    const user = await openDashboard(node.servers.http, '#service/tasks//sendMail');
    await user.type('Name of the command', '');
    await user.press('Cancel all');
    await user.texts('#status').toEqual([expect.stringContaining('needs a filter')]);
    await user.press(user.page.locator('#tasks summary'));
    await user.texts('#tasks pre').toEqual([JSON.stringify(LONG_INPUT)]);
    await user.inspect('task-input');
  });

  it('does not count the next occurrence of a repeating task, which stays', async () => {
    const machine = defineService({
      name: 'example.com/reports',
      state: {},
      commands: {
        report: () => {},
        plan: (_state, _input: undefined, { schedule }) => schedule('extra', 3_600_000, 'report'),
      },
      repeat: { report: '0 7 29 2 *' },
    });
    await using node = await openSmalti({ ...OPTIONS, machine });
    await node.commands.plan();
    const user = await openDashboard(node.servers.http, '#service/tasks/pending');
    await user.texts('#tasks li').toHaveLength(2);
    await user.press('Cancel all');
    await user.texts('#question-title').toEqual(['Cancel 1 pending task?']);
    await user.press('Cancel the tasks');
    await user.texts('#status').toEqual(['Cancelled 1 task.']);
  });

  it('keeps the filter and the page of the rows in the address, and wraps an open row', async () => {
    const { node } = await openShop();
    await node.commands.fill();
    const user = await openDashboard(node.servers.http, '#service');
    const { page } = user;
    const firstKey = () => user.texts('#rows tbody:first-of-type th');
    await user.follow('orders');
    await user.type('Start of the keys', 'order/');
    await page.keyboard.press('Enter');
    await firstKey().toEqual(['order/100']);

    // The second press comes before the second page.
    const release = await user.delayRequests(/after=/);
    await user.press('Next');
    await firstKey().toEqual([]);
    await page.keyboard.press('Enter');
    release();
    await firstKey().toEqual(['order/140']);
    await page.reload();
    await firstKey().toEqual(['order/140']);
    await user.texts('.pager span').toEqual(['Page 3']);
    expect(await page.locator('#row-prefix').inputValue()).toBe('order/');
    await user.follow('Service');
    await page.goBack();
    await user.press('Next');
    await firstKey().toEqual(['order/160']);
    await user.texts(':focus').toEqual(['Next']);

    await user.press('order/161');
    await page.evaluate("document.getElementById('rows').scrollLeft = 500");
    const box = await page.locator('#rows pre:visible').boundingBox();
    expect(box).toMatchObject({ x: 16, width: PHONE_VIEWPORT.width - 32 });
    await page.evaluate("document.getElementById('rows').scrollLeft = 0");
    await user.inspect('open-row');
  });

  it('follows the lock at once, and names a wrong token', async () => {
    const { node, key } = await openNode();
    await key('greeting', 'PUT', 'hello');
    const user = await openDashboard(node.servers.http, '#data');
    await user.press(/^greeting/);
    await user.texts('#content-actions button').toEqual(['Change', 'Delete']);
    const release = await user.delayRequests(/page\/key/);
    await user.press('Lock changes');
    expect(await user.page.locator('#content-actions button').count()).toBe(0);
    release();

    await user.press('Unlock changes');
    for (const token of ['another-token', '€uro', 'two words']) {
      await user.page.getByLabel('Token').fill(token);
      await user.press('Unlock');
      await user.texts('#question-problem').toEqual([expect.stringMatching(/^Wrong token/)]);
    }
    await user.page.getByLabel('Token').fill(` ${TOKEN} `);
    await user.press('Unlock');
    await user.texts('#content-actions button').toEqual(['Change', 'Delete']);

    const other = await openDashboard(node.servers.http, '#data', 'an-earlier-token');
    await other.texts('#status').toEqual([expect.stringMatching(/^Wrong token.*locked/)]);
    await other.texts('#lock').toEqual(['Unlock changes']);
    await other.texts('#keys .key').toEqual(['greeting']);
  });

  it('lists each key once, and shows nothing of another key or of a deleted one', async () => {
    const { node, key } = await openNode();
    for (const name of ['a', 'b', ...numbered('many/', 60)]) await key(name, 'PUT', name);
    const user = await openDashboard(node.servers.http, '#data');
    await user.texts('#keys li').toHaveLength(50);
    const release = await user.delayRequests(/page\/keys/);
    await user.press('Show', 'Show');
    release();
    await user.texts('#keys li').toHaveLength(50);
    await user.button('More keys').dblclick();
    await user.texts('#keys li').toHaveLength(62);

    await user.press(/^a string/);
    await user.texts('#content pre').toEqual(['a']);
    await key('b', 'DELETE');
    await user.press(/^b string/);
    await user.texts('#content-facts').toEqual([expect.stringContaining('does not exist')]);
    await user.texts('#content :is(pre, button)').toEqual([]);
    await user.texts('#data-state').toEqual(['61 keys on this node.']);

    await user.type('Key prefix', 'many/59');
    await user.press('Show', /^many\/59/);
    await user.page.reload();
    await user.texts('#content pre').toEqual(['many/59']);
    await user.texts('#keys .key').toEqual(['many/59']);
    await user.inspect('open-key');
  });

  it('deletes only the value that it has shown, and cannot be dismissed once the request has left', async () => {
    const { node, key } = await openNode();
    await key('greeting', 'PUT', 'hello');
    const user = await openDashboard(node.servers.http, '#data');
    await user.press(/^greeting/, 'Delete greeting');
    await key('greeting', 'PUT', 'good day');
    await user.press('Delete key');
    await user.texts('#question-problem').toEqual([expect.stringContaining('has changed')]);
    await user.press('Cancel', /^greeting/);
    await user.texts('#content pre').toEqual(['good day']);

    const release = await user.delayRequests(/kv\/greeting/);
    await user.press('Delete greeting', 'Delete key');
    for (const name of ['Enter', 'Escape', 'Escape', 'Escape']) await user.page.keyboard.press(name);
    await user.texts('dialog .actions > *').toEqual(['Waiting for the cluster…', 'Delete key']);
    await user.inspect('waiting-dialog');
    release();
    await user.texts('#status').toEqual(['Deleted greeting.']);
    await user.texts('dialog, #content, #keys li').toEqual([]);
    expect((await key('greeting')).status).toBe(404);
  });

  it('refuses to delete a collection that has more entries than the dialog counts', async () => {
    const { node } = await openNode();
    const users = node.map<number>('users');
    await users.set('ada', 1);
    const user = await openDashboard(node.servers.http, '#data');
    await user.press(/^users/, 'Delete users');
    await user.texts('#question-text').toEqual([expect.stringContaining('its 1 entry')]);
    await users.set('grace', 2);
    await user.press('Delete key');
    await user.texts('#question-problem').toEqual([expect.stringContaining('a hash of 2 entries')]);
    expect(await users.size()).toBe(2);
  });

  it('retries a job once, and deletes only the jobs that it has counted', async () => {
    const { node } = await openNode();
    const mails = node.queue<string>('mails', { attempts: 1 });
    async function putDead(...values: string[]): Promise<void> {
      await mails.putAll(values);
      for (const _ of values) await (await mails.take())?.retry(0);
    }
    await putDead('a', 'b', 'c');
    const user = await openDashboard(node.servers.http, '#queues/mails/dead');
    const retries: string[] = [];
    user.page.on('request', (request) => request.url().includes('jobs/retry') && retries.push(request.url()));
    await user.press('Delete all');
    await user.texts('#question-title').toEqual(['Delete 3 dead jobs?']);
    await putDead('d', 'e', 'f');
    await user.page.getByRole('link', { name: 'Dead 6', includeHidden: true }).waitFor();
    await user.press(user.page.getByRole('dialog').getByRole('button', { name: 'Delete all' }));
    await user.texts('#status').toEqual(['Deleted 3 jobs.']);
    await user.texts('#jobs li').toHaveLength(3);

    const release = await user.delayRequests(/jobs\/retry/);
    await user.press(user.page.locator('#jobs summary').first(), /^Retry job/);
    await user.page.keyboard.press('Enter');
    await user.texts('#status').toEqual(['Waiting for the cluster…']);
    await user.inspect('waiting-retry');
    release();
    await user.texts('#jobs li').toHaveLength(2);
    await user.texts('#jobs:focus').toHaveLength(1);
    await user.page.keyboard.press('Tab');
    await user.page.keyboard.press('Enter');
    await user.button(/^Retry job/).dblclick({ delay: 100 });
    await user.texts('#jobs li').toHaveLength(1);
    await user.texts('#status').toEqual([expect.stringMatching(/^Retried job/)]);
    expect(retries).toHaveLength(2);
    expect(await mails.stats()).toMatchObject({ waiting: 2, dead: 1 });
  });

  it('drains the counted jobs of a queue, and reports an empty queue as a success', async () => {
    const { node } = await openNode();
    const mails = node.queue<string>('mails');
    await mails.putAll(['a', 'b', 'c']);
    const user = await openDashboard(node.servers.http, '#queues');
    await user.follow('mails');
    await user.press('Drain queue');
    await user
      .texts('#question-text')
      .toEqual([expect.stringContaining('3 waiting jobs and 0 delayed jobs')]);
    await mails.put('later');
    await user.press('Drain');
    await user.texts('#status').toEqual(['Deleted 3 jobs.']);
    await user.texts('#jobs .gist').toEqual(['"later"']);
    await user.press('Drain queue', 'Drain');
    await user.texts('#queue-facts').toEqual([expect.stringContaining('The queue is empty')]);
    await user.texts('#status').toEqual(['Deleted 1 job.']);
    await user.texts('.problem, #notice').toEqual([]);
    await user.inspect('drained');
  });

  it('counts the running jobs that can be waiting again when a drain is confirmed', async () => {
    const { node } = await openNode();
    const mails = node.queue<string>('mails');
    await mails.putAll(['a', 'b']);
    const job = await mails.take();
    const user = await openDashboard(node.servers.http, '#queues/mails');
    await user.press('Drain queue');
    await user
      .texts('#question-text')
      .toEqual([expect.stringMatching(/1 waiting job .* up to 1 job that is running/)]);
    await job?.retry(0);
    await user.press('Drain');
    await user.texts('#status').toEqual(['Deleted 2 jobs.']);
  });

  it('opens without a password under localhost and under a listed host name', async () => {
    await using node = await openSmalti({ ...OPTIONS, allowedHosts: ['smalti.example'] });
    await node.queue('mails').put('a');
    await using named = await TestBrowser.open(['--host-resolver-rules=MAP *.example 127.0.0.1']);
    const port = node.servers.http?.split(':')[1];
    for (const [host, ...buttons] of [
      ['localhost', 'Pause queue', 'Pause'],
      ['smalti.example', 'Resume queue'],
    ]) {
      const page = await named.page(`http://${host}:${port}/#token=${TOKEN}`, { viewport: PHONE_VIEWPORT });
      const user = new PhonePage(page);
      await user.follow('Queues', 'mails');
      await user.press(...buttons);
      await user.texts('#status').toEqual([expect.stringMatching(/^(Paused|Resumed) mails/)]);
    }
    const refused = await named.page(`http://other.example:${port}/`);
    expect(await refused.locator('body').textContent()).toContain('--allowed-hosts');
    expect(named.pageErrors).toEqual([]);
  });
});
