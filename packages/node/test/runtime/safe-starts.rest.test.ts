import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@smalti/config/free-port';
import type { SmaltiError } from '@smalti/core';
import { directoryArchive, openDisk } from '@smalti/platform-node';
import { MemoryArchive } from '@smalti/storage-memory';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { beginRestore, finishRestore } from '../../src/data-directory/restore-target.ts';
import { memberSettings, parseKeys } from '../../src/embedded/member-options.ts';
import { openMember } from '../../src/embedded/open-member.ts';
import { nodeSettings } from '../../src/settings/node-settings.ts';

const logger = { error() {} };
let folder: string;
let data: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'smalti-safe-starts-'));
  data = join(folder, 'data');
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

async function startAndStop(options: Parameters<typeof openMember>[0] = {}): Promise<void> {
  await (await openMember({ data, logger, ...options })).close();
}

describe('a member with a peer port', () => {
  const withPort = async () => ({
    listen: `127.0.0.1:${await freePort()}`,
    key: 'k'.repeat(32),
    timing: { heartbeatMs: 20, electionMinMs: 100, electionMaxMs: 200 },
  });

  it.each([
    ['peers', { peers: undefined }],
    ['peers', { peers: [] }],
    ['join', { join: '' }],
    ['discover', { discover: null }],
    ['plugins.discovery', { plugins: { discovery: undefined } }],
  ])('creates no group of one while %s is empty (%#)', async (name, empty) => {
    await expect(startAndStop({ ...(await withPort()), ...(empty as object) })).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringContaining(`${name}: is empty or undefined`),
    });
  });

  it('creates it without the option or with its own address, and then restarts with an empty option', async () => {
    const options = await withPort();
    await expect(startAndStop({ ...options, join: [] })).rejects.toThrow('leave it out');
    await startAndStop(options);
    await startAndStop({ ...options, join: [] });
    await startAndStop({ ...options, data: join(folder, 'other'), peers: [options.listen], join: [] });
  });

  it('is not refused for an empty option beside one that names the group', () => {
    const options = { data, listen: '127.0.0.1:1', peers: [], join: ['127.0.0.1:2'] };
    expect(memberSettings(options)).toMatchObject({ bootstrap: false, emptyPeerSetting: undefined });
  });

  it('creates no cluster with --bootstrap and an empty SMALTI_PEERS', async () => {
    const flags = {
      id: 'n1',
      listen: '127.0.0.1:1',
      http: '127.0.0.1:2',
      data,
      'key-file': 'key',
      bootstrap: true,
    };
    const settingOf = async (environment: Record<string, string>) =>
      (await nodeSettings(flags, environment)).emptyPeerSetting;
    expect(await Promise.all([{ SMALTI_PEERS: '' }, { SMALTI_JOIN: '' }].map(settingOf as never))).toEqual([
      'SMALTI_PEERS',
      undefined,
    ]);
  });
});

describe('a member without data', () => {
  it.each([
    ['http', { http: '127.0.0.1:0' }],
    ['redis', { redis: '127.0.0.1:0' }],
    ['archive', { archive: 'backups' }],
    ['plugins.archive', { plugins: { archive: new MemoryArchive() } }],
  ])('needs inMemory beside %s', (name, options) => {
    expect(() => memberSettings(options)).toThrow(new RegExp(`data: is missing.* ${name} .*inMemory: true`));
    expect(memberSettings({ ...options, inMemory: true }).data).toBe('');
  });

  it('needs no option if it has neither, unless inMemory is false', () => {
    expect(memberSettings({}).data).toBe('');
    expect(() => memberSettings({ inMemory: false })).toThrow(/data: is missing/);
  });

  it('accepts undefined options beside inMemory, and only there', () => {
    const unset = { data: undefined, listen: undefined, peers: undefined, key: undefined } as object;
    expect(memberSettings({ ...unset, inMemory: true })).toMatchObject({ data: '', listen: '' });
    expect(parseKeys({ ...unset, inMemory: true })).toEqual(parseKeys({}));
    expect(() => memberSettings({ ...unset, inMemory: false })).toThrow('is missing');
  });

  it.each([{ data: 'data' }, { listen: '127.0.0.1:9001' }])('refuses inMemory beside %o', (options) =>
    expect(() => memberSettings({ ...options, inMemory: true })).toThrow(/inMemory: cannot be given/),
  );
});

