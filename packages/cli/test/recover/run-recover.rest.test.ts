import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { FIRST } from '@smalti/config/certificates';
import { THOROUGH } from '@smalti/config/thorough';
import {
  type Entry,
  EntryKind,
  type GroupLog,
  type Index,
  type PeerId,
  silentLogger,
  type Term,
  type Transport,
  toBootNonce,
  toClusterId,
  toIncarnation,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { Framer } from '@smalti/core/internal';
import { filledMachine, promisify, TestCheckpoints } from '@smalti/fixtures/checkpoints';
import {
  deriveGroupIds,
  KEYSPACE_SIGNATURE,
  lockDirectory,
  type MemberSettings,
  markAbandoned,
  NODE_LOCK,
  NodeRuntime,
} from '@smalti/node/internal';
import { findHolder, nodePlatform, openDisk } from '@smalti/platform-node';
import { encodeGenesis } from '@smalti/raft/internal';
import { openWal } from '@smalti/storage-wal';
import { wsTransport } from '@smalti/transport-ws';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { runRecover } from '../../src/recover/run-recover.ts';
import type { RecoverSettings } from '../../src/settings/backup-settings.ts';
import { convertToRewriting, keptBeside, rewriting, snapshotFiles } from '../rewriting-stores.ts';

const KEYS = { keys: [Buffer.from('the key of the group')], exposed: false, warning: null };
const CLUSTER = toClusterId('c3'.repeat(16));
const CONFIRMATION = 'lose all after entry 20';
const platform = nodePlatform({ logger: silentLogger });
const [GROUP] = deriveGroupIds(toNetworkId('smalti'), KEYS.keys, platform.hasher) as [
  ReturnType<typeof deriveGroupIds>[0],
];
let dir: string;
let settings: RecoverSettings;
/** The transport at n1's address. It belongs to no group until a test adds one. */
let transport: Transport;

/**
 * Create the directory of n3, one of three nodes: its log has 20 entries, and n3 knows that 17 of them are
 * committed.
 */
beforeEach(async () => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-recover-'));
  settings = {
    data: join(dir, 'old'),
    id: 'n3',
    network: 'smalti',
    keyFile: 'unused',
    group: null,
    into: { data: join(dir, 'new'), listen: '127.0.0.1:9003', address: '127.0.0.1:9003' },
    yes: CONFIRMATION,
    json: true,
  };
  transport = await wsTransport({ ...platform, listen: '127.0.0.1:0' });
  const voters = ['n1', 'n2', 'n3'].map((id, i) => ({
    id: toPeerId(id),
    incarnation: toIncarnation(`${i + 1}`.repeat(32)),
    // The other nodes are unreachable, because nothing listens on the lowest port numbers.
    address: id === 'n1' ? transport.address : `127.0.0.1:${i}`,
    preference: 'normal' as const,
  }));
  const configuration = { voters, outgoing: [], learners: [] };
  const payload = encodeGenesis({ cluster: CLUSTER, group: GROUP, configuration, machineVersion: 1 });
  const framer = new Framer(CLUSTER, platform.hasher);
  const seal = (kind: EntryKind, index: number, term: number, bytes: Uint8Array): Entry =>
    framer.seal(
      [{ kind, payload: bytes }],
      index as Index,
      term as Term,
      1_700_000_000_000 + index,
    )[0] as Entry;
  const { wal, log } = await openOld(settings.data);
  const entries = [seal(EntryKind.genesis, 1, 1, payload)];
  while (entries.length < 20) entries.push(seal(EntryKind.empty, entries.length + 1, 4, new Uint8Array(0)));
  const hardState = { term: 6 as Term, vote: null, commit: 17 as Index, doubt: false };
  await promisify((done) => log.write({ entries: entries.slice(0, 19), hardState }, done));
  await promisify((done) => log.write({ entries: entries.slice(19) }, done));
  await promisify((done) => log.close(done));
  await promisify((done) => wal.close(done));
});

afterEach(async () => {
  await transport.close();
  rmSync(dir, { recursive: true });
});

async function openOld(data: string, id = 'n3') {
  const wal = await openWal({ ...platform, disk: await openDisk(data), node: id as PeerId });
  const log = await promisify<GroupLog>((done) => wal.openGroup(GROUP, done));
  return { wal, log };
}

async function recover(changes: Partial<RecoverSettings> = {}, typed: string | null = null) {
  let out = '';
  const questions: string[] = [];
  const ask = async (question: string): Promise<string> => {
    questions.push(question);
    return typed ?? '';
  };
  const output = { out: (text: string) => (out += text), error: (text: string) => (out += text) };
  const code = await runRecover({ ...settings, ...changes }, KEYS, output, typed === null ? null : ask);
  return { code, out, questions };
}

