import { PacedWorker } from '../load/paced-worker.ts';
import { fillKeys } from '../load/run-load.ts';
import { processorTime } from '../processor-time.ts';
import { bareTransfer } from '../systems/bare-transfer.ts';
import { EtcdMembers } from '../systems/etcd.ts';
import { loopbackBytes } from '../systems/loopback.ts';
import { type Members, untilCaughtUp } from '../systems/members.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { BARE_TRANSFER, listEtcds } from './peers.ts';
import type { Build, Contender, Measured, Row, RunSize } from './row.ts';

/** Checkpoints are taken only on request. */
export const MANUAL_CHECKPOINTS = { everyMs: 86_400_000, everyBytes: 2 ** 40, everyEntries: 1_000_000_000 };
/**
 * Lifts the checkpoint rate limit that older builds have by default, because checkpoint creation is not what
 * is measured.
 */
const UNTHROTTLED = { cutBytesPerSecond: 2 ** 40, abandonMs: 86_400_000 };
export const FULL_COMPACTION = { ...MANUAL_CHECKPOINTS, ...UNTHROTTLED, keepBytes: 0 };
/**
 * Snapshot intervals for etcd: one so long that no member ever needs a snapshot, and one so short that a new
 * member always does.
 */
const SNAPSHOT_NEVER = 100_000_000;
export const SNAPSHOT_OFTEN = 1_000;
/**
 * The label of the result line that gives the time from the new member's first request for data until it is
 * online.
 */
const TRANSFER_LABEL = 'the transfer alone';

/** The heading of the CPU time of all members but the one that catches up. */
export const PROVIDERS_CPU = "providers' CPU s";

/**
 * Calls `what` and waits until the watched member has caught up. Returns the elapsed time, the CPU time and
 * the traffic.
 */
export async function timeCatchUp(members: Members, what: () => void, operations: number): Promise<Measured> {
  const target = await members.leaderApplied();
  const read = () => ({
    ms: performance.now(),
    bytes: loopbackBytes(),
    cpuMs: new Map(members.pids.map((pid) => [pid, processorTime([pid])])),
  });
  const before = read();
  let after = before;
  what();
  await untilCaughtUp(members, target, () => {
    after = read();
  });
  const cpuMsOf = (pid: number): number => (after.cpuMs.get(pid) ?? 0) - (before.cpuMs.get(pid) ?? 0);
  const cpuMs = members.pids.reduce((sum, pid) => sum + cpuMsOf(pid), 0);
  return {
    value: after.ms - before.ms,
    latency: null,
    cpuUs: (cpuMs * 1_000) / operations,
    loadUs: null,
    more: {
      'MB sent': (after.bytes - before.bytes) / 1e6,
      [PROVIDERS_CPU]: (cpuMs - cpuMsOf(members.watched.pid)) / 1_000,
    },
    isLeftOut: members.wasStartDelayed?.() ?? false,
  };
}

type Scenario = (members: Members, size: RunSize) => Promise<Measured>;

interface Start {
  readonly smalti: object;
  readonly etcd: number | null;
}

function contenders(builds: readonly Build[], line: string, start: Start, scenario: Scenario): Contender[] {
  const play =
    (open: () => Promise<Members>): Contender['measure'] =>
    async (size) => {
      const members = await open();
      try {
        const whole = await scenario(members, size);
        const { transferMs = null } = members;
        const lines = new Map([[line, whole]]);
        // CPU time is known only for the whole catch-up.
        if (transferMs !== null)
          lines.set(TRANSFER_LABEL, { ...whole, value: transferMs, cpuUs: null, more: {} });
        return lines;
      } finally {
        await members.close();
      }
    };
  return [
    ...builds.map(({ name, about, root }) => ({
      name,
      about,
      needs: [],
      measure: play(() => SmaltiMembers.start({ root, config: start.smalti })),
    })),
    ...listEtcds().map((etcd) => ({
      ...etcd,
      measure: play(() => EtcdMembers.start(etcd.program, start.etcd)),
    })),
  ];
}

export function logCatchUpRow(builds: readonly Build[]): Row {
  const [entries, bytes] = [300_000, 128];
  const line = '300,000 entries';
  const start: Start = { smalti: { sync: 'replay', checkpoints: FULL_COMPACTION }, etcd: SNAPSHOT_NEVER };
  return {
    name: 'log',
    title: `Catch-up by log replay, entries of ${bytes} B`,
    unit: 'ms',
    each: 'entry',
    lines: [line],
    contenders: contenders(builds, line, start, async (members, { share }) => {
      await fillKeys(members.endpoint, 1_000, bytes);
      members.pause();
      await fillKeys(members.endpoint, entries * share, bytes);
      return timeCatchUp(members, () => members.resume(), entries * share);
    }),
  };
}

