import { describe, expect, it } from 'vitest';
import { capture, counterCluster } from '../../src/counter-cluster.ts';
import { type Lease, LeaseMachine } from '../../src/leases.ts';
import { type Member, SimCluster } from '../../src/sim-cluster.ts';

class LeaseCluster extends SimCluster<Lease, string, boolean, LeaseMachine> {
  constructor(seed = 1) {
    super({ size: 3, machine: () => new LeaseMachine(), simulation: { seed } });
  }

  /** Returns the leader and one of its followers. */
  async leaderAndFollower(): Promise<readonly [leader: LeaseMember, follower: LeaseMember]> {
    const leader = await this.untilLeader();
    const [follower] = this.others(leader);
    if (follower === undefined) throw new Error('no follower');
    return [leader, follower];
  }

  takeLease(member: LeaseMember, name: string, ms: number): Promise<unknown> {
    return this.sim.complete(member.group.execute({ name, ms }));
  }

  async isHeld(member: LeaseMember, name: string): Promise<boolean> {
    return (await this.sim.complete(member.group.query(name, 'strong'))).result;
  }

  expectEqual(): void {
    const [first, ...others] = this.running;
    for (const other of others) expect(other.machine.history).toEqual(first?.machine.history);
  }
}

const HOUR_MS = 3_600_000;
/**
 * The time until a leader whose clock has jumped learns the clock readings of the other nodes, in
 * milliseconds.
 */
const PROPAGATION_MS = 1_000;

type LeaseMember = Member<Lease, string, boolean, LeaseMachine>;

/** Makes the node's clock jump, without any notification. */
function jumpClock(member: LeaseMember, ms: number): void {
  member.sim.wall.offset += ms;
}

function groupTime({ group }: LeaseMember): number {
  return group.status().clock.groupTime ?? Number.NaN;
}

/**
 * Makes all clocks jump, as after the hosts were suspended, and waits until the leader has learned the new
 * readings.
 */
async function jumpAll(cluster: LeaseCluster, ms: number): Promise<void> {
  for (const member of cluster.running) jumpClock(member, ms);
  await cluster.sim.runFor(PROPAGATION_MS);
}

describe('group time', () => {
  it.each([
    [-11_000, 0],
    [11_000, 0],
    [0, -11_000],
    [0, 11_000],
  ])(
    'H18: is the same on all nodes, with a follower %i ms off and its leader %i ms',
    async (ofOne, ofLeader) => {
      const cluster = await new LeaseCluster().ready();
      const [leader, follower] = await cluster.leaderAndFollower();
      jumpClock(follower, ofOne);
      jumpClock(leader, ofLeader);
      await cluster.takeLease(follower, 'a', 5_000);
      await cluster.sim.runFor(4_900);
      for (const member of cluster.running) expect(await cluster.isHeld(member, 'a'), member.id).toBe(true);
      await cluster.sim.runFor(200);
      for (const member of cluster.running) expect(await cluster.isHeld(member, 'a'), member.id).toBe(false);
      await cluster.takeLease(follower, 'b', 5_000);
      await cluster.converge();
      cluster.expectEqual();
      const times = leader.machine.history.map(({ time }) => time);
      expect(times).toEqual([...times].sort((a, b) => a - b));
    },
  );

  it.each([6 * HOUR_MS, -6 * HOUR_MS])('H18: is not moved by one clock that is %i ms off', async (off) => {
    const cluster = await new LeaseCluster().ready();
    for (const id of cluster.ids) {
      const leader = await cluster.untilLeader();
      await cluster.takeLease(leader, id, 600_000);
      jumpClock(leader, off);
      await cluster.takeLease(leader, 'short', 1_000);
      await cluster.sim.runFor(1_100);
      expect(await cluster.isHeld(leader, 'short')).toBe(false);
      expect(await cluster.isHeld(leader, id)).toBe(true);
      const { aheadMs } = leader.group.status().clock;
      expect(Math.abs((aheadMs ?? 0) - off)).toBeLessThan(100);
      jumpClock(leader, -off);
      expect(Math.abs(leader.group.status().clock.aheadMs ?? 1_000)).toBeLessThan(100);
      cluster.crash(leader.id);
      await cluster.untilLeader();
      await cluster.boot(leader.id);
    }
  });

  it('H18: advances while all clocks are behind it', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader, follower] = await cluster.leaderAndFollower();
    for (const member of cluster.running) jumpClock(member, -6 * HOUR_MS);
    await cluster.takeLease(follower, 'a', 1_000);
    expect(await cluster.isHeld(follower, 'a')).toBe(true);
    await cluster.sim.runFor(1_100);
    expect(await cluster.isHeld(follower, 'a')).toBe(false);
    for (const { group } of [leader, follower])
      expect(Math.round((group.status().clock.aheadMs ?? 0) / HOUR_MS)).toBe(-6);
  });

  it('H18: includes the time for which all machines slept, under the same leader and under a new one', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader] = await cluster.leaderAndFollower();
    await cluster.takeLease(leader, 'a', HOUR_MS);
    await jumpAll(cluster, 2 * HOUR_MS);
    expect(await cluster.isHeld(leader, 'a')).toBe(false);
    await cluster.takeLease(leader, 'b', HOUR_MS);
    cluster.crash(leader.id);
    for (const member of cluster.running) jumpClock(member, 2 * HOUR_MS);
    const successor = await cluster.untilLeader();
    expect(await cluster.isHeld(successor, 'b')).toBe(false);
  });

  it('H18: follows clocks that are set one after the other while the group is idle', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader] = await cluster.leaderAndFollower();
    await cluster.takeLease(leader, 'a', HOUR_MS);
    await cluster.sim.runFor(5_000);
    for (const member of [leader, ...cluster.others(leader)]) {
      jumpClock(member, 8 * HOUR_MS);
      await cluster.sim.runFor(5_000);
    }
    await cluster.sim.runFor(10_000);
    expect(leader.group.status().clock.aheadMs).toBeLessThan(100);
    expect(await cluster.isHeld(leader, 'a')).toBe(false);
  });

  it('H18: does not go back with a new leader whose clock is behind', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader] = await cluster.leaderAndFollower();
    for (const other of cluster.others(leader)) jumpClock(other, -11_000);
    await cluster.takeLease(leader, 'a', 1_000);
    await cluster.sim.runFor(1_100);
    expect(await cluster.isHeld(leader, 'a')).toBe(false);
    await cluster.takeLease(leader, 'b', 10_000);
    cluster.crash(leader.id);
    const successor = await cluster.untilLeader();
    expect(await cluster.isHeld(successor, 'a')).toBe(false);
    expect(await cluster.isHeld(successor, 'b')).toBe(true);
    await cluster.takeLease(successor, 'c', 1);
    // Every node's clock is still behind group time, but group time keeps advancing.
    await cluster.sim.runFor(10_100);
    expect(await cluster.isHeld(successor, 'b')).toBe(false);
    await cluster.boot(leader.id);
    await cluster.converge();
    cluster.expectEqual();
    const { history } = successor.machine;
    for (const [i, { time }] of history.entries())
      expect(time).toBeGreaterThanOrEqual(history[i - 1]?.time ?? 0);
  });
});