/** Returns the contents of every file in the old directory, except the record of the lock holder. */
function readOldFiles(): Record<string, string> {
  const names = readdirSync(settings.data).filter((name) => !name.startsWith('lock'));
  return Object.fromEntries(names.map((name) => [name, readFileSync(join(settings.data, name), 'base64')]));
}

async function start(data: string, changes: Partial<MemberSettings> = {}): Promise<NodeRuntime> {
  const nodeSettings: MemberSettings = {
    id: 'n3',
    network: 'smalti',
    cluster: null,
    group: null,
    listen: '127.0.0.1:0',
    advertise: null,
    peers: {},
    bootstrap: true,
    join: [],
    preference: 'normal',
    policy: 'none',
    autopilot: {},
    resp: null,
    http: null,
    data,
    keyFile: 'unused',
    adminToken: null,
    checkpoints: {},
    sync: 'auto',
    timing: {},
    limits: {},
    servers: {},
    ...changes,
  };
  return await NodeRuntime.start(nodeSettings, KEYS.keys, silentLogger, { online: () => {} });
}

describe('smalti recover', () => {
  it('summarizes the surviving data and the possible loss, and changes nothing', async () => {
    const before = readOldFiles();
    const { code, out } = await recover({ into: null, yes: null });
    expect(code).toBe(0);
    expect(JSON.parse(out)).toEqual({
      directory: settings.data,
      id: 'n3',
      cluster: CLUSTER,
      group: GROUP,
      members: ['n1', 'n2', 'n3'],
      running: [],
      last: { index: 20, term: 4, time: 1_700_000_000_020 },
      committed: 17,
      uncertain: 3,
      lost: 0,
      term: 6,
      doubt: false,
      successor: null,
      words: CONFIRMATION,
    });
    const { out: text } = await recover({ into: null, yes: null, json: false });
    expect(text).toMatch(/last entry +20, term 4, written 2023-11-14T22:13:20.020Z/);
    expect(text).toMatch(/uncertain +3 entries, 18 to 20: /);
    expect(text).toMatch(/everything that the group committed after entry 20\b/);
    expect(text).toMatch(/elections up to term 6/);
    expect(readOldFiles()).toEqual(before);
    expect(readdirSync(dir)).toEqual(['old']);
  });

  it('calls a machine function once, and closes its machine', async () => {
    const descriptor = { name: 'names', version: '1.0.0', contract: 'state-machine', contractVersion: 1 };
    const close = vi.fn();
    const machine = vi.fn(() => ({ descriptor, signature: KEYSPACE_SIGNATURE, close }) as never);
    expect((await recover({ machine })).code).toBe(0);
    expect([machine.mock.calls, close.mock.calls]).toEqual([[[]], [[]]]);
  });

  it('does nothing without the confirmation phrase', async () => {
    const before = readOldFiles();
    const refused = {
      code: 'BAD_OPTION',
      message: expect.stringMatching(/"lose all after entry 20"; nothing was changed/),
    };
    await expect(recover({ yes: null })).rejects.toMatchObject(refused);
    await expect(recover({ yes: 'lose all after entry 19' })).rejects.toMatchObject(refused);
    await expect(recover({ yes: null, json: false }, 'yes')).rejects.toMatchObject(refused);
    expect(readOldFiles()).toEqual(before);
    expect(readdirSync(dir)).toEqual(['old']);
    const { code, questions, out } = await recover({ yes: null, json: false }, ` ${CONFIRMATION}\n`);
    expect(code).toBe(0);
    expect(out).toContain('later log indexes will be used again');
    expect(questions).toEqual([expect.stringContaining(CONFIRMATION)]);
  });

  it('creates the only member of a new cluster, and keeps nodes from using the old directory', async () => {
    const before = readOldFiles();
    const facts = JSON.parse((await recover()).out).new;
    expect(facts).toMatchObject({ data: join(dir, 'new'), member: { id: 'n3', address: '127.0.0.1:9003' } });
    expect(facts.cluster).not.toBe(CLUSTER);

    await expect(start(settings.data)).rejects.toMatchObject({
      code: 'STORAGE_FOREIGN',
      message: expect.stringMatching(`cluster ${facts.cluster} .* ${join(dir, 'new')}`),
    });
    const { 'given-up': _, ...after } = readOldFiles();
    expect(after).toEqual(before);

    const node = await start(join(dir, 'new'));
    try {
      expect(node.group?.status().cluster).toBe(facts.cluster);
      await node.group?.when.online();
      expect(node.group?.ancestry.current()?.origin).toEqual({
        cluster: CLUSTER,
        index: 20,
        history: null,
      });
    } finally {
      await node.close();
    }
  });

  it.each([
    ['the defaults', {}, {}],
    ['a certificate', { tls: { ...FIRST, verify: false } }, {}],
    ['plain text', { plaintext: true }, {}],
    ['the defaults, if the command prefers plain text', {}, { usual: { plaintextPeers: true as const } }],
    [
      'a certificate, if the command prefers plain text',
      { tls: FIRST },
      { usual: { plaintextPeers: true as const } },
    ],
  ])('creates no new cluster while a member runs with %s', async (_, options, own) => {
    const before = readOldFiles();
    const { address: listen } = transport;
    await transport.close();
    transport = await wsTransport({ ...platform, listen, ...options });
    const identity = {
      id: toPeerId('n1'),
      incarnation: toIncarnation('1'.repeat(32)),
      boot: toBootNonce('1'.repeat(16)),
      cluster: CLUSTER,
      bootstrapping: false,
      address: transport.address,
      protocol: { min: 1, max: 6 },
    };
    transport.attach(
      {
        network: toNetworkId('smalti'),
        groups: () => [GROUP],
        keys: () => KEYS.keys,
        local: () => identity,
      },
      { bonded: () => {}, message: () => {}, writable: () => {}, unbonded: () => {}, refused: () => {} },
    );
    expect(JSON.parse((await recover({ into: null, ...own })).out)).toMatchObject({ running: ['n1'] });
    await expect(recover(own)).rejects.toMatchObject({
      code: 'ALREADY_BORN',
      message: expect.stringMatching(
        /n1 is running\. Together with n3 that is a majority .* Nothing was changed/,
      ),
    });
    expect(readOldFiles()).toEqual(before);
    expect(readdirSync(dir)).toEqual(['old']);
  });

  it('refuses a new directory that is inside the old one or contains it', async () => {
    const refused = {
      code: 'BAD_OPTION',
      message: expect.stringMatching(/neither directory may contain the other/),
    };
    symlinkSync(settings.data, join(dir, 'link'));
    for (const data of [settings.data, join(settings.data, 'new'), join(dir, 'link', 'a', 'b'), dir]) {
      await expect(
        recover({ into: { data, listen: '127.0.0.1:9003', address: '127.0.0.1:9003' } }),
      ).rejects.toMatchObject(refused);
    }
  });

  it('can be repeated, and reports the earlier recovery', async () => {
    const first = JSON.parse((await recover()).out).new;
    await expect(recover()).rejects.toMatchObject({
      code: 'STORAGE_FOREIGN',
      message: expect.stringMatching(/is not empty/),
    });
    const into = { data: join(dir, 'other'), listen: '127.0.0.1:9003', address: '127.0.0.1:9003' };
    const again = JSON.parse((await recover({ into })).out);
    expect(again.successor).toEqual({ cluster: first.cluster, data: join(dir, 'new') });
    expect(again.new.cluster).not.toBe(first.cluster);
  });

  it('starts over after an interruption', async () => {
    mkdirSync(join(dir, 'new', 'restore-unfinished'), { recursive: true });
    await markAbandoned(settings.data, { cluster: 'one that was not finished', data: join(dir, 'new') });
    await expect(start(join(dir, 'new'))).rejects.toMatchObject({
      code: 'STORAGE_CORRUPT',
      message: expect.stringMatching(/smalti recover/),
    });
    expect((await recover()).code).toBe(0);
  });

  it('omits incomplete writes, and reports each time what may be missing', async () => {
    const path = join(settings.data, 'wal-0000000001.log');
    const bytes = readFileSync(path);
    // Flip a bit in the last batch written.
    let at = bytes.length - 1;
    while (bytes[at] === 0) at -= 1;
    const file = openSync(path, 'r+');
    writeSync(file, Uint8Array.of((bytes[at] as number) ^ 1), 0, 1, at);
    closeSync(file);
    const before = readOldFiles();
    for (const _ of [1, 2]) {
      const found = JSON.parse((await recover({ into: null })).out);
      expect(found).toMatchObject({ last: { index: 19 }, committed: 17, uncertain: 2, doubt: true });
    }
    expect((await recover({ into: null, json: false })).out).toMatch(/n3 itself acknowledged/);
    expect(readOldFiles()).toEqual(before);
  });

  it('refuses a directory that is in use or does not belong to that node', async () => {
    await expect(recover({ id: 'n1' })).rejects.toMatchObject({
      code: 'STORAGE_FOREIGN',
      message: expect.stringMatching(/node n3/),
    });
    await expect(recover({ network: 'other' })).rejects.toMatchObject({ code: 'STORAGE_FOREIGN' });
    await expect(recover({ data: join(dir, 'nowhere') })).rejects.toMatchObject({ code: 'STORAGE_ACCESS' });
    mkdirSync(join(dir, 'empty'));
    await expect(recover({ data: join(dir, 'empty') })).rejects.toMatchObject({ code: 'STORAGE_RANGE' });
    const { wal, log } = await openOld(settings.data);
    await expect(recover()).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
    await promisify((done) => log.close(done));
    await promisify((done) => wal.close(done));
    expect(readdirSync(dir).sort()).toEqual(['empty', 'old']);
  });
});

