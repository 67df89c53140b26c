import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@smalti/config/requirements';
import { silentLogger } from '@smalti/core';
import { defineService, mapOf, openSmalti } from 'smalti';
import { afterAll, describe, expect, it } from 'vitest';
import { TestBrowser } from '../../processes/browser.ts';
import { PHONE_VIEWPORT, PhonePage } from '../../processes/phone-page.ts';
import { killAll } from '../../processes/program.ts';
import { StartFixture } from '../../processes/start-process.ts';

describe('the dashboard in an outage, at 390 px', { ...needs('chromium'), timeout: 240_000 }, () => {
  afterAll(killAll);

  it('shows no false numbers, and marks stale keys', async () => {
    await using place = await StartFixture.create();
    const start = place.launch();
    await using browser = await TestBrowser.open();
    await place.ready(start);
    const token = readFileSync(join(place.data, 'admin.token'), 'utf8').trim();
    const leader = (await place.statuses()).findIndex(({ role }) => role === 'leader') + 1;
    const [own, other] = [1, 2, 3].filter((number) => number !== leader) as [number, number];
    const put = (body: string) => fetch(`http://${place.http(leader)}/kv/color`, { method: 'PUT', body });
    for (let at = 0; at < 60; at++) await put('red');
    const page = await browser.page(`http://${place.http(own)}/#token=${token}`, {
      viewport: PHONE_VIEWPORT,
    });
    const user = new PhonePage(page);
    const inject = (fault: string, number: number) => {
      const name = `${fault} n${number}`;
      return user.press(name, page.getByRole('dialog').getByRole('button', { name }));
    };

    await inject('Cut off', own);
    await user.texts('#rate').toEqual(['unknown']);
    expect((await put('blue')).ok).toBe(true);
    await user.follow('Data');
    await user.press(/^color/);
    await user.texts('#content pre').toEqual(['red']);
    await user.texts('.notices').toEqual([`n${own} is offline, so its state may be out of date.`]);
    await user.inspect('cut-off-key');
    await user.follow('Cluster');
    await user.press(`Heal n${own}`);
    await user.texts('#state').toEqual(['All 3 nodes are healthy']);

    await inject('Kill', leader);
    await user.texts('#state').toEqual([`n${leader} is down; the cluster is still available`]);
    await user.texts('[data-condition=killed] .position').toEqual(['position unknown']);
    expect(await page.locator('[data-condition=killed]').textContent()).not.toContain('behind');
    await user.inspect('killed-leader');

    await inject('Kill', other);
    await user.texts('[data-condition=offline] h3').toEqual([`n${own}`]);
    await user.texts('#state-more').toEqual([expect.stringContaining('Only 1 of 3 voters')]);
    await user.inspect('no-quorum');

    await start.kill();
    await user.texts('#state').toEqual(['The state of the cluster is unknown']);
    await user.follow('Data');
    await user.texts('#notice').toEqual([expect.stringContaining('The page is not loaded')]);
    await user.texts('#keys li, #data-state').toEqual([]);
    expect(browser.pageErrors).toEqual([]);
  });

  it('shows no rows of the previous filter while the node does not answer', async () => {
    const machine = defineService({
      name: 'example.com/rows',
      state: { cards: mapOf<number>() },
      commands: { put: ({ cards }, key: string) => void cards.set(key, 1) },
    });
    const adminToken = 't'.repeat(32);
    const options = { inMemory: true, adminToken, http: '127.0.0.1:0', logger: silentLogger } as const;
    await using node = await openSmalti({ ...options, machine });
    for (const key of ['a', 'b']) await node.commands.put(key);
    await using browser = await TestBrowser.open();
    const url = `http://${node.servers.http}/#token=${adminToken}`;
    const user = new PhonePage(await browser.page(url, { viewport: PHONE_VIEWPORT }));
    await user.follow('Service', 'cards');
    await user.texts('#rows tbody th').toEqual(['a', 'b']);
    const release = await user.delayRequests(/admin\/rows/);
    await user.type('Start of the keys', 'b');
    await user.press('Find');
    await user.texts('#notice').toEqual([expect.stringContaining('timed out')]);
    await user.texts('#rows, #no-rows').toEqual([]);
    await user.inspect('rows-not-loaded');
    release();
    await user.texts('#rows tbody th, #notice').toEqual(['b']);
  });
});
