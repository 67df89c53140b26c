import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import {
  Cluster,
  type ClusterNode,
  http,
  Operator,
  type RespClient,
  tokenFlags,
  until,
} from '@smalti/integration-tests/processes';
import type { Stored } from '../released/0.2.0/library/stored.ts';
import type { Stored as ClientStored } from '../released/0.3.0/library/stored.ts';
import type { Stored as Version5Stored } from '../released/0.4.0/library/stored.ts';
import type { Stored as Version6Stored } from '../released/0.5.0/library/stored.ts';
import type { Stored as Version7Stored } from '../released/0.6.0/library/stored.ts';
import { ALL_BYTES, call, readContent, type StoredFacts, withClient } from './content.ts';
import {
  LIBRARY_0_2,
  LIBRARY_0_3,
  LIBRARY_0_4,
  LIBRARY_0_5,
  LIBRARY_0_6,
  LibraryProcess,
} from './library-process.ts';
import { pack, type Release, recordedFile, releasedProgram } from './released.ts';
import { SettableClock } from './shifted-clock.ts';

const LONG_TTL_MS = 100 * 365 * 86_400_000;
/**
 * A TTL that outlasts the recording of the test data, but has expired by the time the tests open the data.
 */
const SHORT_TTL_MS = 10 * 60_000;
const GUARD_TTL_MS = 10_000;
/**
 * Long timeouts prevent an election on a busy machine, after which the first node could lead again and take a
 * checkpoint.
 */
const TIMING = { heartbeatMs: 100, electionMinMs: 3_000, electionMaxMs: 4_000, diskStallMs: 10_000 };
/** A checkpoint every few hundred commands, with maximal log compaction. */
const CHECKPOINT_OPTIONS = { everyBytes: 16_384, keepBytes: 0 };
/**
 * The nodes' clocks are this far ahead at first, then half as far behind, and after the
 * checkpoint right. So the checkpoint and the log each have a calendar offset.
 */
const CLOCK_ERROR_MS = 20_000;
/** This is far more than the error with which a node reads calendar time between two entries. */
const POINT_MARGIN_MS = 1_000;
/**
 * This script runs long enough to be slow, so it is split over several entries. It also puts a message into
 * the log.
 */
const SLOW_SCRIPT = `
local sum = 0
for i = 1, 5e7 do sum = sum + 1 end
redis.call('PUBLISH', KEYS[1], 'counted')
return redis.call('SET', KEYS[1], sum)`;

/**
 * Runs the release's program to create a backup, the data directories of a three-node group and an archive.
 * Packs them with a record of their contents.
 */
export async function recordData(release: Release): Promise<void> {
  const scratch = mkdtempSync(join(tmpdir(), 'smalti-release-'));
  const clock = new SettableClock(join(scratch, 'clock-offset'));
  const cluster = await Cluster.plan({
    env: () => clock.env,
    joining: true,
    checkpoints: CHECKPOINT_OPTIONS,
    timing: TIMING,
    // On a busy machine, the slow script exceeds the default limit.
    flags: ['--policy', 'none', '--script-time-limit', '4s'],
  });
  try {
    const folder = join(scratch, 'data');
    mkdirSync(folder);
    await makeData(release, cluster, clock, scratch, folder);
    pack(folder, recordedFile(release, 'data.tar.gz'));
  } finally {
    await cluster[Symbol.asyncDispose]();
    rmSync(scratch, { recursive: true });
  }
}

