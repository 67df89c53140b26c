/**
 * These rows measure a member beside a busy application: see "A busy host" in docs/reference/benchmarks.md.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { ApplicationGroup, type GroupSettings } from '../busy-host/application-group.ts';
import type { Disturbance } from '../busy-host/disturbances.ts';
import { startRedis } from '../systems/server.ts';
import { ROOT } from '../systems/smalti.ts';
import { REDIS } from './peers.ts';
import type { Build, Contender, Measured, Row, RunSize } from './row.ts';

const DISTURBANCES: Readonly<Record<string, Disturbance>> = {
  quiet: {},
  'pool jobs wait 1.1 s': { poolWaitMs: 1_100 },
  'turns of 100 ms': { turnMs: 100 },
  'turns of 300 ms': { turnMs: 300 },
};
const HUNG_DISK_LINE = "quiet, and the leader's disk hangs";
const FAILOVER_LINES = [...Object.keys(DISTURBANCES), HUNG_DISK_LINE];
const ELECTIONS_COLUMN = 'elections without a fault';
const ONLY_TIME = { latency: null, cpuUs: null, loadUs: null };

/** The default TTL. A lock that is still held this long after a fault has been renewed since. */
const LOCK_TTL_MS = 10_000;
const MAX_FAILOVER_MS = 30_000;
const WRITE_INTERVAL_MS = 500;
/** The application that times a failover writes more often. */
const PROBE_INTERVAL_MS = 100;
const POLL_INTERVAL_MS = 250;

function listContenders(
  builds: readonly Build[],
  needs: Contender['needs'],
  measure: (settings: GroupSettings, size: RunSize) => Promise<Map<string, Measured>>,
): Contender[] {
  return builds.flatMap(({ name, about, root }) =>
    [false, true].map((isInWorker) => ({
      name: isInWorker ? `${name} in a Worker` : name,
      about,
      needs,
      measure: (size: RunSize) => measure({ root, isInWorker }, size),
    })),
  );
}

/** Times the writes of a follower's application. They go to Redis if `redisPort` is given. */
async function measureWrites(
  settings: GroupSettings,
  { settleMs }: RunSize,
  redisPort?: number,
): Promise<Map<string, Measured>> {
  await using group = await ApplicationGroup.start(settings);
  if (redisPort !== undefined) await group.callAll('useRedis', redisPort);
  await group.callAll('timeWrites', settleMs);
  const measured = new Map<string, Measured>();
  let roles = await group.readRoles();
  for (const [line, disturbance] of Object.entries(DISTURBANCES)) {
    const { followers, term } = roles;
    await group.callAll('disturb', disturbance);
    const { medianMs, failed } = await followers[0].call('timeWrites', settleMs);
    roles = await group.readRoles();
    const elections = redisPort === undefined ? { [ELECTIONS_COLUMN]: roles.term - term } : {};
    measured.set(line, { ...ONLY_TIME, value: medianMs, counts: { 'failed writes': failed, ...elections } });
  }
  return measured;
}

export function busyWriteRow(builds: readonly Build[]): Row {
  const redis: Contender = {
    ...REDIS,
    async measure(size) {
      const server = await startRedis();
      try {
        return await measureWrites({ root: ROOT, isInWorker: false }, size, server.endpoint.port);
      } finally {
        await server.close();
      }
    },
  };
  return {
    name: 'busy-write',
    title: 'A write in a busy application',
    unit: 'ms',
    showsBest: true,
    each: 'write',
    lines: Object.keys(DISTURBANCES),
    contenders: [...listContenders(builds, [], measureWrites), redis],
  };
}

async function measureFailover(group: ApplicationGroup, line: string, size: RunSize): Promise<Measured> {
  await group.callAll('acquireLock');
  const undisturbed = await group.readRoles();
  await group.callAll('startLoad', WRITE_INTERVAL_MS);
  await group.callAll('disturb', DISTURBANCES[line] ?? {});
  // The fault comes at a random point between two renewals of the locks.
  await pause(size.warmMs + (Math.random() * size.share * LOCK_TTL_MS) / 3);

  const { leader, leaderId, followers, term } = await group.readRoles();
  await followers[0].call('startLoad', PROBE_INTERVAL_MS);
  if (line === HUNG_DISK_LINE) await leader.hangDisk();
  else leader.signal('SIGKILL');
  const faultAt = Date.now();
  await pause(size.share * LOCK_TTL_MS);
  let failoverMs: number | null = null;
  while (failoverMs === null && Date.now() - faultAt < MAX_FAILOVER_MS) {
    await pause(POLL_INTERVAL_MS);
    failoverMs = await followers[0].call('findFailoverMs', faultAt, leaderId);
  }
  const locks = await Promise.all(followers.map((each) => each.call('holdsLock')));
  return {
    ...ONLY_TIME,
    value: failoverMs ?? MAX_FAILOVER_MS,
    counts: {
      [ELECTIONS_COLUMN]: term - undisturbed.term,
      'locks kept': locks.filter((isHeld) => isHeld).length,
      'locks lost': locks.filter((isHeld) => !isHeld).length,
    },
    warnings: [
      ...(leaderId === null ? ['the group had no leader before the fault'] : []),
      ...(failoverMs === null ? [`a round without a failover counts as ${MAX_FAILOVER_MS / 1_000} s`] : []),
    ],
  };
}

/**
 * Gives each test case a group. The groups mostly wait, so they are measured at the same time, once all have
 * started.
 */
async function measureFailovers(settings: GroupSettings, size: RunSize): Promise<Map<string, Measured>> {
  await using running = new AsyncDisposableStack();
  const groups: [string, ApplicationGroup][] = [];
  for (const line of FAILOVER_LINES) {
    const group = running.use(
      await ApplicationGroup.start({ ...settings, canHangDisks: line === HUNG_DISK_LINE }),
    );
    groups.push([line, group]);
  }
  await Promise.all(groups.map(([, group]) => group.callAll('readLeadership')));
  return new Map(
    await Promise.all(
      groups.map(async ([line, group]) => [line, await measureFailover(group, line, size)] as const),
    ),
  );
}

export function busyFailoverRow(builds: readonly Build[]): Row {
  const compiler = { what: 'gcc', install: 'apt-get install build-essential' };
  return {
    name: 'busy-failover',
    title: 'A failover in a busy application',
    unit: 'ms',
    showsBest: true,
    each: 'failover',
    slow: true,
    lines: FAILOVER_LINES,
    contenders: listContenders(builds, [compiler], measureFailovers),
  };
}
