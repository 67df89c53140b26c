import { describe, expect, it } from 'vitest';
import { type CounterMember, counterCluster } from '../../src/counter-cluster.ts';

/** A cluster of three with the default timing, and one client that writes through a follower. */
async function busyCluster() {
  const cluster = await counterCluster({ storage: 'wal' }).ready();
  const leader = await cluster.untilLeader();
  const followers = cluster.others(leader);
  const { sim } = cluster;
  const handle = (followers[0] as CounterMember).group.handle();
  const client = { failures: 0, latencyMs: 0 };
  const write = (): void => {
    const sentAt = sim.now;
    handle.submit(1, (error) => {
      if (error !== null) client.failures += 1;
      client.latencyMs = sim.now - sentAt;
      sim.schedule(200, 'writes', write);
    });
  };
  write();
  const firstTerm = leader.group.status().term;
  const elections = (): number =>
    Math.max(...cluster.running.map(({ group }) => group.status().term)) - firstTerm;
  /** Blocks the event loop of the node that `target` returns, again and again. */
  const block = (target: () => CounterMember | null, forMs: number, everyMs: number): void => {
    const process = target()?.sim.process;
    if (process !== undefined && !process.paused) {
      process.pause();
      sim.schedule(forMs, 'resumes', () => process.resume());
    }
    sim.schedule(everyMs, 'blocks', () => block(target, forMs, everyMs));
  };
  return { cluster, sim, leader, followers, client, elections, block };
}

function slowDown({ sim }: CounterMember, syncMs: number): void {
  sim.disk.latency = ({ kind }) => (kind === 'sync' ? syncMs : 0.1);
}

function troubleOf({ group }: CounterMember): string | null {
  return group.status().trouble;
}

describe('a leader with a slow disk', () => {
  it('H29: transfers leadership once, loses no write, and shows the reason for a minute', async () => {
    const { sim, leader, client, elections } = await busyCluster();
    slowDown(leader, 400);
    await sim.runFor(8_000);
    expect(troubleOf(leader)).toMatch(
      /^chose n\d as the next leader because this node's disk is slow: writes took 40\d ms/,
    );
    slowDown(leader, 150);
    await sim.runFor(65_000);
    expect([elections(), client.failures, troubleOf(leader)]).toEqual([1, 0, null]);
    expect(client.latencyMs).toBeLessThan(50);
  });

  it('keeps leading through a short episode', async () => {
    const { sim, leader, elections } = await busyCluster();
    slowDown(leader, 400);
    await sim.runFor(2_000);
    slowDown(leader, 1);
    await sim.runFor(15_000);
    expect([elections(), troubleOf(leader)]).toEqual([0, null]);
  });

  it('keeps leading if all disks are slow', async () => {
    const { cluster, sim, leader, elections } = await busyCluster();
    for (const member of cluster.running) slowDown(member, member === leader ? 400 : 250);
    await sim.runFor(30_000);
    expect([elections(), troubleOf(leader)]).toEqual([0, null]);
  });

  it('keeps leading if every quorum needs its disk anyway, and reports that', async () => {
    const { cluster, sim, leader, followers, elections } = await busyCluster();
    cluster.kill((followers[1] as CounterMember).id);
    slowDown(leader, 400);
    await sim.runFor(20_000);
    expect(elections()).toBe(0);
    expect(troubleOf(leader)).toMatch(/^staying leader although its disk is slow.*do not form a quorum/);
  });

  it('waits for its cooldown when it gets leadership back', async () => {
    const { cluster, sim, leader, elections } = await busyCluster();
    slowDown(leader, 200);
    await sim.runFor(8_000);
    await sim.complete((await cluster.untilLeader()).group.members.transfer(leader.id));
    await sim.runFor(30_000);
    expect([elections(), troubleOf(leader)]).toEqual([2, expect.stringContaining('a transfer recently')]);
    await sim.runFor(40_000);
    expect(elections()).toBe(3);
  });
});

describe('a leader with a slow event loop', () => {
  it('transfers leadership to a responsive follower', async () => {
    const { sim, leader, client, elections, block } = await busyCluster();
    block(() => leader, 300, 320);
    await sim.runFor(30_000);
    expect([elections(), client.failures]).toEqual([1, 0]);
    expect(troubleOf(leader)).toContain("because this node's event loop is slow");
  });

  it('keeps leading if its followers are as slow', async () => {
    const { cluster, sim, elections, block } = await busyCluster();
    for (const [i, member] of cluster.running.entries()) block(() => member, 280 + 13 * i, 300 + 17 * i);
    await sim.runFor(60_000);
    expect(elections()).toBe(0);
  });

  it.each([
    [300, 320],
    [700, 1_500],
  ])('transfers only once if a load that blocks for %i ms follows leadership', async (forMs, everyMs) => {
    const { cluster, sim, elections, block } = await busyCluster();
    block(() => cluster.leader, forMs, everyMs);
    await sim.runFor(120_000);
    expect(elections()).toBe(1);
    expect(troubleOf(await cluster.untilLeader())).toContain('probably overloaded');
  });
});

describe('a leader that is paused for a whole election timeout at a time', () => {
  const hasChosen = (member: CounterMember) => troubleOf(member)?.startsWith('chose') === true;

  it.each([1_000.1, 1_020, 1_300])('transfers leadership if it is paused every %d ms', async (everyMs) => {
    const { cluster, sim, leader, client, elections, block } = await busyCluster();
    // The followers take longer to store an entry than the leader runs between two pauses.
    for (const follower of cluster.others(leader)) slowDown(follower, 30);
    block(() => leader, 1_000, everyMs);
    await sim.runFor(7_000);
    expect([elections(), client.failures, hasChosen(leader)]).toEqual([1, 0, true]);
  });

  it.each([
    ['together with it', () => [1_000, 1_020]],
    ['at other times', (i: number) => [1_000, 1_020 + 7 * i]],
    ['for shorter times', (i: number) => (i === 0 ? [1_000, 1_020] : [450, 470])],
  ])('chooses no successor if its followers are paused %s', async (_, pausesOf) => {
    const { cluster, sim, leader, followers, block } = await busyCluster();
    for (const [i, member] of [leader, ...followers].entries())
      block(() => member, ...(pausesOf(i) as [number, number]));
    const { term } = leader.group.status();
    for (let second = 0; second < 30 && leader.group.status().term === term; second++) {
      await sim.runFor(1_000);
      expect(cluster.running.filter(hasChosen)).toEqual([]);
    }
    expect(troubleOf(leader)).toContain('staying leader');
  });

  it('stays through pauses that are far apart', async () => {
    const { sim, leader, elections, block } = await busyCluster();
    block(() => leader, 1_000, 4_000);
    await sim.runFor(16_000);
    expect(elections()).toBe(0);
  });

  it('says nothing about other voters if it is the only one', async () => {
    const cluster = await counterCluster({ size: 1 }).ready();
    const leader = await cluster.untilLeader();
    for (let i = 0; i < 5; i++) {
      leader.sim.process.pause();
      await cluster.sim.runFor(1_000);
      leader.sim.process.resume();
      await cluster.sim.complete(leader.group.execute(1));
    }
    expect(troubleOf(leader)).toBeNull();
  });
});
