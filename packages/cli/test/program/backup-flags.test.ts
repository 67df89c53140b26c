import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { runProgram } from '../../src/program/program.ts';
import type {
  BackupSettings,
  ForgetSettings,
  RecoverSettings,
  RestoreSettings,
  VerifySettings,
} from '../../src/settings/backup-settings.ts';

let dir: string;

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-flags-'));
  writeFileSync(join(dir, 'good.key'), 'k'.repeat(32));
});

afterAll(() => rmSync(dir, { recursive: true }));

beforeEach(() => vi.stubEnv('SMALTI_TOKEN', undefined));
afterEach(() => vi.unstubAllEnvs());

interface RunResult {
  readonly code: number;
  readonly error: string;
  readonly settings:
    | BackupSettings
    | VerifySettings
    | RestoreSettings
    | RecoverSettings
    | ForgetSettings
    | null;
  readonly keys: number;
}

async function run(...args: string[]): Promise<RunResult> {
  let error = '';
  let settings: RunResult['settings'] = null;
  let keys = 0;
  const other = (): never => {
    throw new Error('another command');
  };
  const took = async (
    given: RunResult['settings'],
    found?: { readonly keys: readonly unknown[] },
  ): Promise<number> => {
    settings = given;
    keys = found?.keys.length ?? 0;
    return 0;
  };
  const code = await runProgram(
    args,
    {
      node: other,
      start: other,
      admin: other,
      bench: other,
      copy: other,
      doctor: other,
      watch: other,
      backup: took,
      verify: took,
      restore: took,
      recover: took,
      forget: took,
      dump: took,
    },
    { out: () => {}, error: (text) => (error += text) },
  );
  return { code, error, settings, keys };
}

function restoreArgs(without: string): string[] {
  const flags = { data: 'new', id: 'n1', listen: '127.0.0.1:9001', 'key-file': join(dir, 'good.key') };
  const given = Object.entries(flags).filter(([name]) => name !== without);
  return ['restore', 'a.backup', ...given.map(([name, value]) => `--${name}=${value}`)];
}

