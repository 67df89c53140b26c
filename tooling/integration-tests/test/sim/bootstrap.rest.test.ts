import type { ClusterId } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { type CounterCluster, capture, counterCluster, expectEqual } from '../../src/counter-cluster.ts';
import { GROUP_KEY } from '../../src/sim-cluster.ts';

const NEW_KEY = new TextEncoder().encode('another key of this group');

/** Returns the distinct cluster ids. */
function clusterIds(cluster: CounterCluster): readonly (string | null)[] {
  const all = cluster.running.map(({ group }) => group.status().cluster);
  return [...new Set(all)].filter((each) => each !== null);
}

/**
 * Returns a cluster that `initialMembers` bootstrap and other nodes then join one by one. Its counter is
 * at 6.
 */
async function joinedCluster(
  others: readonly string[],
  initialMembers: readonly string[] = ['n1'],
): Promise<CounterCluster> {
  const cluster = counterCluster({ size: 1 + others.length, storage: 'wal' });
  const peers = Object.fromEntries(initialMembers.map((id) => [id, id]));
  for (const id of initialMembers) await cluster.boot(id, { peers, bootstrap: id === 'n1' });
  await cluster.untilLeader();
  for (const id of others.filter((each) => !initialMembers.includes(each))) {
    await cluster.boot(id, { peers: {}, join: ['n1'] });
  }
  await cluster.sim.complete(cluster.member('n1').group.execute(6));
  const voters = (): boolean => cluster.running.every(({ group }) => group.status().voter);
  expect(await cluster.sim.runUntil(voters, 60_000)).toBe(true);
  await cluster.converge();
  return cluster;
}

