import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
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

it('a key file is exposed if others can read it: its group counts, but not where it alone lets this process in', () => {
  writeFileSync(file, 'k'.repeat(32));
  const exposed = (mode: number): boolean => {
    chmodSync(file, mode);
    return readKeyFile(file).exposed;
  };
  expect([0o600, 0o440, 0o444].map(exposed)).toEqual([false, true, true]);
  // As Kubernetes mounts a secret for a process that is not root.
  vi.spyOn(process, 'getuid').mockReturnValue((process.getuid?.() ?? 0) + 1);
  expect([0o440, 0o460, 0o444].map(exposed)).toEqual([false, true, true]);
});