describe('backup commands', () => {
  it('accept their flags', async () => {
    expect((await run('backup', 'a.backup')).settings).toEqual({
      file: 'a.backup',
      http: ['127.0.0.1:8001'],
      token: null,
      password: null,
      tls: null,
      fresh: false,
      force: false,
      timeoutMs: 60_000,
      json: false,
    });
    const all = [
      '--fresh',
      '--force',
      '--json',
      '--timeout=3600000',
      '--http=10.0.0.1:1,10.0.0.2:1',
      '--token=x',
    ];
    expect((await run('backup', 'a.backup', ...all)).settings).toEqual({
      file: 'a.backup',
      http: ['10.0.0.1:1', '10.0.0.2:1'],
      token: 'x',
      password: null,
      tls: null,
      fresh: true,
      force: true,
      timeoutMs: 3_600_000,
      json: true,
    });
    expect((await run('verify', 'a.backup', '--json')).settings).toEqual({ file: 'a.backup', json: true });
    const restore = await run(...restoreArgs(''));
    expect(restore).toMatchObject({ code: 0, keys: 1 });
    expect(restore.settings).toMatchObject({ file: 'a.backup', data: 'new', id: 'n1', network: 'smalti' });
    expect(restore.settings).toMatchObject({ address: '127.0.0.1:9001', json: false });
    const elsewhere = await run(...restoreArgs(''), '--advertise', '10.0.0.1:9001', '--network', 'other');
    expect(elsewhere.settings).toMatchObject({ address: '10.0.0.1:9001', network: 'other' });
    const everywhere = await run(...restoreArgs('listen'), '--listen', '0.0.0.0:9001');
    expect(everywhere.settings).toMatchObject({ listen: '0.0.0.0:9001', address: '' });
  });

  it('restore needs no id, address or key for a program without a peer port', async () => {
    const keyless = await run('restore', 'a.backup', '--data', 'new');
    expect(keyless).toMatchObject({ code: 0, settings: { id: 'local', listen: '', keyFile: '' } });
  });

  it("verify and restore know the configuration's cluster", async () => {
    const [config, cluster] = [join(dir, 'node.json'), 'c3'.repeat(16)];
    writeFileSync(config, JSON.stringify({ archive: 'backups', cluster, data: 'old' }));
    for (const command of ['verify', 'restore']) {
      const configured = { cluster, data: 'old', isChecked: command === 'verify', isLocationGiven: false };
      expect((await run(command, '--config', config)).settings).toMatchObject({ configured });
      expect((await run(command, 'other', '--config', config)).settings).toMatchObject({
        configured: { ...configured, isLocationGiven: true },
      });
    }
  });

  it('recover accepts a confirmation phrase or a dry run', async () => {
    const args = restoreArgs('').with(0, 'recover').with(1, 'old');
    const all = await run(...args, '--yes', 'lose it', `--group=${'a1'.repeat(32)}`, '--json');
    expect(all).toMatchObject({ code: 0, keys: 1 });
    expect(all.settings).toEqual({
      data: 'old',
      id: 'n1',
      network: 'smalti',
      keyFile: join(dir, 'good.key'),
      group: 'a1'.repeat(32),
      into: { data: 'new', listen: '127.0.0.1:9001', address: '127.0.0.1:9001' },
      yes: 'lose it',
      json: true,
    });
    const look = await run('recover', 'old', '--id=n1', `--key-file=${join(dir, 'good.key')}`, '--dry-run');
    expect(look.settings).toMatchObject({ data: 'old', into: null, yes: null, json: false });
  });

  it('recover takes the option for plain text from its flag or its variable', async () => {
    const args = restoreArgs('').with(0, 'recover').with(1, 'old');
    const usual = { plaintextPeers: true };
    expect((await run(...args, '--plaintext-peers')).settings).toMatchObject({ usual });
    vi.stubEnv('SMALTI_PLAINTEXT_PEERS', 'true');
    expect((await run(...args)).settings).toMatchObject({ usual });
  });

  it.each(
    ['restore', 'recover'].flatMap((command) =>
      ['data', 'id', 'listen', 'key-file'].map((name) => [command, name] as const),
    ),
  )('%s requires --%s', async (command, name) => {
    const { code, error, settings } = await run(...restoreArgs(name).with(0, command));
    expect({ code, settings }).toEqual({ code: 2, settings: null });
    expect(error).toMatch(new RegExp(`^smalti: BAD_OPTION --${name}: is missing; [^\\n]+\\n$`));
  });

  it.each([
    [['backup'], /missing required argument/],
    [['backup', ''], /FILE "": must be a non-empty string/],
    [['backup', 'a', '--fresh', '--allow-stale'], /--allow-stale: cannot be combined with --fresh/],
    [['backup', 'a', 'b'], /too many arguments/],
    [['backup', 'a', '--http', 'nowhere'], /--http "nowhere": must be HOST:PORT/],
    [['backup', 'a', '--timeout', '0'], /--timeout "0": must be a duration/],
    [['backup', 'a', '--timeout', '3600001'], /--timeout "3600001": must be a duration/],
    [['backup', 'a', '--token-file', '/nowhere/token'], /--token-file "\/nowhere\/token": cannot be read/],
    [['verify'], /FILE.* is missing/],
    [['verify', 'a', '--http', '127.0.0.1:1'], /unknown option '--http'/],
    [['restore'], /FILE.* is missing/],
    [['restore', 'a', '--force'], /unknown option '--force'/],
  ])('refuse %j', async (args, rule) => {
    const { code, error, settings } = await run(...args);
    expect({ code, settings }).toEqual({ code: 2, settings: null });
    expect(error).toMatch(rule);
    expect(error.match(/\n/g)).toHaveLength(1);
  });
});

describe('smalti forget', () => {
  const cluster = 'c3'.repeat(16);

  it('deletes only with --yes', async () => {
    const settings = { file: 'backups', cluster, history: '0a1b2c3d', yes: false, json: false };
    expect((await run('forget', 'backups', `--cluster=${cluster}`, '--history=0A1B2C3D')).settings).toEqual(
      settings,
    );
    const old = await run('forget', 'backups', `--cluster=${cluster}`, '--old-layout', '--yes');
    expect(old.settings).toEqual({ ...settings, history: null, yes: true });
    const full = await run('forget', 'backups', `--cluster=${cluster}`, '--history=0a1b2c3d', '--stopped');
    expect(full.settings).toEqual({ ...settings, stopped: true });
  });

  it('takes the archive from a configuration, but never the cluster', async () => {
    const config = join(dir, 'node.json');
    writeFileSync(config, JSON.stringify({ archive: dir, cluster }));
    const args = ['forget', '--config', config, '--old-layout'];
    expect((await run(...args)).error).toContain('--cluster: is missing');
    expect((await run(...args, '--cluster', cluster)).settings).toMatchObject({ file: dir });
  });

  it.each([
    [['--old-layout'], /LOCATION: is missing/],
    [['backups'], /--history: is missing/],
    [['backups', '--history=0a1b2c3d', '--old-layout'], /cannot be combined/],
  ])('refuses %j', async (args, message) => {
    const result = await run('forget', `--cluster=${cluster}`, '--yes', ...args);
    expect(result).toMatchObject({ code: 2, settings: null, error: expect.stringMatching(message) });
  });
});
