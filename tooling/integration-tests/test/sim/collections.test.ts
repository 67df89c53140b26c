import type { KvCommand } from '@smalti/node-cluster';
import { expect, it } from 'vitest';
import { items, KvCluster, releasedKeyspace } from '../../src/kv-cluster.ts';

function hset(all: readonly (readonly [string, string])[]): KvCommand {
  return { op: 'hset', key: 'users', when: 'always', expiry: 'never', items: all };
}

it('collections become available through a rolling upgrade, and are in the checkpoints that new members get', async () => {
  const machine = (isUpgraded: boolean) => releasedKeyspace(isUpgraded ? 7 : 2);
  const cluster = await new KvCluster({ machine }).ready();
  await cluster.writeEach([{ op: 'set', key: 'a', value: '1', when: 'always', expiry: 'never', get: false }]);
  for (const id of cluster.ids) {
    // As long as one node cannot decode the new commands, no node applies them.
    const early = cluster.member('n1').group.execute(hset([['ada', '1']]));
    await expect(cluster.sim.complete(early)).rejects.toMatchObject({ code: 'REJECTED' });
    await cluster.upgrade(id);
    await cluster.untilLeader();
  }
  await cluster.sim.runFor(20_000);
  expect(cluster.member('n1').group.status().machineVersion).toEqual({ inForce: 7, newest: 7 });
  await cluster.writeEach([hset(items(3_000))]);
  await cluster.compactLogs();
  cluster.upgraded.add('n4');
  const reader = await cluster.addReader('n4');
  await cluster.untilEqual(reader, 60_000);
  const found = reader.machine.query({ op: 'hget', key: 'users', fields: ['key 00000007', 'none'] });
  expect(found).toEqual({ kind: 'values', values: [items(8)[7]?.[1], null] });
  await cluster.expectEqual(2);
});
