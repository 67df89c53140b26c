import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { adminToken, readConfig, readKeyFile } from '@smalti/node/internal';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type Actions, runProgram } from '../../src/program/program.ts';

const BOM = '\ufeff';
let dir: string;

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-typed-'));
});
afterAll(() => rmSync(dir, { recursive: true }));

const utf8 = (text: string): Buffer => Buffer.from(text, 'utf8');
const utf16le = (text: string): Buffer => Buffer.from(text, 'utf16le');
const utf16be = (text: string): Buffer => utf16le(text).swap16();

/** Different ways to save the same text. */
const ENCODINGS: readonly (readonly [string, (text: string) => Buffer])[] = [
  ['with a byte order mark', (text) => utf8(BOM + text)],
  ['with the line ends of Windows', (text) => utf8(text.replaceAll('\n', '\r\n'))],
  ['in UTF-16, as by Windows PowerShell', (text) => utf16le(BOM + text.replaceAll('\n', '\r\n'))],
  ['in UTF-16, big end first', (text) => utf16be(BOM + text)],
];

function file(content: Uint8Array): string {
  const path = join(dir, 'file');
  writeFileSync(path, content);
  return path;
}

describe('a file has the same meaning however it is saved', () => {
  it.each(ENCODINGS)('%s', (_, save) => {
    expect(readConfig(file(save('{\n  "data": "Bücher"\n}\n')))).toEqual({ data: 'Bücher' });
    expect(adminToken('--token-file', file(save(`${'t'.repeat(20)}\n`)))).toBe('t'.repeat(20));
  });
});

it('a file in UTF-16 without a byte order mark is refused', () => {
  expect(() => readConfig(file(utf16le('{}')))).toThrow(/is not valid JSON/);
  expect(() => adminToken('--token-file', file(utf16le('t'.repeat(20))))).toThrow(/not printable ASCII/);
});

describe('a token file', () => {
  it.each([
    ['', /is empty/],
    [`${'t'.repeat(20)}\n${'u'.repeat(20)}\n`, /more than one line/],
    [`the ${'t'.repeat(20)}`, /contains whitespace/],
    ['tttt', /has 4 characters/],
  ])('%j is refused with the reason', (text, why) => {
    expect(() => adminToken('--token-file', file(utf8(text)))).toThrow(why);
  });
});

describe('a config file that is not JSON', () => {
  it.each([
    ['{\n  // the first\n  "id": "n1"\n}', /JSON does not allow comments, see line 2/],
    ['# the first\n{ "id": "n1" }', /JSON does not allow comments, see line 1/],
    ['{\n  "id": "http://x",\n}', /does not allow trailing commas, see line 2/],
    ['{\n  “id”: “n1”\n}', /straight double quotes, see line 2/],
    ["{ 'id': 'n1' }", /straight double quotes, see line 1/],
    ['{ id: "n1" }', /keys need double quotes, see line 1/],
    ['{\n  "max-voters": NaN\n}', /Unexpected token 'N'/],
    ['\n', /it is empty/],
  ])('%j is refused with the reason', (text, why) => {
    expect(() => readConfig(file(utf8(text)))).toThrow(why);
  });
});

describe('a key file', () => {
  const key = 'k'.repeat(32);
  const [little, big] = ['k\0'.repeat(32), '\0k'.repeat(32)];

  // Each row has the bytes of a file as a latin1 string, and the keys that all releases have read from it.
  it.each([
    ['ASCII with CRLF', `${key}\r\n`, [key]],
    ['UTF-8', 'Schl\xc3\xbcssel der Gruppe\n', ['Schl\xc3\xbcssel der Gruppe']],
    ['UTF-8 that ends in the byte A0', `${key}\xc3\xa0\n`, [`${key}\xc3`]],
    ['UTF-8 with a mark', `\xef\xbb\xbf${key}\r\n${key}\r\n`, [`\xef\xbb\xbf${key}`, key]],
    ['Latin-1', 'Schl\xfcssel der Gruppe\n', ['Schl\xfcssel der Gruppe']],
    ['UTF-16LE with a mark', `\xff\xfe${little}`, [`\xff\xfe${little}`]],
    ['UTF-16LE without a mark', little, [little]],
    ['UTF-16BE with a mark and CRLF', `\xfe\xff${big}\0\r\0\n`, [`\xfe\xff${big}\0\r\0`]],
    ['UTF-16BE without a mark', `${big}\0\n`, [`${big}\0`]],
    ['binary data', `\0\xff\x80${key}\x1b`, [`\0\xff\x80${key}\x1b`]],
    ['CR line endings', `${key}\r${key}\r`, [`${key}\r${key}`]],
  ])('in %s keeps the bytes of its keys, because they identify groups', (_, content, keys) => {
    const read = readKeyFile(file(Buffer.from(content, 'latin1')));
    expect(read.keys.map((each) => Buffer.from(each).toString('latin1'))).toEqual(keys);
  });

  it.each([
    ['with a byte order mark', utf8(`${BOM}${key}\r\n`), /not plain ASCII, .* a different key/],
    ['in UTF-16', utf16le(BOM + key), /not plain ASCII, .* a different key/],
    ['with letters that have several Unicode encodings', utf8('Schlüssel der Gruppe'), /not plain ASCII/],
    [
      'with the line endings of classic Mac OS',
      utf8(`${key}\r${'l'.repeat(32)}\r`),
      /CR line endings, which do not separate keys/,
    ],
  ])('warns if an identical-looking file would be a different key: %s', (_, content, warning) => {
    expect(readKeyFile(file(content)).warning).toMatch(warning);
    expect(readKeyFile(file(utf8(`${key}\r\n`))).warning).toBe(null);
  });

  it('is refused with the reason if it never held a valid key', () => {
    expect(() => readKeyFile(file(utf16le(`${BOM}${key}\r\n`)))).toThrow(
      /line 2 must have 16 to 1024 bytes, but has 1: write each key on one line of plain ASCII/,
    );
  });
});

