import { expect, it } from 'vitest';
import { type Host, installRequirements } from '../src/set-up.ts';

interface Machine {
  readonly isRoot?: boolean;
  readonly programs?: readonly string[];
  /** A command fails if it contains one of these words. */
  readonly failing?: readonly string[];
  readonly installed?: readonly string[];
}

function setUpOn(
  { isRoot = true, programs = ['apt-get', 'micromamba'], failing = [], installed = [] }: Machine,
  mayInstall = true,
) {
  const present = new Set(installed);
  const commands: string[] = [];
  const log: string[] = [];
  const row = (source: 'debian' | 'conda', name: string) => ({
    what: name,
    [source]: name,
    isMet: () => present.has(name),
  });
  const table = {
    dnsmasq: row('debian', 'dns'),
    chromium: row('debian', 'browser'),
    seaweedfs: row('conda', 's3'),
    namespaces: { what: 'root', isMet: () => false },
  };
  const host: Host = {
    isRoot,
    isOnPath: (name) => programs.includes(name),
    log: (line) => log.push(line),
    run: (command) => {
      commands.push(command.join(' '));
      if (command.some((word) => failing.includes(word))) return false;
      for (const word of command) present.add(word);
      return true;
    },
  };
  const reasons = installRequirements(table, { mayInstall, host });
  return { reasons: Object.fromEntries(reasons), commands, log };
}

it('installs only what is missing, and announces it', () => {
  const { reasons, log } = setUpOn({ installed: ['dns'] });
  expect(reasons).toEqual({});
  expect(log).toEqual([
    'missing system packages: browser s3 (installing them; --no-install skips their tests instead)',
    'installing Debian packages with apt-get: browser',
    expect.stringContaining('installing s3 from conda-forge'),
  ]);
  expect(setUpOn({ installed: ['dns', 'browser', 's3'] }).commands).toEqual([]);
});

it('with --no-install, runs no command and names the missing packages', () => {
  const reason = expect.stringContaining('--no-install');
  expect(setUpOn({ installed: ['dns'] }, false)).toEqual({
    commands: [],
    log: ['missing system packages: browser s3 (installing none)'],
    reasons: { chromium: reason, seaweedfs: reason },
  });
});

it('never lets sudo ask for a password', () => {
  const { commands, reasons } = setUpOn({ isRoot: false, installed: ['s3'] });
  expect(reasons).toEqual({});
  expect(commands.filter((command) => !command.startsWith('sudo -n '))).toEqual([]);
});

it.each<[string, Machine, Record<string, string>]>([
  ['root', { isRoot: false, failing: ['sudo'] }, { dnsmasq: 'needs root', chromium: 'needs root' }],
  ['apt-get', { programs: ['micromamba'] }, { dnsmasq: 'no apt-get', chromium: 'no apt-get' }],
  ['micromamba', { programs: ['apt-get'] }, { seaweedfs: 'micromamba is not on the PATH' }],
  ['one package', { failing: ['browser'] }, { chromium: 'apt-get failed' }],
])('without %s, installs the rest and gives the reason', (_, machine, reasons) => {
  const expected = Object.entries(reasons).map(([name, text]) => [name, expect.stringContaining(text)]);
  expect(setUpOn(machine).reasons).toEqual(Object.fromEntries(expected));
});
