import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toGroupId, toPeerId } from '@smalti/core';
import {
  Cluster,
  type ClusterNode,
  Operator,
  PROGRAM,
  QUICK,
  until,
} from '@smalti/integration-tests/processes';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { wentBack } from '@smalti/raft';
import { openWal } from '@smalti/storage-wal';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Stored } from '../../released/0.2.0/library/stored.ts';
import { asClient, call, type Item, readContent, type StoredFacts } from '../../src/content.ts';
import { expectContent } from '../../src/expect-content.ts';
import type { MemberFacts } from '../../src/keep-members.ts';
import { factsIn, startKeptGroup, WAIT_TIMEOUT_MS } from '../../src/kept-group.ts';
import { LIBRARY_0_2, LIBRARY_0_3, LibraryProcess } from '../../src/library-process.ts';
import { told } from '../../src/log-content.ts';
import {
  hasClient,
  hasLibrary,
  isAtLeast,
  keptFile,
  keptJson,
  RELEASES,
  SAMPLED_RELEASES,
  unpack,
} from '../../src/released.ts';
import { goneFrom } from '../../src/surface/form.ts';
import { seeSurface } from '../../src/surface/see.ts';
import { deliberateChanges } from '../deliberate-changes.ts';

/**
 * The data is opened an hour after the newest of it was written, whatever today's date is. Some of it expires by design, such as the
 * totals of a job queue.
 */
const OFFSET_MS = Date.UTC(2026, 11, 27, 15) - Date.now();
const realNow = Date.now;
Date.now = () => realNow() + OFFSET_MS;
const shiftClock = encodeURIComponent(`const { now } = Date; Date.now = () => now() + ${OFFSET_MS};`);
vi.stubEnv('NODE_OPTIONS', `${process.env.NODE_OPTIONS ?? ''} --import=data:text/javascript,${shiftClock}`);
afterAll(() => {
  Date.now = realNow;
  vi.unstubAllEnvs();
});

/** Checks collections, locks and jobs through today's library, from an observer that then leaves. */
async function checkThroughLibrary(cluster: Cluster, stored: readonly Stored[]): Promise<void> {
  await using reader = await LibraryProcess.observe(LIBRARY_0_2.today, cluster, 'reader');
  await Promise.all(stored.map((each) => reader.call('check', each)));
  await reader.call('close');
}

/** Checks job queues, schedules, rate limiters and the script cache through today's client. */
async function checkThroughClient(
  cluster: Cluster,
  facts: StoredFacts,
  places: readonly ('checkpoint' | 'log')[],
): Promise<void> {
  const { client, scripts = [] } = facts;
  if (client === undefined) return;
  await using reader = await LibraryProcess.connect(LIBRARY_0_3.today, cluster);
  await Promise.all(places.map((place) => reader.call('check', client[place])));
  await reader.call('close');
  await asClient(cluster.node('n1'), async (redis) => {
    for (const i of places.keys()) expect(await call(redis, 'EVALSHA', scripts[i] ?? '', '0')).toBe(i);
    const flags = places.includes('log') ? 'zK' : 'tK';
    expect(await call(redis, 'CONFIG', 'GET', 'notify-keyspace-events')).toEqual([
      'notify-keyspace-events',
      flags,
    ]);
  });
}

describe.each(RELEASES)('a group in the data directories of $version', (release) => {
  let cluster: Cluster;
  let facts: StoredFacts;

  beforeAll(async () => {
    cluster = await startKeptGroup(release, PROGRAM);
    facts = factsIn(cluster.directory);
  });

  afterAll(() => cluster?.[Symbol.asyncDispose]());

  it('has all its data', async () => {
    const [status] = await cluster.agree();
    expect(status?.cluster).toBe(facts.cluster);
    const members = status?.members.map(({ id, role }) => `${id} ${role}`).sort();
    expect(members).toEqual(['n1 voter', 'n2 voter', 'n3 voter']);
    // The log begins after a checkpoint, so the earlier state can only have come from that checkpoint.
    expect(status?.log.first).toBeGreaterThan(1);
    for (const node of cluster.nodes) expectContent(await readContent(node), facts.stored, facts.at);
  });

  it('accepts writes, and keeps everything after a power loss', async () => {
    await asClient(cluster.node('n1'), async (client) => {
      const count = (...words: string[]) => call(client, 'SMALTI.EXEC', facts.session, ...words);
      // The sequence number was already used, so the command returns its original result and is not applied again.
      expect(await count('2', '1', 'INCRBY', 'counted once', '10')).toBe(15);
      expect(await count('3', '2', 'INCRBY', 'counted once', '1')).toBe(16);
      expect(await call(client, 'SET', 'written today', 'yes')).toBe('OK');
    });
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    cluster.launch();
    await cluster.ready(WAIT_TIMEOUT_MS);
    const lasting = (value: string): Item => ({ value, expires: null });
    const now = { ...facts.stored, 'counted once': lasting('16'), 'written today': lasting('yes') };
    for (const node of cluster.nodes) expectContent(await readContent(node), now, facts.at);
  });

  it.runIf(hasLibrary(release))(
    "has the library's collections, locks and jobs, from the checkpoint and from the log",
    async () => {
      await cluster.upgraded();
      const stored = Object.values(facts.library ?? {});
      expect(stored).toHaveLength(2);
      await Promise.all([
        checkThroughLibrary(cluster, stored),
        checkThroughClient(cluster, facts, ['checkpoint', 'log']),
      ]);
      await new Operator(cluster).does('remove', 'reader');
    },
  );

  it('answers programs and operators as the release did', async () => {
    const then = JSON.parse(keptJson(release, 'surface'));
    // A new leader exports the metrics of its archive only once it has listed that.
    const n1 = cluster.node('n1');
    if ((await cluster.leader()) !== n1) await new Operator(cluster).does('transfer', 'n1');
    await until('n1 knows its archive', async () => {
      const { archive } = (await n1.status()) as { archive?: { ageMs: number | null } | null };
      return archive?.ageMs !== null;
    });
    // Each difference found here breaks programs. CONTRIBUTING.md explains what to do.
    const deliberate = deliberateChanges('surface');
    const found = goneFrom(then, await seeSurface(release, cluster));
    expect(found.filter((line) => !deliberate.includes(line))).toEqual([]);
  });
});

