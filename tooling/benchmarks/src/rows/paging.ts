import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { NODE_OPTIONS } from '../node-options.ts';
import { processorTime } from '../processor-time.ts';
import { residentMemory } from '../resident-memory.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { until, Worker } from '../systems/child.ts';
import type { MachineOptions, MachineReport, MachineTask } from '../systems/machine-member.ts';
import { FULL_COMPACTION } from './catch-up.ts';
import type { Build, Contender, Measured, Row } from './row.ts';

const ITEM_COUNT = 1_000_000;
const MIB = 1024 * 1024;
const PROGRAM = join(import.meta.dirname, '../systems/machine-member.ts');
const CASE_LABELS = {
  restart: 'restart until the first read',
  coldReads: 'then 10,000 scattered reads',
  warmReads: '1,000 reads of cached items',
  writes: '10,000 scattered writes and a checkpoint',
  catchUp: 'CPU time of a catch-up on 1,000 changes',
} as const;

function runTask(worker: Worker, task: MachineTask): Promise<MachineReport> {
  worker.send(task);
  return worker.next<MachineReport>();
}

function untilReported(worker: Worker, what: string, holds: (report: MachineReport) => boolean) {
  return until(what, async () => holds(await runTask(worker, { type: 'report' })), 50);
}

/**
 * Runs the cases on a follower, and the writes on the leader. CPU time and memory are those of that one
 * process.
 */
async function runCases(start: (index: number) => Worker, share: number): Promise<Map<string, Measured>> {
  const items = ITEM_COUNT * share;
  const workers = [0, 1, 2].map(start);
  const reports = await Promise.all(workers.map((worker) => worker.next<MachineReport>()));
  const leader = workers[reports.findIndex(({ leads }) => leads)];
  if (leader === undefined) throw new Error('the group has no leader');
  const index = workers.findIndex((worker) => worker !== leader);
  /** The log is kept back to the second-newest checkpoint, so compacting all of it takes two. */
  const compact = async (members: readonly Worker[]): Promise<number> => {
    const { applied } = await runTask(leader, { type: 'report' });
    for (let i = 0; i < 2; i++) {
      const { applied: before } = await runTask(leader, { type: 'report' });
      await runTask(leader, { type: 'checkpoint' });
      // A member that is still busy with one checkpoint may skip it for the next.
      for (const member of members)
        await untilReported(member, 'the checkpoint is stored', ({ marker }) => marker > before);
    }
    for (const member of members)
      await untilReported(member, 'the log is compacted', ({ pruned }) => pruned >= applied);
    return (await runTask(leader, { type: 'report' })).applied;
  };
  await runTask(leader, { type: 'write', items, count: items, round: 0 });
  await compact(workers);

  const measured = new Map<string, Measured>();
  /** @param work returns its duration, or null if its CPU time is the result. */
  const measure = async (
    line: string,
    { pid }: Worker,
    count: number,
    work: () => Promise<number | null>,
  ) => {
    const before = processorTime([pid]);
    const ms = await work();
    const cpuMs = processorTime([pid]) - before;
    const more = { MiB: residentMemory(pid) / MIB };
    measured.set(line, {
      value: ms ?? cpuMs,
      latency: null,
      cpuUs: (cpuMs * 1_000) / count,
      loadUs: null,
      more,
    });
  };

  await workers[index]?.kill();
  const follower = start(index);
  workers[index] = follower;
  await measure(CASE_LABELS.restart, follower, items, async () => (await follower.next<MachineReport>()).ms);
  const scattered = { items, count: 10_000, round: 1 };
  const read = async (count: number) => (await runTask(follower, { type: 'read', ...scattered, count })).ms;
  await measure(CASE_LABELS.coldReads, follower, scattered.count, () => read(scattered.count));
  // The chunks of 10,000 scattered items do not fit into the cache, but those of 1,000 do.
  await read(1_000);
  await measure(CASE_LABELS.warmReads, follower, 1_000, () => read(1_000));
  await measure(CASE_LABELS.writes, leader, scattered.count, async () => {
    const { ms } = await runTask(leader, { type: 'write', ...scattered, round: 2 });
    return ms + (await runTask(leader, { type: 'checkpoint' })).ms;
  });
  await compact(workers);

  follower.signal('SIGSTOP');
  await untilReported(leader, 'the follower is disconnected', ({ peers }) => peers === 1);
  const count = 1_000;
  await runTask(leader, { type: 'write', items, count, round: 3 });
  const target = await compact(workers.filter((worker) => worker !== follower));
  await measure(CASE_LABELS.catchUp, follower, count, async () => {
    follower.signal('SIGCONT');
    await untilReported(follower, 'the follower has caught up', ({ applied }) => applied >= target);
    return null;
  });
  return measured;
}

function contender({ name, about, root }: Build, paging: boolean): Contender {
  const measure: Contender['measure'] = async ({ share }) => {
    const scratch = makeScratch();
    const ports = await freePorts(3);
    const started: Worker[] = [];
    const start = (index: number): Worker => {
      const directory = join(scratch, String(index));
      const place: MachineOptions = { index, ports, directory, root, paging, checkpoints: FULL_COMPACTION };
      const worker = new Worker(process.execPath, [PROGRAM, JSON.stringify(place)], { NODE_OPTIONS });
      started.push(worker);
      return worker;
    };
    try {
      return await runCases(start, share);
    } finally {
      await Promise.all(started.map((worker) => worker.kill()));
      removeScratch(scratch);
    }
  };
  return { name, about, needs: [], measure };
}

export function pagingRow(builds: readonly Build[]): Row {
  return {
    name: 'paging',
    title: 'A custom state machine with a million items of 120 B, with and without paging',
    unit: 'ms',
    each: 'item',
    lines: Object.values(CASE_LABELS),
    contenders: [
      contender({ ...(builds[0] as Build), name: 'smalti with paging' }, true),
      ...builds.map((build) => contender(build, false)),
    ],
  };
}
