import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { silentLogger } from '@smalti/core';
import { defineService, mapOf, openSmalti } from 'smalti';
import { expect, it, onTestFinished } from 'vitest';
import { axeViolations, TestBrowser } from '../../processes/browser.ts';
import { saveScreenshot } from '../../processes/dashboard-driver.ts';
import { freePort } from '../../processes/index.ts';
import { faultyService } from '../../src/faulty-service.ts';

const KEY = '<img src=x> Zoë';
const board = defineService({
  name: 'example.com/board',
  state: { cards: mapOf<unknown>() },
  commands: {
    put: { internal: true, run: ({ cards }, [key, value]: [string, unknown]) => void cards.set(key, value) },
    plan: (_, key: string, { schedule }) => schedule(key, 3_600_000, 'put', [key, 'ran']),
  },
  queries: { get: ({ cards }, key: string) => cards.get(key) },
});

it('the dashboard follows the calls, maps and tasks of a service', {
  ...needs('chromium'),
  timeout: 90_000,
}, async () => {
  await using node = await openSmalti({
    inMemory: true,
    machine: faultyService,
    http: '127.0.0.1:0',
    logger: silentLogger,
  });
  await using browser = await TestBrowser.open();
  const page = await browser.page(`http://${node.servers.http}/`);
  const cells = (table: string, name: string) => {
    const has = page.getByRole('rowheader', { name, exact: true });
    const row = page.locator(`#service-${table} tr`, { has });
    return expect.poll(() => row.locator('td > :first-child').allTextContents(), { timeout: 20_000 });
  };
  await page.getByRole('link', { name: 'Service', exact: true }).click();
  expect(await page.locator('#views a:visible').allTextContents()).toEqual(['Cluster', 'Service']);
  await cells('maps', 'rows').toEqual(['0']);
  expect(await page.locator('#service-failed').isVisible()).toBe(false);

  await node.commands.fill({ key: 'a', length: 36 });
  await node.commands.scheduleMistake(KEY);
  await cells('maps', 'rows').toEqual(['1']);
  await cells('calls', 'fill').toEqual(['command', '1', '0', '0']);
  await cells('calls', 'mistake').toEqual(['command', '0', '0', '1']);
  await cells('tasks', 'mistake').toEqual(['–', '0', '1']);
  await cells('failed', KEY).toEqual(['mistake', expect.stringContaining('TypeError: a mistake'), '1']);
  expect(await page.locator('main img').count()).toBe(0);
  expect(await axeViolations(page)).toEqual([]);
  await saveScreenshot(page, 'service', { fullPage: true });
  expect(browser.pageErrors).toEqual([]);
});

it('an operator reads rows, calls handlers and controls tasks', {
  ...needs('chromium'),
  timeout: 120_000,
}, async () => {
  const adminToken = 't'.repeat(32);
  await using node = await openSmalti({
    inMemory: true,
    machine: board,
    adminToken,
    http: '127.0.0.1:0',
    logger: silentLogger,
  });
  for (let id = 10; id < 40; id++) await node.commands.put([`card/${id}`, { due: new Date(id) }]);
  for (const key of [KEY, 'purge']) await node.commands.plan(key);
  await using browser = await TestBrowser.open();
  const page = await browser.page(`http://${node.servers.http}/#token=${adminToken}`);
  const text = (selector: string) =>
    expect.poll(async () => (await page.locator(selector).allInnerTexts()).join(), { timeout: 20_000 });
  const click = async (role: 'link' | 'button', ...names: string[]) => {
    for (const name of names) await page.getByRole(role, { name, exact: true }).click();
  };
  const inspect = async (name: string) => {
    expect(await page.locator('img').count()).toBe(0);
    expect(await axeViolations(page)).toEqual([]);
    await saveScreenshot(page, name, { fullPage: true });
  };
  const call = async (label: string, input: string, ...confirmation: string[]) => {
    await page.locator('#call-name').selectOption({ label });
    await page.locator('#call-input').fill(input);
    await click('button', 'Call', ...confirmation);
  };

  await click('link', 'Service');
  await call('put', '["a", 1234567890123456789]', 'Run the command');
  await text('#call-result').toMatch(/^Invalid body.*1234567890123456789(?!.*applied)/);
  await call('put', JSON.stringify([KEY, { title: KEY }]), 'Run the command');
  await text('#call-result').toContain('was applied');
  await call('get', JSON.stringify(KEY));
  await text('#call-result').toContain(KEY);
  await inspect('service-call');

  await click('link', 'List, run or cancel tasks');
  await text('#tasks').toContain('purge');
  await click('button', 'Hold tasks', 'Hold');
  await text('#task-hold').toContain('Tasks have been held');
  await inspect('service-tasks');
  await click(
    'button',
    `Cancel ${KEY}`,
    'Cancel the task',
    'Release tasks',
    'Release',
    'Run now purge',
    'Run now',
  );
  await text('#tasks-view').toContain('There are no tasks');
  expect(await page.locator('#task-hold').isVisible()).toBe(false);

  await click('link', 'Service', 'cards');
  await click('button', KEY);
  await text('#rows pre:visible').toContain(`"title": "${KEY}"`);
  await inspect('service-rows');
  await click('button', 'Next');
  await text('#rows').toMatch(/^Key.*\ncard\/29.*purge/s);
  await page.locator('#row-prefix').fill('card/17');
  await click('button', 'Find');
  await text('#rows :is(th, td):visible').toBe('Key,due,card/17,1970-01-01T00:00:00.017Z');
  await click('button', 'Lock changes');
  await text('#rows-view').toMatch(/needs the admin token.*changes\.$/);
  expect(browser.pageErrors.filter((error) => !error.includes('status of 400'))).toEqual([]);
});

