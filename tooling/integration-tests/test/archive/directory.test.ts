import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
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
