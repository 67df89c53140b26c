import type { Ancestry } from '@smalti/core-internal';
import { withInternals } from '@smalti/raft/internal';
import { snapshotSync } from '@smalti/snapshot-sync';
import { decodeMessage, type GroupMessage } from '@smalti/wire';
import { describe, expect, it } from 'vitest';
import {
  type TallyCluster,
  type TallyMember,
  type TallyOptions,
  tallyCluster,
} from '../../src/tally-cluster.ts';
import { TallyMachine } from '../../src/tally-machine.ts';

const { signal } = new AbortController();
const MINUTE_MS = 60_000;
const MAX_RESTARTS = 20;
/** With this timing, a leadership transfer lasts for many heartbeats. */
const SLOW_ELECTIONS = { heartbeatMs: 100, electionMinMs: 2_000 };

/** This machine gets a tick for each jump of time. */
class LeasingMachine extends TallyMachine {
  timeJumped(): void {}
}

const MACHINES = [
  ['without leases', () => new TallyMachine()],
  ['with leases', () => new LeasingMachine()],
] as const;

async function switchedCluster(options: TallyOptions): Promise<TallyCluster> {
  const cluster = await tallyCluster(options).ready();
  await cluster.sim.complete(
    withInternals((await cluster.untilLeader()).group).ancestry.switchLayout(signal),
  );
  return cluster;
}

async function agreedAncestry(cluster: TallyCluster): Promise<Ancestry> {
  await cluster.untilLeader();
  await cluster.converge();
  const [first, ...others] = cluster.running.map(({ group }) => withInternals(group).ancestry.current());
  for (const other of others) expect(other).toEqual(first);
  return first as Ancestry;
}

async function stepClocks(cluster: TallyCluster, ms: number, settleMs = 15_000): Promise<void> {
  for (const { sim } of cluster.members.values()) sim.wall.offset += ms;
  await cluster.sim.runFor(settleMs);
}

/**
 * Steps the clocks by a minute. The read makes an idle leader send heartbeats after it has noticed the step.
 */
async function stepClocksAndRead(cluster: TallyCluster, leader: TallyMember['group']): Promise<void> {
  await stepClocks(cluster, MINUTE_MS, 300);
  leader.query('word', 'strong').catch(() => {});
  await cluster.sim.runFor(300);
}

function dropMessages({ tap }: TallyCluster, ...types: GroupMessage['type'][]): void {
  tap.arrive = (deliver, _, bytes) => {
    if (!types.includes(decodeMessage(bytes).body.type)) deliver();
  };
}