it('an operator finds tasks without a handler, and retries and cancels those of a filter', {
  ...needs('chromium'),
  timeout: 120_000,
}, async () => {
  let isDown = true;
  const define = (timer: string) =>
    defineService({
      name: 'example.com/timers',
      state: {},
      commands: {
        plan(_state, _input: undefined, { schedule }) {
          for (const key of ['a/1', 'a/2', KEY]) schedule(key, 0, 'mail', { to: KEY, text: 'x'.repeat(999) });
          for (const key of ['timer/1', 'timer/2']) schedule(key, 3_600_000, timer);
        },
        [timer]: () => {},
      },
      actions: {
        mail: { maxAttempts: 1, run: async () => (isDown ? Promise.reject(new Error('down')) : null) },
      },
    });
  const [adminToken, data] = ['t'.repeat(32), mkdtempSync(join(tmpdir(), 'smalti-page-'))];
  onTestFinished(() => rmSync(data, { recursive: true }));
  const options = { adminToken, data, http: '127.0.0.1:0', logger: silentLogger };
  const first = await openSmalti({ ...options, machine: define('escalate') });
  await first.commands.plan();
  await expect.poll(() => first.scheduled.list({ state: 'failed' }), { timeout: 20_000 }).toHaveLength(3);
  await first.close();
  isDown = false;
  await using node = await openSmalti({ ...options, machine: define('renamed') });
  await using browser = await TestBrowser.open();
  const page = await browser.page(`http://${node.servers.http}/#token=${adminToken}`);
  const texts = (selector: string) =>
    expect.poll(() => page.locator(selector).allInnerTexts(), { timeout: 20_000 });
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const find = async (name: string, prefix: string) => {
    await page.locator('#task-name').fill(name);
    await page.locator('#task-prefix').fill(prefix);
    await click('Find');
  };

  await texts('#unhandled-tasks').toEqual([expect.stringContaining('2 pending tasks of escalate')]);
  await page.getByRole('link', { name: 'Service', exact: true }).click();
  await page.getByRole('link', { name: 'List, run or cancel tasks' }).click();
  await texts('#tasks-bulk button').toEqual(['Retry all']);
  await texts('#tasks li:first-child .input').toEqual([expect.stringMatching(/^Input: .{200}…$/)]);
  await find('mail', 'a/');
  await texts('#tasks .key').toEqual(['a/1', 'a/2']);
  for (const width of [375, 1_280]) {
    await page.setViewportSize({ width, height: 800 });
    await saveScreenshot(page, `service-task-filters-${width}`, { fullPage: true });
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
  }
  expect(await page.locator('img').count()).toBe(0);
  expect(await axeViolations(page)).toEqual([]);
  await click('Retry all');
  await texts('#question-title').toEqual(['Retry 2 failed tasks of "mail" with the key prefix "a/"?']);
  await click('Retry the tasks');
  await texts('#status').toEqual(['Retried 2 tasks.']);

  await find('escalate', '');
  await texts('#tasks .key').toEqual(['timer/1', 'timer/2']);
  await click('Cancel all');
  await click('Cancel the tasks');
  await texts('#status').toEqual(['Cancelled 2 tasks.']);
  await texts('#unhandled-tasks:visible').toEqual([]);

  await find('', '');
  await texts('#tasks .key').toEqual([KEY]);
  await click('Lock changes');
  await texts('#tasks .input').toEqual(['']);
  await texts('#tasks-bulk button').toEqual([]);
  expect(browser.pageErrors).toEqual([]);
});