describe('ticks', () => {
  it('are written once per deadline, when the leader’s clock has passed it', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader, follower] = await cluster.leaderAndFollower();
    await cluster.takeLease(follower, 'a', 1_000);
    await cluster.takeLease(follower, 'b', 30_000);
    const { last } = leader.group.status().log;
    await cluster.sim.runFor(900);
    expect(leader.group.status().log.last).toBe(last);
    await cluster.sim.runFor(200);
    for (const { machine } of cluster.running)
      expect([machine.ticks, machine.query('a')]).toEqual([1, false]);
    await cluster.sim.runFor(28_000);
    expect(leader.group.status().log.last).toBe(last + 1);
    await cluster.sim.runFor(60_000);
    for (const { machine } of cluster.running)
      expect([machine.ticks, machine.query('b')]).toEqual([2, false]);
    expect(leader.group.status().log.last).toBe(last + 2);
    cluster.expectEqual();
  });

  it('are not committed in a group whose machine has no deadline', async () => {
    const leases = await new LeaseCluster().ready();
    const counter = await counterCluster().ready();
    for (const cluster of [leases, counter]) {
      const { group } = await cluster.untilLeader();
      const { last } = group.status().log;
      await cluster.sim.runFor(60_000);
      expect(group.status().log.last).toBe(last);
    }
    for (const member of leases.running) expect(await leases.isHeld(member, 'a')).toBe(false);
    expect((await leases.untilLeader()).group.status().log.last).toBe(2);
  });

  it('come before a strong read past the deadline, on any node', async () => {
    for (const at of ['leader', 'follower'] as const) {
      const cluster = await new LeaseCluster().ready();
      const [leader, follower] = await cluster.leaderAndFollower();
      const asked = at === 'leader' ? leader : follower;
      await cluster.takeLease(leader, 'a', 100_000);
      await cluster.takeLease(leader, 'b', 200_000);
      expect(await cluster.isHeld(asked, 'a')).toBe(true);
      // The leader's timer is not due yet, so only the reads can trigger the expiry check.
      await jumpAll(cluster, 150_000);
      const answers = ['a', 'b', 'a'].map((name) => asked.group.query(name, 'strong'));
      const results = (await cluster.sim.complete(Promise.all(answers))).map(({ result }) => result);
      expect(results).toEqual([false, true, false]);
      await jumpAll(cluster, 100_000);
      expect(await cluster.isHeld(asked, 'b')).toBe(false);
      await cluster.converge();
      for (const { machine } of cluster.running) expect(machine.ticks).toBe(2);
      cluster.expectEqual();
    }
  });

  it('cover a read that arrives while the tick for an earlier deadline is in flight', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader] = await cluster.leaderAndFollower();
    await cluster.takeLease(leader, 'a', 1_000);
    const [{ time } = { time: 0 }] = leader.machine.history;
    await cluster.takeLease(leader, 'b', time + 1_010 - groupTime(leader));
    for (const { id } of cluster.others(leader))
      cluster.sim.network.setDirection(id, leader.id, { delay: [30, 30] });
    const { last } = leader.group.status().log;
    expect(await cluster.sim.runUntil(() => leader.group.status().log.last > last, 2_000)).toBe(true);
    await cluster.sim.runFor(20);
    expect(leader.machine.ticks).toBe(0);
    const { result } = await cluster.sim.complete(leader.group.query('b', 'strong'));
    expect(result).toBe(false);
    expect(leader.machine.ticks).toBe(2);
  });

  it('come between a read and the next command of the same handle', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader] = await cluster.leaderAndFollower();
    await cluster.takeLease(leader, 'a', 100_000);
    await jumpAll(cluster, 150_000);
    const handle = leader.group.handle();
    const read = handle.query('a', 'strong');
    const write = handle.execute({ name: 'b', ms: 1_000 });
    const [{ result, at }, written] = await cluster.sim.complete(Promise.all([read, write]));
    expect(result).toBe(false);
    expect(at.index).toBe(written.at.index - 1);
  });

  it('come before the first read of a new leader, if the deadline passed without a leader', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader, follower] = await cluster.leaderAndFollower();
    await cluster.takeLease(leader, 'a', 100);
    cluster.crash(leader.id);
    const answer = follower.group.query('a', 'strong');
    await cluster.untilLeader();
    expect((await cluster.sim.complete(answer)).result).toBe(false);
    await cluster.sim.runFor(1_000);
    expect(follower.machine.ticks).toBe(1);
  });

  it('come between a read and the next command of the same handle, if both waited for an election', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader] = await cluster.leaderAndFollower();
    await cluster.takeLease(leader, 'a', 500);
    cluster.kill(leader.id);
    await cluster.sim.runFor(700);
    const calls = cluster.running.map(({ group }) =>
      Promise.all([group.query('a', 'strong'), group.execute({ name: 'b', ms: 1_000 })]),
    );
    const answers = await cluster.sim.complete(Promise.all(calls));
    expect(answers.map(([{ result }]) => result)).toEqual([false, false]);
  });

  it('are awaited only while the leader leads', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader] = await cluster.leaderAndFollower();
    await cluster.takeLease(leader, 'a', 100_000);
    cluster.isolate(leader.id);
    jumpClock(leader, 150_000);
    const lost = leader.group.query('a', 'strong');
    const successor = await cluster.sim.complete(
      cluster.others(leader)[0]?.group.when.leaderChanged() ?? Promise.reject(new Error('nobody')),
    );
    expect(successor).not.toBe(leader.id);
    await cluster.untilLeader();
    cluster.heal();
    // By the new leader's clock the lease is valid. The old leader's clock was wrong, and its tick had no
    // effect.
    expect((await cluster.sim.complete(lost)).result).toBe(true);
    await cluster.converge();
    for (const { machine } of cluster.running) expect(machine.ticks).toBe(0);
  });

  it('are few for a machine whose deadline stays in the past', async () => {
    const cluster = await new LeaseCluster().ready();
    const [leader] = await cluster.leaderAndFollower();
    for (const { machine } of cluster.running) machine.sabotage = { method: 'nextDeadline', run: () => 0 };
    await cluster.takeLease(leader, 'a', 1);
    const before = leader.machine.ticks;
    await cluster.sim.runFor(10_000);
    expect(leader.machine.ticks - before).toBeGreaterThan(100);
    expect(leader.machine.ticks - before).toBeLessThanOrEqual(401);
    expect(await cluster.isHeld(leader, 'a')).toBe(false);
  });

  it.each(['tick', 'nextDeadline'] as const)(
    'stop applying only on the node where %s throws',
    async (method) => {
      const cluster = await new LeaseCluster().ready();
      const [leader] = await cluster.leaderAndFollower();
      await cluster.takeLease(leader, 'a', 1_000);
      await cluster.converge();
      const run = (): never => {
        throw new Error('a bug');
      };
      leader.machine.sabotage = { method, run };
      await jumpAll(cluster, 2_000);
      const { error } = await cluster.sim.complete(capture(leader.group.query('a', 'strong')));
      expect(error).toMatchObject({ code: 'MACHINE_FAILED' });
      expect(
        await cluster.sim.runUntil(() => cluster.leader !== null && cluster.leader !== leader, 20_000),
      ).toBe(true);
      const successor = await cluster.untilLeader();
      await cluster.sim.runFor(2_000);
      expect(await cluster.isHeld(successor, 'a')).toBe(false);
      expect(leader.faults).toEqual([]);
    },
  );
});
