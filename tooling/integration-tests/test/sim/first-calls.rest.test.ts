import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/collections';
import { defineMachine, mapOf } from '@smalti/machine';
import type { Smalti } from 'smalti';
import { describe, expect, it } from 'vitest';
import { createGateway } from '../../src/collections-of.ts';
import { SimCluster } from '../../src/sim-cluster.ts';
import { WholeCluster } from '../../src/whole-cluster.ts';

type Cluster = WholeCluster<KvCommand, KvQuery, KvResult, KvMachine>;

/**
 * Runs a scenario on a new group that has a leader, while n3 is paused before it has reported its version.
 */
function withLateMember(
  scenario: (cluster: Cluster, apis: Record<'member' | 'client', Smalti>) => Promise<void>,
) {
  const cluster: Cluster = new WholeCluster({ seed: 3, machine: () => new KvMachine() });
  return cluster.run(async () => {
    await cluster.start();
    await cluster.until('the genesis entry', () => cluster.member('n1').group.status().cluster !== null);
    cluster.sim.node('n3').pause();
    await cluster.untilLeader();
    const client = (await cluster.connect('n2')) as Smalti;
    expect(cluster.member('n2').group.status().machineVersion.inForce).toBe(1);
    await scenario(cluster, { member: cluster.member('n2').api as Smalti, client });
  });
}

const CALLS: Record<string, (smalti: Smalti) => Promise<unknown>> = {
  'a write': (smalti) => smalti.map('rows').set('key', 1),
  'a message': (smalti) => smalti.topic('news').publish('text'),
  'a stored schedule': (smalti) => smalti.queue('mail').schedules.set('ada', { everyMs: 60_000 }, 1),
};

describe.each(['member', 'client'] as const)('the first call of a %s in a new group', (caller) => {
  it.each(Object.entries(CALLS))('waits for a slow member: %s', (_, call) =>
    withLateMember(async (cluster, apis) => {
      void cluster.sleep(4_000).then(() => cluster.sim.node('n3').resume());
      await expect(call(apis[caller]).then(() => 'done')).resolves.toBe('done');
    }),
  );

  it('waits for as long as its timeout allows', () =>
    withLateMember(async (cluster, apis) => {
      void cluster.sleep(12_000).then(() => cluster.sim.node('n3').resume());
      await apis[caller].map('rows').set('key', 1, { timeoutMs: 60_000 });
      expect(await apis[caller].map('rows').get('key')).toBe(1);
    }));

  // A client checks the version of a stored schedule itself, and cannot tell a late member from an old one.
  it.each(Object.entries(CALLS).filter(([name]) => caller === 'member' || name !== 'a stored schedule'))(
    'times out, and asks for no upgrade, if a member stays away: %s',
    (_, call) =>
      withLateMember(async (_, apis) => {
        await expect(call(apis[caller])).rejects.toThrow(/^(?!.*upgrade).*timed out/);
      }),
  );
});

it('writes that wait for a late member time out together', () =>
  withLateMember(async (cluster, { member }) => {
    const codes: string[] = [];
    for (const key of ['a', 'b', 'c'])
      member
        .map('rows')
        .set(key, 1)
        .catch(({ code }) => codes.push(code));
    await cluster.sleep(11_000);
    expect(codes).toEqual(['TIMEOUT', 'TIMEOUT', 'TIMEOUT']);
  }));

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
