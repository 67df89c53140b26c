import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { archiveSuite, registerCases } from '@smalti/compliance';
import { directoryArchive } from '@smalti/platform-node';
import { describe, expect, it } from 'vitest';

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
