import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { chunkSourceOf, writeBackup } from '@smalti/backup';
import {
  type GroupLog,
  ORIGIN,
  payloadOf,
  type SnapshotItem,
  silentLogger,
  toGroupId,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { verifyCheckpoint, type Walk, walkTree } from '@smalti/core/checkpoint';
import { filledMachine, OLD_CLUSTER, promisify, TestCheckpoints } from '@smalti/fixtures/checkpoints';
import { KvMachine } from '@smalti/keyspace';
import {
  beginRestore,
  deriveGroupIds,
  NODE_FOLDERS,
  NodeRuntime,
  type NodeSettings,
} from '@smalti/node/internal';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { decodeGenesis, SessionTableReader } from '@smalti/raft/internal';
import { openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { runRestore } from '../../src/backup/run-restore.ts';
import { type Actions, runProgram } from '../../src/program/program.ts';
import type { RestoreSettings } from '../../src/settings/backup-settings.ts';
import { rewriting } from '../rewriting-stores.ts';

const KEYS = { keys: [Buffer.from('the key of the new group')], exposed: false, warning: null };
const platform = nodePlatform();
let dir: string;
let settings: RestoreSettings;

beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-restore-'));
  settings = {
    file: join(dir, 'a.backup'),
    data: join(dir, 'new'),
    id: 'n7',
    listen: '127.0.0.1:9007',
    address: '127.0.0.1:9007',
    network: 'smalti',
    keyFile: 'unused',
    json: true,
  };
  const old = new TestCheckpoints();
  const manifest = await old.keep(filledMachine(400), 42);
  const pieces: Uint8Array[] = [];
  for await (const piece of writeBackup({ manifest, parts: chunkSourceOf(old.store), hasher: old.hasher }))
    pieces.push(piece);
  writeFileSync(settings.file, Buffer.concat(pieces));
});

afterEach(() => rmSync(dir, { recursive: true }));

async function restore(changes: Partial<RestoreSettings> = {}) {
  let out = '';
  const code = await runRestore({ ...settings, ...changes }, KEYS, {
    out: (text) => (out += text),
    error: () => {},
  });
  return { code, out };
}

/** Opens a directory as a node would. */
async function openRestored() {
  const [group] = deriveGroupIds(toNetworkId(settings.network), KEYS.keys, platform.hasher);
  const wal = await openWal({ ...platform, disk: await openDisk(settings.data), node: toPeerId('n7') });
  const log = await promisify<GroupLog>((done) => wal.openGroup(group ?? toGroupId(''), done));
  const disk = await openDisk(join(settings.data, NODE_FOLDERS.checkpoints));
  const owner = { node: toPeerId('n7'), incarnation: wal.identity.incarnation, group: log.group };
  const store = await openChunks({ ...platform, disk, owner });
  const [manifest] = store.manifests();
  if (manifest === undefined) throw new Error('there is a checkpoint');
  const drive = async <T>(walk: Walk<T>): Promise<{ result: T; items: SnapshotItem[] }> => {
    const items: SnapshotItem[] = [];
    let step = walk.next();
    while (step.done !== true) {
      if ('items' in step.value) items.push(...step.value.items);
      step = walk.next('get' in step.value ? await chunkSourceOf(store).get(step.value.get) : undefined);
    }
    return { result: step.value, items };
  };
  const { result: root } = await drive(verifyCheckpoint(manifest.root, platform.hasher));
  const itemsOf = async (name: string): Promise<SnapshotItem[]> => {
    const section = root.sections.find((each) => each.name === name);
    if (section === undefined) throw new Error(`there is a section ${name}`);
    return (await drive(walkTree(section, root.format, platform.hasher))).items;
  };
  const found = {
    manifest,
    root,
    birth: await itemsOf('birth'),
    machine: await itemsOf('machine'),
    sessions: await itemsOf('sessions'),
    base: log.base,
    last: log.last,
    hardState: log.hardState,
    configurations: [...log.configurations],
    groups: [...wal.groups],
    identity: wal.identity,
  };
  await promisify((done) => store.close(done));
  await promisify((done) => log.close(done));
  await promisify((done) => wal.close(done));
  return found;
}

