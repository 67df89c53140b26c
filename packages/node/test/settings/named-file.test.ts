import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { readTokenFile } from '../../src/settings/admin-token.ts';
import { clientTls } from '../../src/settings/certificates.ts';
import { readConfig } from '../../src/settings/config-file.ts';
import { readNamedFile, readNamedFileAsync } from '../../src/settings/named-file.ts';
import { clientPassword } from '../../src/settings/passwords.ts';

const MIB = 1024 * 1024;
const hasDevices = process.platform !== 'win32';
const folder = mkdtempSync(join(tmpdir(), 'smalti-named-file-'));
afterAll(() => rmSync(folder, { recursive: true }));

function sparseFile(bytes: number): string {
  const file = join(folder, String(bytes));
  writeFileSync(file, '');
  truncateSync(file, bytes);
  return file;
}

describe.each([
  ['readNamedFile', async (file: string) => readNamedFile('--file', file, 'the advice')],
  ['readNamedFileAsync', (file: string) => readNamedFileAsync('--file', file, 'the advice')],
])('%s', (name, read) => {
  it('takes a file of up to 1 MiB', async () => {
    for (const bytes of [0, MIB]) expect((await read(sparseFile(bytes))).length).toBe(bytes);
    await expect(read(sparseFile(MIB + 1))).rejects.toThrow(/--file .*: is larger than 1 MiB/);
  });

  it('explains why a file cannot be read', async () => {
    await expect(read(join(folder, 'missing'))).rejects.toThrow('(ENOENT); the advice');
    await expect(read(folder)).rejects.toThrow('it is a directory');
  });

  it.runIf(hasDevices)('refuses an endless device', async () => {
    await expect(read('/dev/zero')).rejects.toThrow('is larger than 1 MiB');
  });

  it.runIf(hasDevices)('takes all of a pipe, which needs several reads', async () => {
    const pipe = join(folder, name);
    execFileSync('mkfifo', [pipe]);
    spawn('sh', ['-c', 'cat "$0" > "$1"', sparseFile(300_000), pipe]);
    expect((await read(pipe)).length).toBe(300_000);
  });
});

it.each([
  ['--config', '1 MiB', readConfig],
  ['--token-file', '1 MiB', (file: string) => readTokenFile('--token-file', file)],
  ['--password-file', '1 MiB', clientPassword],
  ['--tls-ca-file', '8 MiB', (file: string) => clientTls({ 'tls-ca-file': file })],
])('%s has a limit of %s', (flag, limit, read) => {
  expect(() => read(sparseFile(8 * MIB + 1))).toThrow(new RegExp(`${flag} .*: is larger than ${limit}`));
});
