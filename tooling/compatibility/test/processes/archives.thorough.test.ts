import { cpSync, globSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { runRestore, runVerify } from '@smalti/cli/internal';
import { silentLogger } from '@smalti/core';
import {
  Cluster,
  type ClusterNode,
  FAST_ELECTIONS,
  freePort,
  Operator,
  PROGRAM,
  tokenFlags,
  until,
} from '@smalti/integration-tests/processes';
import { type ArchiveStatus, readKeyFile } from '@smalti/node/internal';
import { openSmalti } from 'smalti';
import { afterEach, expect, it } from 'vitest';
import { call, readContent, withClient } from '../../src/content.ts';
import { type Reading, readArchive, unpackArchives } from '../../src/record-readings.ts';
import { readFacts, WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import {
  findRelease,
  hasClient,
  LAST_RELEASE,
  RELEASES,
  recordedFile,
  recordedJson,
  releasedProgram,
  scratchFolder,
  unpack,
} from '../../src/released.ts';
import { readSampleFacts, unpackSamples } from '../../src/sample-facts.ts';
import { run } from '../../src/surface/run.ts';
import { resetClocks, setClocksAfter } from '../clocks.ts';

/** The pause before and after the moment that follows each write. */
const WRITE_PAUSE_MS = 250;

afterEach(resetClocks);

/** Expects today's command to list or select what a release's command did. It may add fields. */
async function expectReading(folder: string, then: Reading): Promise<void> {
  const now = await readArchive(PROGRAM, folder, then.archive, then.flags);
  // Release 0.6.0 counts only the root among the chunks.
  const result = JSON.parse(JSON.stringify(then.result), (key, value) =>
    key === 'parts' ? expect.any(Number) : value,
  );
  expect(now, now.error).toMatchObject({ archive: then.archive, flags: then.flags, code: then.code, result });
  expect(now.error !== '', now.error || then.error).toBe(then.error !== '');
}

it.each(RELEASES.filter(hasClient))(
  'the archives of $version are read as they were recorded',
  async (release) => {
    setClocksAfter(readFacts(release).at);
    using scratch = scratchFolder();
    unpackArchives(release, scratch.path);
    const readings: Reading[] = JSON.parse(recordedJson(release, 'readings'));
    expect(readings.length).toBeGreaterThan(1);
    for (const reading of readings) await expectReading(scratch.path, reading);
  },
);

const samples = readSampleFacts();

it.each([...new Set(samples.states.map(({ archive }) => archive))])(
  'the sample %s of layout 1 is read as 0.8.0 read it, and its states are restored',
  async (name) => {
    setClocksAfter(samples.at);
    using scratch = unpackSamples();
    for (const reading of samples.readings.filter(({ archive }) => archive === name))
      await expectReading(scratch.path, reading);
    for (const { flags, keys } of samples.states.filter(({ archive }) => archive === name)) {
      await using cluster = await Cluster.plan({ nodes: 1, joining: true, timing: FAST_ELECTIONS });
      const node = cluster.node('n1');
      const place = [
        '--data',
        node.location.data,
        '--id',
        node.id,
        '--listen',
        node.listen,
        '--key-file',
        cluster.keyFile,
      ];
      await new Operator(cluster).mustRun('restore', join(scratch.path, name), ...place, ...flags);
      cluster.launch();
      await cluster.ready(WAIT_TIMEOUT_MS);
      expect(Object.keys(await readContent(node)), flags.join(' ')).toEqual(keys);
    }
  },
);

/** Writes one new key after another, through any node. */
class Writer implements AsyncDisposable {
  /** Each write has its log index, and a time at which it was the newest one. */
  readonly acknowledged: { key: string; index: number; time: number }[] = [];
  readonly #done: Promise<void>;
  #isStopped = false;

  constructor(nodes: readonly ClusterNode[]) {
    this.#done = this.#write(nodes);
  }

  async untilMore(): Promise<void> {
    const count = this.acknowledged.length + 3;
    await until('more writes succeed', () => this.acknowledged.length >= count, WAIT_TIMEOUT_MS);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  async #write(nodes: readonly ClusterNode[]): Promise<void> {
    for (let n = 0; !this.#isStopped; n++) {
      const [key, node] = [`write-${n}`, nodes[n % nodes.length] as ClusterNode];
      const answer = await fetch(`http://${node.http}/kv/${key}`, { method: 'PUT', body: 'paid' }).catch(
        () => null,
      );
      await pause(WRITE_PAUSE_MS);
      if (answer?.status === 204)
        this.acknowledged.push({ key, index: Number(answer.headers.get('smalti-index')), time: Date.now() });
      await pause(WRITE_PAUSE_MS);
    }
  }
}

async function archiveOf(node: ClusterNode): Promise<ArchiveStatus> {
  return ((await node.status('?digest=none')) as unknown as { archive: ArchiveStatus }).archive;
}

/** Restores an index in this process, starts the node, and returns its keys. */
async function restoreKeys(
  { directory, keyFile }: Cluster,
  file: string,
  index: number,
): Promise<Set<string>> {
  const [data, resp, keys] = [
    join(directory, 'restored'),
    `127.0.0.1:${await freePort()}`,
    readKeyFile(keyFile),
  ];
  const node = { data, id: 'n1', listen: '', address: '', network: 'smalti', keyFile };
  await runRestore(
    { file, ...node, to: { index }, json: true },
    { ...keys, warning: null },
    { out: () => {}, error: expect.fail },
  );
  const restored = await openSmalti({
    data,
    key: keys.keys[0] as Uint8Array,
    redis: resp,
    logger: silentLogger,
  });
  try {
    return new Set((await withClient({ resp }, (client) => call(client, 'KEYS', '*'))) as string[]);
  } finally {
    await restored.close();
    rmSync(data, { recursive: true });
  }
}

async function indexAt(file: string, time: number): Promise<number> {
  let json = '';
  await runVerify({ file, to: { time }, json: true }, { out: (text) => (json += text), error: expect.fail });
  return JSON.parse(json).index;
}

it.each([
  ['an archive that 0.7.0 has switched by itself', 'switched', [], ['sixth', 'seventh']],
  [
    'a switch that 0.8.0 has left without an end',
    'bridge-without-end',
    ['--archive-layout', '2'],
    ['sixth', 'eighth'],
  ],
])('%s is continued as one history', async (_, name, flags, keys) => {
  setClocksAfter(samples.at);
  using scratch = unpackSamples();
  const archive = join(scratch.path, name);
  await using cluster = await Cluster.plan({
    nodes: 1,
    flags: ['--archive', archive, '--archive-every', '5s', ...flags],
  });
  const node = cluster.node('n1');
  cpSync(`${archive}-node`, node.location.data, { recursive: true });
  cluster.launch();
  await node.ready(WAIT_TIMEOUT_MS);
  const { headers } = await fetch(`http://${node.http}/kv/today`, { method: 'PUT', body: 'paid' });
  const index = Number(headers.get('smalti-index'));
  await until(
    'the key is archived',
    async () => ((await archiveOf(node)).index ?? 0) > index,
    WAIT_TIMEOUT_MS,
  );
  await until(
    'the switch has ended',
    () => globSync('v2/*/ends/*', { cwd: archive }).length > 0,
    WAIT_TIMEOUT_MS,
  );
  await node.stop();

  for (const program of [releasedProgram(LAST_RELEASE, scratch.path), PROGRAM])
    expect(await run(program, ['verify', archive])).toMatchObject({ code: 0, error: '' });
  expect(await restoreKeys(cluster, archive, index)).toEqual(new Set([...keys, 'today']));
});

/** Starts an upgraded node without a request for layout 2, and expects it to end with both remedies. */
async function expectRefusal(node: ClusterNode, flags: string[] = []): Promise<void> {
  node.program = PROGRAM;
  node.launch(flags);
  expect((await node.ended).code).not.toBe(0);
  expect(node.output).toMatch(/has backups in layout 1.*a new archive location.*--archive-layout 2/);
}

it('a group that began in layout 1 while it awaited a member switches on request, also without that member', async () => {
  setClocksAfter(samples.at);
  using scratch = unpackSamples();
  const archive = join(scratch.path, 'awaiting');
  await using cluster = await Cluster.plan({ flags: ['--archive', archive, '--archive-every', '5s'] });
  const nodes = cluster.nodes.slice(0, 2) as [ClusterNode, ClusterNode];
  for (const { id, location } of nodes)
    cpSync(join(`${archive}-nodes`, id), location.data, { recursive: true });
  await expectRefusal(nodes[0]);
  for (const node of nodes) node.launch(['--archive-layout', '2']);
  await Promise.all(nodes.map((node) => node.ready(WAIT_TIMEOUT_MS)));
  const { headers } = await fetch(`http://${nodes[0].http}/kv/today`, { method: 'PUT', body: 'paid' });
  const index = Number(headers.get('smalti-index'));
  const isArchived = async (node: ClusterNode) => ((await archiveOf(node)).logIndex ?? 0) >= index;
  await until(
    'the key is archived',
    async () => (await isArchived(nodes[0])) || isArchived(nodes[1]),
    WAIT_TIMEOUT_MS,
  );
  await until(
    'the switch has ended',
    () => globSync('v2/*/ends/*', { cwd: archive }).length > 0,
    WAIT_TIMEOUT_MS,
  );
  await Promise.all(nodes.map((node) => node.kill()));
  expect(await restoreKeys(cluster, archive, index)).toEqual(new Set(['awaited', 'today']));
});

it('the only node of a group is refused before it activates, so that the last release runs it again', async () => {
  setClocksAfter(samples.at);
  using scratch = unpackSamples();
  const archive = join(scratch.path, 'two-histories');
  await using cluster = await Cluster.plan({ nodes: 1 });
  const node = cluster.node('n1');
  const runRelease = async (): Promise<void> => {
    node.program = releasedProgram(LAST_RELEASE, scratch.path);
    node.launch(['--archive', archive, '--bootstrap']);
    await node.ready(WAIT_TIMEOUT_MS);
    await until('it writes layout 1', async () => (await archiveOf(node)).layout === 1, WAIT_TIMEOUT_MS);
    await node.stop();
  };
  await runRelease();
  await expectRefusal(node, ['--archive', archive]);
  await runRelease();
  expect(readdirSync(archive)).not.toContain('v2');
});

it('a group that writes layout 1 refuses an upgrade without the flag, and with it leaves every point restorable', async () => {
  using scratch = scratchFolder();
  const [archive, released] = [join(scratch.path, 'archive'), releasedProgram(LAST_RELEASE, scratch.path)];
  await using cluster = await Cluster.plan({
    flags: ['--archive', archive, '--archive-every', '5s', '--policy', 'none', ...tokenFlags(scratch.path)],
  });
  // This is the last release that wrote layout 1 to an empty location.
  const release = findRelease('0.6.0');
  setClocksAfter(readFacts(release).at);
  unpack(recordedFile(release, 'data.tar.gz'), cluster.directory);
  cpSync(join(cluster.directory, 'archive'), archive, { recursive: true });
  const [a, b, c] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  const operator = new Operator(cluster);
  const untilArchive = (what: string, holds: (status: ArchiveStatus) => boolean) =>
    until(what, async () => holds(await archiveOf(await cluster.leader())), WAIT_TIMEOUT_MS);
  for (const node of cluster.nodes) node.program = released;
  cluster.launch();
  await cluster.ready(WAIT_TIMEOUT_MS);
  await untilArchive('the first backup exists', ({ index }) => index !== null);

  await using writer = new Writer(cluster.nodes);
  const restart = async (
    node: ClusterNode,
    program: string,
    how: 'stop' | 'kill',
    flags: string[] = [],
  ): Promise<void> => {
    await node[how]();
    node.program = program;
    node.launch(flags);
    await node.ready(WAIT_TIMEOUT_MS);
    await writer.untilMore();
  };
  const backUpOn = async (node: ClusterNode): Promise<void> => {
    await until(`${node.id} leads`, () => operator.mustRun('transfer', node.id), WAIT_TIMEOUT_MS);
    const { committed } = await node.status('?digest=none');
    await untilArchive(`${node.id} has archived a checkpoint`, ({ index }) => (index ?? 0) > committed);
    await writer.untilMore();
  };
  await writer.untilMore();

  // Without the flag, the first upgraded node refuses to start. The others go on, and so does its old
  // release.
  await a.stop();
  await expectRefusal(a);
  await backUpOn(b);
  await restart(a, released, 'kill');
  await backUpOn(a);
  expect(await archiveOf(a)).toMatchObject({ layout: 1, error: null });
  expect(readdirSync(archive)).not.toContain('v2');

  // The first upgraded leader begins the switch, and is killed. Then a node of the release leads once more.
  const flag = ['--archive-layout', '2'];
  await restart(b, PROGRAM, 'stop', flag);
  await until('b leads', () => operator.mustRun('transfer', b.id), WAIT_TIMEOUT_MS);
  await until(
    'the switch has begun',
    () => globSync('v2/*/epochs/*', { cwd: archive }).length > 0,
    WAIT_TIMEOUT_MS,
  );
  await restart(b, PROGRAM, 'kill', flag);
  await backUpOn(c);
  for (const node of [c, a]) await restart(node, PROGRAM, 'stop', flag);
  await backUpOn(b);
  expect(await archiveOf(b)).toMatchObject({ layout: 2, waitsFor: null, error: null });
  // A location that has switched needs no flag.
  await restart(a, PROGRAM, 'stop');
  await writer[Symbol.asyncDispose]();
  const writes = writer.acknowledged;
  const [first, last] = [writes[0]?.index ?? 0, writes.at(-1)?.index ?? 0];
  await untilArchive('all writes are archived', ({ logIndex }) => (logIndex ?? 0) >= last);
  const [{ history }, { cluster: id }] = [await archiveOf(c), await c.status()];
  await Promise.all(cluster.nodes.map((node) => node.kill()));

  const listed: { history: string; range: { from: { index: number }; to: { index: number } } }[] = JSON.parse(
    await operator.mustRun('verify', archive, '--list', '--json'),
  );
  expect(new Set(listed.map((each) => each.history))).toEqual(new Set([history]));
  const ranges = listed.filter(({ range }) => range.to.index >= first).map(({ range }) => range);
  expect(new Set(ranges.map(({ from, to }) => from.index <= first && last <= to.index))).toEqual(
    new Set([true]),
  );
  const expectState = async (index: number): Promise<void> => {
    const keys = await restoreKeys(cluster, archive, index);
    expect(
      writes.filter((write) => keys.has(write.key) !== write.index <= index),
      `index ${index}`,
    ).toEqual([]);
  };
  for (let index = first; index <= last; index++) await expectState(index);
  for (const write of writes.slice(0, -1)) {
    const selected = await indexAt(archive, write.time);
    expect(writes.findLast(({ index }) => index <= selected)).toBe(write);
  }

  // The new objects need none of the old ones.
  await operator.mustRun('forget', archive, '--cluster', String(id), '--old-layout', '--yes');
  const files = readdirSync(archive, { recursive: true, withFileTypes: true }).filter((each) =>
    each.isFile(),
  );
  expect(
    files.filter(({ parentPath }) => ['v1', 'log'].some((old) => parentPath.startsWith(join(archive, old)))),
  ).toEqual([]);
  await expectState(last);
});
