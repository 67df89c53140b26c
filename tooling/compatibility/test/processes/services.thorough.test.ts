import { join } from 'node:path';
import { NEWEST_ACTIVATION } from '@smalti/core/internal';
import { freePort, PROGRAM, until } from '@smalti/integration-tests/processes';
import { describe, expect, it } from 'vitest';
import { SECRETS } from '../../released/0.6.0/library/service.ts';
import type { PageInput } from '../../released/0.8.0/library/service.ts';
import {
  LIBRARY_0_6,
  LIBRARY_0_7,
  LIBRARY_0_8,
  LIBRARY_0_9,
  LibraryProcess,
} from '../../src/library-process.ts';
import type { MemberFacts } from '../../src/record-members.ts';
import { WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import {
  findRelease,
  hasVersion7,
  LAST_RELEASE,
  RELEASES,
  recordedFile,
  recordedJson,
  scratchFolder,
  unpack,
} from '../../src/released.ts';
import { run } from '../../src/surface/run.ts';

const CONFIG = recordedFile(findRelease('0.6.0'), 'library/service.ts');

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;

describe.each(RELEASES.filter(hasVersion7))('a service of $version', (release) => {
  it.each(['converting', 'converting.backup', 'converting-archive'])(
    'has its data in %s, which is partly in checkpoint format 2',
    async (name) => {
      using scratch = scratchFolder();
      unpack(recordedFile(release, 'members.tar.gz'), scratch.path);
      const { service = [] }: MemberFacts = JSON.parse(recordedJson(release, 'facts', 'members'));
      const source = join(scratch.path, name);
      const data = name === 'converting' ? source : join(scratch.path, 'restored');
      if (data !== source) {
        expect((await run(PROGRAM, ['verify', source], {})).out.match(/format \d/g)).toEqual(['format 2']);
        const { code, error } = await run(
          PROGRAM,
          ['restore', source, '--data', data, '--config', CONFIG, '--run-tasks'],
          {},
        );
        expect(code, error).toBe(0);
      }
      await using member = new LibraryProcess(LIBRARY_0_6.today);
      await member.call('openService', { data, paging: true });
      expect([service.length, await member.call('checkpointFormat')]).toEqual([2, 2]);
      for (const notes of service) await member.call('checkNotes', notes);
      await member.call('checkpoint');
      await member.call('checkFillers');
    },
  );
});

it(`a service of ${LAST_RELEASE.version} runs in a paged group with today's code, under a leader and a client of either`, async () => {
  using scratch = scratchFolder();
  await using old = new LibraryProcess(LIBRARY_0_6.on(LAST_RELEASE, scratch.path));
  await using today = new LibraryProcess(LIBRARY_0_6.today);
  const sides = [
    { name: 'old', node: old, other: today, listen: await freeAddress(), http: await freeAddress() },
    { name: 'today', node: today, other: old, listen: await freeAddress(), http: await freeAddress() },
  ];
  const shared = { peers: sides.map(({ listen }) => listen), key: 'k'.repeat(32), paging: true };
  await Promise.all(
    sides.map(({ name, node, listen, http }) =>
      node.call('openService', { ...shared, listen, http, data: join(scratch.path, name) }),
    ),
  );
  for (const { name, node, other, http } of sides) {
    await until(`${name} leads`, () => node.call('lead'), WAIT_TIMEOUT_MS);
    const notes = await other.call('storeNotes', name);
    await other.call('callService', http, `client of ${name}`);
    // Both voters must compute the same root.
    await node.call('checkpoint');
    await until(`${name} follows`, () => other.call('lead'), WAIT_TIMEOUT_MS);
    await other.call('checkNotes', notes);
  }
  await expect.poll(() => old.call('checkpointFormat'), { timeout: WAIT_TIMEOUT_MS }).toBe(2);
});

it(`a node of ${LAST_RELEASE.version} and today's keep each other's holds and repeating tasks, and serve each other's live stores`, async () => {
  using scratch = scratchFolder();
  await using old = new LibraryProcess(LIBRARY_0_7.on(LAST_RELEASE, scratch.path));
  await using today = new LibraryProcess(LIBRARY_0_7.today);
  const sides = [
    { name: 'old', node: old, other: today, listen: await freeAddress(), http: await freeAddress() },
    { name: 'today', node: today, other: old, listen: await freeAddress(), http: await freeAddress() },
  ];
  const shared = { peers: sides.map(({ listen }) => listen), key: 'k'.repeat(32) };
  await Promise.all(
    sides.map(({ name, node, listen, http }) =>
      node.call('open', { ...shared, listen, http, data: join(scratch.path, name) }),
    ),
  );
  for (const { name, node, other, http } of sides) {
    await until(`${name} leads`, () => node.call('lead'), WAIT_TIMEOUT_MS);
    const chores = await other.call('store', name);
    await other.call('callService', http, `client of ${name}`);
    await node.call('checkpoint');
    await until(`${name} follows`, () => other.call('lead'), WAIT_TIMEOUT_MS);
    await expect(node.call('check', chores)).resolves.toBeUndefined();
  }
});

it(`a node of ${LAST_RELEASE.version} and today's keep each other's indexes, cursors and rates, through a rollback and the activation`, async () => {
  using scratch = scratchFolder();
  await using processes = new AsyncDisposableStack();
  const programs = { old: LIBRARY_0_8.on(LAST_RELEASE, scratch.path), today: LIBRARY_0_8.today };
  const start = (release: keyof typeof programs) => processes.use(new LibraryProcess(programs[release]));
  const placeOf = async (name: keyof typeof programs) => ({
    name,
    node: start(name),
    listen: await freeAddress(),
    http: await freeAddress(),
  });
  const [first, second] = [await placeOf('old'), await placeOf('today')];
  const client = start('old');
  const shared = { peers: [first.listen, second.listen], key: 'k'.repeat(32) };
  const open = ({ name, node, listen, http }: typeof first) =>
    node.call('open', { ...shared, listen, http, data: join(scratch.path, name) });
  const lead = ({ name, node }: typeof first) =>
    until(`${name} leads`, () => node.call('lead'), WAIT_TIMEOUT_MS);
  const restart = async (place: typeof first, release: keyof typeof programs) => {
    await place.node.kill();
    place.node = start(release);
    await open(place);
    await lead(place);
  };
  /** The old client reads each page from the other node than the page before. Returns the first cursor. */
  const walk = async (): Promise<string> => {
    const pages: { keys: string[]; next: string | null }[] = [];
    for (const { http } of [first, second, first, second, first, second]) {
      const input: PageInput = ['old', pages.at(-1)?.next ?? null, pages.length >= 3];
      const page = await client.call('readPage', http, 'ticket', input);
      if (typeof page === 'string') throw new Error(`the page ${input} was rejected with ${page}`);
      pages.push(page);
    }
    expect(pages.flatMap(({ keys }) => keys)).toEqual([...'543210012345'].map((rank) => `old/${rank}`));
    return pages[0]?.next as string;
  };

  await Promise.all([open(first), open(second)]);
  for (const [place, other] of [
    [first, second],
    [second, first],
  ] as const) {
    await lead(place);
    const board = await place.node.call('store', place.name);
    if (place === first) await place.node.call('planExports', 'old');
    await place.node.call('checkpoint');
    await lead(other);
    await other.node.call('check', board);
    await walk();
  }
  await first.node.call('checkRate', 2);
  const cursor = await walk();
  await restart(second, 'old');
  expect(await walk()).toBe(cursor);

  await restart(second, 'today');
  await restart(first, 'today');
  await expect
    .poll(() => first.node.call('activation'), { timeout: WAIT_TIMEOUT_MS })
    .toBe(NEWEST_ACTIVATION);
  const page = await client.call('readPage', second.http, 'ticket', ['old', cursor]);
  expect(page).toMatchObject({ keys: ['old/3', 'old/2'] });
  await walk();
  await first.node.call('runExports');
});

/**
 * Starts two voters of the library of 0.9.0: the first on the last release, and the second on today's code.
 */
async function planPair(scratch: string, processes: AsyncDisposableStack) {
  const placeOf = async (name: string, program: typeof LIBRARY_0_9.today) => ({
    name,
    node: processes.use(new LibraryProcess(program)),
    own: { listen: await freeAddress(), http: await freeAddress(), data: join(scratch, name) },
  });
  const old = await placeOf('old', LIBRARY_0_9.on(LAST_RELEASE, scratch));
  const today = await placeOf('today', LIBRARY_0_9.today);
  const shared = { peers: [old.own.listen, today.own.listen], key: 'k'.repeat(32) };
  return [
    { ...old, other: today.node, options: { ...shared, ...old.own } },
    { ...today, other: old.node, options: { ...shared, ...today.own } },
  ] as const;
}

it(`a node of ${LAST_RELEASE.version} and today's keep each other's order of keys, ids and attempts that were given back`, async () => {
  using scratch = scratchFolder();
  await using processes = new AsyncDisposableStack();
  const sides = await planPair(scratch.path, processes);
  await Promise.all(sides.map(({ node, options }) => node.call('open', options)));
  for (const { name, node, other, options } of sides) {
    await until(`${name} leads`, () => node.call('lead'), WAIT_TIMEOUT_MS);
    const orders = await other.call('storeOrders', name, options.http);
    await node.call('checkpoint');
    await until(`${name} follows`, () => other.call('lead'), WAIT_TIMEOUT_MS);
    await expect(other.call('checkOrders', orders, options.http)).resolves.toBeUndefined();
  }
});

it(`replicas of a defined machine on ${LAST_RELEASE.version} and on today's code compute the same state`, async () => {
  using scratch = scratchFolder();
  await using processes = new AsyncDisposableStack();
  const sides = await planPair(scratch.path, processes);
  await Promise.all(
    sides.map(({ node, options }) => node.call('openLedger', 'machine', { ...options, ...SECRETS })),
  );
  const [old, today] = sides;
  expect(await today.node.call('writeLedger', 'today')).toEqual(await old.node.call('writeLedger', 'old'));
  expect(await today.node.call('readLedger')).toEqual(await old.node.call('readLedger'));
});