it('writes nothing in a dry run, not even to the lock files of a killed node', async () => {
  writeFileSync(join(settings.data, 'lock'), `process 1 on ${hostname()}\n`, { mode: 0o600 });
  const before = snapshotFiles(dir);
  expect((await recover({ into: null })).code).toBe(0);
  expect(snapshotFiles(dir)).toEqual(before);
});

describe('with store plugins that write whenever they open', () => {
  it.runIf(THOROUGH)(
    'refuses the directory of a running node, and changes nothing in a dry run',
    async () => {
      await convertToRewriting(settings.data, GROUP);
      const stop = await lockDirectory(settings.data, NODE_LOCK, 'a node');
      for (const into of [null, settings.into])
        await expect(recover({ plugins: rewriting, into })).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
      await stop();
      const before = snapshotFiles(dir);
      const { out } = await recover({ plugins: rewriting, into: null });
      expect(JSON.parse(out)).toMatchObject({ words: CONFIRMATION });
      expect(snapshotFiles(dir)).toEqual(before);
    },
  );

  it.runIf(THOROUGH)('creates no store in a directory that has none', async () => {
    const data = join(dir, 'empty');
    mkdirSync(data);
    await expect(recover({ data, plugins: rewriting, into: null })).rejects.toThrow('contains no log');
    expect(readdirSync(data)).toEqual([]);
  });

  it('keeps nodes out of the old directory while it reads the copy, and leaves the files of its log unchanged', async () => {
    await convertToRewriting(settings.data, GROUP);
    const stored = () => snapshotFiles(join(settings.data, 'db'));
    const before = stored();
    const holders: unknown[] = [];
    const logStore: typeof rewriting.logStore = async (context) => {
      if (context.copyOf !== undefined) holders.push(await findHolder(context.copyOf, NODE_LOCK));
      return await rewriting.logStore(context);
    };
    expect((await recover({ plugins: { ...rewriting, logStore } })).code).toBe(0);
    expect(holders).toMatchObject([{ isSeen: true }]);
    expect(stored()).toEqual(before);
  });
});

