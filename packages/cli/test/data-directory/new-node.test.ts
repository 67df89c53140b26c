import { chownSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { showCommand } from '@smalti/node/internal';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { forNodeUser } from '../../src/data-directory/file-ownership.ts';
import { startInstructions } from '../../src/data-directory/start-instructions.ts';
import { writeMarker } from '../../src/local-cluster/marker.ts';
import { restoreSettings } from '../../src/settings/backup-settings.ts';
import { newNodeFlags } from '../../src/settings/new-node-flags.ts';

const FLAGS = { id: 'n1', data: '/data', listen: '10.0.0.1:9001', 'key-file': 'group.key' };

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-new-node-'));
});
afterEach(() => rmSync(dir, { recursive: true }));

describe('the settings of a restored node', () => {
  const environment = { SMALTI_ID: 'n2', SMALTI_NETWORK: 'shop', SMALTI_ARCHIVE: '/backups' };

  it('come from the environment if the command is incomplete', async () => {
    const flags = await newNodeFlags(undefined, FLAGS, environment);
    expect(restoreSettings(undefined, flags)).toMatchObject({ file: '/backups', id: 'n1', network: 'shop' });
  });

  it('ignore the environment if the command is complete, and the output warns of the difference', async () => {
    const settings = restoreSettings('a.backup', await newNodeFlags('a.backup', FLAGS, environment));
    expect(settings.network).toBe('smalti');
    expect(startInstructions({ ...settings, cluster: 'new' })).toMatch(/^warning: .*its settings name shop/);
  });
});

describe('the printed commands', () => {
  async function printed(values: object): Promise<string> {
    const config = join(dir, 'node.json');
    writeFileSync(config, JSON.stringify({ ...FLAGS, ...values }));
    const settings = restoreSettings('/backups', await newNodeFlags('/backups', { config }, {}));
    return startInstructions({ ...settings, cluster: 'new', fromArchive: '/backups' });
  }

  it('come with the new value of --cluster, whether or not the old one is known', async () => {
    expect(await printed({})).toContain('started with --cluster, first change its value to new');
    const cluster = 'a'.repeat(32);
    expect(await printed({ cluster })).toContain(`from ${cluster} to new`);
  });

  it('add the archive and the client addresses only if the config file lacks them', async () => {
    const own = async (values: object) => /smalti node --id.*/.exec(await printed(values))?.[0];
    expect(await own({})).toMatch(/--archive \/backups .*--resp .*--http /);
    expect(await own({ archive: '/backups', http: '10.0.0.1:8001' })).not.toMatch(/--archive|--resp|--http/);
  });

  it('name a cluster id that the config file pins, and keep the file of one node from the others', async () => {
    const text = await printed({ cluster: 'c3'.repeat(16), bootstrap: true });
    expect(text).toContain(`change the setting cluster of all nodes from ${'c3'.repeat(16)} to new`);
    expect(text).toMatch(/--join .*--config ITS_CONFIG/);
  });
});

describe('the printed command for a directory of smalti start', () => {
  async function printed(changed: object = {}, basePort = 7_000): Promise<string> {
    await writeMarker(dir, { nodes: 3, cluster: null, basePort });
    const flags = { ...FLAGS, data: join(dir, 'n1'), 'key-file': join(dir, 'group.key'), ...changed };
    const settings = restoreSettings('a.backup', await newNodeFlags('a.backup', flags, {}));
    return startInstructions({ ...settings, cluster: 'new' });
  }

  it('is smalti start', async () => {
    const command = showCommand(['smalti', 'start', '--data', dir]);
    expect(await printed()).toBe(
      `start the new cluster with this command, and add its usual flags:\n  ${command}\n`,
    );
  });

  it('keeps the ports and the config file', async () => {
    const config = join(dir, 'node.json');
    writeFileSync(config, '{}');
    expect(await printed({ config }, 4_000)).toMatch(/--base-port 4000 --config .*node\.json/);
  });

  it('comes after the directories that the old cluster has left', async () => {
    for (const id of ['n1', 'n3']) mkdirSync(join(dir, id));
    expect(await printed()).toContain(`move or delete ${join(dir, 'n3')}\n`);
  });

  it.each([{ id: 'n2' }, { 'key-file': 'other.key' }, { network: 'shop' }])(
    'is smalti node if smalti start could not run a node with %o',
    async (changed) => expect(await printed(changed)).toContain('smalti node --join'),
  );
});

describe.runIf(process.getuid?.() === 0)('a directory that root fills', () => {
  const USER = 4_321;
  const output = { out: () => {}, error: () => {} };

  it.each([
    [0o600, USER],
    [0o644, 0],
  ])('goes to the owner of the key file only if that file is private: mode %d', async (mode, owner) => {
    const [data, keyFile] = [join(dir, 'new', 'n1'), join(dir, 'group.key')];
    writeFileSync(keyFile, 'key', { mode });
    chownSync(keyFile, USER, USER);
    const pack = join(data, 'checkpoints', 'pack');
    await forNodeUser({ data, keyFile }, output, async () => {
      mkdirSync(join(data, 'checkpoints'), { recursive: true });
      writeFileSync(pack, '');
    });
    expect([dir, join(dir, 'new'), data, pack].map((path) => statSync(path).uid)).toEqual([
      0,
      owner,
      owner,
      owner,
    ]);
  });

  it('keeps the owners of its files if the command refuses it', async () => {
    writeFileSync(join(dir, 'mine'), '');
    chownSync(dir, USER, USER);
    const refuse = () => Promise.reject(new Error('not empty'));
    await expect(forNodeUser({ data: dir, keyFile: 'none' }, output, refuse)).rejects.toThrow('not empty');
    expect(statSync(join(dir, 'mine')).uid).toBe(0);
  });
});
