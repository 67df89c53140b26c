import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Actions, runAdmin, runProgram, runRestore } from '@smalti/cli/internal';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { defineService, mapOf, openSmalti } from '../src/index.ts';

const [adminToken, key] = ['t'.repeat(32), '6f1c0b7e94d2a85337e0c4b9a1f86d52'];
const machine = defineService({
  name: 'example.com/links',
  state: { links: mapOf<{ id: number; url: string }>().index('byUrl', ['url']) },
  commands: {},
});
/** The row that ends the first page of 100 has a key and a field that no URL can hold. */
const ROWS = Array.from({ length: 150 }, (_, id) => {
  const url = `${1_000 + id}`.padEnd(id === 99 ? 70_000 : 0, 'ü');
  return { map: 'links', key: url, value: { id, url } };
});
const IDS = ROWS.map(({ value }) => value.id);

const folder = mkdtempSync(join(tmpdir(), 'smalti-long-keys-'));
const [data, keyFile] = [join(folder, 'data'), join(folder, 'key')];
const open = () => openSmalti({ machine, data, key, adminToken, http: '127.0.0.1:0' });
let node: Awaited<ReturnType<typeof open>>;

async function smalti(...args: string[]): Promise<string> {
  const printed = { out: '', error: '' };
  const output = {
    out: (text: string) => (printed.out += text),
    error: (text: string) => (printed.error += text),
  };
  const actions: Partial<Actions> = {
    admin: (settings) => runAdmin(settings, output),
    restore: (settings, keys) => runRestore({ ...settings, machine }, keys, output),
  };
  if ((await runProgram(args, actions as Actions, output)) !== 0)
    throw new Error(printed.error + printed.out);
  return printed.out;
}

async function listIds(...flags: string[]): Promise<{ ids: number[]; next: string }> {
  const { rows, next } = JSON.parse(
    await smalti('rows', 'links', '--json', '--http', `${node.servers.http}`, ...flags),
  );
  return { ids: (rows as typeof ROWS).map(({ value }) => value.id), next };
}

beforeAll(async () => {
  vi.stubEnv('SMALTI_TOKEN', adminToken);
  const source = { cluster: '0'.repeat(32), group: '0'.repeat(64), index: 2, time: 1, leadMs: 0 };
  const header = { smalti: 'dump', format: 1, name: 'example.com/links', version: 1, ...source };
  const lines = [header, ...ROWS, { end: true, counts: { links: ROWS.length } }];
  const dump = join(folder, 'links.jsonl');
  writeFileSync(dump, lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  writeFileSync(keyFile, key, { mode: 0o600 });
  await smalti('restore', dump, '--data', data, '--key-file', keyFile);
  node = await open();
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await node?.close();
  rmSync(folder, { recursive: true });
});

it.each([[[]], [['--index', 'byUrl']]])('smalti rows %j pages past a long row from a dump', async (order) => {
  expect((await listIds(...order, '--limit', '200')).ids).toEqual(IDS);
  const { next } = await listIds(...order, '--limit', '100');
  expect((await listIds(...order, '--limit', '100', '--after', next)).ids).toEqual(IDS.slice(100));
});

it('--after also takes the long key itself', async () => {
  expect((await listIds('--limit', '1', '--after', ROWS[99]?.key ?? '')).ids).toEqual([100]);
});