describe.each(MACHINES)('the epochs of a machine %s', (_, machine) => {
  it('differ between two copies from their first entry, although the clocks are equal', async () => {
    const startCopy = async (byte: number): Promise<Ancestry> => {
      let isCopy = false;
      const wrap: TallyOptions['wrap'] = {
        platform: ({ random, ...rest }) => ({
          ...rest,
          host: 'höst'.repeat(20),
          random: {
            next: () => random.next(),
            bytes: (length) => random.bytes(length).map((each) => (isCopy ? each ^ byte : each)),
          },
        }),
      };
      const cluster = await switchedCluster({ size: 1, machine, wrap });
      cluster.kill('n1');
      await cluster.sim.runFor(MINUTE_MS);
      isCopy = true;
      await cluster.boot('n1');
      return agreedAncestry(cluster);
    };
    const [{ epochs: one }, { epochs: other }] = [await startCopy(1), await startCopy(2)];
    expect(one[0]).toEqual({ ...other[0], host: 'h?st'.repeat(16) });
    expect(one[1]).toEqual({ ...other[1], first: (one[0]?.first ?? 0) + 1, id: expect.any(String) });
    expect(one[1]?.id).not.toBe(other[1]?.id);
    // An election's tick holds the step too, because it may be committed without the term record.
    for (const { jumpMs } of one.slice(1)) expect(jumpMs).toBeCloseTo(MINUTE_MS, -2);
  });

  it('have no jump if a follower restarts in an idle group, and is elected', async () => {
    const cluster = await switchedCluster({ machine, checkpoints: { everyMs: 60 * MINUTE_MS } });
    await cluster.sim.runFor(MINUTE_MS);
    for (const { id } of await cluster.followers()) {
      await cluster.restart(id);
      await cluster.sim.runFor(2_000);
    }
    cluster.kill((await cluster.untilLeader()).id);
    await cluster.sim.runFor(5_000);
    const { epochs } = await agreedAncestry(cluster);
    expect(Math.max(...epochs.slice(1).map(({ jumpMs }) => jumpMs))).toBe(0);
  });

  it.each([
    [0, 'two voters'],
    [0, 'one voter'],
    [30_000, 'two voters'],
  ])('hold only the step of %i ms if the leader restarts, and %s elect it again', async (stepMs, voters) => {
    const cluster = await switchedCluster({ machine, checkpoints: { everyMs: 60 * MINUTE_MS } });
    if (voters === 'one voter') cluster.kill((await cluster.followers())[0].id);
    for (let restarts = 0, isReelected = false; !isReelected; restarts++) {
      expect(restarts, 'the restarted leader never won').toBeLessThan(MAX_RESTARTS);
      const earlierCount = (await agreedAncestry(cluster)).epochs.length;
      await cluster.sim.runFor(MINUTE_MS);
      const { id } = await cluster.untilLeader();
      cluster.kill(id);
      for (const other of cluster.ids) cluster.isolate(other);
      await cluster.boot(id);
      await stepClocks(cluster, stepMs);
      cluster.heal();
      isReelected = (await cluster.untilLeader()).id === id;
      const jumps = (await agreedAncestry(cluster)).epochs.slice(earlierCount).map(({ jumpMs }) => jumpMs);
      expect(jumps.at(-1)).toBeCloseTo(stepMs, -2);
      // If there is a step, the tick before the term record holds only an upper bound of it.
      expect(stepMs === 0 ? Math.max(...jumps) : Math.min(...jumps)).toBeCloseTo(stepMs, -2);
    }
  });

  it.each([
    ['log, because it is transferring its leadership', 'timeout-now'],
    ['replicate', 'append'],
  ] as const)('hold a step that the previous leader could not %s', async (_, dropped) => {
    const cluster = await switchedCluster({ machine, tap: {}, join: { timing: SLOW_ELECTIONS } });
    await cluster.converge();
    const { id, group } = await cluster.untilLeader();
    dropMessages(cluster, dropped);
    if (dropped === 'timeout-now') group.members.transfer().catch(() => {});
    await cluster.sim.runFor(10);
    await stepClocksAndRead(cluster, group);
    cluster.kill(id);
    dropMessages(cluster);
    expect((await agreedAncestry(cluster)).epochs.at(-1)?.jumpMs).toBeCloseTo(MINUTE_MS, -2);
  });

  it('hold a step that the leader could not log before it was deposed and elected again', async () => {
    const cluster = await switchedCluster({ machine, tap: {}, join: { timing: SLOW_ELECTIONS } });
    await cluster.converge();
    const leader = await cluster.untilLeader();
    let delayed = () => {};
    cluster.tap.arrive = (deliver, _, bytes) => {
      if (decodeMessage(bytes).body.type === 'timeout-now') delayed = deliver;
      else deliver();
    };
    const [target, other] = await cluster.followers();
    leader.group.members.transfer(target.id).catch(() => {});
    await cluster.sim.runFor(10);
    await stepClocksAndRead(cluster, leader.group);
    dropMessages(cluster, 'vote-reply');
    delayed();
    await cluster.until('the leader is deposed', () => leader.group.status().role !== 'leader');
    for (const { id } of [target, other]) cluster.kill(id);
    dropMessages(cluster);
    await cluster.boot(other.id, { timing: { ...SLOW_ELECTIONS, electionMaxMs: 60 * MINUTE_MS } });
    expect((await cluster.untilLeader()).id).toBe(leader.id);
    expect((await agreedAncestry(cluster)).epochs.at(-1)?.jumpMs).toBeCloseTo(MINUTE_MS, -2);
  });

  it('hold an outage whose first leader has replicated nothing', async () => {
    const cluster = await switchedCluster({ machine, tap: {}, join: { timing: SLOW_ELECTIONS } });
    await cluster.converge();
    await cluster.sim.runFor(1_000);
    for (const id of cluster.ids) cluster.kill(id);
    await cluster.sim.runFor(MINUTE_MS);
    dropMessages(cluster, 'append');
    for (const id of cluster.ids) await cluster.boot(id);
    const findLeader = () => cluster.running.find(({ group }) => group.status().role === 'leader');
    await cluster.until('a node leads', () => findLeader() !== undefined);
    await cluster.sim.runFor(400);
    cluster.kill(findLeader()?.id as string);
    dropMessages(cluster);
    expect((await agreedAncestry(cluster)).epochs.at(-1)?.jumpMs).toBeGreaterThan(MINUTE_MS);
  });

  it.each([
    [1, 2_000],
    [3, 2_000],
    [3, 30_000],
  ])('ignore the drift of %i idle nodes, and hold a whole step of %i ms', async (size, stepMs) => {
    const cluster = await switchedCluster({ size, machine, checkpoints: { everyMs: 60 * MINUTE_MS } });
    const before = await agreedAncestry(cluster);
    for (const { sim } of cluster.running) sim.wall.drift = 0.004;
    await cluster.sim.runFor(5 * MINUTE_MS);
    expect(await agreedAncestry(cluster)).toEqual(before);
    await stepClocks(cluster, stepMs);
    const { index, epochs } = await agreedAncestry(cluster);
    expect([index, epochs.length]).toEqual([before.index + 1, 2]);
    expect(epochs[1]?.jumpMs).toBeCloseTo(stepMs, -3);
  });
});

