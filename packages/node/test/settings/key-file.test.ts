import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import { readKeyFile } from '../../src/settings/key-file.ts';

const directory = mkdtempSync(join(tmpdir(), 'smalti-key-file-'));
const file = join(directory, 'group.key');

afterEach(() => {
  vi.restoreAllMocks();
  rmSync(directory, { recursive: true, force: true });
});

it('a key file is exposed if others can read it, including its group unless this process needs the group for access', () => {
  writeFileSync(file, 'k'.repeat(32));
  const exposed = (mode: number): boolean => {
    chmodSync(file, mode);
    return readKeyFile(file).exposed;
  };
  expect([0o600, 0o440, 0o444].map(exposed)).toEqual([false, true, true]);
  // Imitate the way Kubernetes mounts a secret for a non-root process.
  vi.spyOn(process, 'getuid').mockReturnValue((process.getuid?.() ?? 0) + 1);
  expect([0o440, 0o460, 0o444].map(exposed)).toEqual([false, true, true]);
});

it('a key file is never exposed on Windows, which reports mode 666 for every file', () => {
  mkdirSync(directory, { recursive: true });
  writeFileSync(file, 'k'.repeat(32));
  chmodSync(file, 0o666);
  vi.spyOn(process, 'platform', 'get').mockReturnValue('win32');
  expect(readKeyFile(file).exposed).toBe(false);
});
