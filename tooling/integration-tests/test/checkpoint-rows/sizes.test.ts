import { describe, expect, it } from 'vitest';
import { bulkWrite, items, KvCluster } from '../../src/kv-cluster.ts';

const VALUE_BYTES = 10_000;

/** Returns a quiet group that has a checkpoint and its whole log, and whose nodes have restarted since. */
async function quietGroup(write: (cluster: KvCluster) => Promise<void>): Promise<KvCluster> {
  const cluster = new KvCluster({ checkpoints: {}, join: { limits: { windowBytes: 4_096 } } });
  await cluster.ready();
  await write(cluster);
  await cluster.sim.complete(cluster.member('n1').group.checkpoints.take());
  await cluster.sim.runFor(1_000);
  const { ids } = cluster;
  for (const id of ids) cluster.crash(id);
  for (const id of ids) await cluster.boot(id);
  await cluster.untilLeader();
  await cluster.converge();
  return cluster;
}

async function joinerInstalls(cluster: KvCluster): Promise<boolean> {
  const joiner = await cluster.addReader('r1');
  await cluster.untilEqual(joiner, 20_000);
  return joiner.group.status().log.first > 1;
}

describe('a new member of a quiet group', () => {
  it('installs the checkpoint if a few large entries have overwritten the same keys', async () => {
    const cluster = await quietGroup(async (each) => {
      for (let round = 0; round < 10; round++) await each.writeEach(bulkWrite(items(5, 0, VALUE_BYTES)));
    });
    expect(await joinerInstalls(cluster)).toBe(true);
  });

  it('replays the log if many small entries have built a larger state', async () => {
    const cluster = await quietGroup(async (each) => {
      for (let at = 0; at < 200; at++) {
        await each.writeEach([{ op: 'setrange', key: `key ${at}`, offset: 150, value: 'v' }]);
      }
    });
    expect(await joinerInstalls(cluster)).toBe(false);
  });
});
