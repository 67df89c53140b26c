import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeAddresses } from '@smalti/config/free-port';
import { THOROUGH } from '@smalti/config/thorough';
import { silentLogger } from '@smalti/core';
import { afterAll, expect, it } from 'vitest';
import { openSmalti, type SmaltiOptions } from '../src/index.ts';

const MIB = 1024 * 1024;
const home = mkdtempSync(join(tmpdir(), 'smalti-bursts-'));
afterAll(() => rmSync(home, { recursive: true }));

async function optionsOf(name: string): Promise<SmaltiOptions> {
  const [listen = ''] = await freeAddresses(1);
  return { data: join(home, name), listen, key: 'the key of the bursts', logger: silentLogger };
}

it('stores the unawaited writes that were called before close()', async () => {
  const options = await optionsOf('flushed');
  const first = await openSmalti(options);
  const writes = Array.from({ length: 1_500 }, (_, index) => first.cell('last').set(index));
  await first.close();
  await Promise.all(writes);
  await using second = await openSmalti(options);
  expect(await second.cell('last').get()).toBe(1_499);
});

it.runIf(THOROUGH)('stops a burst at maxMemoryBytes, and accepts writes again after a delete', async () => {
  await using smalti = await openSmalti({ ...(await optionsOf('full')), maxMemoryBytes: 96 * MIB });
  const map = smalti.map('large');
  const value = 'v'.repeat(1.5 * MIB);
  const ends = await Promise.allSettled(Array.from({ length: 80 }, (_, index) => map.set(`${index}`, value)));
  const stored = ends.filter(({ status }) => status === 'fulfilled').length;
  expect(stored).toBeGreaterThan(10);
  expect(stored * value.length).toBeLessThanOrEqual(97 * MIB);
  expect(ends.at(-1)).toMatchObject({ reason: { code: 'OUT_OF_MEMORY', outcome: 'not-applied' } });

  let keys = 0;
  const command = {
    op: 'set',
    key: 'k',
    value: value + value,
    when: 'always',
    expiry: 'never',
    get: false,
  } as const;
  await expect
    .poll(() => new Promise((resolve) => smalti.group.submit({ ...command, key: `${keys++}` }, resolve)))
    .toMatchObject({ code: 'OUT_OF_MEMORY' });
  expect(smalti.group.status().role).toBe('leader');
  await map.clear();
  await expect
    .poll(
      () =>
        map.set('again', value).then(
          () => true,
          () => false,
        ),
      { timeout: 20_000 },
    )
    .toBe(true);
});
