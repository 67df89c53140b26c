import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freeBase } from '@smalti/config/free-port';
import {
  createRestoreMarker,
  lockDirectory,
  NODE_FILES,
  NODE_FOLDERS,
  NODE_LOCK,
  type StartSettings,
  showCommand,
} from '@smalti/node/internal';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createLayout } from '../../src/local-cluster/layout.ts';
import { createdNodes, readMarker, writeMarker } from '../../src/local-cluster/marker.ts';
import { removeCreatedFiles } from '../../src/start/fresh.ts';
import { nodeCommand } from '../../src/start/node-command.ts';
import { checkPorts, type PreparedDirectory, prepare as prepareOnly } from '../../src/start/prepare.ts';

let dir: string;
let data: string;
const prepared: PreparedDirectory[] = [];

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'smalti-start-'));
  data = join(dir, 'data');
});

afterEach(async () => {
  for (const each of prepared.splice(0)) await each.release();
  rmSync(dir, { recursive: true, force: true });
});

async function prepare(settings: StartSettings): Promise<PreparedDirectory> {
  const each = await prepareOnly(settings);
  prepared.push(each);
  return each;
}

async function createSettings(changes: Partial<StartSettings> = {}): Promise<StartSettings> {
  const basePort = changes.basePort ?? (await freeBase(changes.nodes ?? 3));
  return { nodes: 3, basePort, data, fresh: false, logLevel: 'info', ...changes };
}

/** Creates a group's directories as `start` leaves them. */
function createGroup(nodes = 3): void {
  mkdirSync(data);
  writeFileSync(
    join(data, 'cluster.json'),
    JSON.stringify({ madeBy: 'smalti start', format: 1, version: '0', nodes }),
  );
  writeFileSync(join(data, 'group.key'), 'a key');
  writeFileSync(join(data, 'admin.token'), 'a token');
  for (let i = 1; i <= nodes; i++) {
    mkdirSync(join(data, `n${i}`));
    for (const name of ['identity', 'hard-state', 'node-record', 'lock', 'wal-0000000001.log']) {
      writeFileSync(join(data, `n${i}`, name), 'x');
    }
    writeFileSync(join(data, `n${i}.log`), 'x');
  }
}