it('a member that has lost its directory starts beside its backups only with the printed code', async () => {
  const archive = join(folder, 'archive');
  await startAndStop({ archive });
  rmSync(data, { recursive: true });
  const refusal = (await startAndStop({ archive }).catch((error) => error)) as SmaltiError;
  expect(refusal).toMatchObject({ code: 'ALREADY_BORN', message: expect.stringContaining('smalti restore') });
  await startAndStop({ archive, confirmEmptyStart: String(refusal.details.confirmEmptyStart) });
  await startAndStop({ archive });
});

describe('without file locks', () => {
  const REFUSAL = {
    code: 'STORAGE_ACCESS',
    message: expect.stringMatching(/node:sqlite.*allowUnlockedDirectory/),
  };

  beforeEach(() => {
    const load = process.getBuiltinModule;
    vi.spyOn(process, 'getBuiltinModule').mockImplementation((id) =>
      id === 'node:sqlite' ? undefined : load(id),
    );
    vi.spyOn(process, 'emitWarning').mockReturnValue();
  });

  it('a member is refused before its store writes, unless it allows that', async () => {
    await expect(startAndStop()).rejects.toMatchObject(REFUSAL);
    expect(existsSync(join(data, 'identity'))).toBe(false);
    await startAndStop({ allowUnlockedDirectory: true });
    expect(existsSync(join(data, 'identity'))).toBe(true);
    await expect(startAndStop()).rejects.toMatchObject(REFUSAL);
  });

  it('a restore is refused, unless it allows that', async () => {
    await expect(beginRestore(data)).rejects.toMatchObject(REFUSAL);
    await (await beginRestore(data, true)).discard();
  });
});

describe('git', () => {
  const rulesIn = (path: string) =>
    existsSync(join(path, '.gitignore')) ? readFileSync(join(path, '.gitignore'), 'utf8').split('\n') : [];

  it('ignores a new data directory, and one from an earlier release', async () => {
    await startAndStop();
    expect(rulesIn(data)).toContain('*');
    rmSync(join(data, '.gitignore'));
    await startAndStop();
    expect(rulesIn(data)).toContain('*');
  });

  it("keeps the user's rules, which do not make a directory foreign", async () => {
    mkdirSync(data);
    writeFileSync(join(data, '.gitignore'), 'mine');
    await startAndStop();
    expect(rulesIn(data)).toEqual(['mine']);
  });

  it("still sees a directory that has the user's files too", async () => {
    await startAndStop();
    rmSync(join(data, '.gitignore'));
    writeFileSync(join(data, 'app.js'), '');
    await startAndStop();
    expect(rulesIn(data)).toEqual([]);
  });

  it('ignores a restored directory', async () => {
    mkdirSync(data);
    const { release } = await beginRestore(data);
    await finishRestore(data);
    await release();
    expect(rulesIn(data)).toContain('*');
  });

  it("ignores the directory that a composed node's disk has created", async () => {
    const disk = await openDisk(data);
    await new Promise((resolve) => disk.lock('lock', (_, lock) => lock.release(resolve)));
    expect(rulesIn(data)).toContain('*');
  });

  it("ignores an archive, unless its directory has the user's files too", async () => {
    const [own, shared] = [join(folder, 'archive'), folder];
    for (const location of [own, shared])
      await directoryArchive(location).put('v2/key', Uint8Array.of(1), new AbortController().signal);
    expect([rulesIn(own).includes('*'), rulesIn(shared)]).toEqual([true, []]);
  });
});
