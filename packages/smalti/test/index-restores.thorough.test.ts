import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Actions, runBackup, runDump, runProgram, runRecover, runRestore } from '@smalti/cli/internal';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { defineService, mapOf, openSmalti } from '../src/index.ts';

const [adminToken, key] = ['t'.repeat(32), 'k'.repeat(32)];
const [ORIGINAL_ID, REBUILT_ID] = [1, 2];
const machine = defineService({
  name: 'example.com/ranks',
  state: { cards: mapOf<{ rank: number }>().index('byRank', ['-rank']) },
  commands: {
    put: ({ cards }, rank: number) => void cards.set(`card/${rank}`, { rank }),
    issue: (_state, _input: undefined, { at, id }) => ({ index: at.index, id: id() }),
  },
  queries: {
    keys: ({ cards }) =>
      cards.by.byRank
        .where()
        .list()
        .map(([each]) => each),
    page: ({ cards }, after: string | null) => cards.by.byRank.where().page({ after, limit: 1 }),
  },
});

const folder = mkdtempSync(join(tmpdir(), 'smalti-index-restores-'));
let paths = 0;
const newPath = (): string => join(folder, String(paths++));
const [archive, backup, dumpFile, keyFile, survivor] = [
  newPath(),
  newPath(),
  newPath(),
  newPath(),
  newPath(),
];
const newNodeFlags = ['--key-file', keyFile, '--listen', '127.0.0.1:1', '--id', 'n1'];

const open = (data: string, more = {}) =>
  openSmalti({
    machine,
    data,
    key,
    adminToken,
    id: 'n1',
    http: '127.0.0.1:0',
    logger: { error() {} },
    ...more,
  });
type Node = Awaited<ReturnType<typeof open>>;
const flagsFor = ({ servers }: Node) => ['--http', `${servers.http}`, '--token', adminToken];

async function smalti(...args: string[]): Promise<string> {
  let [out, error] = ['', ''];
  const output = { out: (text: string) => (out += text), error: (text: string) => (error += text) };
  const actions: Partial<Actions> = {
    backup: (settings) => runBackup(settings, output),
    dump: (settings) => runDump(settings, output),
    restore: (settings, keys) => runRestore({ ...settings, machine }, keys, output),
    recover: (settings, keys) => runRecover({ ...settings, machine }, keys, output, null),
  };
  if ((await runProgram(args, actions as Actions, output)) !== 0) throw new Error(error);
  return out;
}

async function dumpRows(
  ...flags: string[]
): Promise<{ map: string; key: string; value: { lastId?: number } }[]> {
  const file = newPath();
  await smalti('dump', file, ...flags);
  return readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .slice(1, -1)
    .map((line) => JSON.parse(line));
}

/** Writes a row, so that the leader has decided on a rebuild, which gives the index a new id. */
async function inspect(data: string) {
  await using node = await open(data);
  await node.commands.put(0);
  const rows = await dumpRows(...flagsFor(node));
  return {
    indexId: rows.find((row) => row.key === 'catalog')?.value.lastId,
    isHeld: rows.some(({ map }) => map === '@hold'),
    keys: await node.queries.keys(),
  };
}

async function restore(...flags: string[]) {
  const data = newPath();
  await smalti('restore', ...flags, ...newNodeFlags, '--data', data);
  return await inspect(data);
}

async function recover(from: string) {
  const [data, command] = [newPath(), ['recover', from, ...newNodeFlags]];
  const { words } = JSON.parse(await smalti(...command, '--dry-run', '--json'));
  await smalti(...command, '--data', data, '--yes', words);
  return await inspect(data);
}

beforeAll(async () => {
  mkdirSync(archive);
  writeFileSync(keyFile, key, { mode: 0o600 });
  // The restart gives the stamp a term other than 1, which a restored checkpoint has.
  await (await open(survivor)).close();
  await using node = await open(survivor, { archive });
  await node.commands.put(1);
  await smalti('backup', backup, ...flagsFor(node));
  await smalti('dump', dumpFile, ...flagsFor(node));
  await vi.waitFor(() => dumpRows('--from', archive), 20_000);
  await node.commands.put(2);
}, 60_000);
afterAll(() => rmSync(folder, { recursive: true }));