const BACKUPS = RELEASES.flatMap((release) =>
  ['state.backup', ...(hasClient(release) ? ['archive'] : [])].map((name) => ({ release, name })),
);

it.each(BACKUPS)('$name of $release.version is verified and restored', async ({ release, name }) => {
  await using cluster = await Cluster.plan({ nodes: 1, joining: true, timing: QUICK });
  const [node] = cluster.nodes as [ClusterNode];
  const operator = new Operator(cluster);
  unpack(keptFile(release, 'data.tar.gz'), cluster.directory);
  const facts = factsIn(cluster.directory);
  const file = join(cluster.directory, name);
  const { file: _, ...said } = JSON.parse(facts.summary);
  const { cluster: id, index, sections } = said;
  expect(JSON.parse(await operator.does('verify', file, '--json'))).toMatchObject(
    name === 'archive' ? { cluster: id, index, sections } : said,
  );
  node.wipe();
  const places = ['--data', node.place.data, '--id', node.id, '--listen', node.listen];
  await operator.does('restore', file, ...places, '--key-file', cluster.keyFile);
  node.launch(['--bootstrap']);
  await node.ready(WAIT_TIMEOUT_MS);
  expectContent(await readContent(node), facts.backedUp, facts.at);
  // The archive has the same checkpoint as the backup.
  if (facts.library === undefined || name === 'archive') return;
  await Promise.all([
    checkThroughLibrary(cluster, [facts.library.checkpoint]),
    checkThroughClient(cluster, facts, ['checkpoint']),
  ]);
});

it.each(RELEASES.filter(hasClient))(
  'members of $version with a defined machine, and with SQLite, have their data',
  async (release) => {
    const folder = mkdtempSync(join(tmpdir(), 'smalti-members-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    unpack(keptFile(release, 'members.tar.gz'), folder);
    const facts: MemberFacts = JSON.parse(readFileSync(join(folder, 'facts.json'), 'utf8'));
    expect([Object.keys(facts.bank).length, facts.sqlite.length]).toEqual([2, 2]);
    await using member = new LibraryProcess(LIBRARY_0_3.today);
    await member.call('openBank', { data: join(folder, 'bank') });
    for (const [prefix, time] of Object.entries(facts.bank)) await member.call('checkAccounts', prefix, time);
    await member.call('close');
    await member.call('open', { data: join(folder, 'sqlite') }, 'sqlite');
    await Promise.all(facts.sqlite.map((stored) => member.call('check', stored)));
  },
);

it.each(SAMPLED_RELEASES)('a cluster is recovered from one data directory of $version', async (release) => {
  await using cluster = await Cluster.plan({ timing: QUICK });
  const operator = new Operator(cluster);
  unpack(keptFile(release, 'data.tar.gz'), cluster.directory);
  const facts = factsIn(cluster.directory);
  const node = cluster.node('n3');
  const data = join(cluster.directory, 'recovered');
  const look = ['recover', node.place.data, '--id', 'n3', '--key-file', cluster.keyFile, '--json'];
  const { words, ...found } = JSON.parse(await operator.does(...look, '--dry-run'));
  expect(found).toMatchObject({ cluster: facts.cluster, members: ['n1', 'n2', 'n3'], lost: 0 });
  await operator.does(...look, '--data', data, '--listen', node.listen, '--yes', words);
  node.launch(['--data', data]);
  await node.ready(WAIT_TIMEOUT_MS);
  expectContent(await readContent(node), facts.stored, facts.at);
});

it.each(RELEASES.filter((release) => isAtLeast(release, '0.2.0')))(
  'the node records of $version still detect a directory that was rolled back',
  async (release) => {
    await using cluster = await Cluster.plan({ timing: QUICK });
    unpack(keptFile(release, 'data.tar.gz'), cluster.directory);
    // Deleting n3's node record makes its directory look rolled back. The directory then lacks the rollback-detection mark that n1 and
    // n2 have recorded for n3.
    rmSync(join(cluster.node('n3').place.data, 'node-record'));
    cluster.launch();
    await cluster.ready(WAIT_TIMEOUT_MS);
    await cluster.agree();
    await Promise.all(cluster.nodes.map((node) => node.stop()));

    const wasRolledBack = async ({ id, place }: ClusterNode): Promise<boolean> => {
      const store = await openWal({
        ...nodePlatform(),
        disk: await openDisk(place.data),
        node: toPeerId(id),
      });
      const record = store.record?.bytes ?? new Uint8Array(0);
      await told<void>((done) => store.close(done));
      // The real group has recovered by now, but the node record still shows the rollback for every other group. Query it with a made-up
      // group id.
      return wentBack(record, toGroupId('00'.repeat(32)));
    };
    expect(await Promise.all(cluster.nodes.map(wasRolledBack))).toEqual([false, false, true]);
  },
);
