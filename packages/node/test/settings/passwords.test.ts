import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { clientPassword, decodePasswords, passwordsOfEnvironment } from '../../src/settings/passwords.ts';

const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');

describe('a password in a file', () => {
  it.each([
    ['as an editor saves it', 'secret\n', ['secret']],
    ['without a line ending', 'secret', ['secret']],
    ['with Windows line endings', 'new\r\nold\r\n', ['new', 'old']],
    ['with a byte order mark', '\ufeffsecret\n', ['secret']],
    ['of PowerShell', utf16('pässword\r\n'), ['pässword']],
    ['with spaces in it', '\n correct horse battery \n\n', ['correct horse battery']],
    ['with umlauts, quotes and a hash', 'pä#"ß\' ✓\n', ['pä#"ß\' ✓']],
    ['that is long', 'x'.repeat(4_096), ['x'.repeat(4_096)]],
  ])('%s', (_, content, passwords) => {
    expect(decodePasswords('p', Buffer.from(content as string))).toEqual(passwords);
  });

  it.each([
    ['', /--password-file "p": contains no password: put a password in it/],
    ['\r\n \n', /contains no password/],
    ['a\n'.repeat(9), /contains more than 8 passwords/],
    ['a\npa\tss', /password 2 contains a control character/],
    [Buffer.from('p\u00e4ss', 'latin1'), /password 1 is not valid UTF-8: save the file as UTF-8/],
    ['é'.repeat(2_049), /password 1 must have at most 4096 bytes, but has 4098/],
  ])('that no client could send is refused: %j', (content, rule) => {
    expect(() => decodePasswords('p', Buffer.from(content as string))).toThrow(rule);
  });
});

describe('a password in the environment', () => {
  it.each([
    [{}, []],
    [{ SMALTI_PASSWORD: '' }, []],
    [{ SMALTI_PASSWORD: 'two words' }, ['two words']],
    [{ SMALTI_PASSWORD: 'new\nold\n' }, ['new', 'old']],
  ])('%j', (environment, passwords) => {
    expect(passwordsOfEnvironment(environment)).toEqual(passwords);
  });

  it('that is blank is an error, and does not disable authentication', () => {
    expect(() => passwordsOfEnvironment({ SMALTI_PASSWORD: ' ' })).toThrow(
      /^SMALTI_PASSWORD: contains no password/,
    );
  });
});

describe('the password that a client sends', () => {
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'smalti-passwords-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it('is the first one in the file', () => {
    const file = join(directory, 'password');
    writeFileSync(file, 'new\nold\n');
    expect(clientPassword(file)).toBe('new');
    expect(() => clientPassword(`${file}s`)).toThrow(
      /--password-file ".*passwords": cannot be read \(ENOENT\)/,
    );
  });
});
