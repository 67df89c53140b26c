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
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { boards, Card } from '../../src/react/boards.ts';
import { NextProject } from './next-project.ts';

const TIMEOUT_MS = 60_000;
const PAGE_ROWS = 20;
const FIRST_CARD_COUNT = 180;
const SECRETS = { key: 'ab'.repeat(32), password: 'cd'.repeat(16), ticketKey: 'ef'.repeat(32) };
/** Records the lines of the list after each change of the document, from the server's HTML on. */
const VIEW_RECORDER = `globalThis.views = [];
new MutationObserver(() => {
  const view = [...document.querySelectorAll('main p')].map((line) => line.textContent);
  if (document.readyState !== 'loading' && String(view) !== String(views.at(-1))) views.push(view);
}).observe(document, { subtree: true, childList: true, characterData: true });`;

const project = new NextProject();
beforeAll(() => project.install(), 600_000);
afterAll(() => project[Symbol.dispose]());

/** Starts three nodes, each in its own process, and serves the app. */
async function startCluster(mode: 'dev' | 'start') {
  const base = (await freeBase(7)) + 1;
  const addressesFrom = (port: number) => [0, 1, 2].map((i) => `127.0.0.1:${port + i}`);
  const [peers, addresses] = [addressesFrom(base), addressesFrom(base + 3)];
  const origin = `http://127.0.0.1:${base + 6}`;
  await project.serve(mode, base + 6, { NODES: addresses.join(), TICKET_KEY: SECRETS.ticketKey });
  const nodes = addresses.map((http, i) => {
    const data = mkdtempSync(join(tmpdir(), 'smalti-boards-'));
    const options = { data, http, peers, listen: peers[i], ...SECRETS, allowedOrigins: origin };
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
 * the card and its rank. A third of the saved cards are done, which the query's filter hides.
 */
async function startWriter(addresses: readonly string[]) {
  const client = await connectService<typeof boards>(addresses, {
    password: SECRETS.password,
    logger: silentLogger,
  });
  onTestFinished(() => client.close());
  const cards = new Map<string, Omit<Card, 'board'>>();
  const titles = () =>
    [...cards.values()]
      .filter(({ done }) => !done)
      .sort((a, b) => b.rank - a.rank)
      .map(({ title }) => title);
  // This generator repeats no number, so ranks never tie.
  let random = 1;
  const nextRandom = () => {
    random = (random * 48_271) % 2_147_483_647;
    return random;
  };
  function save(id: string, rank = nextRandom(), done = nextRandom() % 3 === 0) {
    const card = { title: `${id} at ${rank}`, rank, done };
    cards.set(id, card);
    return client.commands.save({ id, board: 'main', ...card }, { timeoutMs: TIMEOUT_MS });
  }
  await Promise.all(Array.from({ length: FIRST_CARD_COUNT }, (_, i) => save(`card ${i}`)));

  const states = [titles()];
  let isRunning = true;
  async function write(): Promise<void> {
    while (isRunning) {
      const id = String([...cards.keys()][nextRandom() % cards.size]);
      const kind = states.length % 4;
      if (kind === 0) await save(`new card ${states.length}`);
      else if (kind === 1) await save(id);
      else if (kind === 2) await save(id, cards.get(id)?.rank);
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

it.for(['start', 'dev'] as const)(
  'under next %s, three filtered live pages show no gap and no duplicate through writes and a failover',
  needs('linux', 'chromium'),
  async (mode) => {
    const { origin, addresses, nodes } = await startCluster(mode);
    const writer = await startWriter(addresses);
    const html = await (await fetch(origin, { headers: { cookie: 'user=ada' } })).text();
    const rendered = [...html.matchAll(/<p>(.*?)<\/p>/g)].map(([, title]) => String(title));
    await expect.poll(() => findWrongViews([rendered], writer.states)).toEqual([]);

    await using browser = await TestBrowser.open();
    const page = await browser.page(origin);
    page.setDefaultTimeout(TIMEOUT_MS);
    await page.getByText('no user is signed in').waitFor();
    await page.context().addCookies([{ name: 'user', value: 'ada', url: origin }]);
    await page.addInitScript(VIEW_RECORDER);
    const sockets: { url(): string; isClosed(): boolean }[] = [];
    page.on('websocket', (socket) => socket.url().endsWith('/client') && sockets.push(socket));
    const readViews = () => page.evaluate<string[][]>('views');
    const lastView = async () => (await readViews()).at(-1) ?? [];
    async function watchChanges(count: number): Promise<void> {
      await page.waitForFunction(`views.length >= ${Number(await page.evaluate('views.length')) + count}`);
    }

    // A client starts at a random address, and the list must be on the node that fails.
    let leader: (typeof nodes)[number] | undefined;
    do {
      sockets.length = 0;
      await page.reload();
      await watchChanges(3);
      leader = nodes.find(({ role }) => role === 'leader');
    } while (leader === undefined || !sockets.at(-1)?.url().includes(leader.http));
    expect(sockets).toHaveLength(1);
    for (let pages = 1; pages < 3; pages++) {
      // The button moves with each change of the list, so a mouse could miss it.
      await page.getByRole('button', { name: 'More' }).dispatchEvent('click');
      await watchChanges(50);
    }
    await leader.kill();
    await watchChanges(100);
    await writer.stop();

    const lastState = writer.states.at(-1) ?? [];
    await expect.poll(async () => isStartOf(lastState, await lastView()), { timeout: TIMEOUT_MS }).toBe(true);
    const views = await readViews();
    expect(findWrongViews(views, writer.states)).toEqual([]);
    // Only a click makes the list longer by most of a page, and it never falls back to fewer pages.
    const jumps = views.slice(1).map((view, at) => view.length - Number(views[at]?.length));
    expect(jumps.filter((rows) => Math.abs(rows) > PAGE_ROWS / 2).map(Math.sign)).toEqual([1, 1]);
    expect(sockets.at(-1)?.url()).not.toContain(leader.http);

    await page.context().clearCookies();
    await page.evaluate('router.refresh()');
    await expect
      .poll(lastView, { timeout: TIMEOUT_MS })
      .toEqual([expect.stringContaining('no user is signed in')]);
    await until('the client has closed', () => sockets.every((socket) => socket.isClosed()), TIMEOUT_MS);
    // Chromium logs each connection that the killed node refuses.
    expect(browser.pageErrors.filter((text) => !text.startsWith('WebSocket connection'))).toEqual([]);
  },
);
