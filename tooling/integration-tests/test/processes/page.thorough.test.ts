import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import { afterAll, describe, expect, it } from 'vitest';
import { axeViolations, TestBrowser } from '../../processes/browser.ts';
import {
  DashboardDriver,
  pauseForScreenshots,
  saveScreenshot,
  textOf,
} from '../../processes/dashboard-driver.ts';
import { killAll } from '../../processes/program.ts';
import { StartFixture } from '../../processes/start-process.ts';

const MIB = 1024 * 1024;
/** More log data than a leader keeps in memory for returning followers. */
const MISSED_BYTES = 40 * MIB;

/** Presses a node's button, and confirms the action. */
async function injectFault(dashboard: DashboardDriver, action: string, id: string): Promise<void> {
  await dashboard.press(`${action} ${id}`);
  await dashboard.submitDialog(`${action} ${id}`);
}

async function write(address: string, bytes: number): Promise<void> {
  const client = await RespClient.connect(address);
  const value = 'x'.repeat(MIB);
  for (let at = 0; at < bytes / MIB; at++) await client.call('SET', `large:${at}`, value);
  client.close();
}

describe('the dashboard of a node', needs('chromium'), () => {
  afterAll(killAll);

  it('shows the leader, kills a node, and shows it coming back', { timeout: 300_000 }, async () => {
    await using place = await StartFixture.create();
    const start = place.launch();
    await using browser = await TestBrowser.open();
    await place.ready(start);
    const token = readFileSync(join(place.data, 'admin.token'), 'utf8').trim();
    const page = await browser.page(`http://${place.http(1)}/#token=${token}`);
    const dashboard = new DashboardDriver(page);
    await dashboard.waitForText('All 3 nodes are healthy');
    expect(page.url()).not.toContain(token);
    const leader = await textOf(page.locator('[data-condition="leader"] h3'));
    const victim = leader === 'n1' ? 'n3' : leader;
    await dashboard
      .node('n1')
      .getByText(/^Memory[\d.]+ MiB of [\d.]+ [MG]iB$/)
      .waitFor();
    await dashboard
      .node('n1')
      .getByText(/^Disk.+, .+ free$/)
      .waitFor();
    expect(await axeViolations(page)).toEqual([]);
    await editValues(dashboard, place.http(1));
    await underLoad(dashboard);

    await injectFault(dashboard, 'Kill', victim);
    await dashboard.waitForText(`${victim} is down; the cluster is still available`);
    expect(await textOf(page.locator('[data-condition="leader"] h3'))).not.toBe(victim);
    expect(await axeViolations(page)).toEqual([]);
    await saveScreenshot(page, 'killed');
    await write(place.resp(1), MISSED_BYTES);
    // Let the pause of the election leave the latency figures.
    await pauseForScreenshots(page, 15_000);
    await dashboard.press(`Heal ${victim}`);
    const bar = dashboard.node(victim).getByRole('progressbar');
    await bar.waitFor();
    await pauseForScreenshots(page, 1_500);
    await saveScreenshot(page, 'catches-up');
    // Stop the writes: they take priority over state sync, and would slow the node that is catching up.
    await dashboard.press('Stop writing');
    await until('it has caught up', async () => (await bar.getAttribute('value')) === '1');
    await dashboard
      .node(victim)
      .getByText(/last catch-up: (log-replay|snapshot-sync), \d/)
      .waitFor();
    await saveScreenshot(page, 'caught-up');
    await dashboard.waitForText('All 3 nodes are healthy');
    await everythingElse(dashboard, browser, place, token);
    expect(browser.pageErrors).toEqual([]);
  });
});