interface JoinDataset {
  readonly name: string;
  readonly values: string;
  readonly line: string;
  readonly keys: number;
  readonly bytes: number;
  /** The write rate during the join. Default 0. */
  readonly perSecond?: number;
}

function joinRow(
  builds: readonly Build[],
  { name, values, line, keys, bytes, perSecond = 0 }: JoinDataset,
): Row {
  const start: Start = { smalti: { checkpoints: FULL_COMPACTION }, etcd: SNAPSHOT_OFTEN };
  const scenario: Scenario = async (members, { share }) => {
    const { endpoint } = members;
    await fillKeys(endpoint, keys * share, bytes, { together: true });
    await members.compactLogs();
    await members.untilIdle();
    await members.announceJoiner();
    const join = (): Promise<Measured> => timeCatchUp(members, () => members.join(), keys * share);
    if (perSecond === 0) return join();
    const load = new PacedWorker({
      endpoint,
      pace: { perSecond, bytes, keys: keys * share },
      connections: 64,
    });
    try {
      await load.takeLatencies();
      const measured = await join();
      const { p50, p99 } = await load.takeLatencies();
      return { ...measured, latency: { p50, p99 } };
    } finally {
      await load.kill();
    }
  };
  const during = perSecond === 0 ? '' : ', during writes';
  const ceiling: Contender = {
    ...BARE_TRANSFER,
    measure: async ({ share }) =>
      new Map([[TRANSFER_LABEL, await bareTransfer(keys * share * bytes, keys * share)]]),
  };
  return {
    name,
    title: `Catch-up of a new member by snapshot, ${values} values${during}, timed from process start`,
    unit: 'ms',
    each: 'key',
    lines: [line, TRANSFER_LABEL],
    contenders: [...contenders(builds, line, start, scenario), ceiling],
  };
}

export function joinLargeRow(builds: readonly Build[]): Row {
  const line = '10,000 keys of 10 kB';
  return joinRow(builds, { name: 'join-large', values: 'large', line, keys: 10_000, bytes: 10_000 });
}

export function joinSmallRow(builds: readonly Build[]): Row {
  const line = '1,000,000 keys of 100 B';
  return joinRow(builds, { name: 'join-small', values: 'small', line, keys: 1_000_000, bytes: 100 });
}

export function joinBusyRow(builds: readonly Build[]): Row {
  const line = '1,000,000 keys of 100 B, 1,000 writes a second';
  return joinRow(builds, {
    name: 'join-busy',
    values: 'small',
    line,
    keys: 1_000_000,
    bytes: 100,
    perSecond: 1_000,
  });
}

function createRestartRow(builds: readonly Build[], keys: number): Omit<Row, 'name' | 'title'> {
  const bytes = 48;
  const line = `${keys.toLocaleString('en-US')} keys of ${bytes} B`;
  const start: Start = { smalti: { checkpoints: UNTHROTTLED }, etcd: null };
  return {
    unit: 'ms',
    each: 'key',
    lines: [line],
    contenders: contenders(builds, line, start, async (members, { share }) => {
      await fillKeys(members.endpoint, keys * share, bytes, { together: true });
      await members.untilIdle();
      await members.crash();
      return timeCatchUp(members, () => members.restart(), keys * share);
    }),
  };
}

export function restartRow(builds: readonly Build[]): Row {
  const title = 'Restart after a kill, timed from process start';
  return { name: 'restart', title, ...createRestartRow(builds, 1_000_000) };
}

/**
 * With default settings, the keys of {@link restartRow} do not yet cause a checkpoint, so that row times a
 * replay of the log.
 */
export function restartCheckpointRow(builds: readonly Build[]): Row {
  const [keys, bytes, line] = [1_000_000, 100, '1,000,000 keys of 100 B'];
  const start: Start = { smalti: { checkpoints: FULL_COMPACTION }, etcd: SNAPSHOT_OFTEN };
  return {
    name: 'restart-checkpoint',
    title: 'Restart from a checkpoint after a kill, timed from process start',
    unit: 'ms',
    each: 'key',
    lines: [line],
    contenders: contenders(builds, line, start, async (members, { share }) => {
      await fillKeys(members.endpoint, keys * share, bytes, { together: true });
      await members.compactLogs();
      await members.untilIdle();
      await members.crash();
      return timeCatchUp(members, () => members.restart(), keys * share);
    }),
  };
}

/** This benchmark omits etcd, because three etcd members would need more than 20 GiB. */
export function restartManyRow(builds: readonly Build[]): Row {
  const title = 'Restart after a kill, ten million keys';
  const row = createRestartRow(builds, 10_000_000);
  const withoutEtcd = row.contenders.slice(0, builds.length);
  return { name: 'restart-10m', title, slow: true, ...row, contenders: withoutEtcd };
}