async function makeData(
  release: Release,
  cluster: Cluster,
  clock: SettableClock,
  scratch: string,
  folder: string,
): Promise<void> {
  const program = releasedProgram(release, scratch);
  const [first, second, third] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  const operator = new Operator(cluster, program);
  for (const node of cluster.nodes) node.program = program;
  const archive = join(folder, 'archive');
  const archiving = ['--archive', archive];
  clock.setOffset(CLOCK_ERROR_MS);
  launchUnreachable(cluster, first, '--bootstrap', ...archiving);
  await first.ready();
  const setClocks = async (offsetMs: number, leader: ClusterNode): Promise<void> => {
    const calendarOffsetOf = async (): Promise<number> =>
      JSON.parse((await http(leader.http, '/status')).body).clock.leadMs ?? 0;
    const before = await calendarOffsetOf();
    clock.setOffset(offsetMs);
    await until('the log has another calendar offset', async () => {
      await withClient(leader, (client) => call(client, 'SET', 'clock offset', String(offsetMs)));
      return Math.abs((await calendarOffsetOf()) - before) > CLOCK_ERROR_MS / 4;
    });
  };
  await setClocks(-CLOCK_ERROR_MS / 2, first);
  const session = await withClient(first, async (client) => {
    await writeMany(client);
    await writeCollections(client);
    return await writeAllSorts(client);
  });
  // Both nodes join after the log was compacted, so they start from a checkpoint.
  await until('its log was compacted', async () => (await first.status()).log.first > 1);
  // The second node leads after the backup, and must not take another checkpoint.
  writeFileSync(cluster.config, JSON.stringify({ timing: TIMING, checkpoints: { keepBytes: 0 } }));
  launchUnreachable(cluster, second, '--join', first.listen, ...archiving);
  launchUnreachable(cluster, third, '--join', `${first.listen},${second.listen}`, ...archiving);
  await Promise.all([second.ready(), third.ready()]);
  await operator.mustRun('promote', 'n2', 'n3');

  /** Writes through the release's library, from a process that crashes while it holds locks and jobs. */
  const storeThroughLibrary = async (prefix: string): Promise<Stored> => {
    await using writer = await LibraryProcess.observe(
      LIBRARY_0_2.on(release, scratch),
      cluster,
      `${prefix}-writer`,
    );
    const stored = await writer.call('store', prefix);
    await writer.kill();
    await operator.mustRun('remove', `${prefix}-writer`);
    return stored;
  };

  /**
   * Writes what machine version 4 added, through two clients that crash while one holds a lock and the other
   * waits for it.
   */
  const storeThroughClient = async (prefix: string): Promise<ClientStored> => {
    await using writer = await LibraryProcess.connect(LIBRARY_0_3.on(release, scratch), cluster);
    await using waiter = await LibraryProcess.connect(LIBRARY_0_3.on(release, scratch), cluster);
    const stored = await writer.call('store', prefix);
    await waiter.call('queueUp', `${prefix}:fair`);
    await until('the lock has a waiter', async () => {
      const { body } = await http(first.http, '/locks');
      return new RegExp(`"${prefix}:fair".*?"waiterCount":1`).test(body);
    });
    await withClient(first, (client) => writeVersion4(client, prefix));
    return stored;
  };

  /** Writes what machine version 5 added, through a client that crashes while it holds jobs. */
  const storeVersion5 = async (prefix: string): Promise<Version5Stored> => {
    await using writer = await LibraryProcess.connect(LIBRARY_0_4.on(release, scratch), cluster);
    await withClient(first, (client) => call(client, 'EVAL', SLOW_SCRIPT, '1', `${prefix}:split`));
    return await writer.call('store', prefix);
  };

  /** Writes what machine version 6 added. */
  const storeVersion6 = async (prefix: string): Promise<Version6Stored> => {
    await withClient(first, async (client) => {
      await call(client, 'HSET', `${prefix}:fields`, 'expiring', '1', 'lasting', '2');
      await call(client, 'HPEXPIRE', `${prefix}:fields`, String(LONG_TTL_MS), 'FIELDS', '1', 'expiring');
    });
    await using writer = await LibraryProcess.connect(LIBRARY_0_5.on(release, scratch), cluster);
    return await writer.call('store', prefix);
  };

  /** Writes what machine version 7 added. */
  const storeVersion7 = async (prefix: string): Promise<Version7Stored> => {
    await using writer = await LibraryProcess.connect(LIBRARY_0_6.on(release, scratch), cluster);
    return await writer.call('store', prefix);
  };
  const scripts: string[] = [];
  /**
   * Caches a script, and runs a transaction that depends on a guard. The guard outlives the transaction by
   * ten seconds.
   */
  const guardAndScript = async (client: RespClient): Promise<void> => {
    scripts.push(String(await call(client, 'SCRIPT', 'LOAD', `return ${scripts.length}`)));
    for (const words of ['WATCH guarded', 'MULTI', 'INCR unguarded']) await call(client, ...words.split(' '));
    assert.deepEqual(await call(client, 'EXEC'), [scripts.length]);
  };

  const checkpoint = await storeThroughLibrary('checkpoint');
  const clientCheckpoint = await storeThroughClient('checkpoint');
  const version5Checkpoint = await storeVersion5('checkpoint');
  const version6Checkpoint = await storeVersion6('checkpoint');
  const version7Checkpoint = await storeVersion7('checkpoint');
  const guardedAt = performance.now();
  await withClient(first, guardAndScript);
  const backup = join(folder, 'state.backup');
  const summary = await operator.mustRun('backup', backup, '--fresh', '--json');
  const backedUp = await readContent(third);
  // This transaction is replayed from the log, and needs the guard in the checkpoint.
  await withClient(first, guardAndScript);
  assert.ok(
    performance.now() - guardedAt < GUARD_TTL_MS,
    'the guard has expired: record again on an idle machine',
  );
  await until('the archive has the checkpoint of the backup', async () => {
    const { out } = await operator.run(['verify', archive, '--json'], []);
    return JSON.parse(out).index === JSON.parse(summary).index;
  });

  // Put a membership change, a leadership transfer and more commands into the log after the newest
  // checkpoint.
  await operator.mustRun('demote', 'n3');
  await operator.mustRun('transfer', 'n2');
  await withClient(second, async (client) => {
    await call(client, 'SET', 'after the checkpoint', 'yes');
    await call(client, 'DEL', 'deleted later');
    await call(client, 'SMALTI.EXEC', session, '2', '1', 'INCRBY', 'counted once', '10');
  });
  await operator.mustRun('promote', 'n3');
  await setClocks(0, second);
  const version5Log = await storeVersion5('log');
  const version6Log = await storeVersion6('log');
  const version7Log = await storeVersion7('log');
  const point = await createRestorePoint(second);
  const log = await storeThroughLibrary('log');
  const clientLog = await storeThroughClient('log');
  assert.equal(
    await newestCheckpointIndex(second),
    JSON.parse(summary).index,
    'a later checkpoint covers the entries that are to be replayed',
  );
  const [status] = await cluster.converge();
  const stored = await readContent(third);
  await until('the archive has the whole log', async () => {
    const { out } = await operator.run(['verify', archive, '--json'], []);
    return JSON.parse(out).log.index >= (status?.applied ?? Number.POSITIVE_INFINITY);
  });
  // One node stops gracefully, and the others are killed.
  await first.stop();
  await Promise.all([second.kill(), third.kill()]);

  for (const { id, location } of cluster.nodes) cpSync(location.data, join(folder, id), { recursive: true });
  cpSync(cluster.keyFile, join(folder, 'group.key'));
  const { cluster: id = null } = status ?? {};
  const facts: StoredFacts = {
    at: Date.now(),
    cluster: id,
    session,
    summary,
    stored,
    backedUp,
    library: { checkpoint, log },
    client: { checkpoint: clientCheckpoint, log: clientLog },
    scripts,
    version5: { checkpoint: version5Checkpoint, log: version5Log },
    point,
    version6: { checkpoint: version6Checkpoint, log: version6Log },
    version7: { checkpoint: version7Checkpoint, log: version7Log },
  };
  writeFileSync(join(folder, 'facts.json'), JSON.stringify(facts));
}