/** Appends a line to two values in turn, and expects all existing bytes to stay unchanged. */
async function editValues(dashboard: DashboardDriver, address: string): Promise<void> {
  const { page } = dashboard;
  const values = [
    ['windows', 'a\r\nb', '\r\n!'],
    ['mixed', '\ufeffa\r\nb\nc\r', '\n!'],
  ] as const;
  for (const [key, body] of values) await fetch(`http://${address}/kv/${key}`, { method: 'PUT', body });
  await page.getByRole('link', { name: 'Data' }).click();
  for (const [key, value, added] of values) {
    await page.getByRole('button', { name: new RegExp(`^${key}`) }).click();
    await dashboard.press(`Change ${key}`);
    await page.getByRole('textbox', { name: 'Value' }).press('Control+End');
    await page.keyboard.type('\n!');
    await dashboard.submitDialog('Save');
    await page.getByRole('dialog').waitFor({ state: 'hidden' });
    const stored = await (await fetch(`http://${address}/kv/${key}`)).arrayBuffer();
    expect(Buffer.from(stored).toString()).toBe(value + added);
  }
  await page.getByRole('link', { name: 'Cluster' }).click();
}

async function underLoad(dashboard: DashboardDriver): Promise<void> {
  const { page } = dashboard;
  // Take the checkpoint while the state is small.
  await dashboard.press('Take a checkpoint');
  await dashboard.submitDialog('Take checkpoint');
  await until('there is one', async () => {
    return (await textOf(page.locator('#checkpoints'))).startsWith('The newest is at entry');
  });

  await dashboard.press('Write continuously');
  await until('it says how long that takes', async () => {
    return /^Latency: median [\d.]+ ms/.test(await textOf(page.locator('#latency')));
  });
  await pauseForScreenshots(page, 30_000);
  await saveScreenshot(page, 'light');
  await page.emulateMedia({ colorScheme: 'dark' });
  expect(await axeViolations(page)).toEqual([]);
  await saveScreenshot(page, 'dark');
  await page.emulateMedia({ colorScheme: 'light' });
}

async function everythingElse(
  dashboard: DashboardDriver,
  browser: TestBrowser,
  place: StartFixture,
  token: string,
): Promise<void> {
  const { page } = dashboard;
  await injectFault(dashboard, 'Pause', 'n2');
  await dashboard.waitForText('n2 is down; the cluster is still available');
  await dashboard.press('Heal n2');
  await dashboard.waitForText('All 3 nodes are healthy');
  await injectFault(dashboard, 'Cut off', 'n3');
  await dashboard.waitForText('n3 is down; the cluster is still available');
  await dashboard.press('Heal n3');
  await dashboard.waitForText('All 3 nodes are healthy');

  await page.getByRole('link', { name: 'Data' }).click();
  await page.getByLabel('Key prefix').fill('smalti-demo:');
  await dashboard.press('Show');
  await page
    .getByRole('button', { name: /:session:1\d/ })
    .first()
    .click();
  await page.getByRole('button', { name: 'JSON' }).waitFor();
  expect(await textOf(page.locator('pre[aria-label=Value]'))).toContain('"user": "user:');
  expect(await axeViolations(page)).toEqual([]);
  await saveScreenshot(page, 'data');

  const small = {
    viewport: { width: 390, height: 844 },
    deviceScaleFactor: 2,
    colorScheme: 'dark',
    hasTouch: true,
  } as const;
  const phone = await browser.page(`http://${place.http(3)}/#token=${token}`, small);
  await new DashboardDriver(phone).waitForText('All 3 nodes are healthy');
  expect(await axeViolations(phone)).toEqual([]);
  expect(await phone.evaluate('document.documentElement.scrollWidth')).toBeLessThanOrEqual(390);
  await pauseForScreenshots(phone, 15_000);
  await saveScreenshot(phone, 'phone');

  // Use the dashboard to kill the very node that serves it. Another node takes over.
  await page.getByRole('link', { name: 'Cluster' }).click();
  await injectFault(dashboard, 'Kill', 'n1');
  await dashboard.waitForText('n1 is down; the cluster is still available');
  expect(page.url()).not.toContain(place.http(1));
}