describe('smalti restore', () => {
  it('needs a key for the backup of a group that had one', async () => {
    await expect(restore({ keyFile: '', listen: '' })).rejects.toThrow(
      /--key-file: is missing: .*a group with a key/,
    );
    expect(existsSync(settings.data)).toBe(false);
  });

  it('creates the only member of a new cluster, with the whole state', async () => {
    const { code, out } = await restore();
    expect(code).toBe(0);
    const facts = JSON.parse(out);
    const found = await openRestored();
    expect(facts).toMatchObject({ index: 42, id: 'n7', address: '127.0.0.1:9007', group: found.groups[0] });
    expect(facts.cluster).not.toBe(OLD_CLUSTER);
    expect(facts.incarnation).toBe(found.identity.incarnation);

    const anchor = { index: 42, term: 1 };
    expect(found.manifest).toMatchObject({ anchor, agreed: true });
    expect(found.root).toMatchObject({
      cluster: facts.cluster,
      group: facts.group,
      anchor,
      time: 1_700_000_000_000,
    });
    // The only entry records the origin.
    expect([found.base, found.last]).toEqual([anchor, { index: 43, term: 1 }]);
    expect(found.hardState).toEqual({ term: 1, vote: null, commit: 43, doubt: false });

    const [birth] = found.configurations;
    if (birth === undefined) throw new Error('there is a birth');
    expect([birth.index, birth.stamp]).toEqual([1, 1_700_000_000_000]);
    expect(decodeGenesis(payloadOf(birth))).toEqual({
      cluster: facts.cluster,
      group: facts.group,
      configuration: {
        voters: [
          { id: 'n7', incarnation: facts.incarnation, address: '127.0.0.1:9007', preference: 'normal' },
        ],
        outgoing: [],
        learners: [],
      },
      machineVersion: found.root.machine.version,
    });
    expect(Buffer.from(found.root.configuration)).toEqual(Buffer.from(birth.frame));
    expect(found.birth.map(({ value }) => Buffer.from(value))).toEqual([Buffer.from(birth.frame)]);

    const machine = new KvMachine();
    const snapshot = machine.emptySnapshot(found.root.machine.version);
    snapshot.append(found.machine);
    machine.installSnapshot(snapshot);
    expect(machine.size).toBe(400);
    expect(machine.query({ op: 'get', key: 'key 7' })).toEqual({ kind: 'value', value: '7 '.repeat(20) });

    const reader = new SessionTableReader();
    reader.add(found.sessions);
    const sessions = reader.finish();
    expect(sessions.size).toBe(0);
    expect(sessions.head.floor).toBe(42);
  });

  it('creates a different cluster each time', async () => {
    const [first, second] = [await restore(), await restore({ data: join(dir, 'other') })];
    expect(JSON.parse(first.out).cluster).not.toBe(JSON.parse(second.out).cluster);
    expect(JSON.parse(first.out).group).toBe(JSON.parse(second.out).group);
  });

  it('prints the next steps, with a command that works unchanged', async () => {
    const keyFile = join(dir, 'group.key');
    writeFileSync(keyFile, 'the key of the new group\n', { mode: 0o600 });
    const { out } = await restore({ json: false, keyFile });
    const [, command = ''] = /\n {2}smalti (node --id .*)\n/.exec(out) ?? [];
    expect(out).toContain('later log indexes will be used again');
    expect(command).toContain(`--id n7 --listen 127.0.0.1:9007 --data ${settings.data}`);
    // The printed command is complete, with no missing or unknown flags.
    const run = vi.fn(async (_: NodeSettings) => 0);
    const errors: string[] = [];
    const reported = { out: () => {}, error: (text: string) => void errors.push(text) };
    const code = await runProgram(command.split(' '), { node: run } as unknown as Actions, reported);
    expect([code, errors]).toEqual([0, []]);
    expect(run.mock.calls[0]?.[0]).toMatchObject({ resp: '127.0.0.1:7007', http: '127.0.0.1:8007' });
  });

  it.each([
    ['n7.example:443', '--listen 0.0.0.0:9007 --advertise n7.example:443 ', '--join n7.example:443 '],
    ['', '--listen 0.0.0.0:9007 ', '--join HOST:9007 '],
  ])(
    'prints the flags for a node whose advertised address differs from its listen address: %j',
    async (address, own, join) => {
      const { out } = await restore({ json: false, listen: '0.0.0.0:9007', address });
      expect(out).toContain(` --id n7 ${own}--data`);
      expect(out).toContain(join);
    },
  );

  it('accepts an empty directory, and keeps it private to its owner', async () => {
    mkdirSync(settings.data, { mode: 0o700 });
    await restore();
    expect(readdirSync(settings.data)).not.toContain('restore-unfinished');
    expect(statSync(settings.data).mode & 0o077).toBe(0);
  });

  it('never overwrites other data', async () => {
    mkdirSync(settings.data);
    writeFileSync(join(settings.data, 'mine'), 'x');
    await expect(restore()).rejects.toMatchObject({
      code: 'STORAGE_FOREIGN',
      message: expect.stringMatching(/is not empty \(it contains mine/),
    });
    expect(readdirSync(settings.data)).toEqual(['mine']);
    rmSync(settings.data, { recursive: true });
    await restore();
    await expect(restore()).rejects.toMatchObject({ code: 'STORAGE_FOREIGN' });
  });

  it('changes nothing while another process, even another restore, uses the directory', async () => {
    const unfinished = await beginRestore(settings.data);
    writeFileSync(join(unfinished.log, 'identity'), 'half of one');
    const locked = {
      code: 'STORAGE_LOCKED',
      message: expect.stringMatching(/ is using it \(process \d+ on .* holds it\)/),
    };
    await expect(restore()).rejects.toMatchObject(locked);
    await expect(beginRestore(settings.data)).rejects.toMatchObject(locked);
    expect(readdirSync(unfinished.log)).toEqual(['identity']);
    await unfinished.release();
    await restore();
  });

  it('changes nothing if the file is damaged or is not a backup', async () => {
    const bytes = readFileSync(settings.file);
    bytes[bytes.length - 100] = (bytes[bytes.length - 100] as number) ^ 1;
    writeFileSync(settings.file, bytes);
    await expect(restore()).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
    expect(existsSync(settings.data)).toBe(false);
    await expect(restore({ file: join(dir, 'nowhere') })).rejects.toMatchObject({ code: 'STORAGE_ACCESS' });
    expect(existsSync(settings.data)).toBe(false);
  });
});

describe('an unfinished restore', () => {
  async function start(): Promise<void> {
    const nodeSettings: NodeSettings = {
      id: 'n7',
      network: 'smalti',
      cluster: null,
      group: null,
      listen: '127.0.0.1:1',
      advertise: null,
      peers: {},
      bootstrap: true,
      join: [],
      preference: 'normal',
      policy: 'none',
      autopilot: {},
      resp: '127.0.0.1:0',
      http: '127.0.0.1:0',
      data: settings.data,
      keyFile: 'unused',
      adminToken: null,
      logLevel: 'silent',
      checkpoints: {},
      sync: 'auto',
      timing: {},
      limits: {},
      servers: {},
    };
    const node = await NodeRuntime.start(nodeSettings, KEYS.keys, silentLogger, { online: () => {} });
    await node.close();
  }

  it('is refused by a node, and can be started over', async () => {
    mkdirSync(join(settings.data, 'restore-unfinished'), { recursive: true });
    writeFileSync(join(settings.data, 'restore-unfinished', 'identity'), 'half of one');
    mkdirSync(join(settings.data, NODE_FOLDERS.checkpoints));
    writeFileSync(join(settings.data, NODE_FOLDERS.checkpoints, 'pack-1'), 'half of one');
    const before = readdirSync(settings.data, { recursive: true });
    await expect(start()).rejects.toMatchObject({
      code: 'STORAGE_CORRUPT',
      message: expect.stringMatching(/run the same smalti restore or smalti recover command again/),
    });
    expect(readdirSync(settings.data, { recursive: true })).toEqual(before);
    expect((await restore()).code).toBe(0);
    expect((await openRestored()).base).not.toEqual(ORIGIN);
  });

  it('counts as unfinished until the last rename', async () => {
    await restore();
    const complete = readdirSync(settings.data).toSorted();
    // Recreate the state just before the last rename.
    const staging = join(settings.data, 'restore-unfinished');
    mkdirSync(staging);
    renameSync(join(settings.data, 'identity'), join(staging, 'identity'));
    await expect(start()).rejects.toMatchObject({ code: 'STORAGE_CORRUPT' });
    await restore();
    expect(readdirSync(settings.data).toSorted()).toEqual(complete);
    expect((await openRestored()).hardState.commit).toBe(43);
  });
});

it('restores from standard input', async () => {
  const stdin = Readable.from([readFileSync(settings.file)]);
  expect(await runRestore({ ...settings, file: '-' }, KEYS, { out: () => {}, error: () => {} }, stdin)).toBe(
    0,
  );
  expect((await openRestored()).machine.length).toBeGreaterThanOrEqual(400);
});

it('prints the warning about a slow method of the new store', async () => {
  const logStore: typeof rewriting.logStore = (context) => {
    context.logger.warn('close has not finished', { method: 'close' });
    context.logger.warn('a detail of the store');
    return rewriting.logStore(context);
  };
  const errors: string[] = [];
  const output = { out: () => {}, error: (text: string) => void errors.push(text) };
  await runRestore({ ...settings, plugins: { ...rewriting, logStore } }, KEYS, output);
  expect(errors).toEqual(['warning: close has not finished\n']);
});

it('refuses a checkpoint store that has checkpoints, keeps them, and leaves no directory', async () => {
  const used = new TestCheckpoints();
  const manifest = await used.keep(filledMachine(1), 42);
  const plugins = { checkpointStore: () => ({ ...used.store, durable: true }) };
  await expect(restore({ plugins })).rejects.toMatchObject({ code: 'STORAGE_FOREIGN' });
  expect([used.store.manifests(), existsSync(settings.data)]).toEqual([[manifest], false]);
});
