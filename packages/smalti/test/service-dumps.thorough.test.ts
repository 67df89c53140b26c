import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Actions, runBackup, runDump, runProgram, runRecover, runRestore } from '@smalti/cli/internal';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { defineMachine, defineService, mapOf, openSmalti } from '../src/index.ts';

const adminToken = 't'.repeat(32);
const VALUES = [
  undefined,
  null,
  -0,
  2n ** 70n,
  new Date(5),
  Uint8Array.of(0, 255),
  { $date: '\ud800' },
  'ü'.repeat(100_000),
];
const service = defineService({
  name: 'example.com/notes',
  state: { notes: mapOf<unknown>() },
  commands: {
    set: ({ notes }, [key, value]: [string, unknown]) => notes.set(key, value),
    purge: ({ notes }) => notes.clear(),
    purgeIn: (_, ms: number, { schedule }) => void schedule('nightly', ms, 'purge'),
  },
  queries: { all: ({ notes }) => [...notes.values()] },
});

const folder = mkdtempSync(join(tmpdir(), 'smalti-dumps-'));
let paths = 0;
const newPath = (): string => join(folder, String(paths++));
const [archive, backup, dumpFile] = [newPath(), newPath(), newPath()];
const options = { adminToken, http: '127.0.0.1:0', logger: { error() {} } };
const flagsFor = ({ servers }: { servers: { http?: unknown } }) => [
  '--http',
  `${servers.http}`,
  '--token',
  adminToken,
];
let indexBeforePurge: number;

/** @param config stands for the module of `--config`. */
async function smalti(args: string[], config = {}): Promise<string> {
  const printed = { out: '', error: '' };
  const output = {
    out: (text: string) => (printed.out += text),
    error: (text: string) => (printed.error += text),
  };
  const actions: Partial<Actions> = {
    backup: (settings) => runBackup(settings, output),
    dump: (settings) => runDump({ ...settings, ...config }, output),
    restore: (settings, keys) => runRestore({ ...settings, ...config }, keys, output),
    recover: (settings, keys) => runRecover({ ...settings, ...config }, keys, output, null),
  };
  if ((await runProgram(args, actions as Actions, output)) !== 0) throw new Error(printed.error);
  return printed.out;
}

function readDump(file: string) {
  const [header = '', ...lines] = readFileSync(file, 'utf8').trim().split('\n');
  return { header: JSON.parse(header), lines };
}

async function dump(flags: string[], config = {}) {
  const file = newPath();
  await smalti(['dump', file, ...flags], config);
  return readDump(file);
}

async function restore(flags: string[], paging = false) {
  const data = newPath();
  const report = JSON.parse(
    await smalti(['restore', ...flags, '--data', data, '--json'], { machine: service }),
  );
  const node = await openSmalti({ ...options, machine: service, data, paging });
  onTestFinished(() => node.close());
  return { report, node };
}

beforeAll(async () => {
  mkdirSync(archive);
  const node = await openSmalti({ ...options, machine: service, data: newPath(), archive });
  await node.commands.set(['old', 1]);
  await node.group.checkpoints?.take();
  await vi.waitFor(() => dump(['--from', archive]), 20_000);
  await node.commands.set(['newer', 2]);
  indexBeforePurge = node.group.status().applied.index;
  await node.commands.purge();
  for (const [i, value] of VALUES.entries()) await node.commands.set([String(i), value]);
  await node.commands.purgeIn(3_600_000);
  await smalti(['backup', backup, ...flagsFor(node)]);
  await smalti(['dump', dumpFile, ...flagsFor(node)]);
  await node.close();
}, 60_000);
afterAll(() => rmSync(folder, { recursive: true }));

it('dumps the same rows from a cluster, a backup and an archive', async () => {
  const { header, lines } = readDump(dumpFile);
  expect(header).toMatchObject({ name: 'example.com/notes', version: 1, leadMs: 0 });
  expect(await dump(['--from', backup])).toMatchObject({ header: { leadMs: null }, lines });
  expect(await dump(['--from', archive])).toMatchObject({ header: { leadMs: 0 }, lines });
});

it('dumps the point that restore selects', async () => {
  const point = [archive, '--to', String(indexBeforePurge)];
  const { report, node } = await restore(point);
  expect(await node.queries.all()).toEqual([2, 1]);
  const { lines } = await dump(flagsFor(node));
  expect(await dump(['--from', ...point])).toMatchObject({
    header: { index: report.index, time: report.time },
    lines,
  });
});

