import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { adminToken, checkToken, parseTokenArgument } from '../../src/settings/admin-token.ts';
import { parseKeyOption, readKeyFile } from '../../src/settings/key-file.ts';
import { decodePasswords, parsePasswords, passwordsOfEnvironment } from '../../src/settings/passwords.ts';

const directory = mkdtempSync(join(tmpdir(), 'smalti-secrets-'));
afterAll(() => rmSync(directory, { recursive: true }));

function writeSecret(content: string): string {
  const file = join(directory, 'secret');
  writeFileSync(file, content);
  return file;
}

const SECRET = 's'.repeat(32);
const texts = (keys: readonly Uint8Array[]): string[] => keys.map((key) => Buffer.from(key).toString());

describe.each<[string, (content: string) => readonly unknown[]]>([
  ['a key file', (content) => texts(readKeyFile(writeSecret(content)).keys)],
  // The whole, unsplit option value is also accepted as a key. It contains the secret, so filter it out.
  ['the key option', (content) => texts(parseKeyOption(content).keys).filter((key) => !key.includes('\n'))],
  ['a password file', (content) => decodePasswords('file', Buffer.from(content))],
  ['the password option', (content) => parsePasswords('password', undefined, content)],
  ['SMALTI_PASSWORD', (content) => passwordsOfEnvironment({ SMALTI_PASSWORD: content })],
  ['a token file', (content) => [adminToken('--token-file', writeSecret(content))]],
  ['the adminToken option', (content) => [checkToken('adminToken', undefined, content)]],
  ['--token', (content) => [parseTokenArgument('--token', content)]],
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
  expect(parsePasswords('password', undefined, ['#old', 'new'])).toEqual(['#old', 'new']);
  expect(parsePasswords('password', undefined, 'new\n\\#old')).toContain('#old');
});

it('warns if the only key reads like a comment', () => {
  const content = '# paste the key here\n';
  for (const { warning } of [readKeyFile(writeSecret(content)), parseKeyOption(content)])
    expect(warning).toMatch(/looks like a comment/);
});
