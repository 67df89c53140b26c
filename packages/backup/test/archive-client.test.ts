import { type ArchiveObject, SmaltiError } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { MemoryArchive } from '@smalti/storage-memory';
import { expect, it, vi } from 'vitest';
import { ArchiveClient } from '../src/index.ts';
import { signal } from './replica.ts';
import { hasher } from './support.ts';

it('a long listing counts as hanging only after ten seconds without an object', async () => {
  const sim = new Simulation({ microtaskTurns: 64 });
  const archive = new MemoryArchive();
  archive.list = async function* (): AsyncGenerator<ArchiveObject, void> {
    for (const ms of [6_000, 6_000, 15_000]) {
      await new Promise<void>((resolve) => sim.schedule(ms, 'page', resolve));
      yield { key: `log/at-${sim.now}`, bytes: 1 };
    }
  };
  const client = new ArchiveClient(archive, { ...sim.node('n1').ports, hasher });
  const listing = client.list('log/', signal);
  await sim.run(21_000);
  expect(client.trouble).toBeNull();
  await sim.run(23_000);
  expect(client.trouble).toMatch(/listing log\/ hangs/);
  expect(await sim.complete(listing)).toHaveLength(3);
  expect(client.trouble).toBeNull();
});

it('a request to a store that never answers is reported every ten seconds, and fails after a minute and a half', async () => {
  const sim = new Simulation({ microtaskTurns: 64 });
  const archive = Object.assign(new MemoryArchive(), { get: () => new Promise<null>(() => {}) });
  const warnings: string[] = [];
  const client = new ArchiveClient(archive, { ...sim.node('n1').ports, hasher }, 8, (text) =>
    warnings.push(text),
  );
  const failure = client.get('log/record', null, signal).catch((error) => error);
  await sim.run(11_000);
  expect(warnings).toEqual([expect.stringContaining('reading log/record hangs')]);
  expect(await sim.complete(failure, 600_000)).toMatchObject({
    code: 'ARCHIVE_FAILED',
    message: expect.stringContaining('timed out'),
  });
  expect(sim.now).toBeLessThan(91_000);
  const { length } = warnings;
  await sim.runFor(60_000);
  expect(warnings).toHaveLength(length);
});

it('a large object on a slow link gets more time', async () => {
  const sim = new Simulation({ microtaskTurns: 64 });
  const put = () => new Promise<void>((resolve) => sim.schedule(200_000, 'put', resolve));
  const client = new ArchiveClient(Object.assign(new MemoryArchive(), { put }), {
    ...sim.node('n1').ports,
    hasher,
  });
  await expect(
    sim.complete(client.put('pack', new Uint8Array(8_000_000), signal), 600_000),
  ).resolves.toBeUndefined();
});

it('a refused write counts as done only if the store has the same bytes', async () => {
  const archive = new MemoryArchive();
  archive.objects.set('locked', Uint8Array.of(1, 2));
  archive.put = () => Promise.reject(new SmaltiError('ARCHIVE_FAILED', 'the object is locked'));
  const client = new ArchiveClient(archive, { ...new Simulation().node('n1').ports, hasher });
  await client.put('locked', Uint8Array.of(1, 2), signal);
  await expect(client.put('locked', Uint8Array.of(1), signal)).rejects.toThrow('is locked');
  await expect(client.put('new', Uint8Array.of(1, 2), signal)).rejects.toThrow('is locked');
});

it('a refused write is repeated if the comparison fails in passing', async () => {
  const sim = new Simulation({ microtaskTurns: 64 });
  const archive = new MemoryArchive();
  archive.objects.set('locked', Uint8Array.of(1));
  archive.put = () => Promise.reject(new SmaltiError('ARCHIVE_FAILED', 'the object is locked'));
  vi.spyOn(archive, 'get').mockRejectedValueOnce(
    new SmaltiError('ARCHIVE_FAILED', 'HTTP 520', { retryable: true }),
  );
  const client = new ArchiveClient(archive, { ...sim.node('n1').ports, hasher });
  await expect(sim.complete(client.put('locked', Uint8Array.of(1), signal))).resolves.toBeUndefined();
});

const listing = (object: unknown) =>
  async function* () {
    yield object;
  };

it.each([
  ['get', async () => undefined, 'undefined'],
  ['get', async () => 'text', 'a string'],
  ['get', async () => new Uint8Array(10), 'an instance of Uint8Array, but must return the 2 bytes'],
  ['list', () => Promise.reject(new Error('planted')), 'an instance of Promise'],
  ['list', listing('log/a'), 'a string, but must return objects'],
  ['list', listing({ key: 'a', bytes: 1 }), 'a string, but must return whole keys'],
  ['list', listing({ key: 'log/a', size: 1 }), 'undefined, but must return a number in bytes'],
  ['list', listing({ key: 'log/a', bytes: 1, storedAt: 'today' }), 'a string, but must return a number of'],
])('a wrong result of %s fails at once, and names the method (%#)', async (method, replacement, text) => {
  const sim = new Simulation({ microtaskTurns: 64 });
  const archive = Object.assign(new MemoryArchive(), { [method]: replacement });
  const client = new ArchiveClient(archive, { ...sim.node('n1').ports, hasher });
  const call: Promise<unknown> =
    method === 'get' ? client.get('log/a', { offset: 1, length: 2 }, signal) : client.list('log/', signal);
  await expect(sim.complete(call, 1)).rejects.toMatchObject({
    code: 'ARCHIVE_FAILED',
    message: expect.stringContaining(`${method} of @smalti/storage-memory returned ${text}`),
  });
});
