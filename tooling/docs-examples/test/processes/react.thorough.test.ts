import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import { needs } from '@smalti/config/requirements';
import { silentLogger } from '@smalti/core';
import { TestBrowser } from '@smalti/integration-tests/browser';
import { defineService, mapOf, openSmalti } from 'smalti';
import { expect, it, onTestFinished, vi } from 'vitest';
import { servePage } from './serve-page.ts';

function defineBoard(format: (title: string) => string) {
  return defineService({
    name: 'example.com/board',
    state: { titles: mapOf<string>() },
    commands: { save: ({ titles }, title: string) => void titles.set('todo', title) },
    queries: { title: ({ titles }, { column }: { column: string }) => format(titles.get(column) ?? 'empty') },
  });
}

it('a React page under StrictMode recovers from a bad row and a broken deploy, without a reload', {
  ...needs('chromium'),
  timeout: 180_000,
}, async () => {
  const origin = await servePage('react-page.js');
  const data = mkdtempSync(join(tmpdir(), 'smalti-react-'));
  const options = {
    data,
    http: `127.0.0.1:${await freePort()}`,
    allowedOrigins: origin,
    logger: silentLogger,
  };
  const format = vi.fn((title: string) => title.toUpperCase());
  let member = await openSmalti({ ...options, machine: defineBoard(format) });
  onTestFinished(() => member.close().finally(() => rmSync(data, { recursive: true })));
  const deploy = async (machine: ReturnType<typeof defineBoard>) => {
    await member.close();
    member = await openSmalti({ ...options, machine });
  };
  await using browser = await TestBrowser.open();
  const page = await browser.page(`${origin}/?node=${options.http}`);
  const expectText = (text: string) =>
    expect
      .poll(() => page.locator('p').allTextContents(), { timeout: 30_000 })
      .toEqual(Array(2).fill(expect.stringContaining(text)));

  await expectText('EMPTY');
  expect(await page.evaluate('mountCount')).toBe(4);
  expect(format).toHaveBeenCalledOnce();
  await page.evaluate('globalThis.isFirstLoad = true');

  await member.commands.save(7 as never);
  await expectText('toUpperCase is not a function');
  await member.commands.save('corrected');
  await expectText('CORRECTED');

  await deploy(defineBoard((title) => title.repeat(-1)));
  await expectText('the query title threw RangeError');
  await deploy(defineBoard(format));
  await expectText('CORRECTED');
  await member.commands.save('still live');
  await expectText('STILL LIVE');

  await page.getByRole('button').click();
  await expectText('EMPTY');
  await page.evaluate('client.close()');
  await expectText('close() was called');
  expect(await page.evaluate('isFirstLoad')).toBe(true);
  // Chromium logs each connection that a stopping node refuses.
  expect(browser.pageErrors.filter((text) => !text.startsWith('WebSocket connection'))).toEqual([]);
});