it('an operator sees the indexes, and reads rows through one', {
  ...needs('chromium'),
  timeout: 120_000,
}, async () => {
  type Card = { board: string; rank: number; slug: string; title: string; [KEY]?: string };
  const name = 'example.com/indexed';
  const cards = mapOf<Card>().index('byBoard', ['board', '-rank']);
  const earlier = defineService({
    name,
    state: { cards: cards.index('byTitle', ['title']) },
    commands: {
      fill(state) {
        const title = 'A long title. '.repeat(20);
        for (let rank = 0; rank < 50; rank++)
          state.cards.set(`card/${rank}`, { board: `b${rank % 2}`, rank, slug: `s${rank}`, title });
        state.cards.set(KEY, { board: KEY, rank: 0, slug: 's0', title: KEY, [KEY]: KEY });
      },
    },
  });
  const machine = defineService({ name, state: { cards: cards.unique('bySlug', ['slug']) }, commands: {} });
  const [adminToken, data] = ['t'.repeat(32), mkdtempSync(join(tmpdir(), 'smalti-page-'))];
  onTestFinished(() => rmSync(data, { recursive: true }));
  const options = { adminToken, data, http: '127.0.0.1:0', logger: silentLogger };
  const first = await openSmalti({ ...options, machine: earlier });
  await first.commands.fill();
  await first.close();
  await using node = await openSmalti({ ...options, machine });
  await using browser = await TestBrowser.open();
  const page = await browser.page(`http://${node.servers.http}/#token=${adminToken}`);
  const texts = (selector: string) =>
    expect.poll(() => page.locator(selector).allInnerTexts(), { timeout: 20_000 });
  const inspect = async (picture: string) => {
    for (const width of [375, 1_280]) {
      await page.setViewportSize({ width, height: 800 });
      await saveScreenshot(page, `${picture}-${width}`, { fullPage: true });
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(width);
    }
    expect(await page.locator('img').count()).toBe(0);
    expect(await axeViolations(page)).toEqual([]);
  };
  const find = async (where: string) => {
    await page.locator('#row-where').fill(where);
    await page.getByRole('button', { name: 'Find' }).click();
  };

  await page.getByRole('link', { name: 'Service', exact: true }).click();
  await texts('#service-indexes tbody th').toEqual(['byBoard', '(undeclared)', 'bySlug']);
  await texts('#service-index-warnings li').toEqual([
    expect.stringContaining('smalti drop-index cards title'),
    expect.stringContaining(`such as "${KEY}" and "card/0"`),
  ]);
  await inspect('service-indexes');

  await page.getByRole('link', { name: 'byBoard' }).click();
  await texts('#rows thead th').toEqual(['Key', 'board', 'rank', 'slug', 'title', KEY]);
  await page.getByRole('button', { name: KEY }).click();
  await inspect('service-index-rows');
  await find('"b1"');
  await texts('#rows tbody:nth-of-type(1) th').toEqual(['card/49']);
  await page.getByRole('button', { name: 'Next' }).click();
  await texts('#rows tbody th').toEqual(['card/9', 'card/7', 'card/5', 'card/3', 'card/1']);
  await page.getByLabel('Reverse').check();
  await find('["b0"]');
  await texts('#rows tbody:nth-of-type(1) th').toEqual(['card/0']);
  await find('b1');
  await texts('#rows-list .notices').toEqual([expect.stringContaining('double quotes')]);
  expect(await page.locator('#rows').isVisible()).toBe(false);
  await page.getByLabel('Order by').selectOption({ label: 'bySlug (slug)' });
  await texts('#rows thead th:nth-child(2)').toEqual(['slug']);
  await texts('#rows-list .notices').toEqual(['']);

  await page.getByRole('link', { name: 'Service', exact: true }).click();
  await page.getByRole('button', { name: 'Lock changes' }).click();
  await texts('#service-index-warnings li:last-child').toEqual([
    expect.stringContaining('smalti rows names'),
  ]);
  expect(browser.pageErrors.filter((error) => !error.includes('status of 400'))).toEqual([]);
});

it('the round trips between nodes with addresses as ids fit the page', {
  ...needs('chromium'),
  timeout: 90_000,
}, async () => {
  const peers = await Promise.all([1, 2, 3].map(async () => `127.0.0.1:${await freePort()}`));
  const shared = { machine: board, peers, key: 'k'.repeat(32), http: '127.0.0.1:0', logger: silentLogger };
  const folder = mkdtempSync(join(tmpdir(), 'smalti-page-'));
  const nodes = await Promise.all(
    peers.map((listen, at) => openSmalti({ ...shared, listen, data: join(folder, `${at}`) })),
  );
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.close()));
    rmSync(folder, { recursive: true });
  });
  await using browser = await TestBrowser.open();
  const page = await browser.page(`http://${nodes[0]?.servers.http}/`);
  await expect.poll(() => page.locator('#distances').textContent(), { timeout: 20_000 }).toMatch(/^[^–]+$/);
  for (const width of [375, 800, 1_280]) {
    await page.setViewportSize({ width, height: 800 });
    const overflows =
      "[...document.querySelectorAll('html, #distances')].map((each) => each.scrollWidth - each.clientWidth)";
    expect(await page.evaluate(overflows)).toEqual([0, 0]);
  }
  await saveScreenshot(page, 'round-trips', { fullPage: true });
});
