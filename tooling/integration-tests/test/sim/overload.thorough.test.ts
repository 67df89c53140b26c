import type { SmaltiError } from '@smalti/core';
import { type GroupHandle, Overloaded } from '@smalti/raft';
import { expect, it } from 'vitest';
import { type CounterMember, counterCluster, expectEqual } from '../../src/counter-cluster.ts';

const MINUTE = 60_000;
/** How long the offered load exceeds the capacity. */
const FLOOD_MS = 30_000;
const LIMITS = {
  maxPending: 300,
  maxHandlePending: 100,
  // Only a few entries fit in each round trip, which makes this cluster slow.
  maxAppendBytes: 256,
  maxInflightBytes: 2_048,
};

/**
 * A caller and its results. Each command is a different number, so that applied commands can be
 * distinguished.
 */
class Client {
  readonly member: CounterMember;
  readonly handle: GroupHandle<number, void, number>;
  readonly acknowledged: number[] = [];
  readonly failures: SmaltiError[] = [];
  offered = 0;
  refused = 0;
  waiting = 0;
  slowestMs = 0;
  readonly retryHints = { min: Number.POSITIVE_INFINITY, max: 0 };

  constructor(at: CounterMember) {
    this.member = at;
    this.handle = at.group.handle();
  }

  send(number: number, now: () => number, then = (): void => {}): void {
    const sent = now();
    this.offered += 1;
    this.waiting += 1;
    this.handle.submit(
      number,
      (error) => {
        this.waiting -= 1;
        if (error === null) {
          this.acknowledged.push(number);
          this.slowestMs = Math.max(this.slowestMs, now() - sent);
        } else if (error instanceof Overloaded) {
          this.refused += 1;
          this.retryHints.min = Math.min(this.retryHints.min, error.retryAfterMs);
          this.retryHints.max = Math.max(this.retryHints.max, error.retryAfterMs);
        } else this.failures.push(error);
        then();
      },
      { timeoutMs: MINUTE },
    );
  }
}

it('H20: at ten times the capacity of a cluster the excess is refused, nothing is lost, and shares are fair', async () => {
  const network = { delay: [10, 11] } as const;
  const cluster = await counterCluster({ join: { limits: LIMITS }, simulation: { network } }).ready();
  const { sim } = cluster;
  const leader = await cluster.untilLeader();
  const [follower] = cluster.others(leader);
  if (follower === undefined) throw new Error('no follower');
  const greedy = [leader, leader, follower, follower].map((member) => new Client(member));
  const polite = [leader, follower].map((member) => new Client(member));
  const patient = new Client(leader);
  const all = [...greedy, ...polite, patient];

  const { clock } = sim.node('world').ports;
  const now = (): number => sim.now;
  const end = sim.now + FLOOD_MS;
  let numbers = 0;
  const next = (): number => {
    numbers += 1;
    return numbers;
  };
  const peak = { handle: 0, node: 0 };
  const flood = (): void => {
    // Refused calls have been reported by now, so the calls that are still waiting are held in memory.
    for (const { waiting } of all) peak.handle = Math.max(peak.handle, waiting);
    for (const member of [leader, follower]) {
      const here = all
        .filter(({ member: at }) => at === member)
        .reduce((sum, { waiting }) => sum + waiting, 0);
      peak.node = Math.max(peak.node, here);
    }
    for (const client of greedy) client.send(next(), now);
    if (sim.now < end) clock.setTimer(1, flood);
  };
  const oneByOne = (client: Client): void => {
    if (sim.now < end) client.send(next(), now, () => clock.setTimer(1, () => oneByOne(client)));
  };
  const whenThereIsRoom = async (): Promise<void> => {
    while (sim.now < end) {
      await patient.handle.ready();
      patient.send(next(), now);
    }
  };
  flood();
  for (const client of polite) oneByOne(client);
  await sim.complete(whenThereIsRoom(), 2 * MINUTE);
  await sim.runUntil(() => all.every(({ waiting }) => waiting === 0), MINUTE);
  await cluster.converge();
  expectEqual(cluster);

  const acknowledged = all.flatMap((client) => client.acknowledged);
  const offered = all.reduce((sum, client) => sum + client.offered, 0);
  expect(offered).toBeGreaterThan(10 * acknowledged.length);
  expect(all.flatMap(({ failures }) => failures)).toEqual([]);
  const applied = leader.machine.applied.map(({ command }) => command);
  expect(acknowledged.sort((a, b) => a - b)).toEqual(applied.sort((a, b) => a - b));

  expect(peak.handle).toBe(LIMITS.maxHandlePending);
  expect(peak.node).toBeGreaterThan(LIMITS.maxPending * 0.8);
  expect(peak.node).toBeLessThanOrEqual(LIMITS.maxPending);
  for (const { retryHints } of greedy) {
    expect(retryHints.min).toBeGreaterThanOrEqual(10);
    expect(retryHints.max).toBeLessThanOrEqual(5_000);
  }

  const shares = [...greedy, patient].map((client) => client.acknowledged.length);
  expect(Math.min(...shares)).toBeGreaterThan(0.5 * Math.max(...shares));
  expect(patient.refused).toBe(0);
  // Well-behaved clients are never refused. They wait at most for the queues of both nodes, not for the whole
  // offered load.
  const perMs = acknowledged.length / FLOOD_MS;
  for (const { refused, slowestMs } of polite) {
    expect(refused).toBe(0);
    expect(slowestMs).toBeLessThan((2 * LIMITS.maxPending) / perMs);
  }
});