it('dumps the catalog, but neither the entries nor the stamp', async () => {
  for (const source of [backup, archive]) {
    const hidden = (await dumpRows('--from', source)).filter(({ map }) => map.startsWith('@i'));
    expect(hidden).toMatchObject([{ map: '@index', key: 'catalog' }]);
  }
});

it('rebuilds the indexes of a dump, whatever stamp it has', async () => {
  const [header = '', ...rows] = readFileSync(dumpFile, 'utf8').trim().split('\n');
  const { counts } = JSON.parse(rows.pop() ?? '');
  const file = newPath();
  writeFileSync(file, `${[header, ...rows].join('\n')}\n`);
  for (const line of [
    { map: '@index', key: 'stamp', value: [JSON.parse(header).cluster, 1] },
    { map: 'cards', key: 'added', value: { rank: 9 } },
    { end: true, counts: { ...counts, '@index': 2, cards: 2 } },
  ])
    appendFileSync(file, `${JSON.stringify(line)}\n`);
  expect(await restore(file)).toMatchObject({ indexId: REBUILT_ID, keys: ['added', 'card/1', 'card/0'] });
});

it('keeps the indexes of a backup, also beside a hold', async () => {
  const kept = { indexId: ORIGINAL_ID, keys: ['card/1', 'card/0'] };
  expect(await restore(backup)).toEqual({ ...kept, isHeld: false });
  expect(await restore(backup, '--hold-tasks')).toEqual({ ...kept, isHeld: true });
});

it('keeps the indexes of an archive with a log', async () => {
  expect(await restore(archive)).toMatchObject({
    indexId: ORIGINAL_ID,
    keys: ['card/2', 'card/1', 'card/0'],
  });
});

it('keeps the indexes of a survivor', async () => {
  expect(await recover(survivor)).toMatchObject({
    indexId: ORIGINAL_ID,
    keys: ['card/2', 'card/1', 'card/0'],
  });
});

it('keeps the indexes of a survivor without a checkpoint', async () => {
  const data = newPath();
  const node = await open(data);
  await node.commands.put(1);
  await node.close();
  expect(node.group.status().checkpoints?.kept).toEqual([]);
  expect(await recover(data)).toMatchObject({ indexId: ORIGINAL_ID, keys: ['card/1', 'card/0'] });
});

it.each(['dump', 'backup'])('keeps a cursor valid in a %s', async (command) => {
  const [file, data] = [newPath(), newPath()];
  await using original = await open(newPath());
  for (const rank of [1, 2, 3]) await original.commands.put(rank);
  const { next } = await original.queries.page(null);
  // A plain cursor has a dot, and would be valid without the secret.
  expect(next).toMatch(/^[\w-]+$/);
  await smalti(command, file, ...flagsFor(original));
  await smalti('restore', file, ...newNodeFlags, '--data', data);
  await using restored = await open(data);
  expect(await restored.queries.page(next)).toEqual(await original.queries.page(next));
});

it('issues no id again that the original has issued after its backup', async () => {
  const issue = ({ commands }: Node) => Promise.all(Array.from({ length: 20 }, () => commands.issue()));
  const [file, data] = [newPath(), newPath()];
  await using original = await open(newPath());
  await original.commands.put(1);
  await smalti('backup', file, ...flagsFor(original));
  const lost = await issue(original);
  await smalti('restore', file, ...newNodeFlags, '--data', data);
  await using restored = await open(data);
  const issued = await issue(restored);
  const repeated = (field: 'index' | 'id') =>
    issued.filter((each) => lost.some((other) => other[field] === each[field]));
  expect(repeated('index')).not.toEqual([]);
  expect(repeated('id')).toEqual([]);
});
