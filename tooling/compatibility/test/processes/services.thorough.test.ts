import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { freePort, PROGRAM, until } from '@smalti/integration-tests/processes';
import { describe, expect, it } from 'vitest';
import type { PageInput } from '../../released/0.8.0/library/service.ts';
import { LIBRARY_0_6, LIBRARY_0_7, LIBRARY_0_8, LibraryProcess } from '../../src/library-process.ts';
import type { MemberFacts } from '../../src/record-members.ts';
import { WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import {
  findRelease,
  hasVersion7,
  LAST_RELEASE,
  RELEASES,
  recordedFile,
  recordedJson,
  releasedPackage,
  scratchFolder,
  unpack,
} from '../../src/released.ts';
import { run } from '../../src/surface/run.ts';
import type { Api as ValuesApi } from '../../src/values-program.ts';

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
          ['restore', source, '--data', data, '--config', CONFIG],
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
  const plainCursor = await walk();
  await restart(second, 'old');
  expect(await walk()).toBe(plainCursor);

  await restart(second, 'today');
  await restart(first, 'today');
  const readAfter = (credential: 'ticket' | 'password') =>
    client.call('readPage', second.http, credential, ['old', plainCursor]);
  await expect.poll(() => readAfter('ticket'), { timeout: WAIT_TIMEOUT_MS }).toBe('invalid-input');
  expect(await readAfter('password')).toMatchObject({ keys: ['old/3', 'old/2'] });
  expect(await walk()).toMatch(/^[\w-]{108}$/);
  await first.node.call('runExports');
});

it(`nodes and clients of ${LAST_RELEASE.version} meet only sorted keys, through an upgrade and a rollback`, async () => {
  using scratch = scratchFolder();
  await using processes = new AsyncDisposableStack();
  const today = join(import.meta.dirname, '../../src/values-program.ts');
  const old = join(releasedPackage(LAST_RELEASE, scratch.path), 'program.ts');
  cpSync(today, old);
  const [own, sorted] = ['{"9":1,"10":1,"b":1,"a":1}', '{"9":1,"10":1,"a":1,"b":1}'];
  const launch = (path: string) => processes.use(new LibraryProcess<ValuesApi>({ path }));
  const [oldClient, newClient] = [launch(old), launch(today)];
  const ports = {
    a: [await freeAddress(), await freeAddress()],
    b: [await freeAddress(), await freeAddress()],
  } as const;
  const start = async (id: 'a' | 'b', path: string) => {
    const [[listen, http], node] = [ports[id], launch(path)];
    const peers = [ports.a[0], ports.b[0]];
    await node.call('open', { listen, http, peers, key: 'k'.repeat(32), data: join(scratch.path, id) });
    return node;
  };
  let [a, b] = await Promise.all([start('a', old), start('b', old)]);
  await a.call('signUp', 'member', 'ada');
  const message = 'another row of users has the same email';
  let count = 0;

  /** Each node leads in turn, while both members and both clients call through each node. */
  const checkSorted = async (): Promise<void> => {
    for (const [leader, http] of [
      [a, ports.b[1]],
      [b, ports.a[1]],
    ] as const) {
      await until('the node leads', () => leader.call('lead'), WAIT_TIMEOUT_MS);
      for (const client of [oldClient, newClient]) await client.call('connect', http);
      for (const [caller, side] of [
        [a, 'member'],
        [b, 'member'],
        [oldClient, 'client'],
        [newClient, 'client'],
      ] as const) {
        const results = await caller.call('put', side, `row ${count++}`, own);
        expect(results).toEqual(Array(3).fill(expect.stringContaining(sorted)));
        expect(await caller.call('signUp', side, 'eve')).toEqual({ message });
      }
      await leader.call('checkpoint');
    }
  };

  await b.kill();
  b = await start('b', today);
  await checkSorted();
  await b.call('plan', 'task', own);

  await b.kill();
  b = await start('b', old);
  await b.call('runNow', 'task');
  await expect.poll(() => b.call('get', 'task'), { timeout: WAIT_TIMEOUT_MS }).toBe(sorted);

  await b.kill();
  b = await start('b', today);
  await a.kill();
  a = await start('a', today);
  await until('the activation', async () => (await a.call('activation')) > 0, WAIT_TIMEOUT_MS);
  await b.kill();
  b = await start('b', today);
  const ordered = Array(3).fill(`{"z":1,"value":${own}}`);
  expect(await b.call('put', 'member', 'first call', own)).toEqual(ordered);
  expect(await newClient.call('put', 'client', 'new', own)).toEqual(ordered);
  expect(await oldClient.call('put', 'client', 'old', own)).toEqual(
    Array(3).fill(`{"value":${sorted},"z":1}`),
  );
  expect(await oldClient.call('signUp', 'client', 'eve')).toEqual({ message, index: 'byEmail' });
  expect(await a.call('get', 'row 0')).toBe(sorted);
});
