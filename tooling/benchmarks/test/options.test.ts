import { expect, test } from 'vitest';
import { readOptions, selectSystems, UsageExit } from '../src/options.ts';
import { contender, row } from './results.ts';

const ROWS = ['set', 'get'];

function refusal(...args: readonly string[]): UsageExit {
  try {
    readOptions(args, ROWS);
  } catch (error) {
    if (error instanceof UsageExit) return error;
  }
  throw new Error('it was taken');
}

test('without arguments the default rows are measured in five rounds', () => {
  expect(readOptions([], ROWS)).toEqual({
    only: null,
    steps: null,
    systems: null,
    rounds: 5,
    list: false,
    costs: false,
    breadth: null,
    compare: null,
    tiny: false,
    write: false,
  });
});

test('rows are separated by commas, with or without spaces', () => {
  expect(readOptions(['--only', 'set, get', '--rounds', '1'], ROWS)).toMatchObject({ only: ROWS, rounds: 1 });
});

test('--systems keeps only the named systems, and the rows that have one', () => {
  const rows = [row('ms', contender('smalti'), contender('smalti of old')), row('ms', contender('smalti'))];
  expect(selectSystems(rows, ['smalti of old'])).toMatchObject([{ contenders: [{ name: 'smalti of old' }] }]);
  expect(() => selectSystems(rows, ['old'])).toThrow("system 'old' not found; use 'smalti', 'smalti of old'");
});

test.each([
  [['--only', 'put'], "'put' not found; use set, get"],
  [['--rounds', '0'], 'it must be a whole number from 1 to 99, such as 5'],
  [['--rounds', '1.5'], 'it must be a whole number from 1 to 99, such as 5'],
  [['--compare', '/nowhere'], "'/nowhere' is not a checkout of Smalti"],
  [['--write', '--tiny'], '--write cannot be combined'],
  [['--write', '--steps', 'get'], '--write cannot be combined'],
  [['--write', '--systems', 'smalti'], '--write cannot be combined'],
  [['--steps', 'put'], "'put' not found; use get, range"],
  [['--steps', 'get', '--only', 'set'], '--steps needs a scale row'],
  [['--costs', '--only', 'set'], '--costs cannot be combined'],
  [['--breadth', '--write'], '--breadth cannot be combined'],
  [['--breadth', '('], 'it must be a regular expression'],
  [['--fast'], "unknown option '--fast'"],
  [['set'], 'too many arguments'],
])('%j is refused with the valid values', (args, text) => {
  const { code, message } = refusal(...args);
  expect(code).toBe(2);
  expect(message).toContain(text);
  expect(message).toMatch(/^bench: .*; see --help\n$/s);
});

test('--help names the rows that run by default', () => {
  expect(() => readOptions(['--help'], [...ROWS, 'keys-10m'], ROWS)).toThrow(/by\s+default\s+set,get\s/);
});

test('--help is not an error', () => {
  expect(refusal('--help')).toMatchObject({ code: 0, message: expect.stringContaining('--compare <dir>') });
});