describe('preparing smalti start', () => {
  it('creates a marker, a key and a token that only their owner can access', async () => {
    const { layout, made } = await prepare(await createSettings());
    expect(made).toBe(true);
    expect(JSON.parse(readFileSync(layout.marker, 'utf8'))).toMatchObject({
      madeBy: 'smalti start',
      nodes: 3,
    });
    expect(readFileSync(layout.keyFile, 'utf8')).toMatch(/^[0-9a-f]{64}\n$/);
    expect(statSync(layout.keyFile).mode & 0o777).toBe(0o600);
    expect(readFileSync(layout.tokenFile, 'utf8')).toMatch(/^[0-9a-f]{64}\n$/);
    expect(statSync(layout.tokenFile).mode & 0o777).toBe(0o600);
  });

  it('records the addresses of its nodes for other commands, also when they change', async () => {
    expect(createdNodes(data)).toEqual([]);
    const { layout, release } = await prepareOnly(await createSettings());
    await release();
    expect(createdNodes(data)).toEqual(layout.nodes);
    const moved = await prepare(await createSettings());
    expect(moved.layout.nodes).not.toEqual(layout.nodes);
    expect(createdNodes(data)).toEqual(moved.layout.nodes);
    writeFileSync(layout.marker, '{"nodes": "many"}');
    expect(createdNodes(data)).toEqual([]);
  });

  it('resumes with the existing data and the same number of nodes', async () => {
    createGroup(5);
    const { layout, made } = await prepare(
      await createSettings({ nodes: null, basePort: await freeBase(5) }),
    );
    expect(made).toBe(false);
    expect(layout.nodes).toHaveLength(5);
    expect(readFileSync(layout.keyFile, 'utf8')).toBe('a key');
  });

  it.each([
    [['n1', 'n3'], 'b'],
    [['n1'], 'a'],
  ])('after a restore into n2 and the removal of %j, continues with cluster %s', async (removed, letter) => {
    createGroup();
    const settings = await createSettings();
    await writeMarker(data, { nodes: 3, cluster: 'a'.repeat(32), basePort: settings.basePort });
    await createRestoreMarker(join(data, 'n2'), 'b'.repeat(32));
    for (const id of removed) rmSync(join(data, id), { recursive: true });
    expect((await prepare(settings)).cluster).toBe(letter.repeat(32));
    expect((await readMarker(data))?.cluster).toBe(letter.repeat(32));
  });

  it('recreates the keys that a killed start left empty', async () => {
    mkdirSync(data);
    await writeMarker(data, { nodes: 3, cluster: null });
    for (const name of ['group.key', 'admin.token']) writeFileSync(join(data, name), '');
    const { layout, made } = await prepare(await createSettings({ nodes: null }));
    expect(made).toBe(false);
    for (const file of [layout.keyFile, layout.tokenFile])
      expect(readFileSync(file, 'utf8')).toMatch(/^[0-9a-f]{64}\n$/);
  });

  it('does not share a directory with another start', async () => {
    await prepare(await createSettings());
    await expect(prepare(await createSettings())).rejects.toMatchObject({ code: 'STORAGE_LOCKED' });
    await expect(prepare(await createSettings({ fresh: true }))).rejects.toMatchObject({
      code: 'STORAGE_LOCKED',
    });
  });

  it("removes the state machine's directory for a fresh start, whatever it holds", async () => {
    createGroup(1);
    mkdirSync(join(data, 'n1/machine-state/tables'), { recursive: true });
    writeFileSync(join(data, 'n1/machine-state/tables/000001.ldb'), 'x');
    expect((await prepare(await createSettings({ nodes: 1, fresh: true }))).kept).toEqual([]);
    expect(existsSync(join(data, 'n1/machine-state'))).toBe(false);
  });

  it('refuses a different number of nodes', async () => {
    createGroup(3);
    await expect(prepare(await createSettings({ nodes: 5 }))).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringMatching(/^--nodes 5: .* holds a group of 3; start it with --nodes 3/),
    });
  });

  it('refuses to resume without the key', async () => {
    createGroup();
    rmSync(join(data, 'group.key'));
    await expect(prepare(await createSettings())).rejects.toMatchObject({
      code: 'STORAGE_FOREIGN',
      message: expect.stringMatching(/group.key is missing or empty, but n1 has data/),
    });
  });

  it('names the port that is in use, before changing anything', async () => {
    const settings = await createSettings();
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(settings.basePort + 1_002, '127.0.0.1', resolve));
    await expect(prepare(settings)).rejects.toMatchObject({
      code: 'ADDRESS_IN_USE',
      message: `--base-port ${settings.basePort}: port ${settings.basePort + 1_002}, for HTTP of n2, is in use; stop the process that uses it, or choose another base port`,
    });
    expect(existsSync(data)).toBe(false);
    createGroup();
    await expect(prepare({ ...settings, fresh: true })).rejects.toMatchObject({ code: 'ADDRESS_IN_USE' });
    expect(readdirSync(join(data, 'n1'))).toHaveLength(5);
    await new Promise<void>((resolve) => server.close(() => resolve()));
    await checkPorts(createLayout(data, 3, settings.basePort), settings.basePort);
  });

  it.each([false, true])('H35: never uses a directory that is not its own (fresh: %s)', async (fresh) => {
    mkdirSync(data);
    writeFileSync(join(data, 'precious.txt'), 'precious');
    const refused = {
      code: 'STORAGE_FOREIGN',
      message: expect.stringMatching(
        /not created by smalti start: it contains precious.txt but no cluster.json/,
      ),
    };
    await expect(prepare(await createSettings({ fresh }))).rejects.toMatchObject(refused);
    writeFileSync(join(data, 'cluster.json'), '{"name": "something else"}');
    await expect(prepare(await createSettings({ fresh }))).rejects.toMatchObject({ code: 'STORAGE_FOREIGN' });
    writeFileSync(join(data, 'cluster.json'), 'not JSON');
    await expect(prepare(await createSettings({ fresh }))).rejects.toMatchObject({ code: 'STORAGE_FOREIGN' });
    expect(readdirSync(data)).toEqual(['cluster.json', 'precious.txt']);
  });

  it('refuses a directory that another version created', async () => {
    mkdirSync(data);
    writeFileSync(
      join(data, 'cluster.json'),
      '{"madeBy": "smalti start", "format": 2, "version": "9.0.0", "nodes": 3}',
    );
    await expect(prepare(await createSettings())).rejects.toMatchObject({
      code: 'STORAGE_VERSION',
      message: expect.stringMatching(/created by smalti 9.0.0 in format 2/),
    });
  });

  it('refuses a path that is not a directory', async () => {
    writeFileSync(data, '');
    await expect(prepare(await createSettings())).rejects.toMatchObject({
      code: 'STORAGE_ACCESS',
      message: `--data ${data}: is not a directory; choose another path`,
    });
  });

  it.skipIf(process.getuid?.() === 0)('refuses a directory that it may not read', async () => {
    mkdirSync(data);
    chmodSync(data, 0);
    await expect(prepare(await createSettings())).rejects.toMatchObject({ code: 'STORAGE_ACCESS' });
    chmodSync(data, 0o700);
  });
});