describe.runIf(THOROUGH)('with store plugins that derive an outside location from their directory', () => {
  it('finds the log of a node that has run', async () => {
    const data = join(dir, 'used');
    const plugins = keptBeside(data);
    const node = await start(data, { plugins });
    await node.group?.when.online();
    await node.close();
    const { out } = await recover({ data, plugins, into: null });
    expect(JSON.parse(out)).toMatchObject({ members: ['n3'] });
    expect(readdirSync(join(dir, 'outside'))).toHaveLength(2);
  });

  it('gives the original directory to a checkpoint store, even if it has files there', async () => {
    mkdirSync(join(settings.data, 'checkpoints'));
    writeFileSync(join(settings.data, 'checkpoints', 'LOG'), '');
    const directories: string[] = [];
    const checkpointStore: typeof rewriting.checkpointStore = (context) => {
      directories.push(context.directory);
      return keptBeside(settings.data).checkpointStore(context);
    };
    expect((await recover({ plugins: { checkpointStore } })).code).toBe(0);
    expect(directories).toEqual([settings.data, join(dir, 'new')].map((each) => join(each, 'checkpoints')));
  });
});

it('refuses a new checkpoint store that has checkpoints, keeps them, and leaves no directory', async () => {
  const used = new TestCheckpoints();
  const manifest = await used.keep(filledMachine(1), 42);
  const plugins = { checkpointStore: () => ({ ...used.store, durable: true }) };
  const before = readOldFiles();
  await expect(recover({ plugins })).rejects.toMatchObject({
    code: 'STORAGE_FOREIGN',
    message: expect.stringMatching(/It may be the only copy .* keep this one/),
  });
  expect([used.store.manifests(), existsSync(join(dir, 'new')), readOldFiles()]).toEqual([
    [manifest],
    false,
    before,
  ]);
});

it('prints the warnings about a slow method of the old and of the new store', async () => {
  await convertToRewriting(settings.data, GROUP);
  const logStore: typeof rewriting.logStore = (context) => {
    context.logger.warn('close has not finished', { method: 'close' });
    context.logger.warn('a detail of the store');
    return rewriting.logStore(context);
  };
  const { out } = await recover({ plugins: { ...rewriting, logStore } });
  expect(out.match(/^warning: .*/gm)).toEqual(Array(2).fill('warning: close has not finished'));
});
