import { setTimeout as sleep } from 'node:timers/promises';
import { PacedWorker } from '../load/paced-worker.ts';
import { fillKeys, runLoad } from '../load/run-load.ts';
import { processorTime } from '../processor-time.ts';
import { EtcdMembers } from '../systems/etcd.ts';
import { type Members, untilCaughtUp } from '../systems/members.ts';
import { SmaltiMembers } from '../systems/smalti.ts';
import { MANUAL_CHECKPOINTS } from './catch-up.ts';
import { listEtcds } from './peers.ts';
import type { Build, Contender, Measured, Row, RunSize } from './row.ts';

const ITEM_BYTES = 128;
const KEY_COUNT = 300_000;
const CONNECTIONS = 256;
/**
 * Every system is offered this rate. It is well below the slowest one's peak, so that latency does not
 * measure a backlog.
 */
const WRITES_PER_SECOND = 1_000;
/**
 * Pauses and latency windows are this many times longer than in other benchmarks, because p99 needs more
 * samples.
 */
const DURATION_FACTOR = 6;
/** The polling interval, long enough to barely affect the measurement. */
const POLL_INTERVAL_MS = 250;

const QUIET_LABEL = 'quiet';
const CHECKPOINT_LABEL = 'while a checkpoint is taken';
const JOIN_LABEL = 'while a member joins';

async function measure(
  members: Members,
  { share, warmMs, settleMs, ms }: RunSize,
): Promise<Map<string, Measured>> {
  const { endpoint } = members;
  const keys = KEY_COUNT * share;
  await fillKeys(endpoint, keys, ITEM_BYTES, { together: true });
  await runLoad({
    ...{ endpoint, operation: 'set', connections: CONNECTIONS, depth: 1, together: false },
    ...{ bytes: ITEM_BYTES, keys, time: { warmMs: 0, ms: warmMs }, pids: [] },
  });
  const load = new PacedWorker({
    endpoint,
    pace: { perSecond: WRITES_PER_SECOND, bytes: ITEM_BYTES, keys },
    connections: CONNECTIONS,
  });
  const measured = new Map<string, Measured>();
  const during = async (line: string, what: () => Promise<unknown>): Promise<void> => {
    await load.takeLatencies();
    const before = processorTime(members.pids);
    const began = performance.now();
    await what();
    const isLeftOut = members.wasStartDelayed?.() ?? false;
    const { count, p50, p99 } = await load.takeLatencies();
    const tookMs = performance.now() - began;
    measured.set(line, {
      value: (count * 1_000) / tookMs,
      latency: { p50, p99 },
      cpuUs: ((processorTime(members.pids) - before) * 1_000) / count,
      loadUs: null,
      isLeftOut,
      more: line === JOIN_LABEL ? { 'join s': tookMs / 1_000 } : {},
    });
  };
  try {
    await load.takeLatencies();
    // Warm up the checkpoint code too, as other benchmarks do for the code they measure.
    await members.checkpoint?.();
    await members.untilIdle();
    await sleep(DURATION_FACTOR * settleMs);
    await during(QUIET_LABEL, () => sleep(DURATION_FACTOR * ms));
    if (members.checkpoint !== undefined) {
      await during(CHECKPOINT_LABEL, async () => {
        const end = performance.now() + DURATION_FACTOR * ms;
        while (performance.now() < end) {
          await members.checkpoint?.();
          await members.untilIdle(POLL_INTERVAL_MS);
        }
      });
    }
    // Pause, so that the log compaction after the last checkpoint is not measured as part of the join.
    await sleep(DURATION_FACTOR * settleMs);
    await members.announceJoiner();
    await during(JOIN_LABEL, async () => {
      const target = await members.leaderApplied();
      members.join();
      await untilCaughtUp(members, target);
    });
    return measured;
  } finally {
    await load.kill();
  }
}

function measureOn(start: () => Promise<Members>): Contender['measure'] {
  return async (size) => {
    const members = await start();
    try {
      return await measure(members, size);
    } finally {
      await members.close();
    }
  };
}

export function steadyRow(builds: readonly Build[]): Row {
  const config = { checkpoints: MANUAL_CHECKPOINTS };
  return {
    name: 'steady',
    title: `Latency of SET, ${ITEM_BYTES} B, with ${WRITES_PER_SECOND.toLocaleString('en-US')} writes a second offered to each system, ${KEY_COUNT.toLocaleString('en-US')} keys`,
    unit: 'a second',
    isPaced: true,
    each: 'SET',
    lines: [QUIET_LABEL, CHECKPOINT_LABEL, JOIN_LABEL],
    contenders: [
      ...builds.map(({ name, about, root }) => ({
        name,
        about,
        needs: [],
        measure: measureOn(() => SmaltiMembers.start({ root, config })),
      })),
      ...listEtcds().map((etcd) => ({ ...etcd, measure: measureOn(() => EtcdMembers.start(etcd.program)) })),
    ],
  };
}