describe('bootstrapping a group', () => {
  it('is not done by empty nodes that are configured for a cluster, which say what they wait for', async () => {
    const cluster = counterCluster();
    const lost = 'ab'.repeat(16) as ClusterId;
    for (const id of ['n1', 'n2', 'n3']) await cluster.boot(id, { cluster: lost });
    await cluster.sim.runFor(20_000);
    expect(cluster.running.map(({ group }) => group.status().trouble)).toEqual(
      Array(3).fill(expect.stringMatching(`^blank: .* member of cluster ${lost}; check that one`)),
    );
  });

  it('waits for every listed node', async () => {
    const cluster = counterCluster();
    await cluster.boot('n1', { bootstrap: true });
    await cluster.boot('n2');
    await cluster.sim.runFor(20_000);
    for (const { group } of cluster.running) {
      expect(group.status()).toMatchObject({
        role: 'blank',
        cluster: null,
        trouble: expect.stringContaining('blank'),
      });
    }
    await cluster.boot('n3');
    await cluster.untilLeader();
    await cluster.converge();
    const [first, ...others] = cluster.running.map(({ group }) => group.status());
    for (const status of others) expect(status.cluster).toBe(first?.cluster);
    expect(first?.members.map(({ id, role }) => `${id} ${role}`)).toEqual([
      'n1 voter',
      'n2 voter',
      'n3 voter',
    ]);
  });

  it.each([
    { told: 'nobody', bootstrap: [] },
    { told: 'every node', bootstrap: ['n1', 'n2', 'n3'] },
    { told: 'two of them', bootstrap: ['n2', 'n3'] },
  ])('with identical peers happens once, when $told has the bootstrap option', async ({ bootstrap }) => {
    const cluster = counterCluster({ storage: 'wal' });
    const flags = (id: string) => ({ bootstrap: bootstrap.includes(id) });
    for (const id of cluster.ids.toReversed()) await cluster.boot(id, flags(id));
    await cluster.untilLeader();
    await cluster.converge();
    await cluster.sim.complete(cluster.member('n2').group.execute(5));
    const born = clusterIds(cluster);
    expect(born).toHaveLength(1);
    for (const lost of [['n1'], ['n2', 'n3'], cluster.ids]) {
      for (const id of lost) cluster.crash(id);
      for (const id of lost) await cluster.boot(id, flags(id));
      await cluster.untilLeader();
      await cluster.converge();
    }
    // The initial member with the lowest id is the one that comes back without its disk.
    const [first = 'n1'] = bootstrap;
    cluster.crash(first);
    cluster.wipe(first);
    const again = await cluster.boot(first, flags(first));
    await cluster.sim.runUntil(() => again.machine.value === 5, 20_000);
    expect(again.machine.value).toBe(5);
    expect(clusterIds(cluster)).toEqual(born);
  });

  it('does not happen if nodes list different peers', async () => {
    const cluster = counterCluster();
    await cluster.boot('n1', { peers: { n1: 'n1', n2: 'n2' } });
    await cluster.boot('n2');
    await cluster.boot('n3');
    await cluster.sim.runFor(20_000);
    expect(clusterIds(cluster)).toEqual([]);
    expect(cluster.member('n1').group.status().trouble).toContain(
      'those of n2 are n1, n2, n3: give all of them the same',
    );
    // Setting the bootstrap option on one node resolves the conflict, whichever peers the other nodes list.
    cluster.crash('n3');
    await cluster.boot('n3', { bootstrap: true });
    await cluster.untilLeader();
    expect(clusterIds(cluster)).toHaveLength(1);
  });

  it('by an observer makes it a voter until another node leads', async () => {
    const cluster = counterCluster();
    for (const id of cluster.ids) await cluster.boot(id, id === 'n1' ? { preference: 'observer' } : {});
    await cluster.untilLeader();
    const observes = () => {
      const member = cluster.leader?.group.status().members.find(({ id }) => id === 'n1');
      return member?.role === 'learner' && member.preference === 'observer';
    };
    expect(await cluster.sim.runUntil(observes, 20_000)).toBe(true);
  });

  it('by a single node waits until an existing member could have reached it', async () => {
    const cluster = counterCluster({ size: 1, storage: 'wal' });
    const { group } = await cluster.boot('n1', { bootstrap: true });
    await cluster.sim.runFor(7_500);
    expect(group.status()).toMatchObject({ cluster: null, founding: { missing: [] } });
    expect(group.status().trouble).toContain('bootstraps a cluster 8 s after its start');
    await cluster.untilLeader(3_000);
    expect(group.status()).toMatchObject({ cluster: expect.any(String), founding: null, trouble: null });
  });

  it('is refused if peers is undefined, as from an unset variable', async () => {
    const cluster = counterCluster({ size: 1 });
    const { group } = await cluster.boot('n1', { bootstrap: true, peers: undefined as never });
    await cluster.sim.runFor(10);
    expect(group.status()).toMatchObject({
      cluster: null,
      trouble: expect.stringContaining('peers is undefined'),
    });
  });

  it('does not wait on nodes that have no disk or cannot be dialled', async () => {
    const cluster = counterCluster({ size: 1 });
    const { group } = await cluster.boot('n1', { bootstrap: true });
    await cluster.sim.runFor(10);
    expect(group.status().cluster).not.toBeNull();
  });

  it('does not happen again when the bootstrapping node returns without its disk, and lists no peers', async () => {
    const cluster = await joinedCluster(['n2', 'n3']);
    const born = clusterIds(cluster);
    cluster.crash('n1');
    cluster.wipe('n1');
    const again = await cluster.boot('n1', { bootstrap: true, peers: { n1: 'n1' } });
    await cluster.sim.runUntil(() => again.group.status().voter, 30_000);
    expect(again.machine.value).toBe(6);
    expect(again.group.status()).toMatchObject({ voter: true, trouble: null });
    expect(clusterIds(cluster)).toEqual(born);
  });

  it('does not happen again while the other members speak too old a protocol', async () => {
    const cluster = counterCluster({ storage: 'wal', tap: {} });
    await cluster.ready();
    const born = clusterIds(cluster);
    for (const id of cluster.ids) cluster.crash(id);
    cluster.wipe('n1');
    cluster.tap.oldProtocol = 4;
    cluster.tap.oldProtocolNodes.add('n2');
    await cluster.boot('n2');
    const { group } = await cluster.boot('n1', { bootstrap: true, peers: { n1: 'n1' } });
    await cluster.sim.runFor(30_000);
    expect(group.status()).toMatchObject({
      cluster: null,
      founding: {
        why: expect.stringMatching(/n2 may belong to an existing cluster.+supports group protocol/),
        missing: ['n2'],
      },
    });
    cluster.tap.oldProtocolNodes.clear();
    await cluster.restart('n2');
    await cluster.sim.runFor(10_000);
    expect([group.status().cluster]).toEqual(born);
  });

  it('does not happen again when all initial members return without their disks, and another node has the cluster', async () => {
    const cluster = await joinedCluster(['n2', 'n3', 'n4', 'n5'], ['n1', 'n2', 'n3']);
    const born = clusterIds(cluster);
    for (const id of ['n1', 'n2', 'n3']) cluster.crash(id);
    for (const id of ['n1', 'n2', 'n3']) cluster.wipe(id);
    await cluster.sim.runFor(5_000);
    const peers = { n1: 'n1', n2: 'n2', n3: 'n3' };
    for (const id of ['n1', 'n2', 'n3']) await cluster.boot(id, { peers });
    await cluster.sim.runFor(30_000);
    expect(clusterIds(cluster)).toEqual(born);
  });

  it('a member that joined later rejoins its cluster, even with the bootstrap option and an empty disk', async () => {
    const cluster = await joinedCluster(['n2', 'n3']);
    const born = clusterIds(cluster);
    cluster.crash('n3');
    cluster.wipe('n3');
    const again = await cluster.boot('n3', { bootstrap: true, peers: { n3: 'n3' } });
    await cluster.sim.runUntil(() => again.group.status().voter, 30_000);
    expect(again.machine.value).toBe(6);
    expect(again.group.status().voter).toBe(true);
    expect(clusterIds(cluster)).toEqual(born);
  });

  it('is refused to a node with the bootstrap option that reaches a cluster which does not list it', async () => {
    const cluster = await counterCluster().ready();
    const stranger = await cluster.boot('n9', { peers: { n1: 'n1', n9: 'n9' }, bootstrap: true });
    const error = await cluster.sim.complete(stranger.node.failed);
    expect(error.code).toBe('ALREADY_BORN');
    expect(error.message).toContain('n1 belongs to cluster');
    const { error: refused } = await capture(cluster.sim.complete(stranger.group.execute(1)));
    expect(refused).toMatchObject({ code: 'STOPPED', outcome: 'not-applied' });
  });

  it('an uninitialized node that the group adds later becomes a member', async () => {
    const cluster = await counterCluster().ready();
    const stranger = await cluster.boot('n9', { peers: { n1: 'n1', n9: 'n9' } });
    await cluster.sim.runFor(5_000);
    const { incarnation } = stranger.group.status();
    const { members } = cluster.member('n1').group;
    await cluster.sim.complete(members.add({ id: stranger.node.id, incarnation, address: 'n9' }));
    await cluster.converge();
    expect(stranger.group.status()).toMatchObject({ role: 'follower', trouble: null });
    expect(clusterIds(cluster)).toHaveLength(1);
  });

  it('completes wherever the bootstrapping node, or all nodes, crash meanwhile', async () => {
    for (let at = 0; at < 40; at++) {
      const cluster = counterCluster({
        seed: at + 1,
        simulation: { seed: at + 1, network: { delay: [1, 2] } },
      });
      for (const id of cluster.ids) await cluster.boot(id, { bootstrap: id === 'n1' });
      await cluster.sim.runFor(at);
      const victims = at % 2 === 0 ? ['n1'] : cluster.ids;
      for (const id of victims) cluster.crash(id);
      await cluster.sim.runFor(at % 3 === 0 ? 3000 : 0);
      for (const id of victims) await cluster.boot(id, { bootstrap: id === 'n1' });
      await cluster.untilLeader();
      await cluster.sim.complete(cluster.member('n2').group.execute(1));
      await cluster.converge();
      expectEqual(cluster);
      expect(new Set(cluster.running.map(({ group }) => group.status().cluster)).size).toBe(1);
      expect(cluster.running).toHaveLength(3);
    }
  });

  it('an uninitialized node that the group does not list stays uninitialized', async () => {
    const cluster = await counterCluster().ready();
    const stranger = await cluster.boot('n9', { peers: { n1: 'n1', n9: 'n9' } });
    await cluster.sim.runFor(5000);
    expect(stranger.group.status()).toMatchObject({ role: 'blank', cluster: null });
    expect(stranger.group.status().bonds.map(({ id }) => id)).toEqual(['n1']);
    const { error } = await capture(cluster.sim.complete(stranger.group.execute(1, { timeoutMs: 500 })));
    expect(error).toMatchObject({ code: 'OFFLINE', outcome: 'not-applied' });
  });

  it('a node that is configured for another cluster does not become a member of this one', async () => {
    const cluster = await joinedCluster([]);
    const other = 'f'.repeat(32) as ClusterId;
    const stranger = await cluster.boot('n9', { peers: {}, join: ['n1'], cluster: other });
    await cluster.sim.runFor(5_000);
    expect(stranger.group.status()).toMatchObject({ role: 'blank', cluster: null });
  });

  it('on a full disk completes once there is space', async () => {
    const cluster = counterCluster();
    for (const id of cluster.ids) {
      await cluster.boot(id, { bootstrap: id === 'n1' });
      cluster.memoryLog(id).capacity = 10;
    }
    await cluster.sim.runFor(5000);
    expect(cluster.member('n1').group.status().role).toBe('blank');
    cluster.memoryLog('n1').capacity = 1e9;
    await cluster.sim.runFor(5000);
    expect(cluster.member('n1').group.status().cluster).not.toBeNull();
    expect(cluster.member('n2').group.status().role).toBe('blank');
    for (const id of ['n2', 'n3']) cluster.memoryLog(id).capacity = 1e9;
    await cluster.untilLeader();
    await cluster.converge();
  });
});

