import { EntryKind, payloadOf } from '@smalti/core';
import { KvMachine } from '@smalti/node-cluster';
import { decodeCalendarLeadChange } from '@smalti/raft';
import { describe, expect, it, vi } from 'vitest';
import { KvCluster, type KvMember, releasedKeyspace } from '../../src/kv-cluster.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** A cluster whose clocks were two hours ahead when it wrote its first key. */
async function clusterWithClockLead(size: number, machine = () => new KvMachine()): Promise<KvCluster> {
  const cluster = new KvCluster({ size, machine });
  setClocks(cluster, 2 * HOUR_MS);
  await cluster.ready();
  await cluster.writeEach([{ op: 'del', keys: ['k'] }]);
  return cluster;
}

function setClocks(cluster: KvCluster, aheadMs: number, ids = cluster.ids): void {
  for (const id of ids) cluster.sim.node(id).wall.offset = aheadMs;
}

function offsetMinutes({ running }: KvCluster): number[] {
  return running.map(({ group }) => Math.round((group.status().clock.leadMs ?? 0) / MINUTE_MS));
}

/** Sets a key that expires in a minute by the true time, and returns its TTL in seconds. */
async function ttlOfDate({ sim }: KvCluster, { group }: KvMember): Promise<number> {
  const at = Math.floor(sim.wallStart + sim.now) + MINUTE_MS;
  await sim.complete(group.execute({ op: 'setat', key: 'k', value: 'v', when: 'always', at, get: 'no' }));
  const { result } = await sim.complete(group.query({ op: 'expiry', key: 'k' }, 'strong'));
  const endsAt = result.kind === 'expiry' ? sim.wallStart + sim.now + Number(result.at) - result.time : 0;
  return Math.round((endsAt - at) / 1_000) + 60;
}

describe.each([1, 3])('calendar time with %i voters', (size) => {
  const all = (value: number): number[] => Array.from({ length: size }, () => value);

  it('follows corrected clocks while the group is idle, and group time does not go back', async () => {
    const cluster = await clusterWithClockLead(size);
    await cluster.sim.runFor(5_000);
    const before = cluster.member('n1').group.time ?? Number.NaN;
    setClocks(cluster, 0);
    await cluster.sim.runFor(2_000);
    expect(offsetMinutes(cluster)).toEqual(all(120));
    const { clock } = cluster.member('n1').group.status();
    expect(clock.groupTime).toBeGreaterThan(before);
    expect(Math.abs(clock.aheadMs ?? Number.NaN)).toBeLessThan(100);
    expect(await ttlOfDate(cluster, cluster.member('n1'))).toBe(60);
  });

  it('is right for a write that waits for the election after each restart', async () => {
    const cluster = await clusterWithClockLead(size);
    for (const [downMs, minutes] of [
      [0, 120],
      [HOUR_MS, 60],
      [2 * HOUR_MS, 0],
    ] as const) {
      for (const id of cluster.ids) cluster.kill(id);
      setClocks(cluster, 0);
      await cluster.sim.runFor(downMs);
      await Promise.all(cluster.ids.map((id) => cluster.boot(id)));
      expect(await ttlOfDate(cluster, cluster.member('n1'))).toBe(60);
      await cluster.converge();
      expect(offsetMinutes(cluster)).toEqual(all(minutes));
    }
  });
});

describe('a read that waits for an election', () => {
  it('does not see a key that has expired meanwhile, although a write follows it', async () => {
    const cluster = await new KvCluster().ready();
    const leader = await cluster.untilLeader();
    await cluster.writeEach(
      [{ op: 'set', key: 'k', value: 'v', when: 'always', expiry: 500, get: false }],
      leader,
    );
    cluster.kill(leader.id);
    await cluster.sim.runFor(700);
    const reads = cluster.running.map(({ group }) => {
      const read = group.query({ op: 'get', key: 'k' }, 'strong');
      return Promise.all([read, group.execute({ op: 'del', keys: ['other'] })]);
    });
    for (const [{ result }] of await cluster.sim.complete(Promise.all(reads)))
      expect(result).toEqual({ kind: 'value', value: null });
  });
});