describe('git', () => {
  it('ignores the folder of an earlier release', async () => {
    createGroup();
    await prepare(await createSettings());
    expect(readdirSync(data)).toContain('.gitignore');
  });

  it("still sees a folder that has the user's files too", async () => {
    createGroup();
    writeFileSync(join(data, 'machine.js'), '');
    await prepare(await createSettings());
    expect(readdirSync(data)).not.toContain('.gitignore');
  });
});

describe('--fresh', () => {
  it('removes what smalti start created, and starts over', async () => {
    createGroup(3);
    const { lostAndFound: _, ...folders } = NODE_FOLDERS;
    for (const node of [join(data, 'n1'), join(data, 'n1', folders.beforeRemoval)]) {
      for (const name of Object.values(folders)) mkdirSync(join(node, name));
      for (const name of Object.values(NODE_FILES).flatMap((file) => [file, `${file}.new`]))
        writeFileSync(join(node, name), 'x');
      writeFileSync(join(node, folders.unfinishedRestore, 'identity'), 'x');
    }
    const { made, kept, layout } = await prepare(await createSettings({ fresh: true, nodes: 1 }));
    expect({ made, kept }).toEqual({ made: true, kept: [] });
    const names = [
      '.gitignore',
      '.smalti-start.lock',
      ...(process.platform === 'linux' ? ['.smalti-start.lock.flock'] : []),
      'admin.token',
      'cluster.json',
      'group.key',
      'start.lock',
    ];
    expect(readdirSync(data).sort()).toEqual(names);
    expect(readFileSync(layout.keyFile, 'utf8')).not.toBe('a key');
    expect(readFileSync(layout.tokenFile, 'utf8')).not.toBe('a token');
  });

  it('removes nothing while a node of an earlier start still runs', async () => {
    createGroup(3);
    const release = await lockDirectory(join(data, 'n2'), NODE_LOCK, 'nobody');
    await expect(prepare(await createSettings({ fresh: true }))).rejects.toMatchObject({
      code: 'STORAGE_LOCKED',
      message: expect.stringMatching(/n2: a node is using it \(process \d+ on /),
    });
    for (const id of ['n1', 'n2', 'n3']) expect(existsSync(join(data, id, 'identity'))).toBe(true);
    await release();
    expect((await prepare(await createSettings({ fresh: true }))).kept).toEqual([]);
  });

  it('removes checkpoints and diverged states, and no other files beside them', async () => {
    createGroup(3);
    for (const id of ['n1', 'n2']) {
      const folder = join(data, id, 'checkpoints');
      mkdirSync(folder);
      for (const name of [
        'identity',
        'lock',
        'manifest-0000000000000042',
        'pack-0000000001',
        'index-0000000001',
      ]) {
        writeFileSync(join(folder, name), 'a part');
      }
    }
    mkdirSync(join(data, 'n1', 'diverged'));
    writeFileSync(join(data, 'n1', 'diverged', `42-${'a'.repeat(64)}.backup`), 'a state');
    writeFileSync(join(data, 'n2', 'checkpoints', 'notes.txt'), 'precious');
    expect(await removeCreatedFiles(data, { nodes: 3, cluster: null })).toEqual(['n2/checkpoints/notes.txt']);
    expect(readdirSync(data)).toEqual(['n2']);
    expect(readdirSync(join(data, 'n2'))).toEqual(['checkpoints']);
    expect(readdirSync(join(data, 'n2', 'checkpoints'))).toEqual(['notes.txt']);
  });

  it('keeps unrelated files, and follows no link', async () => {
    createGroup(3);
    const elsewhere = join(dir, 'elsewhere');
    mkdirSync(elsewhere);
    mkdirSync(join(elsewhere, 'checkpoints'));
    for (const name of ['identity', 'checkpoints/identity']) writeFileSync(join(elsewhere, name), 'precious');
    symlinkSync(elsewhere, join(data, 'n3', 'restore-unfinished'));
    for (const name of ['before-removal', 'lost+found']) mkdirSync(join(data, 'n1', name));
    writeFileSync(join(data, 'n1', 'before-removal', 'notes.txt'), 'precious');
    rmSync(join(data, 'n2'), { recursive: true });
    symlinkSync(elsewhere, join(data, 'n2'));
    writeFileSync(join(data, 'notes.txt'), 'precious');
    writeFileSync(join(data, 'n1', 'notes.txt'), 'precious');
    mkdirSync(join(data, 'n3', 'wal-0000000002.log'));
    expect(await removeCreatedFiles(data, { nodes: 3, cluster: null })).toEqual([
      'n1/before-removal/notes.txt',
      'n1/lost+found',
      'n1/notes.txt',
      'n2',
      'n3/wal-0000000002.log',
      'n3/restore-unfinished',
    ]);
    expect(readdirSync(data).sort()).toEqual(['n1', 'n2', 'n3', 'notes.txt']);
    expect(readdirSync(elsewhere)).toEqual(['checkpoints', 'identity']);
  });

  it('comes to the markers that prevent a start only after the data', async () => {
    createGroup(1);
    // Each of these is of the wrong type, so it is kept, and the result shows the order.
    for (const name of ['given-up', 'wal-0000000002.log']) mkdirSync(join(data, 'n1', name));
    writeFileSync(join(data, 'n1', 'restore-unfinished'), 'x');
    const kept = await removeCreatedFiles(data, { nodes: 1, cluster: null });
    expect(kept).toEqual(['n1/wal-0000000002.log', 'n1/given-up', 'n1/restore-unfinished']);
  });

  it('can be repeated after an interruption', async () => {
    createGroup(3);
    rmSync(join(data, 'n1'), { recursive: true });
    rmSync(join(data, 'group.key'));
    expect(await removeCreatedFiles(data, { nodes: 3, cluster: null })).toEqual([]);
    expect(readdirSync(data)).toEqual([]);
  });
});

describe('the command line of a node', () => {
  it('has the announced ports, and the first node bootstraps the group', () => {
    const layout = createLayout('/data of mine', 3, 7_000);
    const [first, second] = layout.nodes;
    if (first === undefined || second === undefined) throw new Error('there are three');
    expect(first).toMatchObject({ resp: '127.0.0.1:7001', http: '127.0.0.1:8001', listen: '127.0.0.1:9001' });
    const command = nodeCommand(['node', 'main.js'], layout, first, { logLevel: 'warn' }, null);
    expect(command.at(-1)).toBe('--bootstrap');
    expect(showCommand(command)).toContain("--data '/data of mine/n1' --key-file '/data of mine/group.key'");
    expect(nodeCommand(['node', 'main.js'], layout, second, { logLevel: 'warn' }, null)).not.toContain(
      '--bootstrap',
    );
  });

  it('has the certificate that smalti start was given', () => {
    const [first] = createLayout(data, 1, 7_000).nodes;
    if (first === undefined) throw new Error('there is one');
    const tls = { certFile: 'a.crt', keyFile: 'a.key', optional: true };
    const command = nodeCommand(
      ['smalti'],
      createLayout(data, 1, 7_000),
      first,
      { logLevel: 'warn', tls },
      null,
    );
    expect(command.join(' ')).toMatch(/--tls-cert-file a\.crt --tls-key-file a\.key --tls-optional/);
  });

  it('names the cluster once it is known, and then does not bootstrap', () => {
    const layout = createLayout(data, 3, 7_000);
    const cluster = 'c'.repeat(32);
    for (const place of layout.nodes) {
      const command = nodeCommand(['node', 'main.js'], layout, place, { logLevel: 'warn' }, cluster);
      expect(command.slice(-2)).toEqual(['--cluster', cluster]);
      expect(command).not.toContain('--bootstrap');
    }
  });

  it('is remembered in the marker', async () => {
    createGroup(3);
    await writeMarker(data, { nodes: 3, cluster: 'c'.repeat(32) });
    expect((await prepare(await createSettings())).cluster).toBe('c'.repeat(32));
    await expect(
      writeMarker(data, { nodes: 3, cluster: 'x' }).then(() => readMarker(data)),
    ).rejects.toMatchObject({
      code: 'STORAGE_FOREIGN',
    });
  });
});