/**
 * Returns a calendar time that lies shortly after one write and shortly before another, with the content at
 * that time.
 */
function createRestorePoint(node: ClusterNode): Promise<NonNullable<StoredFacts['point']>> {
  return withClient(node, async (client) => {
    await call(client, 'SET', 'point', 'before');
    await pause(POINT_MARGIN_MS);
    const [seconds, microseconds] = (await call(client, 'TIME')) as readonly string[];
    const content = await readContent(node);
    await pause(POINT_MARGIN_MS);
    await call(client, 'SET', 'point', 'after');
    return { time: Number(seconds) * 1_000 + Math.floor(Number(microseconds) / 1_000), content };
  });
}

/** Returns the index of the newest checkpoint. A backup would take a new one. */
async function newestCheckpointIndex(node: ClusterNode): Promise<number> {
  const { kept }: { kept: { marker: number }[] } = JSON.parse(
    (await http(node.http, '/status')).body,
  ).checkpoints;
  return Math.max(...kept.map(({ marker }) => marker));
}

/**
 * Starts a node that advertises a dead address. The tests that open its directory supply the real addresses.
 */
function launchUnreachable(cluster: Cluster, node: ClusterNode, ...more: readonly string[]): void {
  const port = cluster.nodes.indexOf(node) + 1;
  node.launch([...more, '--advertise', `127.0.0.1:${port}`, ...tokenFlags(cluster.directory)]);
}

