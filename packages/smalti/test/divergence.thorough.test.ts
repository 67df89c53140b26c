import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freeAddresses } from '@smalti/config/free-port';
import { silentLogger } from '@smalti/core';
import { mapOf } from '@smalti/machine';
import { expect, it, onTestFinished, vi } from 'vitest';
import { defineMachine, openSmalti } from '../src/index.ts';
import { shop } from './shop.config.ts';

const KEY = 'the key of the divergence test';
const WAIT = { timeout: 30_000 };

/** Returns a variant of the shop that books `supplied()` items, whatever the command says. */
const shopThatBooks = (supplied: () => number) =>
  defineMachine({
    name: 'example.com/shop',
    state: { stock: mapOf<number>(), photos: mapOf<Uint8Array>() },
    commands: { supply: ({ stock }, item: string) => stock.set(item, supplied()) },
    queries: { stock: ({ stock }, item: string) => stock.get(item) ?? 0 },
  });

/** Runs the command line, and returns its exit code and output. */
async function smalti(...args: string[]): Promise<{ code: number; text: string }> {
  const command = [join(import.meta.dirname, '../src/main.ts'), ...args];
  const {
    code = 0,
    stdout,
    stderr,
  } = await promisify(execFile)(process.execPath, command).catch((error) => error);
  return { code, text: stdout + stderr };
}

it('H40: a diverged leader saves a backup that restores its own state, and keeps an alarm after the repair', async () => {
  const home = mkdtempSync(join(tmpdir(), 'smalti-divergence-'));
  writeFileSync(join(home, 'key'), KEY, { mode: 0o600 });
  const [listen = '', ...peers] = await freeAddresses(4);
  const common = {
    key: KEY,
    logger: silentLogger,
    timing: { heartbeatMs: 50, electionMinMs: 300, electionMaxMs: 600 },
  };
  let odd = -1;
  const open = (at: number) =>
    openSmalti({
      ...common,
      data: join(home, `n${at}`),
      listen: peers[at] as string,
      peers,
      http: '127.0.0.1:0',
      machine: shopThatBooks(() => (at === odd ? 7 : 1)),
    });
  const members = await Promise.all([0, 1, 2].map(open));
  onTestFinished(async () => {
    await Promise.all(members.map((each) => each.close()));
    rmSync(home, { recursive: true });
  });
  const member = (at: number) => members[at % 3] as (typeof members)[number];
  await vi.waitFor(() => {
    odd = members.findIndex(({ group }) => group.status().role === 'leader');
    expect(odd).not.toBe(-1);
  }, WAIT);

  await member(odd + 1).commands.supply('tea');
  await member(odd + 1).group.checkpoints.take();
  await vi.waitFor(async () => expect(await member(odd).queries.stock('tea')).toBe(1), WAIT);
  await member(odd).close();
  members[odd] = await open(odd);

  const folder = join(home, `n${odd}`, 'diverged');
  const file = join(folder, readdirSync(folder).join());
  const get = async (at: number, path: string) =>
    (await fetch(`http://${member(at).servers.http}${path}`)).text();
  await vi.waitFor(async () => {
    expect(JSON.parse(await get(odd, '/status'))).toMatchObject({
      online: true,
      trouble: expect.stringContaining(file),
    });
    expect(await get(odd + 1, '/page/cluster')).toContain('"hasDiverged":true');
  }, WAIT);
  expect(await get(odd, '/metrics')).toMatch(/^smalti_checkpoint_divergence_alarm\S* 1$/m);
  expect(await get(odd + 1, '/metrics')).toMatch(/^smalti_checkpoint_divergence_alarm\S* 0$/m);

  const data = join(home, 'restored');
  const place = ['--data', data, '--id', 'new', '--listen', listen, '--key-file', join(home, 'key')];
  expect(
    await Promise.all([
      smalti('verify', file),
      smalti('restore', file, ...place, '--config', join(import.meta.dirname, 'shop.config.ts')),
      smalti('doctor', join(home, `n${odd}`)),
    ]),
  ).toMatchObject([{ code: 0 }, { code: 0 }, { code: 1, text: expect.stringContaining(file) }]);
  await using restored = await openSmalti({ ...common, data, id: 'new', listen, machine: shop });
  expect(await restored.queries.stock('tea')).toBe(7);
});
