import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DiskCallback, DiskFile, DiskLock } from '@smalti/core';
import { afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { retryTemporaryErrors } from '../src/disk/retry.ts';
import { openDisk } from '../src/index.ts';
import { replaceTimers } from '../src/real-timers.ts';

beforeAll(() => replaceTimers(globalThis));

/**
 * The next call of each function in `refusals` fails with the error code stored there. As in Deno, the mocked
 * functions report success with undefined instead of null. Mocks reach only the pool:
 * disk-thread.rest.test.ts has the same faults on a thread.
 */
const refusals = vi.hoisted(() => new Map<string, string>());

vi.mock('node:fs', async (original) => {
  const real = await original<Record<string, (...args: unknown[]) => void>>();
  const names = 'open close rename unlink mkdir readdir read write fstat fsync fdatasync ftruncate'.split(
    ' ',
  );
  const wrap =
    (name: string) =>
    (...args: unknown[]): void => {
      const done = args.pop() as (error: unknown, value?: unknown) => void;
      const code = refusals.get(name);
      if (refusals.delete(name)) setImmediate(done, Object.assign(new Error(code), { code }));
      else real[name]?.(...args, (error: unknown, value: unknown) => done(error ?? undefined, value));
    };
  return { ...real, ...Object.fromEntries(names.map((name) => [name, wrap(name)])) };
});

const { platform } = process;
let folder: string;

beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'smalti-systems-'));
});
afterEach(() => {
  Object.defineProperty(process, 'platform', { value: platform });
  vi.useRealTimers();
  vi.unstubAllEnvs();
  fs.rmSync(folder, { recursive: true, force: true });
});

function call<T = void>(submit: (done: DiskCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    submit((error, value) => (error === null ? resolve(value) : reject(error))),
  );
}

it.each(['EPERM', 'EBUSY', 'EACCES'])('retries calls that fail once with %s', async (code) => {
  const disk = await openDisk(folder, { sync: 'pool' });
  for (const name of ['open', 'rename', 'unlink']) refusals.set(name, code);
  const file = await call<DiskFile>((done) => disk.open('a', 'create', done));
  await call((done) => file.close(done));
  await call((done) => disk.rename('a', 'b', done));
  expect(fs.readdirSync(folder)).toEqual(['b']);
  await call((done) => disk.unlink('b', done));
  expect([fs.readdirSync(folder), refusals.size]).toEqual([[], 0]);
});

it.each([
  ['win32', 10_000],
  ['linux', 1_000],
])('on %s, reports a file that stays busy for %i ms', (value, limitMs) => {
  Object.defineProperty(process, 'platform', { value });
  vi.useFakeTimers();
  const busy = Object.assign(new Error('busy'), { code: 'EBUSY' });
  const done = vi.fn();
  retryTemporaryErrors<void>((failed) => failed(busy), done);
  vi.advanceTimersByTime(limitMs - 1);
  expect(done).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(done.mock.calls).toEqual([[busy, undefined]]);
});

it('works where callbacks report success with undefined', async () => {
  const disk = await openDisk(folder, { sync: 'pool' });
  const file = await call<DiskFile>((done) => disk.open('a', 'create', done));
  await call((done) => file.allocate(16, done));
  for (let at = 0; at < 8; at++) await call((done) => file.writeAndSync(at, Uint8Array.of(at), done));
  await call((done) => file.truncate(4, done));
  await call((done) => disk.syncDirectory('', done));
  expect(await call<number>((done) => file.size(done))).toBe(4);
  expect(await call<Uint8Array>((done) => file.readAt(0, 8, done))).toEqual(Uint8Array.of(0, 1, 2, 3));
  await call((done) => file.close(done));
});

it('on macOS, locks directories independently when TMPDIR is longer than a socket path', async () => {
  const long = join(folder, 't'.repeat(120));
  fs.mkdirSync(long);
  vi.stubEnv('TMPDIR', long);
  Object.defineProperty(process, 'platform', { value: 'darwin' });
  const lock = async (name: string): Promise<DiskLock> => {
    const disk = await openDisk(join(folder, name));
    return call<DiskLock>((done) => disk.lock('lock', done));
  };
  const held = [await lock('a'), await lock('b')];
  await expect(lock('a')).rejects.toMatchObject({ code: 'locked' });
  for (const each of held) await call((done) => each.release(done));
});