it.each([true, false])(
  'the ancestry survives compaction, an install and restarts (switched: %s)',
  async (isSwitched) => {
    const options = { checkpoints: { keepBytes: 0 }, sync: () => [snapshotSync()] };
    const cluster = await (isSwitched ? switchedCluster(options) : tallyCluster(options).ready());
    const [[lagging], { group }] = [await cluster.followers(), await cluster.untilLeader()];
    withInternals(group).ancestry.requireDates();
    cluster.kill(lagging.id);
    await stepClocks(cluster, -60 * MINUTE_MS);
    const before = await agreedAncestry(cluster);
    expect(Math.round(before.leadMs / MINUTE_MS)).toBe(60);
    // The machine's time is still ahead, which the status must show.
    expect(Math.round((group.status().clock.aheadMs ?? 0) / MINUTE_MS)).toBe(-60);
    for (let count = 0; count < 3; count++) {
      await cluster.sim.complete(group.execute('word'));
      await cluster.sim.complete(group.checkpoints.take());
    }
    await cluster.until('the log is compacted', () => (group.log?.base ?? 0) > before.index);
    await cluster.boot(lagging.id);
    expect(await agreedAncestry(cluster)).toMatchObject({ leadMs: before.leadMs, epochs: before.epochs });
    for (const id of cluster.ids) await cluster.restart(id);
    const after = await agreedAncestry(cluster);
    expect([after.epochs.slice(0, 2), Math.round(after.leadMs / MINUTE_MS)]).toEqual([before.epochs, 60]);
  },
);

it('a replica whose machine has failed keeps its ancestry, so that the applied entries can be archived', async () => {
  const cluster = await switchedCluster({ size: 1 });
  const [before, { group, machine }] = [await agreedAncestry(cluster), cluster.member('n1')];
  machine.counts = null as never;
  await expect(cluster.sim.complete(group.execute('word'))).rejects.toThrow();
  await cluster.sim.runFor(10_000);
  expect(withInternals(group).ancestry.current()).toEqual(before);
  await expect(withInternals(group).ancestry.appendEntry(signal)).rejects.toThrow('has stopped applying');
});

it('a group logs no calendar offset until it needs dates, and dates nothing before that offset is applied', async () => {
  const cluster = await tallyCluster({ size: 1 }).ready();
  const before = await agreedAncestry(cluster);
  await stepClocks(cluster, -MINUTE_MS);
  expect(await agreedAncestry(cluster)).toEqual(before);
  const port = withInternals(cluster.member('n1').group).ancestry;
  port.requireDates();
  expect(port.current()).toBeNull();
  await cluster.sim.runFor(1_000);
  expect(port.current()?.leadMs).toBeCloseTo(MINUTE_MS, -2);
});

describe('the switch', () => {
  it('does not wait for an absent member, needs a new checkpoint, and is logged once', async () => {
    const cluster = await tallyCluster().ready();
    const [[{ id }, other], { group }] = [await cluster.followers(), await cluster.untilLeader()];
    const [port, { sim }] = [withInternals(group).ancestry, cluster];
    await expect(withInternals(other.group).ancestry.switchLayout(signal)).rejects.toThrow('does not lead');
    cluster.kill(id);
    await sim.complete(group.checkpoints.take());
    const { index } = await agreedAncestry(cluster);
    await sim.complete(Promise.all([port.switchLayout(signal), port.switchLayout(signal)]));
    await sim.complete(port.appendEntry(signal));
    expect(await agreedAncestry(cluster)).toMatchObject({ index: index + 2, epochs: [{ first: index + 1 }] });
    expect((await sim.complete(group.checkpoints.take())).marker.index).toBe(index + 3);
    expect((await agreedAncestry(cluster)).index).toBe(index + 5);
    cluster.kill(other.id);
    await expect(sim.complete(port.appendEntry(signal))).rejects.toThrow('does not lead');
  });
});
