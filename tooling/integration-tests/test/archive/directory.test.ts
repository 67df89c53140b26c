import { execFileSync } from 'node:child_process';
import fs, {
  closeSync,
  mkdtempSync,
  openSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { readdir } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { archiveSuite, registerCases } from '@smalti/compliance';
import { directoryArchive } from '@smalti/platform-node';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

const { signal } = new AbortController();

registerCases(
  { describe, it },
  'an archive in a directory',
  archiveSuite(async () => {
    const parent = mkdtempSync(join(tmpdir(), 'smalti-archive-'));
    const directory = join(parent, 'not', 'created');
    return {
      archive: directoryArchive(directory),
      pageKeys: 10,
      async interrupt() {
        rmSync(directory, { recursive: true });
        writeFileSync(directory, '');
      },
      dispose: async () => rmSync(parent, { recursive: true }),
    };
  }),
);

it.each(['../outside', 'a/../../b', '/a', 'a//b', '.tmp/a', ''])(
  'a directory refuses the key %j',
  async (key) => {
    const archive = directoryArchive(join(tmpdir(), 'smalti-never-created'));
    await expect(archive.put(key, Uint8Array.of(1), signal)).rejects.toThrow(/invalid key/);
  },
);

it('a directory takes all times from its files, not from the clock of the node', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'smalti-archive-'));
  onTestFinished(() => {
    vi.useRealTimers();
    rmSync(directory, { recursive: true });
  });
  await directoryArchive(directory).put('a', Uint8Array.of(1), signal);
  for (const name of ['in-flight', 'crashed']) writeFileSync(join(directory, '.tmp', name), '');
  const past = new Date(Date.UTC(2020, 0));
  for (const name of ['a', '.tmp/crashed']) utimesSync(join(directory, name), past, past);
  vi.setSystemTime(Date.UTC(2999, 0));
  const archive = directoryArchive(directory);
  await archive.put('b', Uint8Array.of(1), signal);
  expect(await readdir(join(directory, '.tmp'))).toEqual(['in-flight']);
  const { value } = await archive.list('a', signal)[Symbol.asyncIterator]().next();
  expect(value).toEqual({ key: 'a', bytes: 1, storedAt: past.getTime() });
});

it('a directory lists the objects behind a link, and fails if the link leads nowhere', async () => {
  const [directory = '', other = ''] = [1, 2].map(() => mkdtempSync(join(tmpdir(), 'smalti-archive-')));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  symlinkSync(other, join(directory, 'log'));
  const archive = directoryArchive(directory);
  const first = () => archive.list('log/a/', signal)[Symbol.asyncIterator]().next();
  await archive.put('log/a/b', Uint8Array.of(1), signal);
  expect((await first()).value).toMatchObject({ key: 'log/a/b' });
  rmSync(other, { recursive: true });
  await expect(first()).rejects.toThrow(/log is a link to nothing/);
});

it('a directory explains the failure of a write through a link to another volume', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'smalti-archive-'));
  const rename = vi.spyOn(fs.promises, 'rename').mockRejectedValue({ code: 'EXDEV' });
  syncBuiltinESMExports();
  onTestFinished(() => {
    rename.mockRestore();
    syncBuiltinESMExports();
    rmSync(directory, { recursive: true });
  });
  await expect(directoryArchive(directory).put('log/a', Uint8Array.of(1), signal)).rejects.toMatchObject({
    retryable: false,
    message: expect.stringContaining('leads to another volume'),
  });
});

it('a directory that hangs leaves threads for the disk of the node', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'smalti-archive-'));
  // Opening a named pipe blocks until it has a writer, like a call to a dead network mount.
  execFileSync('mkfifo', [join(directory, 'a')]);
  const archive = directoryArchive(directory);
  const timeout = new AbortController();
  const [hung, ...queued] = Array.from({ length: 8 }, () => archive.get('a', null, timeout.signal));
  expect(await readdir(directory)).toEqual(['a']);
  timeout.abort();
  for (const { status } of await Promise.allSettled(queued)) expect(status).toBe('rejected');
  const writer = openSync(join(directory, 'a'), 'r+');
  await hung;
  closeSync(writer);
  expect(await archive.get('b', null, signal)).toBeNull();
  rmSync(directory, { recursive: true });
});
