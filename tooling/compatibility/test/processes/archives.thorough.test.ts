import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { runRestore, runVerify } from '@smalti/cli/internal';
import { silentLogger } from '@smalti/core';
import {
  Cluster,
  type ClusterNode,
  freePort,
  Operator,
  PROGRAM,
  tokenFlags,
  until,
} from '@smalti/integration-tests/processes';
import { type ArchiveStatus, readKeyFile } from '@smalti/node/internal';
import { openSmalti } from 'smalti';
import { expect, it } from 'vitest';
import { call, withClient } from '../../src/content.ts';
import { readFacts, WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import {
  findRelease,
  hasClient,
  hasDumps,
  RELEASES,
  recordedFile,
  releasedProgram,
  scratchFolder,
  unpack,
} from '../../src/released.ts';
import { run } from '../../src/surface/run.ts';

/** The pause before and after the moment that follows each write. */
const WRITE_PAUSE_MS = 250;

const WITH_LAYOUT_1 = RELEASES.filter((release) => hasClient(release) && !hasDumps(release));

it.each(WITH_LAYOUT_1)('the archive of $version is read as 0.6.0 reads it', async (release) => {
  using scratch = scratchFolder();
  unpack(recordedFile(release, 'data.tar.gz'), scratch.path);
  const { point } = readFacts(release);
  const byTime = point === undefined ? [] : [['--to', new Date(point.time).toISOString()]];
  for (const flags of [[], ['--list'], ...byTime]) {
    const words = ['verify', join(scratch.path, 'archive'), '--json', ...flags];
    const [then, today] = [
      await run(releasedProgram(findRelease('0.6.0'), scratch.path), words),
      await run(PROGRAM, words),
    ];
    expect(today).toMatchObject({ code: 0, error: then.error });
    // Release 0.6.0 counts only the root among the chunks.
    const expected = JSON.parse(then.out, (key, value) => (key === 'parts' ? expect.any(Number) : value));
    expect(JSON.parse(today.out)).toMatchObject(expected);
  }
});

it.each(RELEASES.filter(hasDumps))(
  'the archives of $version are read as that release reads them',
  async (release) => {
    using scratch = scratchFolder();
    for (const name of ['data.tar.gz', 'members.tar.gz']) unpack(recordedFile(release, name), scratch.path);
    const verifyAlike = async (archive: string, ...flags: string[]) => {
      const words = ['verify', join(scratch.path, archive), '--json', ...flags];
      const [then, today] = [
        await run(releasedProgram(release, scratch.path), words),
        await run(PROGRAM, words),
      ];
      expect([then.code, today.code], then.error + today.error).toEqual([0, 0]);
      expect(JSON.parse(today.out)).toMatchObject(JSON.parse(then.out));
      return JSON.parse(today.out);
    };
    const time = new Date(readFacts(release).point?.time ?? 0).toISOString();
    for (const flags of [[], ['--list'], ['--to', time]]) await verifyAlike('archive', ...flags);

    const listed: { cluster: string; history: string }[] = await verifyAlike('forked-archive', '--list');
    const clusters = new Map(listed.map(({ history, cluster }) => [history, cluster]));
    expect(clusters.size).toBe(3);
    for (const [history, cluster] of clusters)
      await verifyAlike('forked-archive', '--cluster', cluster, '--history', history);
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
    { ...keys, doubt: null },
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

it('an archive that 0.7.0 has switched by itself is read as 0.7.0 reads it, and is continued', async () => {
  using scratch = scratchFolder();
  const archive = join(scratch.path, 'archive');
  const [sixth, seventh] = (['0.6.0', '0.7.0'] as const).map((version) => {
    mkdirSync(join(scratch.path, version));
    return releasedProgram(findRelease(version), join(scratch.path, version));
  }) as [string, string];
  await using cluster = await Cluster.plan({
    nodes: 1,
    flags: ['--archive', archive, '--archive-every', '5s'],
  });
  const node = cluster.nodes[0] as ClusterNode;
  /** Runs a release until it has archived a key, and returns the index of a checkpoint with that key. */
  const writeWith = async (program: string, key: string): Promise<number> => {
    node.program = program;
    cluster.launch();
    await node.ready(WAIT_TIMEOUT_MS);
    const { headers } = await fetch(`http://${node.http}/kv/${key}`, { method: 'PUT', body: 'paid' });
    const index = Number(headers.get('smalti-index'));
    await until(
      `${key} is archived`,
      async () => ((await archiveOf(node)).index ?? 0) > index,
      WAIT_TIMEOUT_MS,
    );
    const archived = (await archiveOf(node)).index as number;
    await node.stop();
    return archived;
  };
  const first = await writeWith(sixth, 'sixth');
  await writeWith(seventh, 'seventh');
  expect(readdirSync(archive)).toEqual(expect.arrayContaining(['log', 'v1', 'v2']));
  for (const flags of [[], ['--list'], ['--to', String(first)]]) {
    const words = ['verify', archive, '--json', ...flags];
    const [then, today] = [await run(seventh, words), await run(PROGRAM, words)];
    expect([then.code, today.code, today.error]).toEqual([0, 0, then.error]);
    expect(JSON.parse(today.out)).toMatchObject(JSON.parse(then.out));
  }

  const last = await writeWith(PROGRAM, 'today');
  for (const program of [seventh, PROGRAM])
    expect(await run(program, ['verify', archive])).toMatchObject({ code: 0, error: '' });
  expect(await restoreKeys(cluster, archive, first)).toEqual(new Set(['sixth']));
  expect(await restoreKeys(cluster, archive, last)).toEqual(new Set(['sixth', 'seventh', 'today']));
});

it('a rolling upgrade from 0.6.0 under writes, with a rollback, leaves every point restorable', async () => {
  using scratch = scratchFolder();
  const [archive, released] = [
    join(scratch.path, 'archive'),
    releasedProgram(findRelease('0.6.0'), scratch.path),
  ];
  await using cluster = await Cluster.plan({
    flags: ['--archive', archive, '--archive-every', '5s', '--policy', 'none', ...tokenFlags(scratch.path)],
  });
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

  // Two nodes are upgraded, and one of them leads. The archive stays readable for the release.
  for (const node of [a, b]) await restart(node, PROGRAM, 'stop');
  await backUpOn(a);
  expect(await operator.mustRun('status')).toMatch(/backups still use layout 1: .*n3/);
  await restart(a, released, 'kill');
  await restart(b, released, 'stop');
  await backUpOn(a);
  expect(readdirSync(archive)).not.toContain('v2');
  expect(await run(released, ['verify', archive])).toMatchObject({ code: 0, error: '' });

  // The last upgrade changes nothing in the location.
  for (const node of [b, c, a]) await restart(node, PROGRAM, 'stop');
  await backUpOn(a);
  expect(await operator.mustRun('status')).toMatch(/backups still use layout 1: .*a new archive location/);
  expect(await run(released, ['verify', archive])).toMatchObject({ code: 0, error: '' });

  // The flag causes the switch, and its leader is killed.
  for (const node of [b, c, a]) await restart(node, PROGRAM, 'stop', ['--archive-layout', '2']);
  await until('the switch has begun', () => readdirSync(archive).includes('v2'), WAIT_TIMEOUT_MS);
  await restart(await cluster.leader(), PROGRAM, 'kill', ['--archive-layout', '2']);
  await backUpOn(b);
  expect(await archiveOf(b)).toMatchObject({ layout: 2, waitsFor: null, error: null });
  expect((await run(released, ['verify', archive])).error).toMatch(/STORAGE_VERSION .*layout v2/);

  // The group refuses a rollback now, and that node's directory stays usable.
  await c.stop();
  c.program = released;
  c.launch();
  await until('the old node is refused', () => c.output.includes('upgrade the older one'), WAIT_TIMEOUT_MS);
  await restart(c, PROGRAM, 'kill');
  await writer[Symbol.asyncDispose]();
  const writes = writer.acknowledged;
  const [first, last] = [writes[0]?.index ?? 0, writes.at(-1)?.index ?? 0];
  await untilArchive('all writes are archived', ({ logIndex }) => (logIndex ?? 0) >= last);
  const [{ history }, { cluster: id }] = [await archiveOf(c), await c.status()];
  await Promise.all(cluster.nodes.map((node) => node.kill()));

  const listed: { history: string }[] = JSON.parse(
    await operator.mustRun('verify', archive, '--list', '--json'),
  );
  expect(new Set(listed.map((each) => each.history))).toEqual(new Set([history]));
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
