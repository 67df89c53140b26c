import { isDeepStrictEqual } from 'node:util';
import { describe, expect, it } from 'vitest';
import { type CounterCluster, counterCluster, expectEqual } from '../../src/counter-cluster.ts';

const NO_PEERS = { peers: {} };

/** Returns each member's address as this node reports it. */
function addressesOf(cluster: CounterCluster, id: string): Readonly<Record<string, string>> {
  const { members } = cluster.member(id).group.status();
  return Object.fromEntries(members.map((member) => [member.id, member.address]));
}

async function untilListed(cluster: CounterCluster, places: Readonly<Record<string, string>>): Promise<void> {
  const isListed = (): boolean =>
    cluster.running.every(({ id }) => isDeepStrictEqual(addressesOf(cluster, id), places));
  const found = await cluster.sim.runUntil(isListed, 20_000);
  expect(found, `${JSON.stringify(addressesOf(cluster, 'n1'))}\n${cluster.describe()}`).toBe(true);
}

/** Restarts the node at another address, with the same directory. */
async function move(cluster: CounterCluster, id: string, address: string): Promise<void> {
  cluster.kill(id);
  await cluster.boot(id, NO_PEERS, address);
}

describe('members that move to other addresses', () => {
  it('H51: update the member list, and stay reachable after all have moved one by one', async () => {
    const cluster = await counterCluster({ size: 3 }).ready();
    for (const id of cluster.ids) {
      await move(cluster, id, `new-${id}`);
      await cluster.untilLeader();
      await cluster.converge();
    }
    await untilListed(cluster, { n1: 'new-n1', n2: 'new-n2', n3: 'new-n3' });
    for (const id of cluster.ids) await cluster.sim.complete(cluster.member(id).group.execute(1));
    await cluster.converge();
    expectEqual(cluster);
  });

  it('H51: find each other through an observer that has not moved', async () => {
    const cluster = await counterCluster({ size: 2 }).ready();
    await cluster.boot('n3', { peers: {}, join: ['n1'], preference: 'observer' });
    await untilListed(cluster, { n1: 'n1', n2: 'n2', n3: 'n3' });
    for (const id of ['n1', 'n2']) cluster.kill(id);
    for (const id of ['n1', 'n2']) await cluster.boot(id, NO_PEERS, `new-${id}`);
    await untilListed(cluster, { n1: 'new-n1', n2: 'new-n2', n3: 'n3' });
    expect((await cluster.sim.complete(cluster.member('n3').group.execute(7))).result).toBe(7);
  });

  it('announce the move once, so that an address set afterwards is kept', async () => {
    const cluster = await counterCluster({ size: 3 }).ready();
    await move(cluster, 'n2', 'new-n2');
    await untilListed(cluster, { n1: 'n1', n2: 'new-n2', n3: 'n3' });
    const { group } = cluster.member('n2');
    const { id, incarnation } = group.status();
    await cluster.sim.complete(group.members.add({ id, incarnation, address: 'gate' }));
    await cluster.sim.runFor(60_000);
    await untilListed(cluster, { n1: 'n1', n2: 'gate', n3: 'n3' });
  });

  it('do not rejoin by moving if they were removed meanwhile', async () => {
    const cluster = await counterCluster({ size: 3 }).ready();
    cluster.kill('n3');
    await cluster.sim.complete((await cluster.untilLeader()).group.members.remove('n3'));
    await cluster.boot('n3', NO_PEERS, 'new-n3');
    await cluster.sim.runFor(30_000);
    expect(addressesOf(cluster, cluster.leader?.id ?? '')).toEqual({ n1: 'n1', n2: 'n2' });
  });
});
