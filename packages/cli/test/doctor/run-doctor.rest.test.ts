import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chunkSourceOf, writeBackup } from '@smalti/backup';
import { THOROUGH } from '@smalti/config/thorough';
import {
  DiskError,
  type DiskFile,
  type Entry,
  EntryKind,
  type GroupLog,
  type HardState,
  type Index,
  silentLogger,
  type Term,
  toGroupId,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { nameOfChunk } from '@smalti/core/checkpoint';
import { Framer } from '@smalti/core/internal';
import { encodeActivation, encodeMachineVersion } from '@smalti/core-internal';
import { filledMachine, OLD_CLUSTER, promisify, TestCheckpoints } from '@smalti/fixtures/checkpoints';
import {
  DirectoryStores,
  lockDirectory,
  markAbandoned,
  NODE_FILES,
  NODE_LOCK,
  NodePlugins,
  type Plugins,
} from '@smalti/node/internal';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { encodeGenesis } from '@smalti/raft/internal';
import { type ChunksOwner, findChunksOwner, openChunks } from '@smalti/storage-chunks';
import { openWal } from '@smalti/storage-wal';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { runDoctor } from '../../src/doctor/run-doctor.ts';
import { showReport } from '../../src/doctor/show-report.ts';
import { writeMarker } from '../../src/local-cluster/marker.ts';
import {
  convertToKeptBeside,
  convertToRewriting,
  keptBeside,
  rewriting,
  snapshotFiles,
} from '../rewriting-stores.ts';

const GROUP = toGroupId('a1'.repeat(32));
const SECTOR = 512;
const platform = nodePlatform({ logger: silentLogger });
/**
 * The directory of one of three nodes, with 20 entries and an agreed checkpoint at entry 12. Each test works
 * on a copy of this directory.
 */
let template: string;
let dir: string;
let data: string;

beforeAll(async () => {
  template = mkdtempSync(join(tmpdir(), 'smalti-doctor-'));
  const voters = ['n1', 'n2', 'n3'].map((id, i) => ({
    id: toPeerId(id),
    incarnation: toIncarnation(`${i + 1}`.repeat(32)),
    address: `127.0.0.1:900${i + 1}`,
    preference: 'normal' as const,
  }));
  const configuration = { voters, outgoing: [], learners: [] };
  const genesis = encodeGenesis({ cluster: OLD_CLUSTER, group: GROUP, configuration, machineVersion: 1 });
  const framer = new Framer(OLD_CLUSTER, platform.hasher);
  const seal = (kind: EntryKind, index: number, payload: Uint8Array = new Uint8Array(0)): Entry =>
    framer.seal(
      [{ kind, payload }],
      index as Index,
      (index === 1 ? 1 : 3) as Term,
      1_700_000_000_000 + index,
    )[0] as Entry;
  const wal = await openWal({ ...platform, disk: await openDisk(template), node: toPeerId('n3') });
  const log = await promisify<GroupLog>((done) => wal.openGroup(GROUP, done));
  const hardState: HardState = { term: 6 as Term, vote: null, commit: 17 as Index, doubt: false };
  await promisify((done) => log.write({ entries: [seal(EntryKind.genesis, 1, genesis)], hardState }, done));
  const version = seal(EntryKind.version, 2, encodeMachineVersion(3));
  await promisify((done) => log.write({ entries: [version] }, done));
  for (let index = 3; index <= 20; index++)
    await promisify((done) => log.write({ entries: [seal(EntryKind.empty, index)] }, done));
  const checkpoints = await new DirectoryStores(template, new NodePlugins()).openCheckpoints(platform, {
    ...wal.identity,
    group: GROUP,
  });
  await new TestCheckpoints().keep(filledMachine(300), 12, true, checkpoints);
  await promisify((done) => checkpoints.close(done));
  await promisify((done) => log.close(done));
  await promisify((done) => wal.close(done));
});
afterAll(() => rmSync(template, { recursive: true }));

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'smalti doctor '));
  data = join(dir, 'n3');
  cpSync(template, data, { recursive: true });
});
afterEach(() => rmSync(dir, { recursive: true }));

