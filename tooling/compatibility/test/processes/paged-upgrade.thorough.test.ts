import { execFile } from 'node:child_process';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { verifyBackup } from '@smalti/backup';
import { freeAddress } from '@smalti/config/free-port';
import { until } from '@smalti/config/until';
import { PROGRAM } from '@smalti/integration-tests/processes';
import { SimCluster } from '@smalti/integration-tests/sim-cluster';
import { defineMachine, mapOf } from '@smalti/machine';
import { nodeHasher } from '@smalti/platform-node';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import type { Api } from '../../src/documents-program.ts';
import { LibraryProcess } from '../../src/library-process.ts';
import { findRelease, releasedPackage, scratchFolder } from '../../src/released.ts';
import { installOldPlugins } from '../../src/released-packages.ts';

const SECRETS = {
  key: 'the key of the document store',
  password: 'password-of-the-clients',
  adminToken: 'token-of-the-operators',
};
const TIMEOUT_MS = 90_000;
const POLL = { timeout: TIMEOUT_MS };

const scratch = scratchFolder();
afterAll(() => scratch[Symbol.dispose]());

const archive = join(scratch.path, 'archive');
const keyFile = join(scratch.path, 'group.key');
writeFileSync(keyFile, SECRETS.key, { mode: 0o600 });
const programs = {
  new: join(import.meta.dirname, '../../src/documents-program.ts'),
  old: join(releasedPackage(findRelease('0.5.0'), scratch.path), 'documents-program.ts'),
};
copyFileSync(programs.new, programs.old);

type Release = keyof typeof programs;
type Options = Parameters<Api['open']>[0];

function launch(release: Release): LibraryProcess<Api> {
  const child = new LibraryProcess<Api>({ path: programs[release] });
  onTestFinished(() => child.kill());
  return child;
}

async function smalti(...args: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [PROGRAM, ...args, '--config', programs.new])).stdout;
}

class Node {
  readonly options: Options;
  process = launch('old');

  constructor(id: string, options: Options) {
    const data = join(scratch.path, id);
    this.options = { ...SECRETS, data, archive, ...options };
  }

  open(): Promise<void> {
    return this.process.call('open', this.options);
  }

  async restart(release: Release, stop: 'close' | 'kill'): Promise<void> {
    if (stop === 'close') await this.process.call('close');
    await this.process.kill();
    this.process = launch(release);
    await this.open();
  }

  get(path: string): Promise<Response> {
    const password = `Basic ${btoa(`default:${SECRETS.password}`)}`;
    const headers = { authorization: path.startsWith('/admin') ? `Bearer ${SECRETS.adminToken}` : password };
    return fetch(`http://${this.options.http}${path}`, { headers });
  }

  /**
   * Writes and verifies a fresh backup file. The node must lead, because this also waits until the archive
   * has the checkpoint.
   */
  async backUp() {
    // A later checkpoint can overtake this one. The archived log then leads to it only from an earlier one.
    await this.#untilArchived(1);
    const bytes = new Uint8Array(await (await this.get('/admin/backup?fresh=true')).arrayBuffer());
    const read = async (offset: number, length: number) => bytes.slice(offset, offset + length);
    const { root } = await verifyBackup(
      { name: 'backup', length: bytes.length, read },
      { hasher: nodeHasher },
    );
    const { index } = root.anchor;
    const file = join(scratch.path, `${index}.backup`);
    writeFileSync(file, bytes);
    await this.#untilArchived(index);
    return { file, index, format: root.format };
  }

  async #untilArchived(index: number): Promise<void> {
    const status = async () =>
      (await (await this.get('/status?digest=none')).json()) as { archive: { index: number | null } };
    await expect.poll(async () => (await status()).archive.index ?? 0, POLL).toBeGreaterThanOrEqual(index);
  }
}

/** Restores a sole voter, and checks its documents. */
async function restore(name: string, ...source: string[]) {
  const options = { data: join(scratch.path, name), key: SECRETS.key, checkpoints: { keepBytes: 0 } };
  await smalti('restore', ...source, '--data', options.data, '--key-file', keyFile);
  const node = launch('new');
  await node.call('open', options);
  return { options, node, writes: await node.call('verify') };
}

