import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { adminToken, checkToken, typedToken } from '../../src/settings/admin-token.ts';
import { keysIn, readKeyFile } from '../../src/settings/key-file.ts';
import { passwordsIn, passwordsOf, passwordsOfEnvironment } from '../../src/settings/passwords.ts';

const directory = mkdtempSync(join(tmpdir(), 'smalti-secrets-'));
afterAll(() => rmSync(directory, { recursive: true }));

function saved(content: string): string {
  const file = join(directory, 'secret');
  writeFileSync(file, content);
  return file;
}

const SECRET = 's'.repeat(32);
const texts = (keys: readonly Uint8Array[]): string[] => keys.map((key) => Buffer.from(key).toString());

describe.each<[string, (content: string) => readonly unknown[]]>([
  ['a key file', (content) => texts(readKeyFile(saved(content)).keys)],
  // The whole, unsplit option value is also accepted as a key. It contains the secret, so filter it out.
  ['the key option', (content) => texts(keysIn(content).keys).filter((key) => !key.includes('\n'))],
  ['a password file', (content) => passwordsOf('file', Buffer.from(content))],
  ['the password option', (content) => passwordsIn('password', undefined, content)],
  ['SMALTI_PASSWORD', (content) => passwordsOfEnvironment({ SMALTI_PASSWORD: content })],
  ['a token file', (content) => [adminToken('--token-file', saved(content))]],
  ['the adminToken option', (content) => [checkToken('adminToken', undefined, content)]],
  ['--token', (content) => [typedToken('--token', content)]],
])('%s', (_, read) => {
  it.each([
    ['a long comment first', `# the secret of production\n${SECRET}\n`],
    ['a short, indented comment last', `${SECRET}\r\n  #old\r\n`],
    ['a comment after a byte order mark', `\ufeff# Schlüssel der Produktion\n${SECRET}`],
    ['more comments than there may be secrets', `${'################\n'.repeat(9)}${SECRET}`],
  ])('skips %s', (_, content) => {
    expect(read(content)).toEqual([SECRET]);
  });

  it('takes its only line as the secret, even if that starts with #', () => {
    expect(read(`#${SECRET}\n`)).toEqual([`#${SECRET}`]);
  });
});

it('keeps a password that starts with # in an array, or behind a backslash', () => {
  expect(passwordsIn('password', undefined, ['#old', 'new'])).toEqual(['#old', 'new']);
  expect(passwordsIn('password', undefined, 'new\n\\#old')).toContain('#old');
});

it('warns if the only key reads like a comment', () => {
  const content = '# paste the key here\n';
  for (const { doubt } of [readKeyFile(saved(content)), keysIn(content)])
    expect(doubt).toMatch(/looks like a comment/);
});
