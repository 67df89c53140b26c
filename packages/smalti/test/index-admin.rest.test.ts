import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Actions, runAdmin, runProgram } from '@smalti/cli/internal';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { defineService, mapOf, openSmalti } from '../src/index.ts';

interface Card {
  board: string;
  rank: number;
  slug: string;
  Votes: number;
  due: Date;
}

const [adminToken, password] = ['t'.repeat(32), 'the-password-of-these-tests'];
const name = 'example.com/board';
const common = mapOf<Card>().index('byBoard', ['board', '-rank']).index('byDue', ['due']);
/** The earlier code declares more than the current one, and allows the duplicates that it forbids. */
const earlier = defineService({
  name,
  state: {
    cards: common.index('byRank', ['-rank']).index('byVotes', ['-Votes']).unique('uniqueDue', ['-due']),
  },
  commands: {
    fill({ cards }) {
      for (let rank = 0; rank < 250; rank++) {
        const slug = String(Math.max(rank, 1));
        cards.set(`SECRET/${rank}`, { board: `b&${rank % 2}`, rank, slug, Votes: 0, due: new Date(rank) });
      }
    },
  },
});
const machine = defineService({
  name,
  state: { cards: common.unique('bySlug', ['slug']).index('latest', ['-due']) },
  commands: {},
});

const data = mkdtempSync(join(tmpdir(), 'smalti-index-admin-'));
const options = { data, adminToken, password, http: '127.0.0.1:0', logger: { error() {} } };
const open = () => openSmalti({ ...options, machine });
let node: Awaited<ReturnType<typeof open>>;

async function smalti(command: string, ...args: string[]) {
  vi.stubEnv('SMALTI_TOKEN', adminToken);
  vi.stubEnv('SMALTI_PASSWORD', password);
  let [out, error] = ['', ''];
  const output = { out: (text: string) => (out += text), error: (text: string) => (error += text) };
  const actions: Pick<Actions, 'admin'> = { admin: (settings) => runAdmin(settings, output) };
  const code = await runProgram(
    [command, ...args, '--http', `${node.servers.http}`],
    actions as Actions,
    output,
  );
  vi.unstubAllEnvs();
  return { code, out, error };
}

function send(path: string, secret = password, method = 'GET') {
  return fetch(`http://${node.servers.http}${path}`, {
    method,
    headers: { authorization: `Bearer ${secret}` },
  });
}

async function readRanks(...flags: string[]): Promise<{ ranks: number[]; next: string }> {
  const { rows, next } = JSON.parse((await smalti('rows', 'cards', '--json', ...flags)).out);
  return { ranks: rows.map(({ value }: { value: Card }) => value.rank), next };
}

beforeAll(async () => {
  const first = await openSmalti({ ...options, machine: earlier });
  await first.commands.fill();
  await first.close();
  node = await open();
  await vi.waitFor(
    async () => expect((await smalti('status')).out).toMatch(/bySlug +slug +yes +ready/),
    20_000,
  );
}, 40_000);
afterAll(async () => {
  await node.close();
  rmSync(data, { recursive: true });
});

it('shows each index in the status, with advice', async () => {
  const { out } = await smalti('status');
  expect(out).toMatch(/^cards +byBoard +board,-rank +no +ready +250$/m);
  expect(out).toMatch(/^warning: .* by -rank is not declared.* smalti drop-index cards -rank$/m);
  expect(out).toMatch(/^warning: .* smalti drop-index cards -due --unique$/m);
  expect(out).toMatch(/^warning: .* by slug is unique, but has 1 older duplicate/m);
  const [{ status }] = JSON.parse((await smalti('status', '--json')).out);
  expect(status.indexes).toContainEqual(expect.objectContaining({ names: ['bySlug'], duplicates: 1 }));
});

it('names rows only to the holder of the admin token', async () => {
  for (const path of ['/status', '/page/service', '/metrics']) {
    const text = await (await send(path)).text();
    expect(text).toContain('bySlug');
    expect(text).not.toContain('SECRET');
  }
  expect(await (await send('/page/service', adminToken)).text()).toContain('SECRET/0');
  expect((await smalti('rows')).out).toContain('such as "SECRET/0" and "SECRET/1"');
  expect((await send('/admin/indexes/rows?map=cards&index=byBoard')).status).toBe(401);
  expect((await send('/admin/indexes/drop?map=cards&index=-rank', password, 'POST')).status).toBe(401);
});