it('a paged group of 0.5.0 converts to checkpoint format 2 in a rolling upgrade under load, and all its backups restore', async () => {
  const peers = [await freeAddress(), await freeAddress(), await freeAddress()] as const;
  const voter = async (id: string, listen: string) =>
    new Node(id, { listen, peers: [...peers], http: await freeAddress() });
  const joiner = async (id: string) =>
    new Node(id, { id, listen: await freeAddress(), join: [...peers], preference: 'observer' });
  const voters = [
    await voter('a', peers[0]),
    await voter('b', peers[1]),
    await voter('c', peers[2]),
  ] as const;
  const [a, b, c] = voters;
  const learner = await joiner('learner');
  const members = [...voters, learner];
  const client = launch('old');

  /** Makes a node the leader, and waits until the client's writes succeed under it. */
  async function lead(node: Node): Promise<void> {
    await until('leadership is transferred', () => node.process.call('lead'), TIMEOUT_MS);
    const before = await client.call('acknowledged');
    await expect.poll(() => client.call('acknowledged'), POLL).toBeGreaterThan(before + 20);
  }
  const backUp = async (leader: Node) => ({
    minWrites: await client.call('acknowledged'),
    ...(await leader.backUp()),
  });
  const untilLogged = (process: LibraryProcess<Api>, pattern: RegExp) =>
    expect.poll(() => process.call('log'), POLL).toMatch(pattern);

  await Promise.all(members.map((node) => node.open()));
  await client.call(
    'startWriting',
    voters.map(({ options }) => String(options.http)),
    SECRETS.password,
  );
  await lead(a);
  const before = await backUp(a);
  expect(before.format.version).toBe(1);

  // An upgraded node writes a checkpoint as the leader, and is rolled back.
  await a.restart('new', 'close');
  await lead(a);
  await a.process.call('checkpoint');
  await a.restart('old', 'kill');
  await b.restart('new', 'kill');
  await c.restart('new', 'close');
  await lead(a);
  await b.process.call('checkpoint');
  await a.restart('new', 'close');

  // The learner alone keeps the group in format 1.
  await lead(a);
  await untilLogged(a.process, /waits for learner, which is limited to format 1/);
  await learner.process.call('checkpoint');
  expect(await a.process.call('newestCheckpoint')).toMatchObject({ format: 1 });

  // The leader is killed during the conversion, which then waits for it.
  await learner.restart('new', 'close');
  await expect.poll(() => a.process.call('newestCheckpoint'), POLL).toMatchObject({ format: 2 });
  await a.process.kill();
  await lead(b);
  const during = await backUp(b);
  expect(during.format).toMatchObject({ version: 2, unconverted: { targetBytes: 16 * 1024 } });
  await a.restart('new', 'kill');
  await lead(b);
  const logs = async () => (await Promise.all(members.map((node) => node.process.call('log')))).join();
  await expect.poll(logs, POLL).toMatch(/completes the conversion/);

  await lead(b);
  const writes = await client.call('stopWriting');
  const after = await backUp(b);
  expect([after.format.version, after.format.unconverted]).toEqual([2, undefined]);
  const newest = await b.process.call('newestCheckpoint');
  for (const { process } of members) {
    expect(await process.call('verify')).toBe(writes);
    await expect.poll(() => process.call('newestCheckpoint'), POLL).toEqual(newest);
  }
  expect(await logs()).not.toMatch(/diverged|disputed|damaged/);

  // The group refuses a joiner and a member of 0.5.0. That member's directory stays usable.
  const late = await joiner('late');
  await c.process.kill();
  c.process = launch('old');
  for (const node of [late, c]) {
    node.open().catch(() => {});
    await untilLogged(node.process, /upgrade the older one/);
    await node.process.kill();
  }
  expect(await b.process.call('members')).toBe(members.length);
  await c.restart('new', 'kill');
  expect(await c.process.call('verify')).toBe(writes);
  expect(await c.process.call('log')).not.toMatch(/damaged/);
  // A leader that closes uploads the rest of its log.
  await b.process.call('close');
  await Promise.all(members.map((node) => node.process.kill()));

  for (const { file, index, minWrites } of [before, during, after]) {
    const fromFile = await restore(`file-${index}`, file);
    const fromArchive = await restore(`archive-${index}`, archive, '--to', String(index));
    expect(fromFile.writes).toBeGreaterThanOrEqual(minWrites);
    expect(fromArchive.writes).toBe(fromFile.writes);
    await fromArchive.node.kill();
    if (index !== after.index) {
      await untilLogged(fromFile.node, /completes the conversion/);
      expect(await fromFile.node.call('verify')).toBe(fromFile.writes);
    }
    await fromFile.node.kill();
  }

  // This point needs the archived log, with its markers of the conversion.
  const sole = await restore('sole', archive, '--to', String(after.index - 5));
  expect(sole.writes).toBeGreaterThanOrEqual(writes - 5);
  await sole.node.call('close');
  expect(await smalti('doctor', sole.options.data)).toMatch(/checkpoints 2, .* after 0\.5\.0/);

  // Release 0.5.0 takes the checkpoint of a sole voter for damaged, and leaves it intact.
  await expect(launch('old').call('open', sole.options)).rejects.toThrow(
    /restore a backup.*unsupported checkpoint format 2/,
  );
  await sole.node.call('open', sole.options);
  expect(await sole.node.call('verify')).toBe(sole.writes);
});

it("snapshot sync of 0.5.0 serves and fetches format 2 with today's core", async () => {
  using folder = scratchFolder();
  installOldPlugins(findRelease('0.5.0'), folder.path, 'old');
  const entry = join(folder.path, 'node_modules/@smalti/snapshot-sync/dist/index.js');
  const { snapshotSync }: typeof import('@smalti/snapshot-sync') = await import(pathToFileURL(entry).href);
  const machine = defineMachine({
    name: 'example.com/rows',
    state: { rows: mapOf<string>() },
    commands: {
      add({ rows }, count: number) {
        for (let i = 0; i < count; i++) rows.set(String(rows.size), 'text '.repeat(20));
      },
    },
    queries: { count: ({ rows }) => [...rows.values()].length },
  });
  const checkpoints = { paging: {}, keepBytes: 0 };
  const cluster = await new SimCluster({
    size: 1,
    machine: () => machine(),
    checkpoints,
    sync: () => [snapshotSync()],
  }).ready();
  const { sim } = cluster;
  const { group } = await cluster.untilLeader();
  for (let round = 0; round < 3; round++) {
    await sim.complete(group.execute(machine.command('add', 500)));
    await sim.complete(group.checkpoints.take());
  }
  const joiner = await cluster.boot('n2', { peers: {}, join: ['n1'] });
  await sim.complete(joiner.group.when.online());
  expect(cluster.syncStatus('n2').totals.done).toBeGreaterThan(0);
  expect(joiner.group.checkpoints.list()).toMatchObject([{ format: 2 }]);
  expect((await sim.complete(joiner.group.query(machine.query('count', undefined), 'weak'))).result).toBe(
    1500,
  );
});
