import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { afterAll, describe, expect, it } from 'vitest';
import { TestBrowser } from '../../processes/browser.ts';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { DashboardDriver, textOf } from '../../processes/dashboard-driver.ts';
import { Operator, tokenFlags } from '../../processes/operator.ts';
import { killAll } from '../../processes/program.ts';

describe('an operator using the dashboard', needs('chromium'), () => {
  afterAll(killAll);

  it('changes the leader and the members, and takes a checkpoint', { timeout: 60_000 }, async () => {
    await using cluster = await Cluster.plan({ nodes: 4, joining: true, timing: FAST_ELECTIONS });
    const [first, second, third, fourth] = cluster.nodes as [
      ClusterNode,
      ClusterNode,
      ClusterNode,
      ClusterNode,
    ];
    const flags = [...tokenFlags(cluster.directory), '--promote-after', '200'];
    first.launch(['--bootstrap', ...flags]);
    await using browser = await TestBrowser.open();
    for (const node of [second, third]) node.launch(['--join', first.listen, ...flags]);
    await new Operator(cluster).untilRoles('n1 voter, n2 voter, n3 voter');
    const token = readFileSync(join(cluster.directory, 'admin.token'), 'utf8').trim();
    const page = await browser.page(`http://${first.http}/#token=${token}`);
    const dashboard = new DashboardDriver(page);
    await dashboard.waitForText('All 3 nodes are healthy');

    const isLeader = async (id: string): Promise<boolean> =>
      (await dashboard.node(id).getAttribute('data-condition')) === 'leader';
    const next = (await isLeader('n2')) ? 'n3' : 'n2';
    await dashboard.press(`Make leader ${next}`);
    await dashboard.submitDialog('Transfer');
    await until(`${next} leads`, () => isLeader(next));

    await dashboard.press('Take a checkpoint');
    await dashboard.submitDialog('Take checkpoint');
    await until('there is one', async () => {
      return (await textOf(page.locator('#checkpoints'))).startsWith('The newest is at entry');
    });

    // The node knows its cluster, but none of the members.
    const { cluster: name } = await first.status();
    fourth.launch(['--cluster', name ?? '', ...flags]);
    const { incarnation } = await until('it answers', () => fourth.status());
    await dashboard.press('Add a node');
    const place = { 'Node id': 'n4', 'Address for peers': fourth.listen };
    expect(await dashboard.submitRefused('Add', place)).toMatch(/^Cannot identify n4.* the incarnation/);
    await dashboard.press('Add a node');
    await dashboard.submitDialog('Add', {
      ...place,
      'Incarnation, if the node is not connected': incarnation,
    });
    await dashboard.waitForText('All 4 nodes are healthy');
    await dashboard.press('Remove n4');
    await dashboard.submitDialog('Remove n4');
    await dashboard.waitForText('All 3 nodes are healthy');
    expect(await fourth.ended).toEqual({ code: 0, signal: null });

    // The node that serves the dashboard can be removed too. The other nodes show the remaining members.
    await dashboard.press('Remove n1');
    await dashboard.submitDialog('Remove n1');
    await page.getByRole('alert').getByRole('link', { name: 'n3' }).click();
    await dashboard.waitForText('All 2 nodes are healthy');
    expect(page.url()).toBe(`http://${third.http}/`);
    expect(browser.pageErrors).toEqual([]);
  });
});
