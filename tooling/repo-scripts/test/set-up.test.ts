import { expect, it } from 'vitest';
import { type Host, installRequirements } from '../src/set-up.ts';

interface Machine {
  readonly isRoot?: boolean;
  readonly programs?: readonly string[];
  /** A command fails if it contains one of these words. */
  readonly failing?: readonly string[];
  readonly installed?: readonly string[];
}

async function setUpOn(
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
    run: async (command) => {
      commands.push(command.join(' '));
      if (command.some((word) => failing.includes(word))) return { status: 1, output: 'an error' };
      for (const word of command) present.add(word);
      return { status: 0, output: 'many lines' };
    },
  };
  const { reasons, advice } = await installRequirements(table, { mayInstall, host });
  return { reasons: Object.fromEntries(reasons), commandToCopy: advice[1]?.trim(), commands, log };
}

it('installs only what is missing, and announces it', async () => {
  const { reasons, log } = await setUpOn({ installed: ['dns'] });
  expect(reasons).toEqual({});
  expect(log).toEqual([
    'missing system packages: browser s3 (trying to install them; --no-install skips their tests instead)',
    'installing Debian packages with apt-get: browser',
    expect.stringContaining('installing s3 from conda-forge'),
  ]);
  expect((await setUpOn({ installed: ['dns', 'browser', 's3'] })).commands).toEqual([]);
});

it('with --no-install, runs no command and names the missing packages', async () => {
  const commandToCopy = expect.stringMatching(/apt-get install .* browser; micromamba create .* s3$/);
  const reason = expect.stringContaining('--no-install');
  expect(await setUpOn({ installed: ['dns'] }, false)).toEqual({
    commands: [],
    commandToCopy,
    log: ['missing system packages: browser s3 (installing none)', expect.any(String), commandToCopy],
    reasons: { chromium: reason, seaweedfs: reason },
  });
});

it('never lets sudo ask for a password', async () => {
  const { commands, reasons } = await setUpOn({ isRoot: false, installed: ['s3'] });
  expect(reasons).toEqual({});
  expect(commands.filter((command) => !command.startsWith('sudo -n '))).toEqual([]);
});

it.each<[string, Machine, Record<string, string>]>([
  ['root', { isRoot: false, failing: ['sudo'] }, { dnsmasq: 'needs root', chromium: 'needs root' }],
  ['apt-get', { programs: ['micromamba'] }, { dnsmasq: 'no apt-get', chromium: 'no apt-get' }],
  ['micromamba', { programs: ['apt-get'] }, { seaweedfs: 'micromamba is not on the PATH' }],
  ['one package', { failing: ['browser'] }, { chromium: 'apt-get failed' }],
])('without %s, installs the rest and gives the reason', async (_, machine, reasons) => {
  const expected = Object.entries(reasons).map(([name, text]) => [name, expect.stringContaining(text)]);
  expect((await setUpOn(machine)).reasons).toEqual(Object.fromEntries(expected));
});

it.each(['browser', 's3'])('prints the output of the installer that fails on %s, once', async (name) => {
  const { log } = await setUpOn({ failing: [name] });
  expect(log.join().match(/an error|many lines/g)).toEqual(['an error']);
});

const APT = 'apt-get update; apt-get install -y --no-install-recommends --no-remove dns browser';

it.each([
  [['apt-get', 'micromamba', 'sudo'], `sudo sh -c '${APT}'`],
  [['apt-get'], `su -l -c '${APT}'`],
  [['sudo'], undefined],
])('advises a user without root who has %j', async (programs, command) => {
  expect((await setUpOn({ isRoot: false, programs, failing: ['sudo'] })).commandToCopy).toBe(command);
});
