import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { type CheckpointArchive, SmaltiError, silentLogger } from '@smalti/core';
import { directoryArchive } from '@smalti/platform-node';
import { openSmalti } from 'smalti';
import { expect, it, onTestFinished } from 'vitest';
import { axeViolations, TestBrowser } from '../../processes/browser.ts';
import { SLOW_ELECTIONS } from '../../processes/cluster.ts';
import { DashboardDriver, saveScreenshot, textOf } from '../../processes/dashboard-driver.ts';

const REFUSAL = '403 InvalidAccessKeyId <img src=x onerror=alert(1)>';
const COMMAND = join(import.meta.dirname, '../../../../packages/smalti/bin/smalti.js');

async function smalti(...args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [COMMAND, ...args])).stdout;
}

it("a follower's dashboard and status show that backups fail", {
  ...needs('chromium'),
  timeout: 90_000,
}, async () => {
  const home = mkdtempSync(join(tmpdir(), 'smalti-page-backups-'));
  const store = directoryArchive(join(home, 'archive'));
  const archive: CheckpointArchive = {
    descriptor: store.descriptor,
    location: 's3://backups/shop',
    put: () => Promise.reject(new SmaltiError('ARCHIVE_FAILED', REFUSAL)),
    get: (...args) => store.get(...args),
    list: (...args) => store.list(...args),
    delete: (...args) => store.delete(...args),
  };
  const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
  const nodes = [];
  for (const id of ['n1', 'n2'])
    nodes.push({ data: join(home, id), listen: await address(), http: await address() });
  const common = {
    key: 'the key of the test of failing backups',
    logger: silentLogger,
    peers: nodes.map(({ listen }) => listen),
    plugins: { archive },
    // A new leader reports no error until its own first upload has failed.
    timing: SLOW_ELECTIONS,
  };
  const members = await Promise.all(nodes.map((node) => openSmalti({ ...common, ...node })));
  onTestFinished(async () => {
    await Promise.all(members.map((member) => member.close()));
    rmSync(home, { recursive: true });
  });
  const follower = nodes[members.findIndex(({ group }) => group.status().role !== 'leader')];
  const http = follower?.http ?? '';

  await using browser = await TestBrowser.open();
  const page = await browser.page(`http://${http}/`);
  await new DashboardDriver(page).waitForText('Backups fail');
  expect(await textOf(page.locator('#backup-age'))).toBe('No backup is known in s3://backups/shop.');
  expect(await textOf(page.locator('#backup-problems'))).toContain(REFUSAL);
  expect(await page.locator('main img').count()).toBe(0);
  expect(await axeViolations(page)).toEqual([]);
  await saveScreenshot(page, 'failing-backups');
  expect(browser.pageErrors).toEqual([]);

  expect(await smalti('status', '--http', http)).toContain(REFUSAL);
});
