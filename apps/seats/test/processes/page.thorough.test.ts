import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { freeBase } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { axeViolations, TestBrowser } from '@smalti/integration-tests/browser';
import { PHONE_VIEWPORT, PhonePage } from '@smalti/integration-tests/phone-page';
import { expect, it, onTestFailed, onTestFinished } from 'vitest';

const TIMEOUT_MS = 60_000;
const firstFreePort = async () => (await freeBase(7)) + 1;

/** Starts the example in its own process group, as a shell does. */
function startExample(port: number) {
  const env = { ...process.env, PORT: String(port) };
  const child = spawn(process.execPath, [join(import.meta.dirname, '../../src/start.ts')], {
    env,
    detached: true,
  });
  const exitCode = once(child, 'close').then(([code]) => code);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (chunk) => {
      output += chunk;
    });
  }
  onTestFailed(() => console.log(output));
  onTestFinished(async () => {
    child.kill();
    await exitCode;
  });
  /** Returns the first capture group of each match in the output. */
  const matches = (pattern: RegExp) => [...output.matchAll(pattern)].map((match) => String(match[1]));
  return {
    pid: Number(child.pid),
    exitCode,
    matches,
    untilStarted: (count: number) =>
      until(
        `${count} processes have started`,
        () => new Set(matches(/as process (\d+)/g)).size === count,
        TIMEOUT_MS,
      ),
    hasData: () => matches(/deletes (.+)/g).some((folder) => existsSync(folder)),
  };
}

async function signIn(browser: TestBrowser, url: string, name: string, colorScheme: 'light' | 'dark') {
  const page = await browser.page(url, { colorScheme });
  page.setDefaultTimeout(TIMEOUT_MS);
  expect(await axeViolations(page)).toEqual([]);
  await page.getByLabel('Your name').fill(name);
  const button = (label: string | RegExp) => page.getByRole('button', { name: label });
  await button('Sign in').click();
  await page.getByText(`Signed in as ${name} (connected)`).waitFor();
  return { name, page, button };
}

it('two pages book while the leader is killed', needs('linux', 'chromium'), async () => {
  const port = await firstFreePort();
  await using browser = await TestBrowser.open();
  const example = startExample(port);
  await example.untilStarted(3);
  const ada = await signIn(browser, `http://127.0.0.1:${port}`, 'Ada', 'light');
  const grace = await signIn(browser, `http://localhost:${port}`, '<b>Grace</b>', 'dark');
  const alan = await signIn(browser, `http://127.0.0.1:${port}`, 'Alan', 'light');

  const bundle = await (await fetch(`http://127.0.0.1:${port}/main.js`)).text();
  expect(bundle).toContain('Hold a seat first');
  expect(bundle).not.toMatch(/You do not hold|sent mail|example\.com\/seats/);

  await Promise.all([ada.button('A1 free').press('Enter'), grace.button('B1 free').click()]);
  await Promise.all([ada.button('A1 held').waitFor(), grace.button('B1 held').waitFor()]);
  // A third customer leaves a hold behind, which the next leader must end.
  await alan.button('A8 free').click();
  await ada.button('A8 taken').waitFor();
  await alan.page.close();

  // The leader is frozen first, so that it dies with the calls in flight. Both customers also ask for the
  // same seat.
  const leader = Number(example.matches(/leader as process (\d+)/g).at(-1));
  process.kill(leader, 'SIGSTOP');
  const clicks = `for (const id of ['book', 'C1']) document.getElementById(id).click()`;
  await Promise.all([ada, grace].map(({ page }) => page.evaluate(clicks))).finally(() =>
    process.kill(leader, 'SIGKILL'),
  );

  for (const label of ['A1 booked', 'B1 taken', /C1 (held|taken)/]) await ada.button(label).waitFor();
  for (const label of ['A1 taken', 'B1 booked']) await grace.button(label).waitFor();
  const [winner, loser] = (await ada.button('C1 held').isVisible()) ? [ada, grace] : [grace, ada];
  await winner.button('C1 held').waitFor();
  await loser.button('C1 taken').waitFor();
  // The two calls take effect in order, but may settle in either order.
  await loser.page.getByText(/^(Seat C1 is taken|Your booking code)/).waitFor();
  await loser.page.getByText(/^[AB]1: code/).waitFor();

  await loser.button('D1 free').click();
  await loser.button('D1 held').waitFor();
  await loser.page.getByText('Book D1 within').waitFor();
  await loser.button('Book held seats').click();
  const code = (await loser.page.getByText('Your booking code').textContent())?.match(/is (\S+)\./)?.[1];
  for (const { page } of [winner, loser]) expect(await axeViolations(page)).toEqual([]);

  // The holds expire. A1 and B1 were held before them, and stay booked.
  for (const { button } of [ada, grace])
    for (const label of ['A8 free', 'C1 free']) await button(label).waitFor();
  await Promise.all([ada.button('A1 booked').waitFor(), grace.button('B1 booked').waitFor()]);
  // A mail may be sent again, but only with the same id and code.
  const mails = () => [...new Set(example.matches(/sent mail (.+)/g))];
  await expect.poll(mails, { timeout: TIMEOUT_MS }).toHaveLength(3);
  expect(mails()).toContainEqual(expect.stringMatching(/to Ada: booking \S+ for A1$/));
  expect(mails()).toContainEqual(expect.stringMatching(/to <b>Grace<\/b>: booking \S+ for B1$/));
  expect(mails()).toContainEqual(expect.stringContaining(`to ${loser.name}: booking ${code} for D1`));

  // Both customers ask for one seat while all nodes are frozen, so the loser's page still shows it as free.
  await example.untilStarted(4);
  const nodes = [...new Set(example.matches(/as process (\d+)/g))]
    .map(Number)
    .filter((pid) => pid !== leader);
  for (const pid of nodes) process.kill(pid, 'SIGSTOP');
  try {
    for (const { button } of [ada, grace]) await button('D2 free').click();
  } finally {
    for (const pid of nodes) process.kill(pid, 'SIGCONT');
  }
  const messages = () => Promise.all([ada, grace].map(({ page }) => page.locator('#message').textContent()));
  await expect.poll(messages, { timeout: TIMEOUT_MS }).toContain('Seat D2 is taken.');
  expect(browser.pageErrors).toEqual([]);

  process.kill(example.pid, 'SIGTERM');
  expect(await example.exitCode).toBe(0);
  expect(example.matches(/exited with (\S+)/g)).toEqual(['SIGKILL', '0', '0', '0']);
  expect(example.hasData()).toBe(false);
});

