import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { THOROUGH } from '@smalti/config/thorough';
import { toGroupId, toPeerId } from '@smalti/core';
import {
  Cluster,
  type ClusterNode,
  FAST_ELECTIONS,
  freePort,
  Operator,
  PROGRAM,
  until,
} from '@smalti/integration-tests/processes';
import { nodePlatform, openDisk } from '@smalti/platform-node';
import { isRolledBack } from '@smalti/raft';
import { openWal } from '@smalti/storage-wal';
import { connectSmalti } from 'smalti';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { collect } from '../../released/0.2.0/library/helpers.ts';
import type { Stored } from '../../released/0.2.0/library/stored.ts';
import { call, type Item, readContent, type StoredFacts, withClient } from '../../src/content.ts';
import { expectContent } from '../../src/expect-content.ts';
import {
  LIBRARY_0_2,
  LIBRARY_0_3,
  LIBRARY_0_4,
  LIBRARY_0_5,
  LIBRARY_0_6,
  LIBRARY_0_7,
  LIBRARY_0_8,
  LIBRARY_0_9,
  LibraryProcess,
} from '../../src/library-process.ts';
import { awaitCallback } from '../../src/log-content.ts';
import type { ActivatedFacts } from '../../src/record-activated.ts';
import type { BoardsFacts } from '../../src/record-boards.ts';
import type { ChoresFacts } from '../../src/record-chores.ts';
import type { MemberFacts } from '../../src/record-members.ts';
import { readFacts, startRecordedGroup, TOKEN, WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import {
  hasActivation,
  hasClient,
  hasDumps,
  hasIndexes,
  hasLibrary,
  hasVersion5,
  hasVersion6,
  hasVersion7,
  isAtLeast,
  LAST_RELEASE,
  RELEASES,
  type Release,
  recordedFile,
  recordedJson,
  SAMPLED_RELEASES,
  scratchFolder,
  unpack,
} from '../../src/released.ts';
import { observeResponse } from '../../src/surface/http.ts';
import { observeIndexes } from '../../src/surface/indexes.ts';
import { findRemoved } from '../../src/surface/observation.ts';
import { observeService, observeSurface } from '../../src/surface/observe.ts';
import { observeOperators } from '../../src/surface/operators.ts';
import { mustRun, run } from '../../src/surface/run.ts';
import { resetClocks, setClocksAfter } from '../clocks.ts';
import { deliberateChanges } from '../deliberate-changes.ts';

/**
 * Sets the clocks to the time at which the release's data is opened, and returns the facts about that data.
 */
function travelTo(release: Release): StoredFacts {
  const facts = readFacts(release);
  setClocksAfter(facts.at);
  return facts;
}

afterAll(resetClocks);

type Place = 'checkpoint' | 'log';

/** Checks collections, locks and jobs through today's library, from an observer that then leaves. */
async function checkThroughLibrary(cluster: Cluster, stored: readonly Stored[]): Promise<void> {
  await using reader = await LibraryProcess.observe(LIBRARY_0_2.today, cluster, 'reader');
  await Promise.all(stored.map((each) => reader.call('check', each)));
  await reader.call('close');
}

/** Lists and reads the jobs that the library stored, which the first releases did not track. */
async function expectListedJobs(release: Release, http: string, { prefix, deadId }: Stored): Promise<void> {
  await using smalti = await connectSmalti(http);
  const queue = smalti.queue<string>(`${prefix}:jobs`);
  const listed = [];
  for (const state of ['waiting', 'delayed', 'dead'] as const)
    listed.push(...(await collect(queue.list(state))));
  expect(listed.map(({ state, value, attempts }) => [state, value, attempts])).toEqual([
    ['waiting', 'retried', 1],
    ['waiting', 'waiting 1', 0],
    ['waiting', 'waiting 2', 0],
    ['delayed', 'delayed', 0],
    ['dead', 'dead', 2],
  ]);
  expect(await queue.get(deadId)).toMatchObject({ state: 'dead', reason: 'no such address' });
  // The taken job was enqueued in the same batch as the retried job, directly before it. Their ids differ
  // only in the last digit, unless they are random.
  const running = hasVersion5(release) ? await collect(queue.list('running')) : [];
  const takenId = running[0]?.id ?? listed[0]?.id.replace(/1$/, '0') ?? null;
  expect(await queue.get(takenId)).toMatchObject({ state: 'running', value: 'taken', attempts: 1 });
  expect(await queue.cancel(takenId)).toMatchObject({ changed: false });
}

/** Checks job queues, schedules, rate limiters and the script cache through today's client. */
async function checkThroughClient(
  cluster: Cluster,
  facts: StoredFacts,
  places: readonly Place[],
): Promise<void> {
  const { client, scripts = [] } = facts;
  if (client === undefined) return;
  await using reader = await LibraryProcess.connect(LIBRARY_0_3.today, cluster);
  await Promise.all(places.map((place) => reader.call('check', client[place])));
  await reader.call('close');
  await withClient(cluster.node('n1'), async (redis) => {
    for (const i of places.keys()) expect(await call(redis, 'EVALSHA', scripts[i] ?? '', '0')).toBe(i);
    const flags = places.includes('log') ? 'zK' : 'tK';
    expect(await call(redis, 'CONFIG', 'GET', 'notify-keyspace-events')).toEqual([
      'notify-keyspace-events',
      flags,
    ]);
  });
}

/**
 * Checks what machine version 5 added, through today's client. Returns how a watch resumes from the position
 * in each place.
 */
async function checkVersion5(
  cluster: Cluster,
  { version5 }: StoredFacts,
  places: readonly Place[],
): Promise<string[]> {
  if (version5 === undefined) return [];
  await using reader = await LibraryProcess.connect(LIBRARY_0_4.today, cluster);
  const resumed = await Promise.all(places.map((place) => reader.call('resume', version5[place])));
  await Promise.all(places.map((place) => reader.call('check', version5[place])));
  return resumed;
}

/** Checks what machine version 6 added, through today's client. */
async function checkVersion6(
  cluster: Cluster,
  { version6 }: StoredFacts,
  places: readonly Place[],
): Promise<void> {
  if (version6 === undefined) return;
  await using reader = await LibraryProcess.connect(LIBRARY_0_5.today, cluster);
  for (const place of places) {
    await reader.call('check', version6[place]);
    const ttls = await withClient(cluster.node('n1'), (redis) =>
      call(redis, 'HPTTL', `${place}:fields`, 'FIELDS', '2', 'expiring', 'lasting'),
    );
    expect(ttls).toEqual([expect.toSatisfy((ms) => ms > 0), -1]);
  }
}

/** Checks what machine version 7 added, through today's client. */
async function checkVersion7(
  cluster: Cluster,
  { version7 }: StoredFacts,
  places: readonly Place[],
): Promise<void> {
  if (version7 === undefined) return;
  await using reader = await LibraryProcess.connect(LIBRARY_0_6.today, cluster);
  for (const place of places) await reader.call('check', version7[place]);
}

/**
 * Restores a backup file or an archive of the unpacked data into the cluster's only node, and starts that
 * node.
 */
async function restore(cluster: Cluster, name: string, ...flags: string[]): Promise<ClusterNode> {
  const [node] = cluster.nodes as [ClusterNode];
  node.wipe();
  const places = ['--data', node.location.data, '--id', node.id, '--listen', node.listen];
  await new Operator(cluster).mustRun(
    'restore',
    join(cluster.directory, name),
    ...places,
    '--key-file',
    cluster.keyFile,
    ...flags,
  );
  node.launch(['--bootstrap']);
  await node.ready(WAIT_TIMEOUT_MS);
  return node;
}

describe.each(SAMPLED_RELEASES)('a group in the data directories of $version', (release) => {
  let cluster: Cluster;
  let facts: StoredFacts;

  beforeAll(async () => {
    facts = travelTo(release);
    cluster = await startRecordedGroup(release, PROGRAM);
    await cluster.untilUpgraded();
  });

  afterAll(() => cluster?.[Symbol.asyncDispose]());

  it('has all its data', async () => {
    const [status] = await cluster.converge();
    expect(status?.cluster).toBe(facts.cluster);
    const members = status?.members.map(({ id, role }) => `${id} ${role}`).sort();
    expect(members).toEqual(['n1 voter', 'n2 voter', 'n3 voter']);
    // The log begins after a checkpoint, so the earlier state can only have come from that checkpoint.
    expect(status?.log.first).toBeGreaterThan(1);
    for (const node of cluster.nodes) expectContent(await readContent(node), facts.stored, facts.at);
  });

  it.runIf(hasVersion5(release))(
    'has the state of machine version 5, from the checkpoint and from the log',
    async () => {
      // A node knows only the changes after its checkpoint.
      expect(await checkVersion5(cluster, facts, ['checkpoint', 'log'])).toEqual(['lagged', 'exact']);
    },
  );

  it.runIf(hasVersion6(release))(
    'has the state of machine version 6, from the checkpoint and from the log',
    async () => {
      expect(Object.keys(facts.version6 ?? {})).toHaveLength(2);
      await checkVersion6(cluster, facts, ['checkpoint', 'log']);
    },
  );

  it.runIf(hasVersion7(release))(
    'has the state of machine version 7, from the checkpoint and from the log',
    async () => {
      expect(Object.keys(facts.version7 ?? {})).toHaveLength(2);
      await checkVersion7(cluster, facts, ['checkpoint', 'log']);
    },
  );

  it.runIf(THOROUGH)('accepts writes, and keeps everything after a power loss', async () => {
    await withClient(cluster.node('n1'), async (client) => {
      const count = (...words: string[]) => call(client, 'SMALTI.EXEC', facts.session, ...words);
      // The sequence number was already used, so the command returns its original result and is not applied
      // again.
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

  it.runIf(hasClient(release))(
    "has the client's queues, schedules and scripts, from the checkpoint and from the log",
    async () => {
      expect(Object.keys(facts.client ?? {})).toHaveLength(2);
      await checkThroughClient(cluster, facts, ['checkpoint', 'log']);
    },
  );

  it.runIf(THOROUGH && hasLibrary(release))(
    "has the library's collections, locks and jobs, from the checkpoint and from the log",
    async () => {
      const stored = Object.values(facts.library ?? {});
      expect(stored).toHaveLength(2);
      for (const each of stored) await expectListedJobs(release, cluster.node('n1').http, each);
      await checkThroughLibrary(cluster, stored);
      await new Operator(cluster).mustRun('remove', 'reader');
    },
  );

  it.runIf(release === LAST_RELEASE)('answers programs and operators as the release did', async () => {
    const then = JSON.parse(recordedJson(release, 'surface'));
    // A new leader exports the metrics of its archive only once it has listed that.
    const n1 = cluster.node('n1');
    if ((await cluster.leader()) !== n1) await new Operator(cluster).mustRun('transfer', 'n1');
    await until('n1 knows its archive', async () => {
      const { archive } = (await n1.status()) as { archive?: { ageMs: number | null } | null };
      return archive?.ageMs !== null;
    });
    // The status has `checkpoints.requested` only after a request, and a restarted group may have no backup
    // due that makes one.
    await observeResponse(n1.http, 'POST', '/admin/checkpoint', TOKEN);
    // Each difference found here breaks programs. CONTRIBUTING.md explains what to do.
    const deliberate = deliberateChanges('surface');
    const found = findRemoved(then, await observeSurface(release, cluster, THOROUGH));
    expect(found.filter((line) => !deliberate.includes(line))).toEqual([]);
  });
});

const BACKUPS = RELEASES.flatMap((release) =>
  ['state.backup', ...(hasClient(release) ? ['archive'] : [])].map((name) => ({ release, name })),
);

it.runIf(THOROUGH).each(BACKUPS)(
  'the checkpoint in $name of $release.version is verified and restored',
  async ({ release, name }) => {
    const facts = travelTo(release);
    await using cluster = await Cluster.plan({ nodes: 1, joining: true, timing: FAST_ELECTIONS });
    unpack(recordedFile(release, 'data.tar.gz'), cluster.directory);
    const { file: _, ...summary } = JSON.parse(facts.summary);
    const { cluster: id, index, sections } = summary;
    const verified = await new Operator(cluster).mustRun('verify', join(cluster.directory, name), '--json');
    expect(JSON.parse(verified)).toMatchObject(
      name === 'archive' ? { cluster: id, index, sections } : summary,
    );
    const withoutLog = name === 'archive' && hasVersion5(release) ? ['--at', String(index)] : [];
    expectContent(await readContent(await restore(cluster, name, ...withoutLog)), facts.backedUp, facts.at);
    // The archive has the same checkpoint as the backup.
    if (facts.library === undefined || name === 'archive') return;
    await Promise.all([
      checkThroughLibrary(cluster, [facts.library.checkpoint]),
      checkThroughClient(cluster, facts, ['checkpoint']),
      checkVersion5(cluster, facts, ['checkpoint']),
      checkVersion6(cluster, facts, ['checkpoint']),
      checkVersion7(cluster, facts, ['checkpoint']),
    ]);
  },
);

describe.runIf(THOROUGH).each(RELEASES.filter(hasVersion5))('the archived log of $version', (release) => {
  it('is restored to a point in calendar time', async () => {
    const { at, point } = travelTo(release);
    await using cluster = await Cluster.plan({ nodes: 1, joining: true, timing: FAST_ELECTIONS });
    unpack(recordedFile(release, 'data.tar.gz'), cluster.directory);
    const node = await restore(cluster, 'archive', '--to', new Date(point?.time ?? 0).toISOString());
    expectContent(await readContent(node), point?.content ?? {}, at);
  });

  it('is restored to its end', async () => {
    const facts = travelTo(release);
    await using cluster = await Cluster.plan({ nodes: 1, joining: true, timing: FAST_ELECTIONS });
    unpack(recordedFile(release, 'data.tar.gz'), cluster.directory);
    expectContent(await readContent(await restore(cluster, 'archive')), facts.stored, facts.at);
    const [resumed] = await Promise.all([
      checkVersion5(cluster, facts, ['checkpoint', 'log']),
      checkVersion6(cluster, facts, ['checkpoint', 'log']),
      checkVersion7(cluster, facts, ['checkpoint', 'log']),
      checkThroughLibrary(cluster, Object.values(facts.library ?? {})),
      checkThroughClient(cluster, facts, ['checkpoint', 'log']),
    ]);
    // The positions name the cluster that was backed up.
    expect(resumed).toEqual(['lagged', 'lagged']);
  });
});

it.runIf(THOROUGH).each(RELEASES.filter(hasClient))(
  'members of $version with a defined machine, and with SQLite, have their data',
  async (release) => {
    travelTo(release);
    const folder = mkdtempSync(join(tmpdir(), 'smalti-members-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    unpack(recordedFile(release, 'members.tar.gz'), folder);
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

it.each(SAMPLED_RELEASES.filter(hasVersion6))(
  'a paged member of $version with an indexed pack has its data',
  async (release) => {
    travelTo(release);
    using scratch = scratchFolder();
    unpack(recordedFile(release, 'members.tar.gz'), scratch.path);
    const data = join(scratch.path, 'paged');
    expect(readdirSync(join(data, 'checkpoints'))).toContain('index-0000000001');
    await using member = new LibraryProcess(LIBRARY_0_5.today);
    for (const paging of [true, false]) await member.call('checkDocuments', data, paging);
  },
);

it.each(SAMPLED_RELEASES.filter(hasVersion7))(
  'a service of $version has its rows and tasks, and that of the last release answers operators as it did',
  async (release) => {
    travelTo(release);
    using scratch = scratchFolder();
    unpack(recordedFile(release, 'members.tar.gz'), scratch.path);
    const { service = [], serviceSurface = null }: MemberFacts = JSON.parse(
      recordedJson(release, 'facts', 'members'),
    );
    expect(service.map(({ prefix }) => prefix)).toEqual(['checkpoint', 'log']);
    await using member = new LibraryProcess(LIBRARY_0_6.today);
    const http = `127.0.0.1:${await freePort()}`;
    await member.call('openService', { data: join(scratch.path, 'service'), http });
    for (const notes of service) await member.call('checkNotes', notes);
    if (!THOROUGH || release !== LAST_RELEASE) return;
    const found = findRemoved(serviceSurface, await observeService(member, PROGRAM, http));
    expect(found.filter((line) => !deliberateChanges('surface').includes(line))).toEqual([]);
  },
);

describe.each(SAMPLED_RELEASES.filter(hasDumps))('held and repeating tasks of $version', (release) => {
  let scratch: ReturnType<typeof scratchFolder>;
  let facts: ChoresFacts;
  const at = (name: string): string => join(scratch.path, name);
  const smalti = async (...words: string[]): Promise<string> => {
    const { code, out, error } = await run(PROGRAM, words);
    expect(code, error).toBe(0);
    return out;
  };

  beforeAll(() => {
    travelTo(release);
    scratch = scratchFolder();
    unpack(recordedFile(release, 'members.tar.gz'), scratch.path);
    facts = JSON.parse(recordedJson(release, 'facts', 'members')).chores;
  });

  afterAll(() => scratch[Symbol.dispose]());

  it('are in its data directory', async () => {
    await using member = new LibraryProcess(LIBRARY_0_7.today);
    await member.call('open', { data: at('chores') });
    await expect(member.call('check', facts.log)).resolves.toBeUndefined();
  });

  it.runIf(THOROUGH).each([
    ['chores.backup', 'checkpoint'],
    ['chores.jsonl', 'checkpoint'],
    ['chores-archive', 'log'],
  ] as const)('are restored from %s', async (name, place) => {
    const [data, config] = [at(`from-${name}`), join(LIBRARY_0_7.today.path, '..', 'service.ts')];
    await smalti('restore', at(name), '--data', data, '--config', config, '--run-tasks');
    await using member = new LibraryProcess(LIBRARY_0_7.today);
    await member.call('open', { data });
    await expect(member.call('check', facts[place])).resolves.toBeUndefined();
  });

  it('are dumped as the release dumped them', async () => {
    const [header = '', ...rows] = readFileSync(at('chores.jsonl'), 'utf8').split('\n');
    const [newHeader = '', ...newRows] = (await smalti('dump', '-', '--from', at('chores.backup'))).split(
      '\n',
    );
    // A backup file does not record the calendar offset.
    expect(JSON.parse(newHeader)).toMatchObject({ ...JSON.parse(header), leadMs: null });
    expect(newRows).toEqual(rows);
  });

  it.runIf(THOROUGH && release === LAST_RELEASE)(
    'are shown to operators as the release showed them',
    async () => {
      const found = findRemoved(
        facts.surface,
        await observeOperators(LIBRARY_0_7.today, PROGRAM, scratch.path),
      );
      expect(found.filter((line) => !deliberateChanges('surface').includes(line))).toEqual([]);
    },
  );
});

describe.each(SAMPLED_RELEASES.filter(hasIndexes))('indexes, cursors and rates of $version', (release) => {
  let scratch: ReturnType<typeof scratchFolder>;
  let facts: BoardsFacts;

  beforeAll(() => {
    travelTo(release);
    scratch = scratchFolder();
    unpack(recordedFile(release, 'members.tar.gz'), scratch.path);
    facts = JSON.parse(recordedJson(release, 'facts', 'members')).boards;
  });

  afterAll(() => scratch[Symbol.dispose]());

  it('are in its data directory', async () => {
    await using member = new LibraryProcess(LIBRARY_0_8.today);
    await member.call('open', { data: join(scratch.path, 'boards') });
    for (const board of [facts.checkpoint, facts.log]) await member.call('check', board);
    await expect(member.call('checkRate', 2)).resolves.toBeUndefined();
  });

  it.runIf(THOROUGH).each(['boards.backup', 'boards.jsonl'])('are restored from %s', async (name) => {
    const [data, config] = [
      join(scratch.path, `from-${name}`),
      join(LIBRARY_0_8.today.path, '..', 'service.ts'),
    ];
    const { code, error } = await run(PROGRAM, [
      'restore',
      join(scratch.path, name),
      '--data',
      data,
      '--config',
      config,
    ]);
    expect(code, error).toBe(0);
    await using member = new LibraryProcess(LIBRARY_0_8.today);
    await member.call('open', { data });
    await member.call('check', facts.checkpoint);
    await member.call('checkRate', 1);
  });

  it.runIf(THOROUGH && release === LAST_RELEASE)(
    'are shown to operators as the release showed them',
    async () => {
      const found = findRemoved(facts.surface, await observeIndexes(LIBRARY_0_8.today, PROGRAM));
      expect(found.filter((line) => !deliberateChanges('surface').includes(line))).toEqual([]);
    },
  );
});

describe.each(SAMPLED_RELEASES.filter(hasActivation))(
  'what $version stores from its activation on',
  (release) => {
    let scratch: ReturnType<typeof scratchFolder>;
    let facts: ActivatedFacts;
    const at = (name: string): string => join(scratch.path, name);

    /**
     * Returns the data directory `name`, or one that is restored from that file, and the places that it has.
     */
    async function directoryOf(name: string, ...flags: string[]): Promise<[string, Place[]]> {
      if (!name.includes('.')) return [at(name), ['checkpoint', 'log']];
      await mustRun(PROGRAM, 'restore', at(name), '--data', at(`from-${name}`), ...flags);
      return [at(`from-${name}`), ['checkpoint']];
    }

    beforeAll(() => {
      travelTo(release);
      scratch = scratchFolder();
      unpack(recordedFile(release, 'members.tar.gz'), scratch.path);
      facts = JSON.parse(recordedJson(release, 'facts', 'members')).activated;
    });

    afterAll(() => scratch[Symbol.dispose]());

    it.each(['orders', ...(THOROUGH ? ['orders.backup', 'orders.jsonl'] : [])])(
      'is in %s: unsorted keys, ids, encrypted cursors and an attempt that was given back',
      async (name) => {
        const [data, places] = await directoryOf(
          name,
          '--config',
          join(LIBRARY_0_9.today.path, '..', 'service.ts'),
        );
        await using member = new LibraryProcess(LIBRARY_0_9.today);
        const http = `127.0.0.1:${await freePort()}`;
        await member.call('open', { data, http });
        for (const place of places)
          await expect(member.call('checkOrders', facts.orders[place], http)).resolves.toBeUndefined();
      },
    );

    it.each(['origins', ...(THOROUGH ? ['origins.backup'] : [])])(
      "is in %s: the origins of jobs and schedules, and ticket holders' deduplication keys",
      async (name) => {
        const [data, places] = await directoryOf(name);
        await using member = new LibraryProcess(LIBRARY_0_9.today);
        const http = `127.0.0.1:${await freePort()}`;
        await member.call('openKeyspace', { data, http });
        for (const place of places)
          await expect(member.call('check', facts.origins[place], http)).resolves.toBeUndefined();
      },
    );
  },
);

it.runIf(THOROUGH).each(RELEASES)(
  'a cluster is recovered from one data directory of $version',
  async (release) => {
    const facts = travelTo(release);
    await using cluster = await Cluster.plan({ timing: FAST_ELECTIONS });
    const operator = new Operator(cluster);
    unpack(recordedFile(release, 'data.tar.gz'), cluster.directory);
    const node = cluster.node('n3');
    const data = join(cluster.directory, 'recovered');
    const look = ['recover', node.location.data, '--id', 'n3', '--key-file', cluster.keyFile, '--json'];
    const { words, ...found } = JSON.parse(await operator.mustRun(...look, '--dry-run'));
    expect(found).toMatchObject({ cluster: facts.cluster, members: ['n1', 'n2', 'n3'], lost: 0 });
    await operator.mustRun(...look, '--data', data, '--listen', node.listen, '--yes', words);
    node.launch(['--data', data]);
    await node.ready(WAIT_TIMEOUT_MS);
    expectContent(await readContent(node), facts.stored, facts.at);
  },
);

it.runIf(THOROUGH).each(RELEASES.filter((release) => isAtLeast(release, '0.2.0')))(
  'the node records of $version still detect a directory that was rolled back',
  async (release) => {
    travelTo(release);
    await using cluster = await Cluster.plan({ timing: FAST_ELECTIONS });
    unpack(recordedFile(release, 'data.tar.gz'), cluster.directory);
    // Deleting n3's node record makes its directory look rolled back. The directory then lacks the generation
    // that n1 and n2 have recorded for n3.
    rmSync(join(cluster.node('n3').location.data, 'node-record'));
    cluster.launch();
    await cluster.ready(WAIT_TIMEOUT_MS);
    await cluster.converge();
    await Promise.all(cluster.nodes.map((node) => node.stop()));

    const wasRolledBack = async ({ id, location }: ClusterNode): Promise<boolean> => {
      const store = await openWal({
        ...nodePlatform(),
        disk: await openDisk(location.data),
        node: toPeerId(id),
      });
      const record = store.record?.bytes ?? new Uint8Array(0);
      await awaitCallback<void>((done) => store.close(done));
      // The real group has recovered by now, but the node record still shows the rollback for every other
      // group. Query it with a made-up group id.
      return isRolledBack(record, toGroupId('00'.repeat(32)));
    };
    expect(await Promise.all(cluster.nodes.map(wasRolledBack))).toEqual([false, false, true]);
  },
);