it('labels the metrics with declared names only', async () => {
  const text = (await (await send('/metrics')).text()).replaceAll(/^(?!smalti_service_index).*\n/gm, '');
  expect(text).toMatch(/^smalti_service_indexes\{.*index="byBoard",state="ready".*\} 1$/m);
  expect(text).toMatch(/^smalti_service_indexes\{.*index="\(other\)",state="ready".*\} 2$/m);
  expect(text).toMatch(/^smalti_service_index_duplicates\{.*index="bySlug".*\} 1$/m);
  expect(text).toMatch(/^smalti_service_index_remaining_rows\{.*index="bySlug".*\} 0$/m);
  expect(text).toMatch(/^smalti_service_index_blocked\{.*index="bySlug".*\} 0$/m);
});

it('reads rows through an index, across pages and in both directions', async () => {
  const odd = Array.from({ length: 125 }, (_, i) => 2 * i + 1);
  const selection = ['--index', 'byBoard', '--where', '"b&1"'];
  const first = await readRanks(...selection, '--limit', '110');
  const rest = await readRanks(...selection, '--after', first.next);
  expect([[...first.ranks, ...rest.ranks], rest.next]).toEqual([odd.toReversed(), null]);
  expect((await readRanks(...selection, '--reverse', '--limit', '200')).ranks).toEqual(odd);
  expect((await smalti('rows', 'cards', ...selection, '--limit', '110')).error).toContain(
    `--after ${first.next}.`,
  );
});

it.each([
  [['--index', 'board,-rank', '--where', '["b&0", 4]'], [4]],
  [
    ['--index', '-rank', '--limit', '2'],
    [249, 248],
  ],
  [['--index', '-Votes', '--where', '1'], []],
  [['--index', 'byDue', '--where', '{"$date":"1970-01-01T00:00:00.007Z"}'], [7]],
])('selects rows with %j', async (flags, ranks) => {
  expect((await readRanks(...flags)).ranks).toEqual(ranks);
});

it('asks the next node if one has no route for indexes', async () => {
  const old = createServer((_, response) => response.writeHead(404).end('{"code":"NOT_FOUND","message":""}'));
  onTestFinished(() => void old.close());
  await new Promise<void>((resolve) => old.listen(0, '127.0.0.1', resolve));
  const first = ['--http', `127.0.0.1:${(old.address() as AddressInfo).port}`];
  expect((await readRanks('--index', '-rank', '--limit', '1', ...first)).ranks).toEqual([249]);
  expect((await send('/admin/rows?map=cards&index=byBoard', adminToken)).status).toBe(400);
});

it.each([
  ['rows cards --index nothing', 2, 'its indexes are byBoard'],
  ['rows crads --index byBoard', 1, 'the service has cards'],
  ['rows cards --index byBoard --where b1', 2, 'double quotes'],
  ['rows cards --index byBoard --where [1,2,3]', 2, 'no field is left'],
  ['rows cards --index byBoard --where [{}]', 2, 'pass a string'],
  ['rows cards --index byBoard --after SECRET/1', 1, 'the cursor is invalid'],
  ['rows cards --index byBoard --prefix a', 2, 'with --where'],
  ['rows cards --reverse', 2, 'needs --index'],
  ['drop-index cards byBoard', 1, "the leader's code declares it: first deploy"],
  ['drop-index cards slug --unique', 1, "the leader's code declares it"],
  ['drop-index cards byBoard --unique', 1, 'its unique indexes have the fields -due; slug'],
  ['drop-index cards rank', 1, 'its indexes have the fields board,-rank; due; -rank'],
  ['drop-index cards --uniq', 2, '--uniq: is no flag'],
  ['drop-index cards -rank --uniq', 2, 'too many arguments'],
])('smalti %s names the mistake', async (line, code, text) => {
  const [command = '', ...words] = line.split(' ');
  expect(await smalti(command, ...words)).toEqual({ code, out: '', error: expect.stringContaining(text) });
});

it('drops undeclared indexes and a uniqueness, and audits that', async () => {
  for (const words of [['-rank'], ['-Votes'], ['-due', '--unique']])
    expect(await smalti('drop-index', 'cards', ...words)).toMatchObject({ code: 0, error: '' });
  const { out } = await smalti('status');
  expect(out).toMatch(/^cards +latest +-due +no +ready/m);
  expect(out).not.toContain('drop-index');
  expect((await smalti('audit')).out).toMatch(
    /drop index -rank of map cards +done.*uniqueness of index -due/s,
  );
});