describe('a command-line argument', () => {
  const none = async () => 0;
  const actions: Actions = {
    node: none,
    start: none,
    admin: none,
    backup: none,
    verify: none,
    restore: none,
    recover: none,
    forget: none,
    dump: none,
    bench: none,
    copy: none,
    doctor: none,
    watch: none,
  };

  async function refusal(...args: string[]): Promise<string> {
    let error = '';
    const code = await runProgram(args, actions, { out: () => {}, error: (text) => (error += text) });
    expect(code).toBe(2);
    expect(error.match(/\n/g)).toHaveLength(1);
    return error;
  }

  it.each([
    [['start', '--nodes=3\r'], /--nodes "3\\r": must be a whole number.*LF line endings, not CRLF/],
    [['start', '--fresh\r'], /unknown option '--fresh'.*LF line endings, not CRLF/],
    [
      ['start', '--data', 'somewhere\r'],
      /--data "somewhere\\r": does not exist, and it ends with a line break/,
    ],
    [['start', '--data', "'some where'"], /it includes literal quotation marks/],
    [['start', '–-fresh'], /starts with a typographic dash/],
    [['start', '--data=~/smalti'], /~\/smalti": does not exist, and a shell expands ~ only at the start/],
    [['start', '--data=$HOME/smalti'], /variables in it are not expanded/],
    [['start', '--nodes\u00a03'], /an invisible character/],
    [['transfer', '--token', 'the token'], /--token: must be a token, but contains whitespace/],
  ])('%j is refused, and its invisible characters are explained', async (args, why) => {
    expect(await refusal(...args)).toMatch(why);
  });

  it('is not printed if it may be secret', async () => {
    expect(await refusal('transfer', '--token', 'hidden\r', '--oops')).not.toContain('hidden');
    expect(await refusal('transfer', '--token=hidden\r', '--oops')).not.toContain('hidden');
  });

  it('is accepted if a file of exactly that name exists', async () => {
    writeFileSync(join(dir, 'made\r'), '');
    expect(
      await runProgram(['start', '--data', join(dir, 'made\r')], actions, { out() {}, error() {} }),
    ).toBe(0);
  });

  it('is accepted as a token, whatever line ending it was copied with', async () => {
    let token: string | null = null;
    const admin: Actions['admin'] = async (settings) => {
      ({ token } = settings);
      return 0;
    };
    await runProgram(['transfer', '--token', 'secret\r\n'], { ...actions, admin }, { out() {}, error() {} });
    expect(token).toBe('secret');
  });
});

describe('the command line', () => {
  it.each(['allowed-origins', 'sentinel-names'])(
    'keeps the last value of a repeated --%s, and warns',
    async (flag) => {
      const lines: string[] = [];
      const output = { out: () => {}, error: (line: string) => void lines.push(line) };
      const node = vi.fn<Actions['node']>(async () => 0);
      const actions: Partial<Actions> = { node };
      const keyFile = `--key-file=${file(utf8('k'.repeat(32)))}`;
      const required = ['--id=n1', '--listen=9001', '--http=8001', '--data=d', keyFile, '--bootstrap'];
      const repeated = [`--${flag}=https://first.test`, `--${flag}`, 'https://last.test'];
      expect(await runProgram(['node', ...required, ...repeated], actions as Actions, output)).toBe(0);
      expect(Object.values(node.mock.calls[0]?.[0] ?? {})).toContainEqual(['https://last.test']);
      expect(lines).toEqual([expect.stringContaining(`--${flag} is repeated`)]);
    },
  );

  it.each([
    ['30', ['warning: --timeout 30 means 30 milliseconds: write 30s for seconds, or 30ms to confirm it\n']],
    ['30s', []],
    ['30000', []],
  ])('runs with --timeout %s, and warns if seconds were meant', async (value, expected) => {
    const lines: string[] = [];
    const output = { out: () => {}, error: (line: string) => void lines.push(line) };
    const actions: Partial<Actions> = { admin: async () => 0 };
    expect(await runProgram(['status', '--timeout', value], actions as Actions, output)).toBe(0);
    expect(lines).toEqual(expected);
  });
});
