import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/collections';
import { defineMachine, mapOf } from '@smalti/machine';
import type { Smalti } from 'smalti';
import { describe, expect, it } from 'vitest';
import { createGateway } from '../../src/collections-of.ts';
import { releasedKeyspace } from '../../src/kv-cluster.ts';
import { SimCluster } from '../../src/sim-cluster.ts';
import { WholeCluster } from '../../src/whole-cluster.ts';

type Cluster = WholeCluster<KvCommand, KvQuery, KvResult, KvMachine>;

const CALLS: Record<string, (smalti: Smalti) => Promise<unknown>> = {
  'a write': (smalti) => smalti.map('rows').set('key', 1),
  'a message': (smalti) => smalti.topic('news').publish('text'),
  'a stored schedule': (smalti) => smalti.queue('mail').schedules.set('ada', { everyMs: 60_000 }, 1),
  'a batch': (smalti) => smalti.batch('import').open(),
};

/** Makes all calls at once, through a member and through its client. Returns `done` or the code for each. */
async function callAll(cluster: Cluster, id: string): Promise<Set<string>> {
  const apis = [cluster.member(id).api, await cluster.connect(id)] as Smalti[];
  const calls = apis.flatMap((smalti) => Object.values(CALLS).map((call) => call(smalti)));
  return new Set(await Promise.all(calls.map((call) => call.then(() => 'done', String))));
}

const versionOn = (cluster: Cluster, id: string) => cluster.member(id).group.status().machineVersion.inForce;

it('a new group begins at version 7, and its first calls do not wait for a late member', () => {
  const cluster: Cluster = new WholeCluster({ seed: 3, machine: () => new KvMachine() });
  return cluster.run(async () => {
    await cluster.start();
    await cluster.until('the genesis entry', () => cluster.member('n1').group.status().cluster !== null);
    cluster.kill('n3');
    await cluster.untilLeader();
    expect(await callAll(cluster, 'n2')).toEqual(new Set(['done']));
  });
});

it.each([1, 2, 3, 4, 5, 6])('data of version %i serves its first calls while a member stays away', (old) => {
  const machine = (isUpgraded: boolean) => (isUpgraded ? new KvMachine() : releasedKeyspace(old));
  const cluster: Cluster = new WholeCluster({ seed: 3, machine });
  return cluster.run(async () => {
    await cluster.ready();
    await cluster.sleep(1_000);
    expect(versionOn(cluster, 'n1')).toBe(old);
    for (const id of cluster.ids) cluster.kill(id);
    for (const id of ['n1', 'n2']) cluster.upgraded.add(id);
    await cluster.restart('n1');
    const early = callAll(cluster, 'n1');
    await cluster.sleep(1_000);
    await cluster.restart('n2');
    expect([await early, versionOn(cluster, 'n1')]).toEqual([new Set(['done']), 7]);
  });
});

it.each([1, 4])(
  'under a leader whose keyspace ends at version %i, writes wait until an upgraded node leads',
  (old) => {
    const machine = (isUpgraded: boolean) => (isUpgraded ? new KvMachine() : releasedKeyspace(old));
    const cluster: Cluster = new WholeCluster({ seed: 3, machine });
    return cluster.run(async () => {
      await cluster.ready();
      await cluster.member('n1').group.members.transfer('n1');
      await cluster.upgrade('n2');
      await cluster.sleep(2_000);
      const { group, api } = cluster.member('n2');
      const rows = (api as Smalti).map('rows');
      await expect(rows.set('key', 1)).rejects.toMatchObject({
        code: 'TIMEOUT',
        outcome: 'not-applied',
        retryable: true,
        message: expect.stringContaining('transfer the leadership to an upgraded node'),
      });
      // Writes that wait time out together.
      const codes: string[] = [];
      for (const key of ['a', 'b', 'c']) rows.set(key, 1).catch(({ code }) => codes.push(code));
      await cluster.sleep(11_000);
      expect(codes).toEqual(['TIMEOUT', 'TIMEOUT', 'TIMEOUT']);
      const client = (await cluster.connect('n2')) as Smalti;
      await expect(client.map('rows').set('key', 1)).rejects.toThrow(/^(?!.*upgrade all).*timed out/);
      const write = rows.set('key', 2, { timeoutMs: 60_000 });
      await cluster.sleep(12_000);
      for (const id of ['n1', 'n3']) cluster.upgraded.add(id);
      cluster.kill('n3');
      await cluster.restart('n1');
      await write;
      expect([await rows.get('key'), group.status().machineVersion.inForce]).toEqual([2, 7]);
    });
  },
);

it('a node that replays the entries of older versions answers as the others do', () => {
  let version = 1;
  const cluster: Cluster = new WholeCluster({ seed: 3, machine: () => releasedKeyspace(version) });
  return cluster.run(async () => {
    await cluster.ready();
    for (const next of [3, 4, 7]) {
      version = next;
      for (const id of cluster.ids) await cluster.restart(id);
      await cluster.until('the raise', () => versionOn(cluster, 'n1') === next);
    }
    cluster.kill('n3');
    cluster.wipe('n3');
    await cluster.restart('n3');
    expect(versionOn(cluster, 'n3')).toBe(1);
    const watch = (cluster.member('n3').api as Smalti).map('rows').watch();
    expect(await callAll(cluster, 'n3')).toEqual(new Set(['done']));
    expect((await watch.next()).value?.position).toContain('@');
  });
});

describe("a new group of a program's own machine", () => {
  const rows = defineMachine({
    name: 'example.com/rows',
    state: { rows: mapOf<string>() },
    commands: {},
    queries: {},
  });

  async function start(upgraded: readonly string[]) {
    const machine = (isUpgraded: boolean) => Object.assign(rows(), { version: isUpgraded ? 2 : 1 });
    const cluster = new SimCluster({ machine, storage: 'wal' });
    for (const id of upgraded) cluster.upgraded.add(id);
    await cluster.start();
    return cluster;
  }

  it('is activating while slow disks store the new version', async () => {
    const cluster = await start(['n1', 'n2', 'n3']);
    await cluster.untilLeader();
    for (const { sim } of cluster.running) sim.disk.latency = () => 500;
    await cluster.sim.runFor(200);
    const states = () => cluster.running.map((member) => createGateway(member).isActivating);
    expect(states()).toEqual([true, true, true]);
    await cluster.converge();
    expect(states()).toEqual([false, false, false]);
  });

  it('is not activating if a member runs the older program', async () => {
    const cluster = await start(['n1', 'n2']);
    await cluster.untilLeader();
    await cluster.converge();
    expect(createGateway(cluster.member('n1'))).toMatchObject({ version: 1, isActivating: false });
  });
});
