import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { FIRST } from '@smalti/config/certificates';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestBrowser } from '../../processes/browser.ts';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { DashboardDriver, textOf } from '../../processes/dashboard-driver.ts';
import { PrefixProxy } from '../../processes/prefix-proxy.ts';

const PASSWORD = 'a pässword';
const TOKEN = 'the-token-of-the-operator';

describe('the dashboard of a node with TLS and a password', needs('chromium'), () => {
  let cluster: Cluster;
  let node: ClusterNode;
  let browser: TestBrowser;

  beforeAll(async () => {
    cluster = await Cluster.plan({ nodes: 1, timing: FAST_ELECTIONS });
    const file = (name: string, text: string): string => {
      const path = join(cluster.directory, name);
      writeFileSync(path, text, { mode: 0o600 });
      return path;
    };
    [node] = cluster.nodes as [ClusterNode];
    node.launch([
      '--bootstrap',
      ...['--tls-cert-file', file('tls.crt', FIRST.cert), '--tls-key-file', file('tls.key', FIRST.key)],
      ...['--password-file', file('password', PASSWORD), '--admin-token-file', file('token', TOKEN)],
    ]);
    browser = await TestBrowser.open();
  }, 30_000);

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await cluster?.[Symbol.asyncDispose]();
  });

  /** The credentials for the browser's password prompt, and acceptance of the test certificate. */
  const known = { ignoreHTTPSErrors: true, httpCredentials: { username: 'default', password: PASSWORD } };

  /** Exercises all of the dashboard's requests and actions, as a user who opens it at `url`. */
  async function works(url: string): Promise<void> {
    const page = await until('it is served', () => browser.page(url, known));
    const dashboard = new DashboardDriver(page);
    await dashboard.waitForText('The only node is healthy');
    await dashboard.press('Unlock changes');
    expect(await dashboard.submitRefused('Unlock', { Token: 'another-token' })).toMatch(/^Wrong token/);
    await dashboard.press('Unlock changes');
    await dashboard.submitDialog('Unlock', { Token: TOKEN });
    await dashboard.press('Take a checkpoint');
    await dashboard.submitDialog('Take checkpoint');

    await page.request.put(new URL('kv/greeting', url).href, { data: 'hello' });
    await page.getByRole('link', { name: 'Data' }).click();
    await page.getByRole('button', { name: /^greeting/ }).click();
    await dashboard.press('Change greeting');
    await dashboard.submitDialog('Save', { Value: 'good day' });
    await until(
      'it is changed',
      async () => (await textOf(page.locator('pre[aria-label=Value]'))) === 'good day',
    );
    await page.close();
  }

  it('works at its own address', { timeout: 30_000 }, async () => {
    await works(`https://${node.http}/`);
    expect(browser.pageErrors).toEqual([]);
  });

  it('works through a proxy that serves it under another path', { timeout: 30_000 }, async () => {
    await using proxy = await PrefixProxy.start(node.http, '/clusters/one/');
    await works(proxy.url);
    expect(browser.pageErrors).toEqual([]);
  });
});
