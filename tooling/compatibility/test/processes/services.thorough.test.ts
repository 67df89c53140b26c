import { join } from 'node:path';
import { freePort, PROGRAM, until } from '@smalti/integration-tests/processes';
import { describe, expect, it } from 'vitest';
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

it(`a node of ${LAST_RELEASE.version} and today's keep each other's indexes, cursors and rates`, async () => {
  using scratch = scratchFolder();
  await using old = new LibraryProcess(LIBRARY_0_8.on(LAST_RELEASE, scratch.path));
  await using today = new LibraryProcess(LIBRARY_0_8.today);
  const sides = [
    { name: 'old', node: old, other: today, listen: await freeAddress() },
    { name: 'today', node: today, other: old, listen: await freeAddress() },
  ];
  const shared = { peers: sides.map(({ listen }) => listen), key: 'k'.repeat(32) };
  await Promise.all(
    sides.map(({ name, node, listen }) =>
      node.call('open', { ...shared, listen, data: join(scratch.path, name) }),
    ),
  );
  for (const { name, node, other } of sides) {
    await until(`${name} leads`, () => node.call('lead'), WAIT_TIMEOUT_MS);
    const board = await node.call('store', name);
    await node.call('checkpoint');
    await until(`${name} follows`, () => other.call('lead'), WAIT_TIMEOUT_MS);
    await other.call('check', board);
  }
  await expect(old.call('checkRate', sides.length)).resolves.toBeUndefined();
});
