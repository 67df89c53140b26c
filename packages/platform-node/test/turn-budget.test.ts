import { TimeSlice } from '@smalti/core/steps';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { NodeScheduler } from '../src/scheduler.ts';

const loop = vi.hoisted(() => ({ now: 0, idleMs: 0, immediates: [] as (() => void)[], onReply() {} }));

vi.mock('node:perf_hooks', () => ({
  default: {
    performance: {
      get nodeTiming() {
        return { idleTime: loop.idleMs };
      },
    },
  },
}));
vi.mock('../src/real-timers.ts', () => ({
  performance: { now: () => loop.now },
  setImmediate(work: () => void) {
    loop.immediates.push(work);
    return { unref() {} };
  },
}));
// A disk call of 8 ms is always pending, as the syncs of a busy log are.
vi.mock('../src/threads/thread-claim.ts', () => ({
  completeDiskCall(maxMs: number) {
    loop.now += Math.min(maxMs, 8);
    if (maxMs >= 8) loop.onReply();
    return maxMs >= 8;
  },
}));

beforeEach(() => {
  vi.resetModules();
  Object.assign(loop, { now: 0, idleMs: 0, immediates: [], onReply() {} });
});

async function createSchedulers(count: number): Promise<NodeScheduler[]> {
  const { NodeScheduler } = await import('../src/scheduler.ts');
  return Array.from({ length: count }, () => new NodeScheduler());
}

/** Runs 30 turns with one job for each node, and returns the time by which each turn delays the host. */
function runTurns(nodes: NodeScheduler[], job: (node: NodeScheduler) => void, { busyMs = 0, idleMs = 0 }) {
  return Array.from({ length: 30 }, () => {
    loop.now += busyMs + idleMs;
    loop.idleMs += idleMs;
    const began = loop.now;
    for (const node of nodes) job(node);
    for (const work of loop.immediates.splice(0)) work();
    return loop.now - began;
  });
}

function workBriefly({ pacer }: NodeScheduler): void {
  loop.now += 0.1;
  pacer.worked(0.1);
}

function workWholeSlice(node: NodeScheduler): void {
  const slice = new TimeSlice({ now: () => loop.now }, node, { ms: 1, most: 1 });
  do loop.now += 1;
  while (!slice.did(1));
  node.pacer.worked(slice.elapsedMs);
}

describe.each([1, 3, 5])('a process with %d nodes', (count) => {
  it.each([
    ['waits for disks', workBriefly],
    ['extends time slices', workWholeSlice],
  ])('%s within one budget, and only while turns are long', async (_, job) => {
    const nodes = await createSchedulers(count);
    // Each job makes at least one step of up to 1 ms.
    const slackMs = count + 1;
    const delays = runTurns(nodes, job, { busyMs: 100 });
    expect(delays.at(-1)).toBeGreaterThan(100 / 3 - slackMs);
    expect(Math.max(...delays)).toBeLessThan(100 / 3 + slackMs);
    expect(Math.max(...runTurns(nodes, job, { busyMs: 500 }))).toBeLessThan(50 + slackMs);
    expect(Math.max(...runTurns(nodes, job, { busyMs: 1 }).slice(1))).toBeLessThan(slackMs);
  });

  it.each([{ idleMs: 500 }, { busyMs: 25 }])('never waits for a disk in turns of %j', async (turn) => {
    const delays = runTurns(await createSchedulers(count), workBriefly, turn);
    expect(Math.max(...delays)).toBeCloseTo(0.1 * count);
  });

  it('never waits for a disk without background work, even in long turns', async () => {
    // Applying entries asks for longer time slices, but is not background work.
    const apply = ({ pacer }: NodeScheduler) => void pacer.extendSlice(0, 0);
    expect(Math.max(...runTurns(await createSchedulers(count), apply, { busyMs: 100 }))).toBe(0);
  });

  it("runs the end-of-turn work of every node after each of a disk's replies", async () => {
    const nodes = await createSchedulers(count);
    const pendingCounts: number[] = [];
    let pending = 0;
    loop.onReply = () => {
      pendingCounts.push(pending);
      pending += nodes.length;
      for (const node of nodes) node.endOfTurn(() => pending--);
    };
    runTurns(nodes, workBriefly, { busyMs: 100 });
    expect(new Set(pendingCounts)).toEqual(new Set([0]));
  });
});
