import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeBase } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { silentLogger } from '@smalti/core';
import { TestBrowser } from '@smalti/integration-tests/browser';
import { connectService } from 'smalti/client';
import { expect, it, onTestFinished } from 'vitest';
import type { boards } from '../../src/react/boards.ts';
import { servePage } from './serve-page.ts';

const TIMEOUT_MS = 60_000;
const PAGE_ROWS = 20;
const FIRST_CARD_COUNT = 120;

/** Starts three nodes, each in its own process, and serves the page. */
async function startCluster() {
  const base = (await freeBase(6)) + 1;
  const addressesFrom = (port: number) => [0, 1, 2].map((i) => `127.0.0.1:${port + i}`);
  const [peers, addresses] = [addressesFrom(base), addressesFrom(base + 3)];
  const origin = await servePage('cards-page.js', addresses);
  const nodes = addresses.map((http, i) => {
    const data = mkdtempSync(join(tmpdir(), 'smalti-boards-'));
    const options = { data, http, peers, listen: peers[i], key: 'ab'.repeat(32), allowedOrigins: origin };
    const child = fork(join(import.meta.dirname, 'boards-node.ts'), [JSON.stringify(options)]);
    const exited = once(child, 'exit');
    const kill = () => (child.kill('SIGKILL') ? exited : undefined);
    onTestFinished(async () => {
      await kill();
      rmSync(data, { recursive: true });
    });
    const node = { http, role: '', kill };
    child.on('message', (role: string) => Object.assign(node, { role }));
    return node;
  });
  await until('all nodes have a role', () => nodes.every(({ role }) => role !== ''), TIMEOUT_MS);
  return { origin, addresses, nodes };
}

/**
 * Changes one card at a time, and records the titles of every state in the order of the list. A title names
 * the card and its rank, so each write gives another state.
 */
async function startWriter(addresses: readonly string[]) {
  const client = await connectService<typeof boards>(addresses, { logger: silentLogger });
  onTestFinished(() => client.close());
  const cards = new Map<string, { title: string; rank: number }>();
  const titles = () => [...cards.values()].sort((a, b) => b.rank - a.rank).map(({ title }) => title);
  // This generator repeats no number, so ranks never tie.
  let random = 1;
  const nextRandom = () => {
    random = (random * 48_271) % 2_147_483_647;
    return random;
  };
  function save(id: string) {
    const rank = nextRandom();
    const card = { title: `${id} at ${rank}`, rank };
    cards.set(id, card);
    return client.commands.save({ id, board: 'main', ...card }, { timeoutMs: TIMEOUT_MS });
  }
  await Promise.all(Array.from({ length: FIRST_CARD_COUNT }, (_, i) => save(`card ${i}`)));

  const states = [titles()];
  let isRunning = true;
  async function write(): Promise<void> {
    while (isRunning) {
      const id = String([...cards.keys()][nextRandom() % cards.size]);
      const kind = states.length % 3;
      if (kind === 0) await save(`new card ${states.length}`);
      else if (kind === 1) await save(id);
      else if (cards.delete(id)) await client.commands.remove(id, { timeoutMs: TIMEOUT_MS });
      states.push(titles());
    }
  }
  const ended = write();
  function stop(): Promise<void> {
    isRunning = false;
    return ended;
  }
  onTestFinished(stop);
  return { states, stop };
}

const isStartOf = (state: readonly string[], view: readonly string[]) =>
  view.length >= PAGE_ROWS && view.every((title, i) => title === state[i]);

/**
 * Returns the views that are not the start of a state, as after a gap or a duplicate. A view must also show
 * no older state than the view before it.
 */
function findWrongViews(views: readonly string[][], states: readonly string[][]): string[][] {
  let oldest = 0;
  return views.filter((view) => {
    const at = states.findIndex((state, i) => i >= oldest && isStartOf(state, view));
    oldest = Math.max(oldest, at);
    return at === -1;
  });
}

/** Opens the list on the leader, and loads two more pages. */
async function showThreePages(browser: TestBrowser, { ignoresUntil = false } = {}) {
  const { origin, addresses, nodes } = await startCluster();
  const writer = await startWriter(addresses);
  const findLeader = () => nodes.find(({ role }) => role === 'leader');
  const page = await browser.page(origin);
  page.setDefaultTimeout(TIMEOUT_MS);
  let socketUrl = '';
  page.on('websocket', (socket) => {
    socketUrl = socket.url();
  });
  if (ignoresUntil) await page.addInitScript('globalThis.ignoresUntil = true');
  // A client starts at a random address.
  let leader: ReturnType<typeof findLeader>;
  do {
    await page.reload();
    await page.getByRole('button').waitFor();
    leader = findLeader();
  } while (leader === undefined || !socketUrl.includes(leader.http));

  async function watchChanges(count: number): Promise<void> {
    const distinct = 'new Set(views.map(String)).size';
    await page.waitForFunction(`${distinct} >= ${Number(await page.evaluate(distinct)) + count}`);
  }
  for (let pages = 1; pages < 3; pages++) {
    await watchChanges(30);
    // The button moves with each change of the list, so a mouse could miss it.
    await page.getByRole('button').dispatchEvent('click');
  }
  await watchChanges(100);
  async function readViews(): Promise<string[][]> {
    const views = await page.evaluate<string[][]>('views');
    return views.slice(views.findIndex((view) => view[0] !== 'Loading…'));
  }
  return { page, writer, leader, watchChanges, readViews };
}

it(
  'three live pages show no gap and no duplicate under writes and a failover',
  needs('chromium'),
  async () => {
    await using browser = await TestBrowser.open();
    const { page, writer, leader, watchChanges, readViews } = await showThreePages(browser);
    await leader.kill();
    await watchChanges(100);
    await writer.stop();

    const lastState = writer.states.at(-1) ?? [];
    const isCurrent = async () => isStartOf(lastState, (await readViews()).at(-1) ?? []);
    await expect.poll(isCurrent, { timeout: TIMEOUT_MS }).toBe(true);
    expect(findWrongViews(await readViews(), writer.states)).toEqual([]);
    expect(await page.evaluate('startCursors.size')).toBe(3);
    const tailChecks = await page.evaluate<boolean[]>('tailChecks');
    expect([tailChecks.length > 100, tailChecks.includes(false)]).toEqual([true, false]);
    // Chromium logs each connection that the killed node refuses.
    expect(browser.pageErrors.filter((text) => !text.startsWith('WebSocket connection'))).toEqual([]);
  },
);

it('the same check finds wrong views if the pages do not pass until', needs('chromium'), async () => {
  await using browser = await TestBrowser.open();
  const { writer, readViews } = await showThreePages(browser, { ignoresUntil: true });
  await writer.stop();
  expect(findWrongViews(await readViews(), writer.states).length).toBeGreaterThan(0);
});