async function doctor(path = data, json = true, plugins: Plugins = {}) {
  const reported = { out: '', error: '' };
  const output = {
    out: (text: string) => (reported.out += text),
    error: (text: string) => (reported.error += text),
  };
  const code = await runDoctor({ path, json, plugins }, output);
  return { code, ...reported, report: json ? JSON.parse(reported.out) : null };
}

function flip(file: string, at: number): void {
  const path = join(data, file);
  const bytes = readFileSync(path);
  bytes[at] = (bytes[at] as number) ^ 1;
  writeFileSync(path, bytes);
}

/** Returns the offset of the last sector written. */
function lastSector(file: string): number {
  const bytes = readFileSync(join(data, file));
  return Math.floor(bytes.findLastIndex((byte) => byte !== 0) / SECTOR) * SECTOR;
}

describe('smalti doctor', () => {
  it('reports the data of a node, and changes nothing', async () => {
    const before = snapshotFiles(dir);
    const { code, error, report } = await doctor();
    expect({ code, error }).toEqual({ code: 0, error: '' });
    expect(report).toMatchObject({
      path: data,
      whole: true,
      verdict: 'whole',
      nodes: [
        {
          node: 'n3',
          usedBy: null,
          groups: [
            {
              group: GROUP,
              cluster: OLD_CLUSTER,
              members: [{ id: 'n1', address: '127.0.0.1:9001', votes: true }, { id: 'n2' }, { id: 'n3' }],
              first: 1,
              last: { index: 20, term: 3, time: 1_700_000_000_020 },
              committed: 17,
              term: 6,
              machine: { signature: 'smalti/kv/2', version: 7 },
            },
          ],
          checkpoints: [{ index: 12, agreed: true, missing: 0 }],
          findings: [],
        },
      ],
    });
    const { out } = await doctor(data, false);
    expect(out).toMatch(/n3: node n3\n {2}cluster +c3c3/);
    expect(out).toMatch(/formats +log 1, checkpoints 1, state machine 7: for releases after 0\.5\.0\n/);
    expect(out.endsWith(`${data}: whole\n`)).toBe(true);
    expect(snapshotFiles(dir)).toEqual(before);
  });

  it('does not offer release 0.8.0 for a log with the activation', async () => {
    const draft = { kind: EntryKind.activation, payload: encodeActivation(6) };
    const framer = new Framer(OLD_CLUSTER, platform.hasher);
    const entries = framer.seal([draft], 21 as Index, 3 as Term, 1_700_000_000_021);
    const wal = await openWal({ ...platform, disk: await openDisk(data), node: toPeerId('n3') });
    const log = await promisify<GroupLog>((done) => wal.openGroup(GROUP, done));
    await promisify((done) => log.write({ entries }, done));
    await promisify((done) => log.close(done));
    await promisify((done) => wal.close(done));

    const { report } = await doctor();
    expect(showReport(report)).toContain('activation 6, state machine 7: for releases after 0.8.0\n');
    report.nodes[0].groups[0].machine.signature = 'test/own';
    expect(showReport(report)).toContain('with that state machine, on a release after 0.8.0\n');
  });

  it('lists the learners after the voters, if there are any', async () => {
    const { report } = await doctor();
    expect(showReport(report)).toMatch(/members +n1, n2, n3\n/);
    report.nodes[0].groups[0].members[1].votes = false;
    expect(showReport(report)).toMatch(/members +n1, n3; learners: n2\n/);
  });

  it('inspects a directory that is in use, and names the process that holds it', async () => {
    const wal = await openWal({ ...platform, disk: await openDisk(data), node: toPeerId('n3') });
    const { code, report } = await doctor();
    expect(code).toBe(0);
    expect(report.verdict).toBe('whole, as far as can be checked while it is in use');
    expect(report.nodes[0].usedBy).toMatch(new RegExp(`^process ${process.pid} on `));
    await promisify((done) => wal.close(done));
  });

  it('finds a flipped bit in the log, and reports its location and what to do', async () => {
    flip('wal-0000000001.log', 3 * SECTOR + 100);
    const { code, report } = await doctor();
    expect(code).toBe(1);
    const [finding] = report.nodes[0].findings;
    expect(finding).toMatchObject({ weight: 'damage', code: 'STORAGE_CORRUPT' });
    expect(finding.message).toMatch(/wal-0000000001\.log, byte 1536: .*move the directory aside/);
    expect(report.nodes[0].checkpoints).toMatchObject([{ index: 12, missing: 0 }]);
    expect((await doctor(data, false)).out).toMatch(/: damaged: 1 problem found, see above\n$/);
  });

  it('distinguishes an unfinished write from one that may have been acknowledged', async () => {
    flip('wal-0000000001.log', lastSector('wal-0000000001.log') + 100);
    const { code, report } = await doctor();
    expect(code).toBe(1);
    const messages = report.nodes[0].findings.map(({ message }: { message: string }) => message);
    expect(messages[0]).toMatch(/the end of the log is corrupt, and may have held acknowledged entries/);
    expect(report.nodes[0].groups[0].last.index).toBe(19);
  });

  it.each([
    ['pack-', 'denied'],
    ['pack-', 'io'],
    ['manifest-', 'denied'],
    ['manifest-', 'io'],
  ] as const)('claims no corruption if reads of %s files fail with %s', async (prefix, failure) => {
    const disk = await openDisk(data);
    const wal = await openWal({ ...platform, disk, node: toPeerId('n3') });
    const log = await promisify<GroupLog>((done) => wal.openGroup(GROUP, done));
    await promisify((done) => log.prunePrefix(12 as Index, done));
    await promisify((done) => log.close(done));
    await promisify((done) => wal.close(done));
    const file = await new Promise<DiskFile>((resolve) =>
      disk.open('identity', 'existing', (_, opened) => resolve(opened)),
    );
    await new Promise((resolve) => file.close(resolve));
    const files: DiskFile = Object.getPrototypeOf(file);
    const { readAt } = files;
    const reads = vi.spyOn(files, 'readAt').mockImplementation(function (this: DiskFile, at, length, done) {
      if (!this.path.includes(prefix)) return readAt.call(this, at, length, done);
      queueMicrotask(() => done(new DiskError(failure, this.path, 'the read failed'), new Uint8Array(0)));
    });
    onTestFinished(() => reads.mockRestore());
    const { code, out } = await doctor(data, false);
    expect(code).toBe(1);
    expect(out).toMatch(/the read failed.*: not fully checked: /s);
    expect(out).not.toMatch(/corrupt|damaged|aside|backup/i);
  });

  it('counts the chunks of a checkpoint that are missing or damaged', async () => {
    const [pack = ''] = readdirSync(join(data, 'checkpoints')).filter((name) => name.startsWith('pack-'));
    flip(join('checkpoints', pack), Math.floor(lastSector(join('checkpoints', pack)) / 2));
    const { code, report } = await doctor();
    expect(code).toBe(1);
    expect(report.nodes[0].checkpoints[0].missing).toBeGreaterThan(0);
    const damages = report.nodes[0].findings.filter(({ weight }: { weight: string }) => weight === 'damage');
    expect(damages).toMatchObject([
      { message: expect.stringMatching(/at index 12 has \d+ of \d+ chunks missing/) },
    ]);
    expect((await doctor(data, false)).out).toContain('harmless unless a checkpoint is reported');
  });

  it.each(['built-in', 'wrapped', 'plugin'] as const)(
    'finds a damaged chunk that a pack index of a %s store lists',
    async (kind) => {
      const disk = await openDisk(join(data, 'checkpoints'));
      const owner = (await findChunksOwner({ ...platform, disk })) as ChunksOwner;
      const store = await openChunks({ ...platform, disk, owner, options: { packBytes: 65_536 } });
      for (const bytes of [1, 2].map((value) => new Uint8Array(65_536).fill(value)))
        await promisify((done) => store.put(new Map([[nameOfChunk(bytes, platform.hasher), bytes]]), done));
      await promisify((done) => store.close(done));
      expect(readdirSync(join(data, 'checkpoints'))).toContain('index-0000000001');
      if (kind === 'plugin') await convertToRewriting(data, GROUP);
      // Damage every copy of the first chunk. Its name and length follow the header of the batch.
      const file = join('checkpoints', kind === 'plugin' ? 'db/data' : '', 'pack-0000000001');
      const pack = readFileSync(join(data, file));
      const head = pack.subarray(32, 68);
      for (let at = pack.indexOf(head); at >= 0; at = pack.indexOf(head, at + 1)) flip(file, at + 40);
      const wrapped: Plugins = { checkpointStore: (context) => openChunks(context) };
      const { code, report } = await doctor(data, true, { 'built-in': {}, wrapped, plugin: rewriting }[kind]);
      expect([code, report.nodes[0].checkpoints[0].missing]).toEqual([1, 1]);
    },
  );

  it('explains a directory that was abandoned or only partly restored', async () => {
    await markAbandoned(data, { cluster: 'd4'.repeat(16), data: '/elsewhere' });
    const { code, report } = await doctor();
    expect(code).toBe(0);
    expect(report.nodes[0].findings[0].message).toMatch(/its cluster was abandoned: .* in \/elsewhere/);
    rmSync(data, { recursive: true });
    mkdirSync(join(data, 'restore-unfinished'), { recursive: true });
    const half = await doctor();
    expect(half.code).toBe(1);
    expect(half.report.nodes[0].findings[0].message).toMatch(
      /run the same smalti restore or smalti recover command again/,
    );
  });

  it('inspects several nodes, and all backups in a folder', async () => {
    cpSync(template, join(dir, 'n10'), { recursive: true });
    expect((await doctor(dir)).report.nodes).toMatchObject([
      { directory: join(dir, 'n3') },
      { directory: join(dir, 'n10') },
    ]);
    rmSync(data, { recursive: true });
    rmSync(join(dir, 'n10'), { recursive: true });
    const checkpoints = new TestCheckpoints();
    const manifest = await checkpoints.keep(filledMachine(30), 42);
    const { hasher } = platform;
    const pieces: Uint8Array[] = [];
    for await (const piece of writeBackup({ manifest, parts: chunkSourceOf(checkpoints.inner), hasher }))
      pieces.push(piece);
    const bytes = Buffer.concat(pieces);
    writeFileSync(join(dir, 'a backup'), bytes);
    writeFileSync(join(dir, 'notes.txt'), 'mine');
    expect(await doctor(dir)).toMatchObject({ code: 0, report: { backups: [{ index: 42 }] } });
    expect(await doctor(join(dir, 'a backup'))).toMatchObject({
      code: 0,
      report: { backups: [{ index: 42 }] },
    });
    writeFileSync(join(dir, 'half'), bytes.subarray(0, 2_000));
    const { code, report } = await doctor(dir);
    expect(code).toBe(1);
    expect(report.findings).toMatchObject([
      { code: 'STORAGE_CORRUPT', message: expect.stringContaining('half') },
    ]);
  });

  it('reports a path that holds no Smalti data', async () => {
    const others = join(dir, 'others');
    mkdirSync(others);
    const cases: [string, RegExp][] = [
      [join(dir, 'nowhere'), /does not exist; give a data directory or a backup/],
      [others, /is empty: a node that starts there is a new node/],
      [join(data, 'hard-state'), /is a file inside a data directory; give the directory/],
      [join(data, 'checkpoints'), /contains only the checkpoints of a node/],
    ];
    for (const [path, message] of cases)
      await expect(doctor(path)).rejects.toMatchObject({
        code: 'BAD_OPTION',
        message: expect.stringMatching(message),
      });
    writeFileSync(join(others, 'notes.txt'), 'mine');
    await expect(doctor(others)).rejects.toThrow(/contains no Smalti data, only notes.txt/);
    await expect(doctor(join(others, 'notes.txt'))).rejects.toThrow(
      /is neither a Smalti backup nor a data directory/,
    );
  });

  it('reports a directory of smalti start whose key file is missing or empty', async () => {
    await writeMarker(dir, { nodes: 3, cluster: null, basePort: 7000 });
    const key = join(dir, 'group.key');
    const findings = async () => (await doctor(dir)).report.findings;
    const lacking = [
      { message: expect.stringMatching(/group\.key is missing or empty.*restore the key file/) },
    ];
    expect(await findings()).toMatchObject(lacking);
    writeFileSync(key, '');
    expect(await findings()).toMatchObject(lacking);
    writeFileSync(key, `${'ab'.repeat(32)}\n`);
    expect(await findings()).toEqual([]);
  });

  it.each<[string, (folder: string) => void]>([
    ['one bit has flipped', () => flip(join('checkpoints', 'identity'), 20)],
    ['it is missing', (folder) => rmSync(join(folder, 'identity'))],
  ])('shows how to repair the identity of the checkpoints if %s', async (_, harm) => {
    harm(join(data, 'checkpoints'));
    const { code, report } = await doctor();
    expect(code).toBe(1);
    const [, text] = report.nodes[0].findings[0].message.split('printf ');
    writeFileSync(join(data, 'checkpoints', 'identity'), JSON.parse(text));
    expect(await doctor()).toMatchObject({ code: 0, report: { nodes: [{ checkpoints: [{ index: 12 }] }] } });
  });

  it('reports checkpoint files that are all empty, but not an empty folder', async () => {
    const files = readdirSync(join(data, 'checkpoints')).map((name) => join(data, 'checkpoints', name));
    for (const file of files) truncateSync(file);
    expect((await doctor()).code).toBe(1);
    for (const file of files) rmSync(file);
    expect((await doctor()).code).toBe(0);
    expect(readdirSync(join(data, 'checkpoints'))).toEqual([]);
  });

  it('reports a corrupt restore marker', async () => {
    writeFileSync(join(data, NODE_FILES.restored), '');
    expect((await doctor()).code).toBe(1);
  });

  it('reports a directory whose log or checkpoints are missing', async () => {
    renameSync(join(data, 'identity'), join(data, 'identity.old'));
    const { code, report } = await doctor();
    expect(code).toBe(1);
    expect(report.nodes[0].findings[0].message).toMatch(
      /identity, byte 0: the file is missing, but a log exists/,
    );
  });
});

