import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { until } from '@smalti/config/until';
import { silentLogger } from '@smalti/core';
import {
  archiveBackup,
  type ComposedNode,
  composeNode,
  logReplay,
  nodePlatform,
  openChunks,
  openWal,
  snapshotSync,
  wsTransport,
} from 'smalti/toolkit';
import { beforeEach, expect, it, vi } from 'vitest';
import { freePort, PROGRAM } from '../../processes/index.ts';
import { wiki } from './wiki.config.ts';

const CONFIG = join(import.meta.dirname, 'wiki.config.ts');
const WAIT_MS = 30_000;

let home: string;
let archive: string;
let peers: Record<string, string>;
const nodes: ComposedNode[] = [];

beforeEach(async () => {
  home = mkdtempSync(join(tmpdir(), 'smalti-composed-'));
  archive = join(home, 'archive');
  peers = {};
  for (const id of ['n1', 'n2', 'n3']) peers[id] = `127.0.0.1:${await freePort()}`;
  return async () => {
    await closeAll();
    rmSync(home, { recursive: true });
  };
});

const closeAll = () => Promise.all(nodes.splice(0).map((node) => node.close()));

async function smalti(...args: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [PROGRAM, ...args])).stdout;
}

async function start(folder: string, id: string, options: object = {}) {
  const node = await composeNode({
    id,
    data: join(home, folder, id),
    listen: peers[id] as string,
    platform: nodePlatform({ logger: silentLogger }),
    plugins: { logStore: openWal, checkpointStore: openChunks, transport: wsTransport },
  });
  nodes.push(node);
  const backup = archiveBackup({ archive });
  const keys = ['the key of the wiki, with 32 bytes'];
  // These strategies give another group id than those of `openSmalti`.
  const sync = [logReplay(), snapshotSync()];
  return { node, backup, group: await node.join({ keys, machine: wiki(), sync, peers, backup, ...options }) };
}

async function startAll(folder: string) {
  const all = await Promise.all(Object.keys(peers).map((id) => start(folder, id)));
  await Promise.all(all.map(({ group }) => group.when.online()));
  return all;
}

/** Backs up a group of one, whose close must upload the last page. Returns the group's id. */
async function backUpAlone(): Promise<string> {
  const { group, backup } = await start('old', 'n1', { peers: {}, bootstrap: true });
  await until('the first backup exists', () => backup.status?.index != null, WAIT_MS);
  await group.execute(wiki.command('save', 'last'));
  await group.close();
  await closeAll();
  return group.id;
}

function restore(group: string): Promise<string> {
  const place = ['--id', 'n1', '--listen', peers.n1 as string, '--data', join(home, 'new', 'n1')];
  return smalti('restore', archive, '--group', group, '--config', CONFIG, ...place);
}

it('a composed group backs up with one option, and smalti restore --group restores it', async () => {
  const old = await startAll('old');
  await old[0]?.group.execute(wiki.command('save', 'first'));
  await until(
    'the first backup exists',
    () => old.some(({ backup }) => backup.status?.index != null),
    WAIT_MS,
  );
  await old[1]?.group.execute(wiki.command('save', 'last'));
  await closeAll();

  const { group } = JSON.parse(await smalti('verify', archive, '--json'));
  expect(group).toBe(old[0]?.group.id);
  expect(await restore(group)).toContain('start the program as usual: n1 on this directory');
  const restored = await startAll('new');
  for (const each of restored)
    expect((await each.group.query(wiki.query('titles', undefined))).result).toEqual(['first', 'last']);
  await until('the cluster has formed', () => !existsSync(join(home, 'new', 'n1', 'restored')), WAIT_MS);
  await until('it backs up too', () => restored.some(({ backup }) => backup.status?.index != null), WAIT_MS);
});

it('the close of a group uploads its last writes', async () => {
  await restore(await backUpAlone());
  const { group } = await start('new', 'n1', { peers: {} });
  expect((await group.query(wiki.query('titles', undefined))).result).toEqual(['last']);
});

it('the close of a node makes the first backup of a short run, also after a failed join', async () => {
  await (await start('old', 'n1', { peers: {}, bootstrap: true, backup: undefined })).group.when.online();
  await closeAll();
  const options = { peers: {}, backup: archiveBackup({ archive }) };
  await expect(start('old', 'n1', { ...options, cluster: 'a1'.repeat(16) })).rejects.toThrow(
    'configured for',
  );
  await closeAll();
  const old = await start('old', 'n1', options);
  await old.group.execute(wiki.command('save', 'only'));
  await closeAll();
  await restore(old.group.id);
  const { group } = await start('new', 'n1', { peers: {} });
  expect((await group.query(wiki.query('titles', undefined))).result).toEqual(['only']);
});

it('a restored node refuses strategies with which its peers could never catch up', async () => {
  const group = await backUpAlone();
  await restore(group);
  await expect(start('new', 'n1', { group, sync: [logReplay()] })).rejects.toThrow('add snapshotSync()');
});

it("an empty group founds no cluster beside backups, unless that is confirmed and the program's check passes", async () => {
  await backUpAlone();
  const alone = { peers: {}, bootstrap: true, checkBootstrap: vi.fn(async () => {}) };
  const refusal = await (await start('new', 'n1', alone)).node.failed;
  expect(refusal.message).toMatch(
    /confirmEmptyStart: 'empty-\w+' of archiveBackup.*smalti restore .* --group /,
  );
  expect(alone.checkBootstrap).not.toHaveBeenCalled();
  await closeAll();
  const backup = archiveBackup({ archive, confirmEmptyStart: String(refusal.details.confirmEmptyStart) });
  await (await start('new', 'n1', { ...alone, backup })).group.when.online();
  expect(alone.checkBootstrap).toHaveBeenCalledOnce();
});

it('join refuses a value that is no backup', async () => {
  await expect(start('old', 'n2', { backup: archive })).rejects.toThrow('the result of archiveBackup');
});

it('join refuses a backup without checkpoints', async () => {
  await using node = await composeNode({
    id: 'n1',
    data: join(home, 'n1'),
    listen: '127.0.0.1:0',
    platform: nodePlatform({ logger: silentLogger }),
    plugins: { logStore: openWal, transport: wsTransport },
  });
  const options = { keys: ['k'.repeat(32)], machine: wiki(), sync: [logReplay()] };
  await expect(node.join({ ...options, backup: archiveBackup({ archive }) })).rejects.toThrow(
    'needs checkpoints',
  );
});