describe('calendar time', () => {
  it('does not follow one clock at 1970 while another voter is down', async () => {
    const cluster = await new KvCluster().ready();
    const leader = await cluster.untilLeader();
    cluster.kill(cluster.others(leader)[0]?.id ?? '');
    setClocks(cluster, -cluster.sim.wallStart, [leader.id]);
    await cluster.sim.runFor(15_000);
    expect(offsetMinutes(cluster)).toEqual([0, 0]);
  });

  it('is the same on a node that has started long before the leader', async () => {
    const cluster = await clusterWithClockLead(3);
    for (const id of cluster.ids) cluster.kill(id);
    setClocks(cluster, 0);
    cluster.isolate('n1');
    await cluster.boot('n1');
    await cluster.sim.runFor(30_000);
    await Promise.all(['n2', 'n3'].map((id) => cluster.boot(id)));
    await cluster.untilLeader();
    cluster.heal();
    await cluster.sim.runFor(10_000);
    for (const { group } of cluster.running)
      expect(Math.abs(group.status().clock.aheadMs ?? Number.NaN)).toBeLessThan(300);
  });

  it('logs each calendar offset with the one that it replaces, across leaders', async () => {
    const cluster = await clusterWithClockLead(3);
    for (const aheadMs of [HOUR_MS, 0, 2 * HOUR_MS]) {
      const { id } = await cluster.untilLeader();
      cluster.kill(id);
      setClocks(cluster, aheadMs);
      await cluster.boot(id);
      await cluster.sim.runFor(5_000);
    }
    const { log } = (await cluster.untilLeader()).group;
    const entries = (log && (await cluster.sim.complete(log.read(1, 1_000_000)))) ?? [];
    const ticks = entries.filter(({ kind }) => kind === EntryKind.tick);
    const changes = ticks.flatMap((tick) => decodeCalendarLeadChange(payloadOf(tick)) ?? []);
    const leads = changes.map(({ leadMs }) => leadMs);
    expect([...new Set(leads.map((ms) => Math.round(ms / HOUR_MS)))]).toEqual([1, 2, 0]);
    expect(changes.map(({ previousMs }) => previousMs)).toEqual([0, ...leads.slice(0, -1)]);
  });

  it('logs no calendar offset when the clocks are set forward one after the other', async () => {
    const cluster = await new KvCluster().ready();
    const leader = await cluster.untilLeader();
    const changes = vi.spyOn(leader.machine, 'setCalendarLead');
    for (const { id } of [leader, ...cluster.others(leader)]) {
      setClocks(cluster, 5 * HOUR_MS, [id]);
      await cluster.writeEach([{ op: 'del', keys: ['k'] }], leader);
      await cluster.sim.runFor(2_000);
    }
    expect(changes.mock.calls.map(([ms]) => ms)).toEqual([]);
  });

  it('stays within a quarter of a second of the clocks, although group time runs slow, with few entries', async () => {
    const cluster = await clusterWithClockLead(1);
    setClocks(cluster, 0);
    await cluster.sim.runFor(2_000);
    const { group, machine } = cluster.member('n1');
    const changes = vi.spyOn(machine, 'setCalendarLead');
    await cluster.sim.runFor(HOUR_MS);
    expect(Math.abs(group.status().clock.aheadMs ?? Number.NaN)).toBeLessThan(250);
    expect(changes).toHaveBeenCalledTimes(1);
  });

  it('reaches the keyspace when the last member supports machine version 5', async () => {
    let version = 4;
    const cluster = await clusterWithClockLead(3, () => releasedKeyspace(version));
    setClocks(cluster, 0);
    version = 5;
    const storedMinutes = () => cluster.running.map(({ machine }) => Math.round(machine.leadMs / MINUTE_MS));
    for (const id of cluster.ids) {
      await cluster.sim.runFor(2_000);
      expect(storedMinutes()).toEqual([0, 0, 0]);
      expect(offsetMinutes(cluster)).toEqual([0, 0, 0]);
      cluster.kill(id);
      await cluster.boot(id);
      await cluster.converge();
    }
    await cluster.sim.runFor(12_000);
    expect(storedMinutes()).toEqual([120, 120, 120]);
    expect(offsetMinutes(cluster)).toEqual([120, 120, 120]);
  });
});