describe('with store plugins that write whenever they open', () => {
  let temporary: string;
  const examine = (plugins: Plugins = rewriting) => doctor(data, true, plugins);
  const whole = {
    code: 0,
    report: { nodes: [{ groups: [{ last: { index: 20 } }], checkpoints: [{ index: 12 }], findings: [] }] },
  };

  beforeEach(async () => {
    await convertToRewriting(data, GROUP);
    temporary = mkdtempSync(join(tmpdir(), 'smalti-copies-'));
    for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, temporary);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    const left = readdirSync(temporary);
    rmSync(temporary, { recursive: true });
    expect(left).toEqual([]);
  });

  /** Creates a file of 8 TB that takes no space. */
  function makeHuge(...path: string[]): void {
    writeFileSync(join(data, ...path), '');
    truncateSync(join(data, ...path), 8e12);
  }

  it('changes nothing, whether or not a node holds the directory', async () => {
    const stop = await lockDirectory(data, NODE_LOCK, 'a node');
    const running = snapshotFiles(dir);
    expect(await examine()).toMatchObject(whole);
    expect(snapshotFiles(dir)).toEqual(running);
    await stop();
    const stopped = snapshotFiles(dir);
    expect(await examine()).toMatchObject(whole);
    expect(snapshotFiles(dir)).toEqual(stopped);
  });

  it.runIf(THOROUGH)('changes nothing if the directory was written by another store', async () => {
    rmSync(data, { recursive: true });
    cpSync(template, data, { recursive: true });
    const before = snapshotFiles(dir);
    await expect(examine()).rejects.toThrow(`${data} was written by @smalti/storage-wal`);
    expect(snapshotFiles(dir)).toEqual(before);
  });

  it.runIf(THOROUGH)('does not write through a symbolic link, or follow one in circles', async () => {
    const elsewhere = join(dir, 'other disk');
    renameSync(join(data, 'db'), elsewhere);
    symlinkSync(elsewhere, join(data, 'db'), 'junction');
    symlinkSync(dir, join(data, 'parent'), 'junction');
    const before = snapshotFiles(elsewhere);
    expect(await examine()).toMatchObject(whole);
    expect(snapshotFiles(elsewhere)).toEqual(before);
  });

  it.runIf(THOROUGH)('names the damaged file in the data directory, and not its copy', async () => {
    flip(join('db', 'data', 'identity'), 20);
    const { code, out } = await doctor(data, false, rewriting);
    expect(code).toBe(1);
    expect(out).toContain(join(data, 'db', 'data', 'identity'));
    expect(out).not.toContain(temporary);
  });

  it.runIf(THOROUGH && process.platform !== 'win32')(
    'does not copy the files of the state machine, and copies nothing if the rest does not fit',
    async () => {
      mkdirSync(join(data, 'machine-state'));
      makeHuge('machine-state', 'huge');
      expect(await examine()).toMatchObject(whole);
      makeHuge('db', 'huge');
      await expect(examine()).rejects.toMatchObject({
        code: 'STORAGE_FULL',
        message: expect.stringMatching(
          /B free for [\d.]+ [GT]iB of files \(the largest is db.huge\); set \w+ to another folder/,
        ),
      });
    },
  );

  it.runIf(THOROUGH)('refuses a temporary folder inside the data directory', async () => {
    for (const name of ['TMPDIR', 'TEMP']) vi.stubEnv(name, join(data, 'db'));
    const before = snapshotFiles(dir);
    await expect(examine()).rejects.toThrow('inside the data directory');
    expect(snapshotFiles(dir)).toEqual(before);
  });

  it.runIf(THOROUGH)('passes the original directory to a store that keeps its data elsewhere', async () => {
    const originals: unknown[] = [];
    const logStore: typeof rewriting.logStore = (context) => {
      originals.push(context.copyOf);
      return rewriting.logStore(context);
    };
    await examine({ ...rewriting, logStore });
    expect(originals).toEqual([data]);
  });
});

describe('with store plugins that derive an outside location from their directory', () => {
  beforeEach(() => convertToKeptBeside(data, GROUP));

  it('finds their data, and creates no other store', async () => {
    const stores = () => readdirSync(join(data, '..', 'outside'));
    const before = [stores(), snapshotFiles(data)];
    expect(await doctor(data, true, keptBeside(data))).toMatchObject({
      code: 0,
      report: { nodes: [{ groups: [{ last: { index: 20 } }], checkpoints: [{ index: 12 }], findings: [] }] },
    });
    expect([stores(), snapshotFiles(data)]).toEqual(before);
  });

  it.runIf(THOROUGH)(
    'reports no damage if a log store with files in its directory misses its log from the copy',
    async () => {
      writeFileSync(join(data, 'LOG'), '');
      await expect(doctor(data, true, keptBeside(data))).rejects.toThrow('the log may be intact');
    },
  );
});