describe('the identity of a node', () => {
  it('H5: a node that lost its disk is a new incarnation: it catches up, does not count for the quorum, and reports that', async () => {
    const cluster = await counterCluster().ready();
    const { sim } = cluster;
    await sim.complete(cluster.member('n1').group.execute(6));
    const victim = cluster.others(await cluster.untilLeader())[0];
    if (victim === undefined) throw new Error('no follower');
    const { incarnation } = victim.group.status();
    cluster.crash(victim.id);
    cluster.wipe(victim.id);
    const again = await cluster.boot(victim.id);
    await sim.runUntil(() => again.machine.value === 6, 10_000);
    const status = again.group.status();
    expect(status.incarnation).not.toBe(incarnation);
    expect(status).toMatchObject({ voter: false, trouble: expect.stringContaining('not counted') });
    expect(again.machine.value).toBe(6);
    // Two of the three voters are left. When one of them crashes, the wiped node must not count towards a
    // quorum.
    const leader = await cluster.untilLeader();
    const [other] = cluster.others(leader).filter(({ id }) => id !== again.id);
    cluster.crash(other?.id ?? '');
    const { error } = await sim.complete(capture(leader.group.execute(1, { timeoutMs: 8000 })));
    expect(error).not.toBeNull();
    expect(again.machine.value).toBe(6);
    await sim.runFor(10_000);
    expect(cluster.leader).toBeNull();
  });

  it('H5: a node whose group key was rotated away does not return uninitialized under its old name', async () => {
    const cluster = await counterCluster().ready();
    const { sim } = cluster;
    await sim.complete(cluster.member('n1').group.execute(6));
    // First, make every node accept the new key too.
    for (const id of cluster.ids) {
      cluster.crash(id);
      await cluster.boot(id, { keys: [NEW_KEY, GROUP_KEY] });
      await cluster.untilLeader();
    }
    await cluster.converge();
    const [victim] = cluster.others(await cluster.untilLeader());
    if (victim === undefined) throw new Error('no follower');
    const { group } = victim;
    cluster.crash(victim.id);
    const lost = await cluster.boot(victim.id, { keys: [NEW_KEY] });
    const error = await sim.complete(lost.node.failed);
    expect(error).toMatchObject({ code: 'STORAGE_FOREIGN', details: { group: group.id } });
    cluster.crash(victim.id);
    const found = await cluster.boot(victim.id, { keys: [NEW_KEY], group: group.id });
    await cluster.converge();
    expect(found.machine.value).toBe(6);
    expect(found.group.status().voter).toBe(true);
    expect(found.group.id).toBe(group.id);
  });

  it('H35: nodes of two clusters with one key do not mix, and each names the other’s cluster', async () => {
    const cluster = await counterCluster().ready();
    const clusters = new Set([cluster.member('n1').group.status().cluster]);
    const other = await cluster.boot('m1', { peers: { m1: 'm1' }, bootstrap: true });
    await cluster.sim.runUntil(() => other.group.status().role === 'leader', 10_000);
    clusters.add(other.group.status().cluster);
    cluster.crash('m1');
    const again = await cluster.boot('m1', { peers: { m1: 'm1', n1: 'n1' } });
    await cluster.sim.runFor(5000);
    expect(again.group.status().bonds).toEqual([]);
    const [refusal] = again.group.status().refusals;
    expect(refusal?.code).toBe('WRONG_CLUSTER');
    for (const name of clusters) expect(refusal?.detail).toContain(name);
    expect(
      cluster
        .member('n1')
        .group.status()
        .refusals.map(({ code }) => code),
    ).toContain('WRONG_CLUSTER');
  });
});
