import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import type { Page } from 'playwright-core';
import { connectSmalti } from 'smalti/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { axeViolations, TestBrowser } from '../../processes/browser.ts';
import {
  DashboardDriver,
  pauseForScreenshots,
  saveScreenshot,
  textOf,
} from '../../processes/dashboard-driver.ts';
import { killAll } from '../../processes/program.ts';
import { StartFixture } from '../../processes/start-process.ts';

const MARKUP = '<img src=x onerror=alert(1)>';
const PHONE = { viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, hasTouch: true } as const;

describe('queues, schedules and locks in the dashboard', { ...needs('chromium'), timeout: 180_000 }, () => {
  const stop = new AbortController();
  const { signal } = stop;
  const tasks: Promise<unknown>[] = [];
  let place: StartFixture;
  let browser: TestBrowser;
  let smalti: Awaited<ReturnType<typeof connectSmalti>>;
  let address: string;

  /** Creates a backlog, three dead jobs, a busy queue, a schedule, and a lock with a waiter. */
  async function createWork(): Promise<void> {
    await smalti
      .queue('thumbnails')
      .putAll(Array.from({ length: 45 }, (_, at) => ({ image: `photo-${at}.jpg` })));
    await smalti.queue(`${MARKUP} ü/..`).put(MARKUP);
    await smalti.queue('digests').schedules.set(MARKUP, '0 7 * * *', MARKUP);
    const mails = smalti.queue<{ to: string }>('mails', { attempts: 1 });
    await mails.putAll([{ to: 'ada@example.invalid' }, { to: 'grace@example.invalid' }, { to: MARKUP }]);
    const send = ({ value: { to } }: { value: { to: string } }): void => {
      if (to !== 'ok')
        throw new Error(`cannot deliver to ${to}`, { cause: new Error('550 mailbox unavailable') });
    };
    const hold = () => new Promise((resolve) => signal.addEventListener('abort', resolve));
    const lock = smalti.lock('monthly-report', { note: 'web-1' });
    tasks.push(
      mails.work(send, { signal }),
      mails.work(send, { signal }),
      smalti.schedule('cleanup', '0 3 * * *', { timeZone: 'Europe/Berlin', signal }, () => {}),
      lock.run(hold),
      lock.acquire({ signal }).then(
        (held) => held.release(),
        () => {},
      ),
    );
    await until('the mails are dead', async () => (await mails.dead.size()) === 3);
    let tick = 0;
    const producer = setInterval(() => {
      const batch = Array.from({ length: Math.round(6 + 4 * Math.sin(tick++ / 12)) }, () => ({ to: 'ok' }));
      mails.putAll(batch).catch(() => {});
    }, 200);
    signal.addEventListener('abort', () => clearInterval(producer));
  }

  beforeAll(async () => {
    place = await StartFixture.create(1);
    const start = place.launch(['--nodes', '1']);
    browser = await TestBrowser.open();
    await place.ready(start);
    const token = readFileSync(join(place.data, 'admin.token'), 'utf8').trim();
    address = `http://${place.http(1)}/#token=${token}`;
    smalti = await connectSmalti([`ws://${place.http(1)}`], { logger: { warn() {} } });
    await createWork();
  }, 120_000);

  afterAll(async () => {
    stop.abort();
    await Promise.all(tasks);
    await smalti.close();
    await browser[Symbol.asyncDispose]();
    await place[Symbol.asyncDispose]();
    await killAll();
  }, 60_000);

  const follow = (page: Page, name: string | RegExp) => page.getByRole('link', { name, exact: true }).click();
  const cell = (page: Page, row: string, column: string) =>
    page.locator('main:visible tr', { hasText: row }).locator(`[data-title="${column}"]`);

  /** Visits every page, and calls `check` once that page has loaded its data. */
  async function tour(page: Page, check: (name: string) => Promise<void>): Promise<void> {
    await follow(page, 'Cluster');
    expect(await textOf(cell(page, 'mails', 'Dead'))).toBe('3');
    await check('attention');
    await follow(page, 'Queues');
    await follow(page, 'digests');
    await follow(page, '1 stored schedule');
    await page.locator('summary', { hasText: MARKUP }).click();
    expect(await textOf(page.locator('#stored-view pre'))).toBe(JSON.stringify(MARKUP));
    await check('stored');
    await follow(page, 'Schedules');
    expect(await textOf(cell(page, 'cleanup', 'Expression'))).toBe('0 3 * * *Europe/Berlin');
    await check('schedules');
    await follow(page, 'Locks');
    expect(await textOf(cell(page, 'monthly-report', 'Holders'))).toMatch(/^web-1token \d+, expires in/);
    await check('locks');
    await follow(page, 'Queues');
    expect(await textOf(cell(page, 'thumbnails', 'Waiting'))).toBe('45');
    await cell(page, 'mails', 'Completed/s').getByText(/[1-9]/).waitFor();
    expect(await textOf(cell(page, 'mails', 'Workers'))).toBe('2');
    await check('queues');
    await cell(page, 'mails', 'Dead').getByRole('link').click();
    await page.locator('#jobs summary', { hasText: MARKUP }).click();
    const [stack, data] = await page.locator('#jobs details[open] pre').allTextContents();
    expect(stack).toMatch(/^Error: cannot deliver to <img.*\n +at .*Caused by: Error: 550/s);
    expect(JSON.parse(data ?? '')).toEqual({ to: MARKUP });
    await check('queue');
  }

  it('fit a phone, and show markup as text', async () => {
    const page = await browser.page(address, { ...PHONE, colorScheme: 'dark' });
    await tour(page, async (name) => {
      expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(
        PHONE.viewport.width,
      );
      expect(await page.locator('img').count()).toBe(0);
      expect(await axeViolations(page)).toEqual([]);
      await saveScreenshot(page, `phone-${name}`, { fullPage: true });
    });
    await page.close();
  });

  it('are accessible on a desktop', async () => {
    const page = await browser.page(address);
    await tour(page, async (name) => {
      expect(await axeViolations(page)).toEqual([]);
      await saveScreenshot(page, name, { fullPage: name === 'queue' });
    });
    await page.close();
  });

  it('can be cancelled, paused for a time, drained and deleted, and schedules can be run', async () => {
    const page = await browser.page(address);
    const dashboard = new DashboardDriver(page);
    const digests = smalti.queue('digests');
    await follow(page, 'Schedules');
    await follow(page, 'cleanup');
    await dashboard.press('Run now schedule cleanup');
    await dashboard.submitDialog('Run now');
    await page.locator('#queue-schedule td', { hasText: 'completed' }).first().waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await saveScreenshot(page, 'schedule', { fullPage: true });

    await page.goto(`${address.split('#')[0]}#schedules/digests`);
    await page.getByLabel('Schedule id').fill(MARKUP);
    await dashboard.press('Find');
    for (const action of ['Pause', 'Run now', 'Resume', 'Run now', 'Delete']) {
      await dashboard.press(`${action} schedule ${MARKUP}`);
      await dashboard.submitDialog(action);
    }
    await page.getByText('No stored schedule has this id.').waitFor();

    const job = await digests.take();
    await follow(page, 'digests');
    await follow(page, 'Running 1');
    await dashboard.press('Cancel all');
    await dashboard.submitDialog('Cancel the jobs');
    await page.getByText('being cancelled').waitFor();
    await dashboard.press('Pause queue');
    expect(await dashboard.submitRefused('Pause', { Duration: '15' })).toContain('must be a duration');
    await dashboard.press('Pause queue');
    await dashboard.submitDialog('Pause', { Duration: '15 min' });
    await page.getByText(/paused until/).waitFor();
    await saveScreenshot(page, 'cancelling', { fullPage: true });
    await job?.retry(0);
    await dashboard.press('Drain queue');
    await dashboard.submitDialog('Drain');
    expect(await digests.stats()).toMatchObject({ paused: true, waiting: 0, running: 0 });
    await dashboard.press('Delete queue');
    await dashboard.submitDialog('Delete');
    await page.locator('#queues-view tr', { hasText: 'digests' }).waitFor({ state: 'detached' });
    await page.close();
  });

  it('can be paged, paused, retried and deleted while changes are unlocked', async () => {
    const page = await browser.page(address);
    const dashboard = new DashboardDriver(page);
    await follow(page, 'Queues');
    await follow(page, `${MARKUP} ü/..`);
    await dashboard.press('Delete all');
    await dashboard.submitDialog('Delete all');
    await page.getByText('There are no waiting jobs.').waitFor();

    await follow(page, 'Queues');
    await follow(page, 'thumbnails');
    for (const [turn, first] of [
      ['Next', 20],
      ['Next', 40],
      ['Previous', 20],
    ] as const) {
      await dashboard.press(turn);
      await page.locator('#jobs li:first-child summary', { hasText: `photo-${first}.jpg` }).waitFor();
    }
    await page.getByLabel('Job id').fill(await textOf(page.locator('#jobs li:last-child .key')));
    await dashboard.press('Find');
    await page.locator('details[open] pre', { hasText: 'photo-39.jpg' }).waitFor();

    await follow(page, 'Queues');
    await follow(page, 'mails');
    await follow(page, 'Dead 3');
    await page.locator('summary', { hasText: MARKUP }).click();
    await page.getByRole('button', { name: /^Delete job/ }).click();
    await dashboard.submitDialog('Delete');
    await pauseForScreenshots(page, 60_000);
    await saveScreenshot(page, 'dead-jobs');
    await dashboard.press('Pause queue');
    await dashboard.submitDialog('Pause');
    await page.locator('summary', { hasText: 'grace@' }).click();
    await page.getByRole('button', { name: /^Retry job/ }).click();
    await page.getByRole('link', { name: 'Dead 1' }).waitFor();
    expect(await smalti.queue('mails').stats()).toMatchObject({ paused: true, dead: 1 });
    await dashboard.press('Resume queue');
    await page.getByRole('link', { name: 'Dead 2' }).waitFor();

    await dashboard.press('Lock changes');
    await page.getByRole('button', { name: 'Retry all' }).waitFor({ state: 'detached' });
    await follow(page, 'Cluster');
    await page.getByText(/^pause queue mails: requested on n1 by 127.0.0.1/).waitFor();
    expect(browser.pageErrors).toEqual([]);
  });

  it('show the progress of a batch, and what a job waits for', async () => {
    const [batch, rows] = [`${MARKUP} ü/..`, smalti.queue('rows')];
    await rows.put(0, { batch });
    await smalti.batch(batch).cancel();
    await rows.putAll([1, 2, 3], { batch });
    await (await rows.take())?.done();
    await smalti.queue('summaries').put('all', { batch: 'night', after: batch, startWithinMs: 3_600_000 });
    const page = await browser.page(address);
    await follow(page, 'Queues');
    await cell(page, 'summaries', 'Delayed').getByRole('link').click();
    await page.locator('#jobs summary', { hasText: 'waits for a batch' }).click();
    expect(await textOf(page.locator('#jobs .job'))).toMatch(/must start by .*Member of the batch night/);
    expect(await page.locator('#jobs button').allTextContents()).toEqual(['Delete']);
    await saveScreenshot(page, 'held-job');
    await follow(page, batch);
    const progress = cell(page, MARKUP, 'Progress');
    expect(await textOf(progress)).toBe('1 of 3 completedopen');
    await follow(page, 'Batches');
    await cell(page, 'night', 'Progress').waitFor();
    expect(await progress.allTextContents()).toEqual(['1 of 3 completedopen', '0 of 1 completedcancelled']);
    expect(await axeViolations(page)).toEqual([]);
    await saveScreenshot(page, 'batches');
    await page.setViewportSize(PHONE.viewport);
    expect(await page.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(
      PHONE.viewport.width,
    );
    await saveScreenshot(page, 'phone-batches');
    await page.close();
  });
});