it.each([false, true])(
  'loads the same rows, and keeps index, time and lead, with paging %s',
  async (paging) => {
    const { header, lines } = readDump(dumpFile);
    const [file, leadMs] = [newPath(), 1_800_000];
    const edited = { ...header, index: 5e9, time: Date.now() + leadMs, leadMs };
    writeFileSync(file, [JSON.stringify(edited), ...lines].join('\n'));
    const { node } = await restore([file], paging);
    expect(await node.queries.all()).toEqual(VALUES);
    const again = await dump(flagsFor(node));
    expect(again.lines).toEqual(lines);
    expect(again.header.index).toBeGreaterThanOrEqual(edited.index);
    expect(again.header.time).toBeGreaterThanOrEqual(edited.time);
    expect(again.header.leadMs / leadMs).toBeCloseTo(1, 1);
  },
);

it.each([
  ['--hold-tasks', [1]],
  ['--run-tasks', []],
])('recovers a due task only with a flag such as %s', async (flag, notes) => {
  const [old, data, keyFile, key] = [newPath(), newPath(), newPath(), '6f1c0b7e94d2a85337e0c4b9a1f86d52'];
  writeFileSync(keyFile, key, { mode: 0o600 });
  const open = (at: string) => openSmalti({ ...options, machine: service, data: at, key, id: 'n1' });
  const first = await open(old);
  await first.commands.set(['a', 1]);
  await first.commands.purgeIn(3_600_000);
  await first.close();
  const { now } = Date;
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + 7_200_000);
  onTestFinished(() => clock.mockRestore());
  const node = ['--id', 'n1', '--key-file', keyFile, '--listen', '127.0.0.1:1', '--data', data, '--json'];
  const recover = async (...flags: string[]) =>
    JSON.parse(await smalti(['recover', old, ...node, ...flags], { machine: service }));
  const { words } = await recover('--dry-run');
  await expect(recover('--yes', words)).rejects.toThrow(/purge: 1.*--hold-tasks.*--run-tasks/);
  expect([existsSync(data), (await recover('--dry-run')).words]).toEqual([false, words]);
  const { tasks } = await recover('--yes', words, flag);
  expect(tasks).toMatchObject({ isHeld: flag === '--hold-tasks', due: [{ name: 'purge' }] });
  await using recovered = await open(data);
  if (tasks.isHeld) await expect(recovered.scheduled.runNow('nightly')).rejects.toThrow('on hold');
  else await recovered.scheduled.runNow('nightly');
  await vi.waitFor(async () => expect(await recovered.queries.all()).toEqual(notes), 10_000);
});

it.each(Object.entries({ archive, backup, dumpFile }))(
  'refuses or holds a due task from the %s',
  async (_, source) => {
    const { now } = Date;
    const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + 7_200_000);
    onTestFinished(() => clock.mockRestore());
    const data = newPath();
    await expect(smalti(['restore', source, '--data', data], { machine: service })).rejects.toThrow(
      /purge: 1.*--hold-tasks.*--run-tasks/,
    );
    expect(existsSync(data)).toBe(false);
    const { report, node } = await restore([source, '--hold-tasks']);
    expect(report.tasks).toEqual({
      isHeld: true,
      nextAt: null,
      due: [{ name: 'purge', count: 1, keys: ['nightly'] }],
    });
    await expect(node.scheduled.runNow('nightly')).rejects.toMatchObject({ cause: { reason: 'held' } });
    expect(await node.queries.all()).toEqual(VALUES);
    expect((await dump(flagsFor(node))).lines.at(-1)).toContain('"@hold":1');
    await node.scheduled.release();
    await vi.waitFor(async () => expect(await node.queries.all()).toEqual([]), 10_000);
  },
);

it('asks for the handlers of defineMachine only if the log needs them', async () => {
  const machine = defineMachine({
    name: 'example.com/sums',
    state: { sums: mapOf<number>() },
    commands: { add: ({ sums }, amount: number) => sums.update('all', (sum = 0) => sum + amount) },
  });
  const location = newPath();
  mkdirSync(location);
  const node = await openSmalti({ ...options, machine, data: newPath(), archive: location });
  await node.commands.add(1);
  await node.group.checkpoints?.take();
  await vi.waitFor(() => dump(['--from', location], { machine }), 20_000);
  await node.commands.add(2);
  await node.close();
  const advice = await dump(['--from', location]).catch(String);
  const [, at = ''] = /--config.*--at (\d+)/.exec(String(advice)) ?? [];
  expect((await dump(['--from', location, '--at', at])).header.index).toBe(Number(at));
  expect((await dump(['--from', location], { machine })).lines[0]).toContain('"value":3');
}, 60_000);

it('refuses the keyspace and contradicting flags, and leaves no file', async () => {
  const node = await openSmalti({ ...options, data: newPath() });
  onTestFinished(() => node.close());
  const args = ['dump', newPath(), ...flagsFor(node)];
  await expect(smalti(args)).rejects.toThrow(/use smalti backup/);
  await expect(smalti([...args, '--to', '5'])).rejects.toThrow(/give that archive with --from/);
  await expect(smalti([...args, '--from', backup])).rejects.toThrow(/give one source/);
  expect([`${args[1]}`, `${args[1]}.part`].filter(existsSync)).toEqual([]);
});