async function writeMany(client: RespClient): Promise<void> {
  const writes = Array.from({ length: 200 }, (_, i) => call(client, 'SET', `key ${i}`, `value ${i}`));
  await Promise.all(writes);
}

/**
 * Writes two collections of each type through the Redis port: a small one with a TTL, and one with many
 * elements.
 */
async function writeCollections(client: RespClient): Promise<void> {
  const many = Array.from({ length: 300 }, (_, i) => i);
  const commands: Readonly<Record<string, (element: string, i: number) => string[]>> = {
    HSET: (element, i) => [element, `value ${i}`],
    RPUSH: (element) => [element],
    SADD: (element) => [element],
    ZADD: (element, i) => [String(i / 4 - 10), element],
  };
  for (const [command, args] of Object.entries(commands)) {
    await call(client, command, `small ${command}`, ...args(ALL_BYTES, 0), ...args('', 1));
    await call(client, 'PEXPIRE', `small ${command}`, String(LONG_TTL_MS));
    await call(client, command, `large ${command}`, ...many.flatMap((i) => args(`element ${i}`, i)));
  }
}

/** Writes streams, other databases, bits, the effects of a script and the flags of keyspace notifications. */
async function writeVersion4(client: RespClient, prefix: string): Promise<void> {
  const count = prefix === 'checkpoint' ? 300 : 5;
  for (let i = 1; i <= count; i++) await call(client, 'XADD', `${prefix}:stream`, `${i}-1`, 'n', String(i));
  await call(client, 'XADD', `${prefix}:stream`, '*', ALL_BYTES, '');
  await call(client, 'EVAL', "return redis.call('HINCRBY', KEYS[1], 'runs', 2)", '1', `${prefix}:scripted`);
  const [other, swapped] = prefix === 'checkpoint' ? [3, 15] : [4, 14];
  const lines = `XDEL $:stream 2-1
    XGROUP CREATE $:stream readers 0
    XGROUP CREATE $:stream idle 3-1
    XGROUP CREATECONSUMER $:stream idle eve
    XREADGROUP GROUP readers ada COUNT 3 STREAMS $:stream >
    XACK $:stream readers 1-1
    XCLAIM $:stream readers bob 0 3-1
    XADD $:empty MAXLEN 0 7-7 a b
    PEXPIRE $:empty ${LONG_TTL_MS}
    SETBIT $:bits 100 1
    BITFIELD $:bits SET u8 0 200
    CONFIG SET notify-keyspace-events ${prefix === 'checkpoint' ? 'Kt' : 'Kz'}
    SELECT ${other}
    SET $:string a PX ${LONG_TTL_MS}
    HSET $:hash a 1
    XADD $:stream 1-1 a b
    SWAPDB ${other} ${swapped}
    RPUSH $:list a b
    SORT $:list ALPHA DESC STORE $:sorted
    COPY $:list $:copy DB 1`;
  for (const line of lines.split('\n')) await call(client, ...line.trim().replaceAll('$', prefix).split(' '));
}

/** Returns the id of a client session that has used sequence number 1. */
async function writeAllSorts(client: RespClient): Promise<string> {
  await call(client, 'SET', ALL_BYTES, ALL_BYTES);
  await call(client, 'SET', '', '');
  // This value is too large for one checkpoint chunk, so a checkpoint splits it into several segments.
  await call(client, 'SET', 'large', 'A large value. '.repeat(2_000));
  await call(client, 'MSET', 'one', '1', 'two', '2');
  await call(client, 'INCRBY', 'greatest', '9223372036854775807');
  await call(client, 'APPEND', 'one', ' and more');
  await call(client, 'SET', 'expires in 100 years', 'a', 'PX', String(LONG_TTL_MS));
  await call(client, 'SET', 'expires soon', 'b', 'PX', String(SHORT_TTL_MS));
  await call(client, 'SET', 'has expired', 'c', 'PX', '1');
  await call(client, 'SET', 'expires no more', 'd', 'EX', '100');
  await call(client, 'PERSIST', 'expires no more');
  await call(client, 'SET', 'deleted', 'e');
  await call(client, 'DEL', 'deleted');
  await call(client, 'SET', 'deleted later', 'f');
  const session = String(await call(client, 'SMALTI.SESSION'));
  await call(client, 'SMALTI.EXEC', session, '1', '0', 'INCRBY', 'counted once', '5');
  return session;
}