it('a customer books at 390 px with the keyboard alone, and gets current messages', {
  ...needs('linux', 'chromium'),
  timeout: 240_000,
}, async () => {
  const port = await firstFreePort();
  await using browser = await TestBrowser.open();
  const example = startExample(port);
  await example.untilStarted(3);
  const url = `http://127.0.0.1:${port}`;
  const ada = new PhonePage(await browser.page(url, { viewport: PHONE_VIEWPORT }));
  const message = () => ada.texts('#message');
  await ada.type('Your name', '  ');
  await ada.press('Sign in');
  await message().toEqual(['A name must have 1 to 40 printable characters.']);
  await ada.type('Your name', 'Ada');
  await ada.press('Sign in', 'A1 free');
  await ada.button('A1 held').waitFor();
  await ada.press('Book held seats');
  await message().toEqual([expect.stringContaining('Your booking code')]);
  await ada.page.keyboard.press('Enter');
  await message().toEqual(['Hold a seat first.']);
  await ada.press('A2 free');
  await ada.button('A2 held').waitFor();
  await ada.button('Book held seats').dblclick({ delay: 200 });
  await message().toEqual([expect.stringContaining('Your booking code')]);
  await ada
    .texts('#bookings li')
    .toEqual([expect.stringMatching(/^A1: code \S+$/), expect.stringMatching(/^A2: /)]);
  await ada.press('B1 free');
  await message().toEqual(['Your hold on B1 has expired. Choose a free seat to hold it.']);
  await ada.inspect('seats-expired');

  await ada.press('Sign out');
  await ada.type('Your name', 'Ada ');
  await ada.press('Sign in', 'B2 free');
  await ada.texts('#seats :is(.booked, .held)').toEqual(['A1\nbooked', 'A2\nbooked', 'B2\nheld']);
  await ada.texts('#bookings li').toEqual([]);

  const frozen = [...new Set(example.matches(/node [12]: \w+ as process (\d+)/g))].map(Number);
  for (const pid of frozen) process.kill(pid, 'SIGSTOP');
  try {
    await ada.texts('#connection').toEqual([expect.stringContaining('may be out of date')]);
    await ada.press('Book held seats');
    await message().toEqual(['One moment…']);
    await message().toEqual([
      expect.stringMatching(/^Booking is not available right now\. (Please|Your request)/),
    ]);
    await ada.inspect('seats-outage');
  } finally {
    for (const pid of frozen) process.kill(pid, 'SIGCONT');
  }
  await ada.texts('#connection').toEqual(['Signed in as Ada (connected)']);
  await message().not.toEqual([expect.stringContaining('not available')]);
  expect(browser.pageErrors).toEqual([]);
});

it('Ctrl-C stops the nodes and deletes their data', needs('linux'), async () => {
  const example = startExample(await firstFreePort());
  await example.untilStarted(3);
  expect(example.hasData()).toBe(true);
  process.kill(-example.pid, 'SIGINT');
  expect(await example.exitCode).toBe(0);
  expect(example.matches(/exited with (\S+)/g)).toEqual(['0', '0', '0']);
  expect(example.hasData()).toBe(false);
});

it('names a port that is taken, and starts no node', async () => {
  const port = await firstFreePort();
  await using other = createServer().listen(port + 6, '127.0.0.1');
  await once(other, 'listening');
  const example = startExample(port);
  expect(await example.exitCode).toBe(1);
  expect(example.matches(/Cannot use port (\d+) .*already in use.*\nSet PORT/g)).toEqual([String(port + 6)]);
  expect(example.matches(/(node \d)/g)).toEqual([]);
});
