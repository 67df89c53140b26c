import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { needs } from '@smalti/config/requirements';
import { build } from 'rolldown';
import { connectSmalti, issueTicket } from 'smalti';
import { expect, it, onTestFinished } from 'vitest';
import { TestBrowser } from '../../processes/browser.ts';
import { Cluster } from '../../processes/cluster.ts';

const [key, password] = ['t'.repeat(32), 'the password of the backend'];

/**
 * A web page that watches a map and shows its contents. It connects to the first address first, and records
 * each socket that it opens.
 */
const PAGE = `<!doctype html><meta charset="utf-8"><pre id="prices"></pre><output></output>
<script type="module">
import { connectSmalti } from '/client.js';
Math.random = () => 0;
window.dialled = [];
window.WebSocket = class extends WebSocket { constructor(url) { super(url); dialled.push(url); } };
const query = new URLSearchParams(location.search);
const show = (text) => (document.querySelector('output').textContent = text);
try {
  const ticket = async () => (await fetch('/ticket')).text();
  const smalti = await connectSmalti(query.get('nodes'), { ticket, timeoutMs: Number(query.get('timeout')) });
  const prices = smalti.map('prices');
  const refused = [prices.set('tea', 0), smalti.map('users').get('ada')].map((call) => call.catch(({ code }) => code));
  show((await Promise.all(refused)).join(' '));
  await prices.mirror();
  for await (const change of prices.watch({ from: 0 }))
    document.querySelector('#prices').textContent = ['tea', 'käse'].map((name) => prices.peek(name)).join(' ');
} catch (error) {
  show(error.code);
}
</script>`;

/**
 * Starts a web backend that serves the page, the browser bundle of `smalti/client`, and tickets. Returns its
 * origin.
 */
async function serveApplication(bundle: string): Promise<string> {
  const server = createServer(async ({ url }, response) => {
    response.setHeader('content-type', url === '/client.js' ? 'text/javascript' : 'text/html');
    if (url === '/ticket')
      response.end(await issueTicket({ key, subject: 'ada', grants: { read: ['prices'] } }));
    else response.end(url === '/client.js' ? bundle : PAGE);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('a page with a read-only ticket shows a live map through a leader kill, and a page from another origin is refused', {
  ...needs('chromium'),
  timeout: 180_000,
}, async () => {
  const input = fileURLToPath(import.meta.resolve('smalti/client'));
  const { output } = await build({
    input,
    platform: 'browser',
    write: false,
    output: { minify: true, codeSplitting: false },
  });
  const [allowed, foreign] = [await serveApplication(output[0].code), await serveApplication(output[0].code)];
  await using cluster = await Cluster.plan({
    flags: ['--allowed-origins', allowed],
    env: () => ({ SMALTI_PASSWORD: password, SMALTI_TICKET_KEY: key }),
  });
  cluster.launch();
  await using browser = await TestBrowser.open();
  await using backend = await connectSmalti(
    cluster.nodes.map(({ http }) => http),
    { password, timeoutMs: 60_000 },
  );
  const prices = backend.map<number>('prices');
  const patiently = { timeoutMs: 60_000 };
  await prices.extend(Object.entries({ tea: 1, käse: 2 }), patiently);

  const status = await fetch(`http://${cluster.nodes[0]?.http}/status`, {
    headers: { authorization: `Bearer ${password}` },
  });
  const leader = cluster.node(((await status.json()) as { leader: string }).leader);
  const nodes = [leader, ...cluster.others(leader)].map(({ http }) => http);
  const page = await browser.page(`${allowed}/?nodes=${nodes}&timeout=60000`);
  const shows = (selector: string, text: string, on = page) =>
    expect.poll(() => on.locator(selector).textContent(), { timeout: 60_000 }).toBe(text);
  await shows('#prices', '1 2');
  await shows('output', 'DENIED DENIED');
  await prices.set('tea', 3, patiently);
  await shows('#prices', '3 2');

  const before = await page.evaluate<string[]>('dialled');
  await leader.kill();
  await prices.set('käse', 4, patiently);
  await shows('#prices', '3 4');
  expect(before[0]).toContain(leader.http);
  expect((await page.evaluate<string[]>('dialled')).at(-1)).not.toContain(leader.http);
  expect(browser.pageErrors).toEqual([]);

  await shows('output', 'OFFLINE', await browser.page(`${foreign}/?nodes=${nodes.slice(1)}&timeout=1000`));
  await expect.poll(() => browser.pageErrors.join()).toMatch(/Unexpected response code: 403/);
});
